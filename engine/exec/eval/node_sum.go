package eval

import (
	"math"
	"math/bits"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// sumNode compares the sum of an INT or DECIMAL property with a constant. It uses machine integers if the blocks' bounds
// rule out overflow, and otherwise evaluates fallback row by row.
type sumNode struct {
	sel      *selector
	prop     Column
	win      plan.Window
	span     scan.Span
	negated  bool
	fallback node
	slot     int // index in the worker's shared sums, or 0 if no other comparison reads this sum
}

func (d *sumNode) cost() int { return 150*len(d.sel.events) + d.sel.cost() }

func (d *sumNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	b := d.bound(w, s)
	if !b.fits {
		return d.fallback.eval(w, s, alive, out)
	}
	var err error
	acc := w.pushAccumulators()
	shared := (*sharedSums)(nil)
	if d.slot > 0 {
		shared = w.sharedSums(d.slot)
		acc = &shared.acc
	}
	if b.narrow {
		err = sumInto(w, d, s, alive, out, &acc.u32, shared, func(sums []uint32) { testNarrow(out, sums, d.span) })
	} else {
		err = sumInto(w, d, s, alive, out, &acc.i64, shared, func(sums []int64) { kernel.RangeI64(out, sums, d.span.Lo, d.span.Hi) })
	}
	w.popAccumulators()
	if err != nil {
		return err
	}
	kernel.And(out, alive)
	return nil
}

// sumBound bounds the sums of a chunk's rows, from block statistics alone.
type sumBound struct {
	maxAbs uint64 // bounds the magnitude of any row's sum
	fits   bool   // every sum fits int64
	narrow bool   // every sum fits uint32
}

func (d *sumNode) bound(w *Worker, s *Source) sumBound {
	total := uint64(0)
	peak := uint64(0)
	least := int64(0)
	for c := w.cursor(d.sel, d.win, s.chunk); c.advance(); {
		lo, hi, ok := c.block.PropBounds(d.prop.Props[c.event])
		if !ok {
			continue
		}
		one := max(magnitude(lo), magnitude(hi))
		peak = max(peak, one)
		least = min(least, lo)
		high, add := bits.Mul64(one, uint64(c.block.Len()))
		sum, carry := bits.Add64(total, add, 0)
		total = sum
		if high != 0 || carry != 0 || total > math.MaxInt64 {
			return sumBound{}
		}
	}
	high, limit := bits.Mul64(peak, maxEventsPerRow(w, d.sel, d.win, s.chunk))
	return sumBound{maxAbs: total, fits: true, narrow: least >= 0 && high == 0 && limit <= math.MaxUint32}
}

func magnitude(v int64) uint64 {
	if v < 0 {
		return -uint64(v)
	}
	return uint64(v)
}

// prop returns the property's values in the cursor's block, or nil. They are valid until the next call.
func (w *Worker) prop(c *cursor, r *Column) *column.Chunk {
	p, ok := r.Props[c.event]
	if !ok {
		return nil
	}
	return w.props.all(c.block, p)
}

// testNarrow is RangeI64 over sums that are never negative.
func testNarrow(out []uint64, sums []uint32, s scan.Span) {
	if s.Hi < 0 || s.Lo > math.MaxUint32 {
		clear(out)
		return
	}
	kernel.Range32(out, sums, uint32(max(s.Lo, 0)), uint32(min(s.Hi, math.MaxUint32)))
}

// sumInto computes the sums, unless shared has them, and passes them to test. A row without values has a null sum, which
// must be tracked only if a sum of 0 would pass.
func sumInto[T kernel.Total](w *Worker, d *sumNode, s *Source, alive, out []uint64, acc **[kernel.Rows]T, shared *sharedSums, test func([]T)) error {
	defer w.Release(w.Mark())
	if *acc == nil {
		*acc = new([kernel.Rows]T)
	}
	sums := *acc
	var seen *[kernel.RowWords]uint64
	nulls := d.negated || d.span.Lo <= 0 && 0 <= d.span.Hi
	switch {
	case shared != nil:
		seen = &shared.seen
	case nulls:
		seen = w.RowBits()
	}
	if shared == nil || shared.chunk != s.chunk {
		var wanted *[kernel.RowWords]uint64
		if shared == nil { // shared sums must cover all contacts
			wanted = w.wantedOf(d.sel, alive)
		}
		if err := addAll(w, d, s, wanted, sums, seen); err != nil {
			return err
		}
	}
	if shared != nil {
		shared.chunk = s.chunk
	}
	test(sums[:s.n])
	if d.negated {
		kernel.NotOf(out, out, s.n)
	}
	if nulls {
		kernel.And(out, seen[:len(out)])
	}
	return nil
}

// addAll sums the values of each row's events. If seen is not nil, it marks the rows that have a value.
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
	rows := c.block.Rows()
	valid := col.Valid()
	if c.selectsWholeBlock() && valid == nil && col.Enc() == column.Narrow {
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
	col = w.prop(c, &d.prop) // read again, because the filter may have read the property in another block
	if valid != nil {
		kernel.And(taken, valid)
	}
	sumSelected(acc, rows, col, taken)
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

func sumSelected[T kernel.Total](acc *[kernel.Rows]T, rows []uint16, c *column.Chunk, sel []uint64) {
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
