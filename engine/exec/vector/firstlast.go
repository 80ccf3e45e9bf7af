package vector

import (
	"math"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// endFinder finds the value of each contact's first or last event.
//
// The blocks of one type follow each other in time. They are read from the end that is wanted, so the first block that has an event
// of a contact settles it, and only contacts with two events in that block need their times. Of several types, all times are read.
type endFinder struct {
	*fold
	last  bool
	open  *[kernel.RowWords]uint64 // the contacts whose events still matter
	have  *[kernel.RowWords]uint64 // the contacts that have an event; of one type it is set at the end
	found *[kernel.Rows]int64
	null  *[kernel.RowWords]uint64 // the contacts whose value is null, although they have an event
	bars  *[kernel.Rows]int64      // an event replaces the one that was found if its key is at least the contact's bar
	twice *[kernel.RowWords]uint64 // the contacts that had two events in the block that settled them
}

// atEnd returns the value of the first or the last event, which may be null.
func (f *fold) atEnd(last bool) (*Vector, error) {
	e := endFinder{fold: f, last: last, open: f.emptyContactSet(), have: f.emptyContactSet(), null: f.emptyContactSet(), twice: f.emptyContactSet()}
	copy(e.open[:], f.Wanted)
	e.found = places[int64](f.Scratch, f.Contacts)
	e.bars = places[int64](f.Scratch, 0)
	each := f.Each
	switch {
	case !f.OneType:
		Fill(e.bars[:f.Contacts], math.MinInt64)
	case last:
		each = f.EachBackward
	}
	err := each(e.offer)
	if f.OneType {
		copy(e.have[:], f.Wanted)
		kernel.AndNot(e.have[:], e.open[:])
	}
	kernel.AndNot(e.have[:], e.null[:])
	return f.values(e.found[:], e.have), err
}

// offer takes the events of a block.
func (e *endFinder) offer(b *Block) (err error) {
	n := len(b.Rows)
	taken := e.Both(n, b.Taken, takeBits(e.Scratch, e.open[:], b.Rows, 0))
	valid, words := e.copyOfRows(n, b.Values.Valid), Buffer[int64](e.Scratch, n)
	if b.Values.Kind != schema.KindNull {
		words, err = e.words(b.Values, e.Both(n, taken, valid))
		if err != nil {
			return err
		}
	}
	if e.OneType {
		taken = e.settle(b, taken, words)
	} else {
		kernel.SetRowsSel(e.have, b.Rows, taken)
	}
	e.compareTimes(b, taken, words, valid)
	return nil
}

// settle stores the values of the selected events and closes their contacts. It returns the events of contacts that have
// several, whose times must be compared.
func (e *endFinder) settle(b *Block, taken []uint64, words []int64) (repeated []uint64) {
	n := len(b.Rows)
	events := kernel.AppendRowsFrom(Buffer[uint32](e.Scratch, n+64)[:0], taken, 0)
	contacts := kernel.Compact(Buffer[uint16](e.Scratch, n), b.Rows, taken)
	found := e.found
	for k, i := range events[:len(contacts)] {
		found[contacts[k]] = words[i]
	}
	if b.Values.Valid != nil {
		nulls := e.copyOfRows(n, taken)
		kernel.AndNot(nulls, b.Values.Valid)
		kernel.SetRowsSel(e.null, b.Rows, nulls)
	}

	open, anyTwice := e.open, false
	for _, contact := range contacts {
		word, bit := &open[contact>>6], uint64(1)<<(contact&63)
		if *word&bit == 0 {
			e.twice[contact>>6] |= bit
			e.bars[contact] = math.MinInt64
			anyTwice = true
		}
		*word &^= bit
	}
	if !anyTwice {
		return nil
	}
	return e.Both(n, taken, takeBits(e.Scratch, e.twice[:], b.Rows, 0))
}

// compareTimes lets some events replace those that were found. Events of one instant come in their total order, so the first is the
// one that came first, and the last the one that came last.
func (e *endFinder) compareTimes(b *Block, events []uint64, words []int64, valid []uint64) {
	// For the first, keys count time backwards, and the bar is set above the key.
	sign, above := int64(-1), int64(1)
	if e.last {
		sign, above = 1, 0
	}
	for i := range scan.RowsOf(events) {
		contact, key := b.Rows[i], sign*b.Times.Time(i)
		if key < e.bars[contact] {
			continue
		}
		at, bit := contact>>6, uint64(1)<<(contact&63)
		e.bars[contact] = key + above
		e.found[contact] = words[i]
		e.null[at] = e.null[at]&^bit | bit&-(^valid[i>>6]>>(i&63)&1)
	}
}
