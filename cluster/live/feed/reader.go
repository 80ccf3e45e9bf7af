package feed

import (
	"errors"
	"fmt"
	"slices"
	"sort"

	"github.com/musterdb/muster/storage/schema"
)

// Why a reader cannot begin or go on.
var (
	ErrExpired = errors.New("the transitions are no longer kept")
	ErrAhead   = errors.New("the feed has not reached that number")
	ErrClosed  = errors.New("the feed is closed")
)

// Reader gives the records of a feed in their order, to one goroutine. It holds one block in memory and never blocks the writer: if
// transitions of the segments that it names expire before it has read them, it gets ErrExpired.
//
// The moves of other segments may have been thinned out. Where that leaves a gap in the numbers, the reader gives a record without
// moves, whose Number is the one after the gap. A Reader must be closed.
type Reader struct {
	feed    *Feed
	records []byte            // of the block at address, as far as they were published
	buffer  []byte            // for blocks that are read from files
	at      cursor            // in records
	record  Record            // the last that was decoded
	rest    *Record           // what is left of the record in which the reader began
	spared  map[uint64][]byte // erased.ids as of the last load, for use without the lock

	named     []schema.SegmentID // those whose transitions it must not miss
	minNumber uint64             // the number at which it was asked to begin
	branches  []branch
	thinned   *thinReader // set while it is in the thinned files, before the whole blocks
	piece     Record      // the last that thinned gave

	// Guarded by feed.mu.
	address  int64 // of its block, or thinnedAddress
	wake     chan<- struct{}
	erased   erasedIDs
	segments []schema.SegmentID // those of Skip, nil before it
}

// ReadNew returns a reader that begins at Next.
func (f *Feed) ReadNew(segments ...schema.SegmentID) *Reader {
	f.mu.Lock()
	defer f.mu.Unlock()
	r := f.newReader(len(f.blocks), segments)
	r.at = f.published
	return r
}

// Read returns a reader that begins with the transition of a number, from First to Next. Its first record lacks the moves
// before that. Records without moves that stand directly before the transition are given too.
func (f *Feed) Read(from uint64, segments ...schema.SegmentID) (*Reader, error) {
	f.mu.Lock()
	first := f.expiryOf(segments).number
	next := f.published.number
	r := f.newReader(sort.Search(len(f.blocks), func(i int) bool { return f.block(i+1).first >= from }), segments)
	if len(f.thinned) > 0 && from <= f.block(0).first {
		r.enterThinned(from)
	}
	f.mu.Unlock()
	var err error
	switch {
	case from < first:
		err = ErrExpired
	case from > next:
		err = ErrAhead
	default:
		err = r.skipTo(from)
	}
	if err != nil {
		r.Close()
		return nil, err
	}
	return r, nil
}

// skipTo decodes up to the transition of a number. If that lies inside a record, the rest of the record is kept for Next.
func (r *Reader) skipTo(number uint64) error {
	r.minNumber = number
	for r.at.number < number {
		record, err := r.Next()
		if err != nil {
			return err
		}
		if record == nil {
			return ErrAhead
		}
		if record.Number >= number { // the block was thinned meanwhile
			r.rest = record
		} else if r.at.number > number {
			record.Moves = record.Moves[number-record.Number:]
			record.Number = number
			r.rest = record
		}
	}
	return nil
}

// ReadSince returns a reader that begins with the first kept record whose stamp is at or after an instant. Later records
// have earlier stamps only where the clock was set back. CompleteSince, asked afterwards, says whether some are missing.
func (f *Feed) ReadSince(instant int64, segments ...schema.SegmentID) (*Reader, error) {
	r := f.readerNear(instant, segments)
	for {
		record, err := r.Next()
		if err != nil {
			r.Close()
			return nil, err
		}
		if record == nil || record.Stamp >= instant {
			r.rest = record
			return r, nil
		}
	}
}

// readerNear returns a reader at the first block that reaches an instant.
func (f *Feed) readerNear(instant int64, segments []schema.SegmentID) *Reader {
	f.mu.Lock()
	defer f.mu.Unlock()
	reaches := func(b block) bool { return b.newest >= instant }
	i := slices.IndexFunc(f.blocks, reaches)
	if i < 0 {
		i = len(f.blocks)
	}
	r := f.newReader(i, segments)
	for _, t := range f.thinned {
		if i := slices.IndexFunc(t.blocks, reaches); i >= 0 {
			r.enterThinned(max(t.blocks[i].first, f.expiryOf(segments).number))
			break
		}
	}
	return r
}

