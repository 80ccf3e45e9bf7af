package aggregate

import (
	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/storage/kernel"
)

// firstPairs has the first pair of each contact of a chunk table. Most contacts have few groups, so most pairs are the first of their
// contact. These are known to be new, and go into no hash index.
type firstPairs struct {
	seen    [kernel.RowWords]uint64
	numbers []int32 // by the contact's row; only those that were seen mean something

	// Scratch of split. The kernels write a word of rows beyond the last one.
	wasSeen, isFirst [ProbeBatch / 64]uint64
	firsts, others   [ProbeBatch + 64]uint32
}

const firstPairsBytes = 8*kernel.RowWords + 4*kernel.Rows

// beginFirstPairs gives a chunk table its firstPairs, unless the contact is not coded or memory is short.
func (t *Table) beginFirstPairs() error {
	if t.HasValues(t.contact) || firstPairsBytes > t.budget/16 {
		return nil
	}
	t.firstPairs = &firstPairs{numbers: recycle.Dirty[int32](kernel.Rows)}
	return t.take(firstPairsBytes)
}

// numberContactPairs is numberPairs of the pairs of which one half is the row of a contact.
func (t *Table) numberContactPairs(p *WordTable, numbers []int32, pairs []int64) error {
	shift := 32 * kernel.Bit(t.contact == 0)
	firsts, others := t.firstPairs.split(pairs, shift)

	if err := t.take(p.wordsGrowth(len(firsts))); err != nil {
		return err
	}
	next := p.Len()
	enlarge(&p.words, next+len(firsts))
	p.words = p.words[:next+len(firsts)]
	ofContacts := (*[kernel.Rows]int32)(t.firstPairs.numbers)
	for k, i := range firsts {
		p.words[next+k] = pairs[i]
		numbers[i] = int32(next + k)
		ofContacts[uint16(pairs[i]>>shift)] = int32(next + k)
	}

	hashed := 0
	for _, i := range others {
		numbers[i] = ofContacts[uint16(pairs[i]>>shift)]
	}
	for _, i := range others {
		others[hashed] = i
		hashed += int(kernel.Bit(p.words[numbers[i]] != pairs[i]))
	}
	return t.numberAll(p, numbers, pairs, others[:hashed])
}

// split lists the places of the pairs that are the first of their contacts, and of the others. The row of the contact is in the 16
// bits from shift on.
func (f *firstPairs) split(pairs []int64, shift uint64) (firsts, others []uint32) {
	words := kernel.Words(len(pairs))
	for w := range words {
		// Which contacts are new cannot be predicted, so the loop has no branch.
		wasSeen := uint64(0)
		for i, pair := range pairs[w<<6 : min(w<<6+64, len(pairs))] {
			row := uint16(pair >> (shift & 63))
			word := f.seen[row>>6]
			f.seen[row>>6] = word | 1<<(row&63)
			wasSeen |= word >> (row & 63) & 1 << (i & 63)
		}
		f.wasSeen[w] = wasSeen
	}
	kernel.NotOf(f.isFirst[:words], f.wasSeen[:words], len(pairs))
	return kernel.AppendRowsFrom(f.firsts[:0], f.isFirst[:words], 0), kernel.AppendRowsFrom(f.others[:0], f.wasSeen[:words], 0)
}
