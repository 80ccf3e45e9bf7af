package rowspool

// Set has the numbers of some rows, in a bit each. The zero value is empty.
type Set struct {
	words []uint64
	count int
}

// Add takes a row that the set does not have.
func (s *Set) Add(row uint32) {
	if missing := int(row/64) + 1 - len(s.words); missing > 0 {
		s.words = append(s.words, make([]uint64, missing)...)
	}
	s.words[row/64] |= 1 << (row % 64)
	s.count++
}

// Has says whether a row was added.
func (s *Set) Has(row uint32) bool {
	return int(row/64) < len(s.words) && s.words[row/64]>>(row%64)&1 != 0
}

// Len returns the number of rows.
func (s *Set) Len() int { return s.count }
