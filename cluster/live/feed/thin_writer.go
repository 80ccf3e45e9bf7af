package feed

import (
	"math"

	"github.com/musterdb/muster/storage/schema"
)

// Up to maxDeadParts segments, a file also records the expiry of segments that are no longer live: an older checkpoint may still have them.
const maxDeadParts = 4096

// thinWriter builds one thinned file, the output of a compaction (thin.go), from the records of some blocks.
type thinWriter struct {
	file  *thinFile
	live  map[schema.SegmentID]bool  // the moves of other segments are dropped
	drop  map[schema.SegmentID]int64 // bytes of the oldest moves that are dropped too
	alive func(row uint32) bool      // whether older files have a record that the row's next deletion must follow

	content  []byte
	open     block
	at       cursor
	builders map[schema.SegmentID]*partBuilder
	recent   [1024]*partBuilder // caches builders, which is looked up for every move
	rows     map[uint32]rowState

	decoder      decoder
	source, kept Record
	numbers      []uint64       // of kept.Moves
	owners       []*partBuilder // of kept.Moves
}

// partBuilder accumulates the part of one segment while the file is written. size and toDrop are bytes.
type partBuilder struct {
	part
	segment      schema.SegmentID
	size, toDrop float64
}

func (w *thinWriter) begin(file *thinFile) {
	w.file = file
	w.builders = map[schema.SegmentID]*partBuilder{}
	w.rows = map[uint32]rowState{}
	w.open = block{first: file.first, newest: math.MinInt64}
	w.at = w.open.start()
}

func (w *thinWriter) builderOf(s schema.SegmentID) *partBuilder {
	recent := &w.recent[int(s)%len(w.recent)]
	if *recent == nil || (*recent).segment != s {
		if w.builders[s] == nil {
			w.builders[s] = &partBuilder{segment: s, toDrop: float64(w.drop[s])}
			if !w.live[s] {
				w.builders[s].toDrop = math.Inf(1)
			}
		}
		*recent = w.builders[s]
	}
	return *recent
}

// inherit copies the expiry of each segment from a file that is being rewritten.
func (w *thinWriter) inherit(from *thinFile) {
	for s, p := range from.parts {
		t := w.builderOf(s)
		t.expired = later(t.expired, p.expired)
	}
}

// addBlock takes the records of a block, up to the end of the file.
func (w *thinWriter) addBlock(b *block, records []byte, thinned bool) error {
	w.decoder.thinned = thinned
	for at, r := b.start(), &w.source; at.offset < len(records); {
		begin := at.offset
		if err := w.decoder.decode(&at, records, r); err != nil {
			return err
		}
		if r.Number > w.file.end || r.Number == w.file.end && len(r.Moves) > 0 {
			break
		}
		w.choose(r, shareOf(at.offset-begin, r))
		// A deletion is kept, even without moves, as long as an older record of the contact is: Erase and the history need it.
		if len(w.kept.Moves) > 0 || r.Deleted && w.isAlive(r.Row) {
			w.write()
		}
	}
	return nil
}

// shareOf returns the bytes that each move of a record counts as. A record also takes about two in the table.
func shareOf(size int, r *Record) float64 { return float64(size+2) / float64(max(1, len(r.Moves))) }

// choose sets w.kept to a record without the moves that are dropped. Each dropped move counts as share bytes.
func (w *thinWriter) choose(r *Record, share float64) {
	moves, due := w.kept.Moves[:0], w.kept.Due[:0]
	w.numbers = w.numbers[:0]
	w.owners = w.owners[:0]
	for i, m := range r.Moves {
		t := w.builderOf(m.Segment())
		number := w.decoder.numberOf(r, i)
		if t.toDrop > 0 {
			t.toDrop -= share
			t.expired = later(t.expired, expiry{number + 1, r.Stamp + 1})
			continue
		}
		if len(r.Due) > 0 {
			due = append(due, r.DueOf(i))
		}
		t.end = number + 1
		moves = append(moves, m)
		w.numbers = append(w.numbers, number)
		w.owners = append(w.owners, t)
	}
	w.kept = *r
	w.kept.Moves = moves
	w.kept.Due = due
}

// isAlive says whether the last record of a row, in this file or an older one, is of a contact who was not deleted by then.
func (w *thinWriter) isAlive(row uint32) bool {
	if state, met := w.rows[row]; met {
		return state&endsAlive != 0
	}
	return w.alive(row)
}

// write appends w.kept.
func (w *thinWriter) write() {
	r, begin := &w.kept, len(w.open.records)
	w.open.records = encodeThinned(&w.at, w.open.records, r, w.numbers)
	size := len(w.open.records) - begin
	for _, t := range w.owners {
		t.size += shareOf(size, r)
	}
	state, met := w.rows[r.Row]
	if !met && len(r.Moves) == 0 {
		state = beginsDeleted
		w.file.deletionBytes += int64(size)
	}
	state &^= endsAlive
	if !r.Deleted {
		state |= endsAlive
	}
	w.rows[r.Row] = state
	w.open.newest = max(w.open.newest, r.Stamp)
	if len(w.open.records) >= maxBlockBytes {
		w.seal()
	}
}

func (w *thinWriter) seal() {
	full, records := w.open, w.open.records
	if len(records) == 0 {
		return
	}
	full.size = len(records)
	full.records = nil
	w.content = append(append(w.content, full.header(records)...), records...)
	w.file.blocks = append(w.file.blocks, full)
	w.open = block{address: full.end(), first: w.at.number, newest: math.MinInt64, records: records[:0]}
	w.at = w.open.start()
}

// finish returns the file, with its content.
func (w *thinWriter) finish() *thinFile {
	w.seal()
	t := w.file
	t.parts = map[schema.SegmentID]part{}
	t.rows = encodeRows(w.rows)
	for s, builder := range w.builders {
		builder.bytes = int64(math.Ceil(builder.size))
		if w.live[s] || len(w.builders) <= maxDeadParts {
			t.parts[s] = builder.part
		}
	}
	t.content = t.appendTable(w.content)
	t.size = int64(len(t.content))
	return t
}
