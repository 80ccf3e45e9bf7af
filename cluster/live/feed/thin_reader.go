package feed

import (
	"slices"
	"sort"
)

// NoHash is what Reader.Hash returns among thinned records, where the transitions that make the hash are gone.
const NoHash = 0

// thinnedAddress is that of a Reader among thinned records.
const thinnedAddress = -1

// thinReader is the state of a Reader while it is in the thinned files, which compaction has left of old blocks (thin.go). Meanwhile
// Reader.at has only the number and the hash.
type thinReader struct {
	file    *thinFile // nil before the first block
	block   int       // in file
	records []byte
	at      cursor
	decoder decoder
	whole   Record // the last one that was decoded
	given   int    // of its moves
	pending bool   // some of it is yet to be given
}

// enterThinned has the reader go on among thinned records. The caller holds feed.mu.
func (r *Reader) enterThinned(number uint64) {
	r.address = thinnedAddress
	r.at = cursor{number: number, hash: NoHash}
	r.records = nil
	if b := r.feed.block(0); number == b.first {
		r.at.hash = b.hash
	}
	r.thinned = &thinReader{decoder: decoder{thinned: true}}
}

// nextThinned is Next in the thinned files. Where moves in the middle of a record were dropped, it gives the record in pieces, since the
// moves of a Record have consecutive numbers.
func (r *Reader) nextThinned() (*Record, error) {
	for t := r.thinned; r.thinned != nil; {
		switch {
		case t.pending:
			if piece := r.nextPiece(); piece != nil {
				return piece, nil
			}
		case t.at.offset < len(t.records):
			if err := t.decoder.decode(&t.at, t.records, &t.whole); err != nil {
				r.feed.damagedThinned(t.file, err)
				return nil, ErrExpired
			}
			r.spare(&t.whole)
			t.given = 0
			t.pending = true
		default:
			if err := r.loadThinned(); err != nil {
				return nil, err
			}
		}
	}
	return r.gapRecord(), nil
}

// gapRecord returns the record without moves that tells the caller of a gap before the reader's number.
func (r *Reader) gapRecord() *Record {
	r.piece = Record{Number: r.at.number}
	return &r.piece
}

// nextPiece returns the next run of consecutive moves of the last decoded record, or the gap before that run. It returns nil when
// nothing of the record is left.
func (r *Reader) nextPiece() *Record {
	t := r.thinned
	numbers, number := t.decoder.numbers, t.whole.Number
	// The reader may have begun inside the record.
	for t.given < len(numbers) && numbers[t.given] < r.at.number {
		t.given++
	}
	if t.given < len(numbers) {
		number = numbers[t.given]
	} else if len(numbers) > 0 || number < r.at.number {
		t.pending = false
		return nil
	}
	if number > r.at.number {
		r.at = cursor{number: number, hash: NoHash}
		return r.gapRecord()
	}
	r.piece = t.whole
	r.piece.Number = number
	t.pending = len(numbers) > 0
	if t.pending {
		end := t.given + runLength(numbers[t.given:])
		r.piece.Moves = r.piece.Moves[t.given:end]
		r.piece.Due = r.piece.Due[:min(end, len(r.piece.Due))]
		t.given = end
		r.at = cursor{number: numbers[end-1] + 1, hash: NoHash}
	}
	return &r.piece
}

// loadThinned gets the next thinned block. After the last one the reader switches to the whole blocks.
func (r *Reader) loadThinned() error {
	for t := r.thinned; ; {
		b, content, err := r.locateThinned()
		if err != nil || r.thinned == nil {
			return err
		}
		t.records = nil
		t.at = b.start()
		t.records, err = r.feed.readThinned(t.file, &b, content, &r.buffer)
		if !isDamage(err) {
			if err != nil {
				t.file = nil // the next call finds the block again
			}
			r.refreshSpared()
			return err
		}
		// The file is damaged, or was replaced meanwhile. Either way the feed no longer has it, and the reader looks again.
		r.feed.damagedThinned(t.file, err)
	}
}

// readThinned returns the records of a block, from the content of its file if that is in memory.
func (f *Feed) readThinned(t *thinFile, b *block, content []byte, buffer *[]byte) ([]byte, error) {
	if content != nil {
		return b.verify(content[b.address:b.end()])
	}
	return readBlock(f.thinPath(t), b, buffer)
}

// locateThinned returns the next thinned block, with the content of its file if that is in memory. After the last one it sets
// r.thinned to nil.
func (r *Reader) locateThinned() (b block, content []byte, err error) {
	f, t := r.feed, r.thinned
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return b, nil, ErrClosed
	}
	if r.at.number < f.expiryOf(r.named).number {
		return b, nil, ErrExpired
	}
	file := slices.Index(f.thinned, t.file)
	i := t.block + 1
	// The reader has just begun, or a compaction has replaced its file. It finds its place by number.
	if file < 0 {
		file, i = f.searchThinned(r.at.number)
	}
	for ; file < len(f.thinned); file, i = file+1, 0 {
		t.file = f.thinned[file]
		t.block = i
		if i < len(t.file.blocks) {
			return t.file.blocks[i], t.file.content, nil
		}
	}
	whole := f.block(0)
	r.address = whole.address
	r.at = whole.start()
	r.thinned = nil
	return b, nil, nil
}

// searchThinned returns the first block that may have a record from a number on.
func (f *Feed) searchThinned(number uint64) (file, i int) {
	file = sort.Search(len(f.thinned), func(i int) bool { return f.thinned[i].end >= number })
	if file == len(f.thinned) {
		return file, 0
	}
	blocks := f.thinned[file].blocks
	return file, sort.Search(len(blocks)-1, func(i int) bool { return blocks[i+1].first >= number })
}
