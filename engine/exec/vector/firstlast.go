package vector

import (
	"math"
	"slices"

	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// endFinder finds the value of each contact's first or last event.
//
// The blocks of one type follow each other in time. They are read from the end that is wanted, so the first block that has an event
// of a contact settles it. Times are compared only in blocks that are not in time order, and among several types.
type endFinder struct {
	*fold
	last  bool
	open  *[kernel.RowWords]uint64 // the contacts whose events still matter
	have  *[kernel.RowWords]uint64 // the contacts that have an event
	found *[kernel.Rows]int64
	null  *[kernel.RowWords]uint64 // the contacts whose value is null, although they have an event
	bars  *[kernel.Rows]int64      // an event replaces the one that was found if its key is at least the contact's bar
}

// atEnd returns the value of the first or the last event, which may be null.
func (f *fold) atEnd(last bool) (*Vector, error) {
	e := endFinder{fold: f, last: last, open: f.emptyContactSet(), have: f.emptyContactSet(), null: f.emptyContactSet()}
	copy(e.open[:], f.Wanted)
	e.found = places[int64](f.Scratch, f.Contacts)
	e.bars = places[int64](f.Scratch, 0)
	Fill(e.bars[:f.Contacts], math.MinInt64)
	each := f.Each
	if f.OneType && last {
		each = f.EachBackward
	}
	err := each(e.offer)
	kernel.AndNot(e.have[:], e.null[:])
	return f.values(e.found[:], e.have), err
}

// offer takes the events of a block.
func (e *endFinder) offer(b *Block) error {
	n := len(b.Rows)
	taken := e.Both(n, b.Taken, takeBits(e.Scratch, e.open[:], b.Rows, 0))
	events := kernel.AppendRowsFrom(Buffer[uint32](e.Scratch, n+64)[:0], taken, 0)
	isSettled := e.OneType && b.InTimeOrder
	if isSettled {
		if e.last {
			slices.Reverse(events)
		}
		events = closeAtFirst(e.open, b.Rows, events)
	}
	if len(events) == 0 {
		return nil
	}

	contacts := Buffer[uint16](e.Scratch, len(events))
	kernel.Take(contacts, b.Rows, events)
	kernel.SetRows(e.have, contacts)
	words, nulls, err := e.wordsAt(b, events)
	if err != nil {
		return err
	}
	if isSettled {
		for i, contact := range contacts {
			e.found[contact] = words[i]
		}
		kernel.SetRowsSel(e.null, contacts, nulls)
		return nil
	}
	e.compareTimes(b, events, words, nulls)
	if e.OneType {
		kernel.AndNot(e.open[:kernel.Words(e.Contacts)], e.have[:])
	}
	return nil
}

// closeAtFirst keeps the first listed event of each open contact, and closes the contact. Which these are is unpredictable, so it has no
// branch.
//
//go:noinline
func closeAtFirst(open *[kernel.RowWords]uint64, contacts []uint16, events []uint32) []uint32 {
	kept := uint64(0)
	for _, event := range events {
		contact := contacts[event]
		word := open[contact>>6]
		open[contact>>6] = word &^ (1 << (contact & 63))
		events[kept] = event
		kept += word >> (contact & 63) & 1
	}
	return events[:kept]
}

// wordsAt returns the values of some events of a block, and a bit for each that is null.
func (e *endFinder) wordsAt(b *Block, events []uint32) (words []int64, nulls []uint64, err error) {
	nulls = e.copyOfRows(len(events), nil)
	if b.Values.Kind == schema.KindNull {
		return Buffer[int64](e.Scratch, len(events)), nulls, nil
	}
	values := Take(e.Scratch, b.Values, events)
	kernel.AndNot(nulls, e.copyOfRows(len(events), values.Valid))
	words, err = e.words(values, values.Valid)
	return words, nulls, err
}

// compareTimes lets some events replace those that were found. Events of one instant come in their total order, so the first is the
// one that came first, and the last the one that came last.
func (e *endFinder) compareTimes(b *Block, events []uint32, words []int64, nulls []uint64) {
	// For the first, keys count time backwards, and the bar is set above the key.
	sign, above := int64(-1), int64(1)
	if e.last {
		sign, above = 1, 0
	}
	for i, event := range events {
		contact, key := b.Rows[event], sign*b.Times.Time(int(event))
		if key < e.bars[contact] {
			continue
		}
		at, bit := contact>>6, uint64(1)<<(contact&63)
		e.bars[contact] = key + above
		e.found[contact] = words[i]
		e.null[at] = e.null[at]&^bit | bit&-(nulls[i>>6]>>(i&63)&1)
	}
}
