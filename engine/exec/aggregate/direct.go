package aggregate

import (
	"bytes"
	"math"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
)

// Direct holds counts, sums and extremes for a table in direct-addressed arrays, with a cell for each combination of the terms' numbers.
//
// A row then needs no slot, and its states are a third as large as the table's. That matters from some ten thousand groups on, where
// each array that a row touches costs a miss of the cache. A state that is full spills into the table.
type Direct struct {
	table  *Table
	sizes  []int32      // by term: a bound of its numbers. The first term has the greatest stride
	rows   []uint8      // by cell: the rows that have not spilled. It is 0 only for a cell that never had one
	totals []cellTotals // of each total
	full   []spill      // scratch
	lease  reserve.Lease
}

// cellTotals is one total of all cells. That of count(*) has no array.
type cellTotals struct {
	counts []uint8  // of count(x)
	sums   []int64  // of sum and avg: the sum times 256, plus the number of its terms
	ranks  []uint64 // of min and max, as in a wordExtreme; 0 for a cell without a value
}

// spill is a state on its way into the table, in the form of cellTotals.sums.
type spill struct {
	cell  int32
	state int64
}

const (
	// fullRows is the number of rows at which a state spills. That is looked at after each 64 rows, so it never has more than 191.
	fullRows = 128

	// MaxDirectWord is the greatest magnitude of a word that AddToCells takes. 256 of them fit into 56 bits.
	MaxDirectWord = 1<<47 - 1

	// Cells cost time whether or not rows have them.
	maxDirectCells = 1 << 22
	cellsPerRow    = 8
)

// Defer lets the table keep totals in a Direct, from shard to shard. The caller must then call Complete, or join the table to
// another, before anything is read.
func (t *Table) Defer() {
	t.defers = len(t.pairs) > 0 && t.contact < 0 && !slices.ContainsFunc(t.query.Totals, needsSlots)
}

// needsSlots says whether a total has states that a Direct cannot hold.
func needsSlots(t plan.Total) bool {
	switch newTally(&t).(type) {
	case *count:
		return ByContact(&t)
	case *sum:
		return t.X.Type().Quotient
	case *wordExtreme:
		return false
	}
	return true
}

// DirectFor returns the Direct for so many more rows, whose values have been numbered; nil if they are to be added by their slots.
func (t *Table) DirectFor(rows int) (*Direct, error) {
	if !t.defers {
		return nil, nil
	}
	t.rowsSeen += int64(rows)
	if t.direct != nil && t.direct.hasAllNumbers() {
		return t.direct, nil
	}
	if err := t.Complete(); err != nil {
		return nil, err
	}

	// The cells do not count against the budget of the groups, so that they never make a statement too large.
	most := min(maxDirectCells, cellsPerRow*t.rowsSeen, t.budget/8/t.cellBytes())
	cells := int64(1)
	for i := range t.terms {
		cells *= int64(t.terms[i].directSize())
		if cells > most {
			return nil, nil
		}
	}
	return t.beginDirect(int(cells))
}

// directSize returns for how many values a new Direct has room. Later rows bring some more.
func (v *termValues) directSize() int32 { return int32(v.len() + v.len()/8 + 2) }

// cellBytes returns the memory of one cell of a Direct.
func (t *Table) cellBytes() int64 {
	bytes := int64(1)
	for i, y := range t.tallies {
		if _, isCount := y.(*count); !isCount {
			bytes += 8
		} else if t.query.Totals[i].Fn != plan.TotalRows {
			bytes++
		}
	}
	return bytes
}

func (t *Table) beginDirect(cells int) (*Direct, error) {
	d := &Direct{table: t, totals: make([]cellTotals, len(t.tallies))}
	d.lease.Account = t.lease.Account
	if err := d.lease.Cover(int64(cells) * t.cellBytes()); err != nil {
		return nil, err
	}
	for i := range t.terms {
		d.sizes = append(d.sizes, t.terms[i].directSize())
	}
	d.rows = recycle.Make[uint8](cells)
	for i, y := range t.tallies {
		switch y.(type) {
		case *sum:
			d.totals[i].sums = recycle.Make[int64](cells)
		case *wordExtreme:
			d.totals[i].ranks = recycle.Make[uint64](cells)
		case *count:
			if t.query.Totals[i].Fn != plan.TotalRows {
				d.totals[i].counts = recycle.Make[uint8](cells)
			}
		}
	}
	t.direct = d
	return d, nil
}

func (d *Direct) hasAllNumbers() bool {
	for i, size := range d.sizes {
		if d.table.terms[i].len() > int(size) {
			return false
		}
	}
	return true
}

