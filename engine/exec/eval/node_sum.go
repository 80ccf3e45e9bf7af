package eval

import (
	"math"
	"math/bits"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// sumNode compares sum(selector.property) of INT or DECIMAL with a constant. It sums in 64 bits where the
// chunk's bounds show that no sum can pass them, and hands other chunks to exact, which is the same
// condition evaluated row by row.
type sumNode struct {
	sel   *selector
	prop  Column
	win   plan.Window
	span  scan.Span
	neg   bool
	exact node
	slot  int // of the worker's sums, if other comparisons look at the same; else 0
}

func (d *sumNode) cost() int { return 150*len(d.sel.events) + d.sel.cost() }

func (d *sumNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	b := d.bound(w, s)
	if !b.fits {
		return d.exact.eval(w, s, alive, out)
	}
	var err error
	acc, kept := w.acc(), (*keptSums)(nil)
	if d.slot > 0 {
		kept = w.keptSums(d.slot)
		acc = &kept.acc
	}
	if b.narrow {
		err = sumInto(w, d, s, alive, out, &acc.u32, kept, func(sums []uint32) { testNarrow(out, sums, d.span) })
	} else {
		err = sumInto(w, d, s, alive, out, &acc.i64, kept, func(sums []int64) { kernel.RangeI64(out, sums, d.span.Lo, d.span.Hi) })
	}
	w.endAcc()
	if err != nil {
		return err
	}
	kernel.And(out, alive)
	return nil
}

// sumBound is what the bounds of blocks tell of the sums of a chunk's rows.
type sumBound struct {
	most   uint64 // no sum exceeds it in magnitude, whichever events a row has
	fits   bool   // that leaves 63 bits
	narrow bool   // no sum is negative or passes 32 bits, since no row has so many events
}

func (d *sumNode) bound(w *Worker, s *Source) sumBound {
	total, peak, least := uint64(0), uint64(0), int64(0)
	for c := w.cursor(d.sel, d.win, s.chunk); c.advance(); {
		lo, hi, ok := c.block.PropBounds(d.prop.Props[c.event])
		if !ok {
			continue
		}
		one := max(magnitude(lo), magnitude(hi))
		peak, least = max(peak, one), min(least, lo)
		high, add := bits.Mul64(one, uint64(c.block.Len()))
		sum, carry := bits.Add64(total, add, 0)
		if total = sum; high != 0 || carry != 0 || total > math.MaxInt64 {
			return sumBound{}
		}
	}
	high, most := bits.Mul64(peak, mostEvents(w, d.sel, d.win, s.chunk))
	return sumBound{most: total, fits: true, narrow: least >= 0 && high == 0 && most <= math.MaxUint32}
}

func magnitude(v int64) uint64 {
	if v < 0 {
		return -uint64(v)
	}
	return uint64(v)
}

// prop returns the property's values in the cursor's block, or nil. They last until the next call.
func (w *Worker) prop(c *cursor, r *Column) *column.Chunk {
	p, ok := r.Props[c.event]
	if !ok || !c.block.PropInto(p, &w.term) {
		return nil
	}
	return &w.term
}

// testNarrow is RangeI64 over sums that are never negative.
func testNarrow(out []uint64, sums []uint32, s scan.Span) {
	if s.Hi < 0 || s.Lo > math.MaxUint32 {
		clear(out)
		return
	}
	kernel.Range32(out, sums, uint32(max(s.Lo, 0)), uint32(min(s.Hi, math.MaxUint32)))
}

// sumInto adds up, unless kept has the chunk's sums, and has test compare. Rows without a value have a sum of null; they
// need a bit of their own only where a sum of 0 would pass.
func sumInto[T kernel.Total](w *Worker, d *sumNode, s *Source, alive, out []uint64, acc **[kernel.Rows]T, kept *keptSums, test func([]T)) error {
	defer w.Release(w.Mark())
	if *acc == nil {
		*acc = new([kernel.Rows]T)
	}
	sums := *acc
	var seen *[kernel.RowWords]uint64
	nulls := d.neg || d.span.Lo <= 0 && 0 <= d.span.Hi
	switch {
	case kept != nil:
		seen = &kept.seen
	case nulls:
		seen = w.RowBits()
	}
	if kept == nil || kept.chunk != s.chunk {
		var wanted *[kernel.RowWords]uint64
		if kept == nil { // another comparison may be asked of other contacts
			wanted = w.wantedOf(d.sel, alive)
		}
		if err := addAll(w, d, s, wanted, sums, seen); err != nil {
			return err
		}
	}
	if kept != nil {
		kept.chunk = s.chunk
	}
	test(sums[:s.n])
	if d.neg {
		kernel.NotOf(out, out, s.n)
	}
	if nulls {
		kernel.And(out, seen[:len(out)])
	}
	return nil
}

// addAll adds up the values of each row's events, and notes in seen, if it is not nil, who has any.
func addAll[T kernel.Total](w *Worker, d *sumNode, s *Source, wanted *[kernel.RowWords]uint64, sums *[kernel.Rows]T, seen *[kernel.RowWords]uint64) error {
	c := w.cursorFor(d.sel, d.win, s.chunk, wanted)
	c.reads = &d.prop
	clear(sums[:s.n]) // while the first block comes from memory
	if seen != nil {
		clear(seen[:])
	}
	for c.advance() {
		mark := w.Mark()
		if err := addBlock(w, d, &c, sums, seen); err != nil {
			return err
		}
		w.Release(mark)
	}
	return nil
}

func addBlock[T kernel.Total](w *Worker, d *sumNode, c *cursor, acc *[kernel.Rows]T, seen *[kernel.RowWords]uint64) error {
	col := w.prop(c, &d.prop)
	if col == nil || col.Enc() == column.AllNull {
		return nil
	}
	rows, valid := c.block.Rows(), col.Valid()
	if c.whole() && valid == nil && col.Enc() == column.Narrow {
		sumAll(acc, rows, col)
		if seen != nil {
			kernel.SetRows(seen, rows)
		}
		return nil
	}
	taken, err := c.events()
	if err != nil {
		return err
	}
	col = w.prop(c, &d.prop) // again: the filter may have asked for a sum itself
	if valid != nil {
		kernel.And(taken, valid)
	}
	sumSome(acc, rows, col, taken)
	if seen != nil {
		kernel.SetRowsSel(seen, rows, taken)
	}
	return nil
}

func sumAll[T kernel.Total](acc *[kernel.Rows]T, rows []uint16, c *column.Chunk) {
	switch c.Width() {
	case 1:
		kernel.Sum8(acc, rows, c.U8(), T(c.Base()))
	case 2:
		kernel.Sum16(acc, rows, c.U16(), T(c.Base()))
	case 4:
		kernel.Sum32(acc, rows, c.U32(), T(c.Base()))
	default:
		kernel.Sum64(acc, rows, c.U64(), T(c.Base()))
	}
}

func sumSome[T kernel.Total](acc *[kernel.Rows]T, rows []uint16, c *column.Chunk, sel []uint64) {
	if c.Enc() == column.Const {
		kernel.SumConst(acc, rows, T(c.Base()), sel)
		return
	}
	switch c.Width() {
	case 1:
		kernel.Sum8Sel(acc, rows, c.U8(), T(c.Base()), sel)
	case 2:
		kernel.Sum16Sel(acc, rows, c.U16(), T(c.Base()), sel)
	case 4:
		kernel.Sum32Sel(acc, rows, c.U32(), T(c.Base()), sel)
	default:
		kernel.Sum64Sel(acc, rows, c.U64(), T(c.Base()), sel)
	}
}
