package operator

import (
	"slices"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/storage/kernel"
)

// contactSets serves count(DISTINCT contact) of a partial Aggregate with a bit for each group and contact of the range. Once a batch does
// not suit it, it hands its pairs over to the total's keyCoder, which takes the rest of the range.
type contactSets struct {
	held *holding
	bits []uint64 // the set of each slot has wordsPerSet words
	// hasGivenUp lasts for the execution, since its other ranges are alike.
	hasGivenUp bool
}

// maxContactSetBytes keeps the sets in the processor's cache.
const maxContactSetBytes = 1 << 20

func newContactSets(e *execution) *contactSets {
	return &contactSets{held: e.newHolding(), hasGivenUp: !fastpath.On(fastpath.DirectIndex)}
}

func (s *contactSets) wordsPerSet() int { return kernel.Words(s.held.e.shard.contacts.len()) }

// suits says whether a batch can be added, and makes room for so many groups.
func (s *contactSets) suits(v values, groups int) bool {
	e, words := s.held.e, groups*s.wordsPerSet()
	return !s.hasGivenUp && e.shard.contacts.keyed == nil && v.vector != nil && v.vector.Dict == e.shard.contacts.chunk.ids &&
		int64(8*words) <= min(maxContactSetBytes, e.Budget/64) && extend(s.held, &s.bits, words) == nil
}

// add lists the rows whose contacts are new in their groups.
func (s *contactSets) add(v values, slots []int32) []uint32 {
	e := s.held.e
	rows := e.knownRows(v, len(slots))
	newRows := e.rowList(len(rows))[:len(rows)]
	count := testAndSet(newRows, s.bits, rows, e.scratch.Ints(v.vector), slots, int64(64*s.wordsPerSet()), int64(e.shard.contacts.first))
	return newRows[:count]
}

// addToOnly is add for an Aggregate without terms, which needs only the number of new contacts. It is false unless the rows of the
// chunk are the bits of the set, as the kernels need.
func (s *contactSets) addToOnly(v values) (added int, ok bool) {
	x := v.vector
	if !s.suits(v, 1) || x.Width() != 2 || x.Base() != 0 || x.Valid != nil || s.held.e.shard.contacts.first != 0 {
		return 0, false
	}
	if makeRoom(s.held, &s.bits, kernel.RowWords-len(s.bits)) != nil {
		return 0, false
	}
	before := kernel.Count(s.bits)
	kernel.SetRows((*[kernel.RowWords]uint64)(s.bits[:kernel.RowWords]), x.U16())
	return kernel.Count(s.bits) - before, true
}

//go:noinline
func testAndSet(newRows []uint32, bits []uint64, rows []uint32, contacts []int64, slots []int32, stride, first int64) (count uint64) {
	contacts = contacts[:len(slots)]
	for _, row := range rows {
		at := int64(slots[row])*stride + contacts[row] - first
		word := bits[at>>6]
		bits[at>>6] = word | 1<<(at&63)
		newRows[count] = row
		count += ^word >> (at & 63) & 1
	}
	return count
}

// giveUp adds all pairs to a keyCoder of contacts and slots.
func (s *contactSets) giveUp(seen *keyCoder) error {
	e, words := s.held.e, s.wordsPerSet()
	s.hasGivenUp = true
	for slot := range len(s.bits) / words {
		var contacts []uint16
		for contact := range scan.RowsOf(s.bits[slot*words:][:words]) {
			contacts = append(contacts, e.shard.contacts.first+uint16(contact))
		}
		err := e.inBatches(len(contacts), maxBatchRows, func(from, rows int) error {
			ids := e.shard.contacts.chunk.ids.vectorOf(&e.scratch, contacts[from:from+rows])
			_, _, err := seen.number(batch{rows, []values{{vector: ids}, e.ofSlots(slices.Repeat([]int32{int32(slot)}, rows))}})
			return err
		})
		if err != nil {
			return err
		}
	}
	s.bits = nil
	s.held.release()
	return nil
}