// Place sets cells[row] for the rows of a mask, whose value of term i has the number numbers[i][row]. Other rows get any cell or none.
// It adds the rows to each count(*).
func (d *Direct) Place(cells []int32, numbers [][]int32, mask []uint64) error {
	prefixes := numbers[0]
	for i, seconds := range numbers[1:] {
		size := d.sizes[i+1]
		for w, word := range mask {
			if from := w << 6; word != 0 {
				combineNumbers(cells[from:min(from+64, len(cells))], prefixes[from:], seconds[from:], size)
			}
		}
		prefixes = cells
	}
	d.count(d.rows, cells, mask)
	return d.spillFull(func(slot int32, state int64) { d.addToRowCounts(slot, uint64(state)) })
}

func combineNumbers(cells, prefixes, seconds []int32, size int32) {
	prefixes, seconds = prefixes[:len(cells)], seconds[:len(cells)]
	for i := range cells {
		cells[i] = prefixes[i]*size + seconds[i]
	}
}

func (d *Direct) addToRowCounts(slot int32, rows uint64) {
	for i := range d.totals {
		if d.table.query.Totals[i].Fn == plan.TotalRows {
			d.table.Rows(i, slot, rows)
		}
	}
}

// AddRows adds the rows of a mask to total i of their cells, a count(x).
func (d *Direct) AddRows(i int, cells []int32, mask []uint64) error {
	d.count(d.totals[i].counts, cells, mask)
	return d.spillFull(func(slot int32, state int64) { d.table.Rows(i, slot, uint64(state)) })
}

// count adds each row to the count of its cell. One that is full keeps one row, and the others are listed to spill.
func (d *Direct) count(counts []uint8, cells []int32, mask []uint64) {
	for w, word := range mask {
		if word == 0 {
			continue
		}
		part := cells[w<<6:]
		if countWord(counts, part, word) < fullRows {
			continue
		}
		for ; word != 0; word &= word - 1 {
			if cell := part[bits.TrailingZeros64(word)]; counts[cell] >= fullRows {
				d.full = append(d.full, spill{cell, int64(counts[cell] - 1)})
				counts[cell] = 1
			}
		}
	}
}

// countWord counts the rows of one word of a mask, and returns the OR of their new counts.
func countWord(counts []uint8, cells []int32, word uint64) (all uint8) {
	if word == math.MaxUint64 {
		for _, cell := range cells[:64] {
			n := counts[cell] + 1
			counts[cell] = n
			all |= n
		}
		return all
	}
	for ; word != 0; word &= word - 1 {
		cell := cells[bits.TrailingZeros64(word)]
		n := counts[cell] + 1
		counts[cell] = n
		all |= n
	}
	return all
}

// AddToCells adds base + the value of each row of a mask to total i of its cell: a sum, an avg, a min or a max. None then has a greater
// magnitude than MaxDirectWord.
func AddToCells[V Word](d *Direct, i int, cells []int32, values []V, base int64, mask []uint64) error {
	e, isExtreme := d.table.tallies[i].(*wordExtreme)
	if !isExtreme {
		return sumCells(d, i, cells, values, base, mask)
	}
	ranks, flip := d.totals[i].ranks, e.flip()
	for w, word := range mask {
		if word != 0 {
			rankWord(ranks, cells[w<<6:], values[w<<6:], base, flip, word)
		}
	}
	return nil
}

// rankWord keeps the best ranks of the rows of one word of a mask.
func rankWord[V Word](ranks []uint64, cells []int32, values []V, base int64, flip, word uint64) {
	if word == math.MaxUint64 {
		values = values[:64]
		for row, cell := range cells[:64] {
			ranks[cell] = max(ranks[cell], uint64(base+int64(values[row]))^flip)
		}
		return
	}
	for ; word != 0; word &= word - 1 {
		row := bits.TrailingZeros64(word)
		rank := &ranks[cells[row]]
		*rank = max(*rank, uint64(base+int64(values[row]))^flip)
	}
}

func sumCells[V Word](d *Direct, i int, cells []int32, values []V, base int64, mask []uint64) error {
	sums := d.totals[i].sums
	for w, word := range mask {
		if word == 0 {
			continue
		}
		part := cells[w<<6:]
		if sumWord(sums, part, values[w<<6:], base<<8+1, word) < fullRows {
			continue
		}
		for ; word != 0; word &= word - 1 {
			if cell := part[bits.TrailingZeros64(word)]; uint8(sums[cell]) >= fullRows {
				d.full = append(d.full, spill{cell, sums[cell]})
				sums[cell] = 0
			}
		}
	}
	return d.spillFull(func(slot int32, state int64) { d.table.AddSum(i, slot, uint64(uint8(state)), state>>8) })
}

