package aggregate

import (
	"math/bits"

	"github.com/musterdb/muster/engine/internal/recycle"
)

// pairTable numbers packed pairs. Where both halves have few values and many of their combinations occur, as with country and city,
// a direct-addressed array replaces the hash index. The zero value is empty.
type pairTable struct {
	WordTable

	grid       []int32 // at first<<secondBits | second: the pair's number plus 1, or 0. nil while the hash index is in use
	secondBits uint
	expected   int // there will be at least so many pairs
}

// A grid has at most maxGridCells, and at most cellsPerPair for each pair that has occurred.
const (
	maxGridCells = 1 << 20
	cellsPerPair = 32
)

func (p *pairTable) allBytes() int64 { return p.Bytes() + 4*int64(len(p.grid)) }

// fit chooses between the grid and the hash index, for halves below two bounds. A grid may take so many bytes. The bounds only grow, so
// the choice changes a few times for each doubling at most.
func (p *pairTable) fit(firsts, seconds int, maxBytes int64) {
	if p.grid != nil && seconds <= 1<<p.secondBits && firsts <= len(p.grid)>>p.secondBits {
		return
	}
	secondBits := uint(bits.Len(uint(seconds - 1)))
	cells := int64(1) << bits.Len(uint(firsts-1)) << secondBits
	pairs := max(p.Len(), p.expected)
	indexIsCached := indexLength(pairs, 0) <= cachedEntries
	switch {
	case !indexIsCached && cells <= min(maxGridCells, cellsPerPair*int64(pairs), maxBytes/4):
		recycle.Free(&p.index)
		p.indexed = 0
		recycle.Free(&p.grid)
		p.grid, p.secondBits = recycle.Make[int32](int(cells)), secondBits
		for number, pair := range p.words {
			p.grid[p.cellOf(pair)] = int32(number) + 1
		}
	case p.grid != nil:
		recycle.Free(&p.grid)
		p.rebuildIndex()
	}
}

func (p *pairTable) cellOf(pair int64) uint32 {
	return uint32(pair>>32)<<(p.secondBits&31) | uint32(pair)
}

// rebuildIndex indexes all pairs. Numbering them again in their order gives each the number that it had.
func (p *pairTable) rebuildIndex() {
	pairs := p.words
	p.words = pairs[:0] // which never needs more room than it has, so pairs is not recycled
	var numbers [ProbeBatch]int32
	for from := 0; from < len(pairs); from += ProbeBatch {
		batch := pairs[from:min(from+ProbeBatch, len(pairs))]
		p.Number(numbers[:], batch, firstRows[:len(batch)])
	}
}

// numberByGrid sets numbers[i] to the number of pairs[i], of which there are at most ProbeBatch.
func (p *pairTable) numberByGrid(numbers []int32, pairs []int64) {
	// The first loop takes no branch on what it loads, so its cache misses overlap. It lists the pairs that may be new.
	var unknown [ProbeBatch]uint8
	grid, n := p.grid, uint32(0)
	numbers = numbers[:len(pairs)]
	for i, pair := range pairs {
		numbers[i] = grid[p.cellOf(pair)] - 1
	}
	for i, number := range numbers {
		unknown[n%ProbeBatch] = uint8(i)
		n += uint32(number) >> 31
	}
	enlarge(&p.words, len(p.words)+int(n))
	for _, i := range unknown[:n] {
		cell := &grid[p.cellOf(pairs[i])]
		if *cell == 0 {
			p.words = append(p.words, pairs[i])
			*cell = int32(len(p.words))
		}
		numbers[i] = *cell - 1
	}
}

// numberPairs sets numbers[k] to the number that Table.pairs[i] has for pairs[k], of which there are at most ProbeBatch.
func (t *Table) numberPairs(i int, numbers []int32, pairs []int64) error {
	p := &t.pairs[i]
	firsts := t.terms[0].len()
	if i > 0 {
		firsts = t.pairs[i-1].Len()
	}
	before := p.allBytes()
	if t.contact < 0 { // else the halves are codes without a known bound, or pairs are missing in the index
		// Where memory is short, it is left to the groups.
		p.fit(firsts, t.terms[i+1].len(), t.budget/4-t.used)
	}
	if p.grid != nil {
		p.numberByGrid(numbers, pairs)
	}
	if err := t.take(p.allBytes() - before); err != nil {
		return err
	}
	if p.grid != nil {
		return t.growSlots()
	}
	return t.numberAll(&p.WordTable, numbers, pairs, firstRows[:len(pairs)])
}

// expectGroups makes room in a table of two or more terms that will have at least so many groups.
func (t *Table) expectGroups(groups int) error {
	last := len(t.pairs) - 1
	t.pairs[last].expected = groups
	if err := t.reservePairs(last, groups); err != nil {
		return err
	}
	return t.reserveSlots(groups)
}

// reservePairs gives Table.pairs[i] the capacity for so many pairs in all. Its index stays as it is.
func (t *Table) reservePairs(i, pairs int) error {
	p := &t.pairs[i]
	if err := t.take(p.wordsGrowth(pairs - p.Len())); err != nil {
		return err
	}
	enlarge(&p.words, pairs)
	return nil
}
