package aggregate

import (
	"math/bits"

	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/storage/kernel"
)

// pairTable interns packed pairs of ordinals. A direct-addressed array, the grid, sits in front of the hash index. The first
// pair that maps to a cell owns it, and only colliding pairs are hashed. The zero value is empty.
//
// If many combinations occur, as with country and city, each has its own cell. If one half nearly determines the other, as
// an order determines its store, that half alone selects the cell. Otherwise there is no grid.
type pairTable struct {
	WordTable

	grid   []int32 // by cell: the ordinal of its pair plus 1, or 0
	layout gridLayout

	seen     int64 // the OR of all pairs
	reviewAt int   // the number of pairs at which the layout is chosen again
	expected int   // about how many pairs there will be; 0 if that is not known
}

// gridLayout is the number of low bits of each half of a pair that address a cell. The zero value means no grid.
type gridLayout struct{ firstBits, secondBits uint8 }

// A grid may have cellsPerPair cells for each pair, or minGridLimit if that is more.
const (
	minGridLimit = 1 << 12
	cellsPerPair = 32
)

// layoutOf returns the smallest collision-free layout for pairs whose halves are no wider than those of pair.
func layoutOf(pair int64) gridLayout {
	return gridLayout{uint8(bits.Len32(uint32(pair>>32) | 1)), uint8(bits.Len32(uint32(pair) | 1))}
}

func (l gridLayout) cells() int64 {
	if l == (gridLayout{}) {
		return 0
	}
	return 1 << (l.firstBits + l.secondBits)
}

// mask returns the bits of a pair that make its cell.
func (l gridLayout) mask() int64 { return (1<<l.firstBits-1)<<32 | (1<<l.secondBits - 1) }

// cellOf returns the cell of a pair that has no bits outside the mask.
func (l gridLayout) cellOf(masked int64) uint32 {
	return uint32(masked>>32)<<(l.secondBits&31) | uint32(masked)
}

// cellsUsed returns the number of distinct cells that the pairs map to.
func (l gridLayout) cellsUsed(pairs []int64) int {
	used := recycle.Make[uint64](kernel.Words(int(l.cells())))
	mask := l.mask()
	defer recycle.Free(&used)
	for _, pair := range pairs {
		cell := l.cellOf(pair & mask)
		used[cell>>6] |= 1 << (cell & 63)
	}
	return kernel.Count(used)
}

func (p *pairTable) allBytes() int64 { return p.Bytes() + 4*int64(len(p.grid)) }

// adaptLayout chooses a grid of at most maxBytes before more pairs are interned. It reconsiders only when the number of
// pairs or the range of a half has doubled.
func (p *pairTable) adaptLayout(more []int64, maxBytes int64) {
	before := layoutOf(p.seen)
	seen := p.seen
	for _, pair := range more {
		seen |= pair
	}
	p.seen = seen
	if layoutOf(seen) == before && p.Len() < p.reviewAt {
		return
	}
	p.reviewAt = max(2*p.Len(), ProbeBatch)
	if best := p.bestLayout(maxBytes / 4); best != p.layout {
		p.rebuild(best)
	}
}

// bestLayout returns a collision-free layout if it fits, or else the half that separates more than two thirds of the pairs,
// or else no grid.
func (p *pairTable) bestLayout(maxCells int64) (best gridLayout) {
	maxCells = min(maxCells, max(minGridLimit, cellsPerPair*int64(max(p.Len(), p.expected))))
	full := layoutOf(p.seen)
	if full.cells() <= maxCells {
		return full
	}
	mostUsed := p.Len() * 2 / 3
	for _, half := range []gridLayout{{firstBits: full.firstBits}, {secondBits: full.secondBits}} {
		if half.cells() > maxCells || half.cells() <= int64(mostUsed) {
			continue
		}
		if used := half.cellsUsed(p.words); used > mostUsed {
			best = half
			mostUsed = used
		}
	}
	return best
}

// rebuild puts all pairs into a new grid and a new index. Each keeps its ordinal.
func (p *pairTable) rebuild(layout gridLayout) {
	recycle.Free(&p.grid)
	recycle.Free(&p.index)
	p.indexed = 0
	p.layout = layout
	p.grid = recycle.Make[int32](int(layout.cells()))
	if len(p.grid) == 0 {
		p.rehash(indexLength(max(p.Len(), p.expected), 0))
	}
	grid := p.grid
	mask := layout.mask()
	for ordinal, pair := range p.words {
		if cell := layout.cellOf(pair & mask); len(grid) > 0 && grid[cell] == 0 {
			grid[cell] = int32(ordinal) + 1
		} else {
			p.addToIndex(int32(ordinal))
		}
	}
}

// internByGrid interns at most ProbeBatch pairs, for which there must be capacity. It returns, in buf, the indexes of the
// pairs that collided and must be hashed.
func (p *pairTable) internByGrid(ordinals []int32, pairs []int64, buf *[ProbeBatch]uint32) []uint32 {
	grid := p.grid
	layout := p.layout
	mask := p.layout.mask()
	ordinals = ordinals[:len(pairs)]
	if !p.readCells(ordinals, pairs) {
		for _, i := range UnresolvedRows(buf[:], ordinals, firstRows[:len(pairs)]) {
			cell := &grid[layout.cellOf(pairs[i]&mask)]
			if *cell == 0 {
				p.words = append(p.words, pairs[i])
				*cell = int32(len(p.words))
			}
			ordinals[i] = *cell - 1
		}
	}

	// A layout that covers all bits has no collisions.
	if p.seen&^mask == 0 {
		return nil
	}
	others := buf[:0]
	words := p.words
	for i, pair := range pairs {
		if words[ordinals[i]] != pair {
			others = append(others, uint32(i))
		}
	}
	return others
}

// readCells reads the ordinal in each pair's cell, or -1 if it is empty, and reports whether all were found. It does not branch on
// what it loads, so its cache misses overlap.
//
//go:noinline
func (p *pairTable) readCells(ordinals []int32, pairs []int64) bool {
	grid := p.grid
	layout := p.layout
	mask := p.layout.mask()
	all := int32(0)
	for i, pair := range pairs[:len(ordinals)] {
		ordinal := grid[layout.cellOf(pair&mask)] - 1
		ordinals[i] = ordinal
		all |= ordinal
	}
	return all >= 0
}

// internPairs interns at most ProbeBatch pairs in t.pairs[i].
func (t *Table) internPairs(i int, ordinals []int32, pairs []int64) error {
	p := &t.pairs[i]
	if t.contact < 0 || t.coded != nil { // otherwise newSlots may have added pairs that must stay unindexed
		before := p.allBytes()
		// Where memory is short, a grid takes no more than the index that it replaces.
		p.adaptLayout(pairs, max(t.budget/4-t.used, wordEntryBytes*int64(p.Len())))
		if err := t.charge(p.allBytes() - before); err != nil {
			return err
		}
	}
	if len(p.grid) == 0 {
		return t.internAll(&p.WordTable, ordinals, pairs, firstRows[:len(pairs)])
	}
	if err := t.reservePairs(i, p.Len()+len(pairs)); err != nil {
		return err
	}
	var buf [ProbeBatch]uint32
	return t.internAll(&p.WordTable, ordinals, pairs, p.internByGrid(ordinals, pairs, &buf))
}

// reservePairs grows the capacity of Table.pairs[i], without rebuilding its index.
func (t *Table) reservePairs(i, pairs int) error {
	p := &t.pairs[i]
	if err := t.charge(p.wordsGrowth(pairs - p.Len())); err != nil {
		return err
	}
	enlarge(&p.words, pairs)
	return nil
}