// sumWord adds up the rows of one word of a mask, and returns the OR of the new numbers of terms.
func sumWord[V Word](sums []int64, cells []int32, values []V, plus int64, word uint64) uint8 {
	all := int64(0)
	if word == math.MaxUint64 {
		values = values[:64]
		for row, cell := range cells[:64] {
			state := sums[cell] + int64(values[row])<<8 + plus
			sums[cell] = state
			all |= state
		}
		return uint8(all)
	}
	for ; word != 0; word &= word - 1 {
		row := bits.TrailingZeros64(word)
		state := sums[cells[row]] + int64(values[row])<<8 + plus
		sums[cells[row]] = state
		all |= state
	}
	return uint8(all)
}

// spillFull calls add with each state that is listed to spill, and the slot of its cell.
func (d *Direct) spillFull(add func(slot int32, state int64)) error {
	var cells [ProbeBatch]int32
	for batch := range slices.Chunk(d.full, ProbeBatch) {
		for k, s := range batch {
			cells[k] = s.cell
		}
		slots, err := d.slotsOf(cells[:len(batch)])
		if err != nil {
			return err
		}
		for k, s := range batch {
			add(slots[k], s.state)
		}
	}
	d.full = d.full[:0]
	return nil
}

// unpack sets numbers[term][k] to the number that cells[k] has for each term.
func (d *Direct) unpack(numbers [][]int32, cells []int32) {
	prefixes := numbers[0]
	copy(prefixes, cells)
	for term := len(d.sizes) - 1; term > 0; term-- {
		size, seconds := uint32(d.sizes[term]), numbers[term]
		for k, prefix := range prefixes {
			prefixes[k] = int32(uint32(prefix) / size)
			seconds[k] = int32(uint32(prefix) % size)
		}
	}
}

// slotsOf returns the slots of at most ProbeBatch cells, until the next call.
func (d *Direct) slotsOf(cells []int32) ([]int32, error) {
	s := d.table.scratchFor(len(cells))
	d.unpack(s.numbers, cells)
	return d.table.Slots(s.slots, s.numbers, firstRows[:len(cells)])
}

// Complete moves all that a Direct holds into the table. More rows may follow.
func (t *Table) Complete() error {
	if t.direct == nil {
		return nil
	}
	return t.direct.moveTo(t, t.direct.slotsOf)
}

// moveTo adds the totals of all cells to a table, in the slots that slotsOf finds there. It drops the Direct.
func (d *Direct) moveTo(t *Table, slotsOf func(cells []int32) ([]int32, error)) error {
	defer d.table.dropDirect()
	if err := t.expectGroups(len(d.rows) - bytes.Count(d.rows, []byte{0})); err != nil {
		return err
	}
	var cells [ProbeBatch]int32
	for next := 0; next < len(d.rows); {
		// Which cells have rows cannot be predicted, so each is written and some are kept.
		n := 0
		for ; next < len(d.rows) && n < len(cells); next++ {
			cells[n] = int32(next)
			n += int(kernel.Bit(d.rows[next] != 0))
		}
		slots, err := slotsOf(cells[:n])
		if err != nil {
			return err
		}
		for i, y := range t.tallies {
			d.moveTotal(i, cells[:n], y, slots)
		}
	}
	return nil
}

// moveTotal adds total i of some cells to their slots in a tally.
func (d *Direct) moveTotal(i int, cells []int32, to tally, slots []int32) {
	switch to := to.(type) {
	case *sum:
		sums := d.totals[i].sums
		for k, cell := range cells {
			to.addWord(slots[k], uint64(uint8(sums[cell])), sums[cell]>>8)
		}
	case *wordExtreme:
		ranks := d.totals[i].ranks
		for k, cell := range cells {
			to.ranks[slots[k]] = max(to.ranks[slots[k]], ranks[cell])
		}
	case *count:
		counts := d.totals[i].counts
		if counts == nil {
			counts = d.rows
		}
		for k, cell := range cells {
			to.n[slots[k]] += uint64(counts[cell])
		}
	}
}

// dropDirect gives back the memory of the table's Direct, if it has one.
func (t *Table) dropDirect() {
	d := t.direct
	if d == nil {
		return
	}
	t.direct = nil
	recycle.Free(&d.rows)
	for i := range d.totals {
		recycle.Free(&d.totals[i].counts)
		recycle.Free(&d.totals[i].sums)
		recycle.Free(&d.totals[i].ranks)
	}
	d.lease.Release()
}