func (f *Feed) newReader(block int, segments []schema.SegmentID) *Reader {
	b := f.block(block)
	r := &Reader{feed: f, address: b.address, at: b.start(), named: segments, branches: f.branches}
	f.readers[r] = struct{}{}
	return r
}

// Notify has the feed send to a channel, without waiting, whenever there is more to read or the feed is closed. The channel
// needs a buffer; readers may share it.
func (r *Reader) Notify(wake chan<- struct{}) {
	r.feed.mu.Lock()
	defer r.feed.mu.Unlock()
	r.wake = wake
}

// Number returns the number of the next transition that the reader gives.
func (r *Reader) Number() uint64 {
	if r.rest != nil {
		return r.rest.Number
	}
	return r.at.number
}

// Hash returns what Feed.Hash was after the last record that the reader gave, skipped or began in, or NoHash.
func (r *Reader) Hash() uint64 { return r.at.hash }

// Next returns the next record, valid until the next call, or nil if there is none yet.
func (r *Reader) Next() (*Record, error) {
	if rest := r.rest; rest != nil {
		r.rest = nil
		return rest, nil
	}
	if r.thinned == nil && r.at.offset >= len(r.records) {
		if err := r.load(); err != nil {
			return nil, err
		}
	}
	if r.thinned != nil {
		return r.nextThinned()
	}
	if r.at.offset >= len(r.records) {
		return nil, nil
	}
	if err := r.at.decode(r.records, &r.record); err != nil {
		return nil, r.feed.damaged(r.address, err)
	}
	r.spare(&r.record)
	return &r.record, nil
}

// spare gives a record back its id, if that was erased while the reader was open. See erasedIDs.
func (r *Reader) spare(record *Record) {
	if len(record.ID) == 0 && len(record.Moves) > 0 {
		record.ID = r.spared[record.Number]
	}
}

// refreshSpared must follow every read of a file. Erase may have replaced the file since the block was located, and the ids that it
// spared are then needed for this block.
func (r *Reader) refreshSpared() {
	r.feed.mu.Lock()
	defer r.feed.mu.Unlock()
	r.spared = r.erased.ids
}

// load gets the block that has the next record, or switches to the thinned files. A file is read without the lock.
func (r *Reader) load() error {
	for {
		b, inFile, err := r.locate()
		r.records = b.records
		if err != nil || !inFile {
			return err
		}
		r.records, err = readBlock(r.feed.path(b.file), &b, &r.buffer)
		switch {
		case isDamage(err):
			// The file is damaged, or was thinned meanwhile. Either way the feed no longer has the block, and locate says what follows.
			_ = r.feed.damaged(r.address, err)
		case err != nil:
			return fmt.Errorf("read transitions: %w", err)
		default:
			r.refreshSpared()
			return nil
		}
	}
}

// locate returns the block that has the next record, or the tail.
func (r *Reader) locate() (b block, inFile bool, err error) {
	f := r.feed
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return b, false, ErrClosed
	}
	address := r.address + headerBytes + int64(r.at.offset)
	// The reader's block was thinned under it. It goes on there by number, since addresses do not carry over.
	if len(f.thinned) > 0 && address < f.block(0).address {
		r.enterThinned(max(r.at.number, r.minNumber))
		return b, false, nil
	}
	i := f.search(address)
	b = *f.block(i)
	if b.address != r.address {
		// This is another block than the reader's. Unless it begins with the reader's next number, blocks in between have expired.
		if b.first != r.at.number {
			return block{}, false, ErrExpired
		}
		r.address = b.address
		r.at = b.start()
	}
	// Spared ids are released as soon as the reader has passed them.
	if r.at.number >= r.erased.before {
		r.erased = erasedIDs{}
	}
	r.spared = r.erased.ids
	if i == len(f.blocks) {
		b.records = b.records[:f.published.offset]
		return b, false, nil
	}
	return b, b.records == nil, nil
}

// search returns the index of the first block that ends after an address, or that of the tail.
func (c *contents) search(address int64) int {
	return sort.Search(len(c.blocks), func(i int) bool { return c.blocks[i].end() > address })
}

// damaged expires the block at an address, unless that has happened since it was located.
func (f *Feed) damaged(address int64, why error) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return ErrClosed
	}
	if i := f.search(address); i < len(f.blocks) && f.blocks[i].address == address {
		f.lose(i, why)
	}
	return ErrExpired
}

// Close ends the reader.
func (r *Reader) Close() {
	r.feed.mu.Lock()
	defer r.feed.mu.Unlock()
	delete(r.feed.readers, r)
}
