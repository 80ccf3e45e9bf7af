package aggregate

import "math/bits"

// How the slots of a median use their piles.

// pile returns the pile of a slot, nil if it has no words.
func (m *multisets) pile(slot int32) *pile {
	if int(slot) >= len(m.piles) || m.piles[slot].counts == nil && len(m.piles[slot].loose) == 0 {
		return nil
	}
	return &m.piles[slot]
}

// growPiles gives every slot a pile, and returns by how many bytes the states grew.
func (m *multisets) growPiles() int64 {
	grew := pileHeaderBytes * int64(len(m.bags)-len(m.piles))
	m.piles = grown(m.piles, len(m.bags))
	m.pileBytes += grew
	return grew
}

// addWords adds words[row] to slots[row] for each of the rows, and returns by how many bytes the states grew.
func (m *multisets) addWords(slots []int32, words []int64, rows []uint32) int64 {
	grew := m.growPiles()
	piles, more := m.piles, int64(0)
	for _, row := range rows {
		if p, w := &piles[slots[row]], words[row]; !p.increment(w) {
			more += p.add(w)
		}
	}
	m.pileBytes += more
	return grew + more
}

// PileCodes adds base + the value of each row of a mask (nil: all) to total i, a median of words. A row goes to the slot that slots has
// at its code. It is AddWords without the lists of rows, slots and words, which would push the counters out of the cache.
func PileCodes[V Word](t *Table, i int, slots []int32, codes []uint8, values []V, base int64, mask []uint64) error {
	m := t.tallies[i].(*median)
	grew := m.growPiles()
	var piles [256]*pile
	for code, slot := range slots[:min(len(slots), len(piles))] {
		if slot >= 0 {
			piles[code] = &m.piles[slot]
		}
	}
	values, more := values[:len(codes)], int64(0)
	if mask == nil {
		for row, code := range codes {
			if p, w := piles[code], base+int64(values[row]); !p.increment(w) {
				more += p.add(w)
			}
		}
	}
	for at, word := range mask {
		for ; word != 0; word &= word - 1 {
			row := at<<6 + bits.TrailingZeros64(word)
			if p, w := piles[codes[row]], base+int64(values[row]); !p.increment(w) {
				more += p.add(w)
			}
		}
	}
	m.pileBytes += more
	return t.added(i, grew+more)
}

// joinPile takes the pile of a slot of other, or has other settle it, and returns by how many bytes the states grew.
func (m *multisets) joinPile(slot int32, other *multisets, from int32) int64 {
	o := other.pile(from)
	if o == nil {
		return 0
	}
	grew := m.growPiles()
	p := &m.piles[slot]
	before := p.bytes()
	if !p.join(o) {
		other.settle(from)
	}
	m.pileBytes += p.bytes() - before
	return grew + p.bytes() - before
}

// settle moves the words of a slot's pile into its bag, and returns by how many bytes the states grew.
func (m *multisets) settle(slot int32) (grew int64) {
	p := m.pile(slot)
	if p == nil {
		return 0
	}
	b, before := &m.bags[slot], cap(m.bags[slot].all)+cap(m.scratch)
	words := p.sorted(&m.scratch)
	if len(b.all) == 0 {
		*b = bag{all: words, sorted: len(words)}
	} else {
		b.all = append(b.all, words...)
		b.sort(&m.scratch)
	}
	freed := p.bytes()
	*p, m.pileBytes = pile{}, m.pileBytes-freed
	return timesBytes*int64(cap(b.all)+cap(m.scratch)-before) - freed
}

// settleAll is settle of every slot.
func (m *multisets) settleAll() (grew int64) {
	for slot := range int32(len(m.piles)) {
		grew += m.settle(slot)
	}
	grew -= m.pileBytes + timesBytes*int64(cap(m.scratch))
	m.piles, m.pileBytes, m.scratch = nil, 0, nil
	return grew
}
