package feed

import (
	"math"

	"github.com/musterdb/muster/storage/schema"
)

// maxDeadParts is up to how many segments a file also remembers what those have lost that are no longer live: an older checkpoint
// may still have them.
const maxDeadParts = 4096

// thinWriter makes one thinned file of the records of some blocks.
type thinWriter struct {
	file  *thinFile
	live  map[schema.SegmentID]bool  // the moves of other segments are dropped
	drop  map[schema.SegmentID]int64 // bytes of the oldest moves that are dropped too
	alive func(row uint32) bool      // whether older files have a record that the row's next deletion must follow

	content []byte
	open    block
	at      cursor
	tallies map[schema.SegmentID]*tally
	recent  [1024]*tally // spares most moves the map
	rows    map[uint32]rowState

	decoder      decoder
	source, kept Record
	numbers      []uint64 // of kept.Moves
	owners       []*tally
}

// tally is a part while it is written.
type tally struct {
	part
	segment      schema.SegmentID
	size, toDrop float64
}

func (w *thinWriter) begin(file *thinFile) {
	w.file = file
	w.tallies = map[schema.SegmentID]*tally{}
	w.rows = map[uint32]rowState{}
	w.open = block{first: file.first, newest: math.MinInt64}
	w.at = w.open.start()
}

func (w *thinWriter) tallyOf(s schema.SegmentID) *tally {
	recent := &w.recent[int(s)%len(w.recent)]
	if *recent == nil || (*recent).segment != s {
		if w.tallies[s] == nil {
			w.tallies[s] = &tally{segment: s, toDrop: float64(w.drop[s])}
			if !w.live[s] {
				w.tallies[s].toDrop = math.Inf(1)
			}
		}
		*recent = w.tallies[s]
	}
	return *recent
}

// inherit takes over what segments have lost in a file whose blocks are added.
func (w *thinWriter) inherit(from *thinFile) {
	for s, p := range from.parts {
		t := w.tallyOf(s)
		t.gone = later(t.gone, p.gone)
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
		if len(w.kept.Moves) > 0 || r.Deleted && w.isAlive(r.Row) {
			w.write()
		}
	}
	return nil
}

// shareOf returns the bytes that each move of a record counts as. A record also takes about two in the table.
func shareOf(size int, r *Record) float64 { return float64(size+2) / float64(max(1, len(r.Moves))) }

// choose sets w.kept to what stays of a record.
func (w *thinWriter) choose(r *Record, share float64) {
	moves, due := w.kept.Moves[:0], w.kept.Due[:0]
	w.numbers = w.numbers[:0]
	w.owners = w.owners[:0]
	for i, m := range r.Moves {
		t := w.tallyOf(m.Segment())
		number := w.decoder.numberOf(r, i)
		if t.toDrop > 0 {
			t.toDrop -= share
			t.gone = later(t.gone, expiry{number + 1, r.Stamp + 1})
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
	for s, tally := range w.tallies {
		tally.bytes = int64(math.Ceil(tally.size))
		if w.live[s] || len(w.tallies) <= maxDeadParts {
			t.parts[s] = tally.part
		}
	}
	t.content = t.appendTable(w.content)
	t.size = int64(len(t.content))
	return t
}
