package answer

import (
	"bytes"
	"cmp"
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/gather"
	"github.com/musterdb/muster/engine/exec/order"
	"github.com/musterdb/muster/engine/internal/digits"
	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/engine/internal/stoppable"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// groupSorter finds the slots of the answer's rows. It sorts slots, and reads a column only for the groups that all columns before
// it leave tied. With a limit it holds few more slots than that, and passes over those that the first column alone rules out.
type groupSorter struct {
	*finisher
	columns []sortColumn
	limit   int
	slots   []int32
	words   []int64 // of the column that is being sorted by
	last    int32   // the slot of the last row, once limit rows are known; else −1
}

// sortColumn is a column that groups are ordered by. Nulls come last, up and down.
type sortColumn struct {
	groupColumn
	desc bool
}

// sortedSlots returns the slots of the answer's rows. The limit is not 0.
func (f *finisher) sortedSlots() ([]int32, error) {
	if f.row.Table.Len() == 1 { // as most totals are
		return f.passing([]int32{0})
	}
	s := groupSorter{finisher: f, limit: math.MaxInt32, last: -1}
	if f.query.Limit >= 0 {
		s.limit = int(min(f.query.Limit, math.MaxInt32))
	}
	if !f.query.InAnyOrder {
		if err := s.findColumns(); err != nil {
			return nil, err
		}
	}
	if s.limit >= f.row.Table.Len() && f.having == nil {
		if err := f.hold(4 * int64(f.row.Table.Len())); err != nil {
			return nil, err
		}
		s.slots = make([]int32, 0, f.row.Table.Len())
	}
	if err := f.eachStride(s.offer); err != nil {
		return nil, err
	}
	if err := s.sort(); err != nil {
		return nil, err
	}
	f.held += 4 * int64(cap(s.slots))
	return s.slots, nil
}

// findColumns lists the columns of ORDER BY, and then the terms that are not among them.
func (s *groupSorter) findColumns() (err error) {
	for _, t := range OrderTerms(s.query) {
		s.columns = append(s.columns, sortColumn{s.items[t.Column], t.Desc})
	}
	for term, x := range s.query.Group {
		if slices.ContainsFunc(s.columns, func(by sortColumn) bool { return by.term == term }) {
			continue
		}
		c := groupColumn{typ: x.Type(), term: term, total: -1}
		if c.typ.Quotient && c.typ.Numeric() {
			c, err = s.ranks(term)
			if err != nil {
				return err
			}
		}
		s.columns = append(s.columns, sortColumn{groupColumn: c})
	}
	return nil
}

// offer adds those of a stride of slots that may be in the answer.
func (s *groupSorter) offer(slots []int32) error {
	slots, err := s.passing(slots)
	if err != nil {
		return err
	}
	if s.last >= 0 {
		slots = s.notAfterLast(slots)
	}
	s.slots = append(s.slots, slots...)
	if len(s.slots)-s.limit < max(s.limit, gather.Stride/2) {
		return s.hold(4 * int64(cap(s.slots)))
	}
	if err := s.sort(); err != nil {
		return err
	}
	s.last = s.slots[s.limit-1]
	return nil
}

// notAfterLast drops slots that come after the last row by the first column, if that is cheap to read.
func (s *groupSorter) notAfterLast(slots []int32) []int32 {
	first, table := &s.columns[0], s.row.Table
	if first.isTextTerm() {
		last, known := table.ValueText(first.term, s.last)
		return slices.DeleteFunc(slots, func(slot int32) bool {
			text, ok := table.ValueText(first.term, slot)
			c := bytes.Compare(text, last)
			return known && (!ok || c != 0 && c < 0 == first.desc)
		})
	}
	last := s.vectors.words(&first.groupColumn, []int32{s.last})
	if last == nil || len(last.Nulls) > 0 {
		return slots
	}
	bound := first.rank(last.Words[0])
	words := s.vectors.words(&first.groupColumn, slots)
	if words == nil {
		return slots
	}
	for _, i := range words.Nulls {
		slots[i] = -1
	}
	kept := slots[:0]
	for i, w := range words.Words {
		if first.rank(w) <= bound && slots[i] >= 0 {
			kept = append(kept, slots[i])
		}
	}
	return kept
}

// rank returns an integer that is less for a cell that comes earlier.
func (c *sortColumn) rank(word int64) int64 {
	switch c.typ.Kind {
	case schema.KindFloat:
		word = exact.RankFloat(math.Float64frombits(uint64(word)))
	case schema.KindKey: // which has no sign
		word ^= math.MinInt64
	}
	if c.desc {
		return ^word
	}
	return word
}

// sort puts the slots in order, and drops those beyond the limit.
func (s *groupSorter) sort() (err error) {
	if s.query.InAnyOrder {
		return nil
	}
	if err := s.hold(s.sortBytes()); err != nil {
		return err
	}
	s.words = recycle.Dirty[int64](len(s.slots))
	defer recycle.Free(&s.words)
	if s.packingPays() {
		if sorted, err := order.ByPackedColumns(s.ctx, s.slots, len(s.columns), s.load); sorted || err != nil {
			return err
		}
	}
	s.slots, err = order.ByColumns(s.ctx, s.slots, s.limit, len(s.columns), s.load)
	return err
}

// manyGroups is the number of slots from which on packing may pay.
const manyGroups = 1 << 12

// packingPays says whether all of many slots are wanted in the order of several terms whose values are words or have ranks. The first
// terms then leave many ties.
func (s *groupSorter) packingPays() bool {
	if len(s.slots) < manyGroups || len(s.slots) > s.limit || len(s.columns) < 2 {
		return false
	}
	return !slices.ContainsFunc(s.columns, func(c sortColumn) bool {
		return c.term < 0 || c.isTextTerm() && !s.row.Table.HasRanks(c.term, len(s.slots))
	})
}

// sortBytes returns what it takes to sort the slots by a column of words.
func (s *groupSorter) sortBytes() int64 {
	return 4*int64(cap(s.slots)) + (order.RowBytes+8)*int64(len(s.slots))
}

// load returns the cells of a column for some slots.
func (s *groupSorter) load(k int, slots []int32) (order.Column, error) {
	c, table := &s.columns[k], s.row.Table
	if c.isTextTerm() {
		if ids := table.IntegerIDs(s.words[:0], c.term, slots); ids != nil && digits.RankAsTexts(ids) {
			return c.ofRanks(ids), nil
		}
		if ranks := table.ValueRanks(s.words[:0], c.term, slots); ranks != nil {
			return c.ofRanks(ranks), nil
		}
		texts := func(cells []uint32, texts [][]byte) {
			var batch [order.TextBatch]int32
			for i, cell := range cells {
				batch[i] = slots[cell]
			}
			table.ValueTexts(c.term, batch[:len(cells)], texts)
		}
		return order.Column{Desc: c.desc, Texts: texts, Prefix: table.CommonPrefix(c.term, len(slots))}, nil
	}
	out := order.Column{Words: s.words[:0]}
	for stride := range slices.Chunk(slots, gather.Stride) {
		words := s.vectors.words(&c.groupColumn, stride)
		if words == nil {
			return s.loadKeys(c, slots)
		}
		for _, i := range words.Nulls {
			out.SetNull(len(out.Words) + int(i))
		}
		for _, w := range words.Words {
			out.Words = append(out.Words, c.rank(w))
		}
	}
	return out, nil
}

// ofRanks returns the cells of a term of TEXT as words, given numbers that are ordered as they are, with −1 for null.
func (c *sortColumn) ofRanks(ranks []int64) order.Column {
	out := order.Column{Words: ranks}
	if least, _ := kernel.Bounds(ranks); least >= 0 && !c.desc {
		return out
	}
	for i, rank := range ranks {
		if rank < 0 {
			out.SetNull(i)
		}
		ranks[i] = c.rank(rank)
	}
	return out
}

// loadKeys is load of a column whose cells are not all words. Each is packed into a key.
func (s *groupSorter) loadKeys(c *sortColumn, slots []int32) (order.Column, error) {
	column := []groupColumn{c.groupColumn}
	if c.typ.Kind == schema.KindInt && c.expr == nil {
		column[0].typ.Kind = schema.KindDecimal // whose column holds 128 bits: only rows of the answer must fit into 64
	}
	b := gather.New(arrow.NewSchema([]arrow.Field{{Type: ArrowType(column[0].typ), Nullable: true}}, nil), MaxBatchRows, MaxBatchBytes)
	var keys order.Keys
	for len(slots) > 0 {
		kept, err := s.add(b, column, slots)
		if err != nil {
			return order.Column{}, err
		}
		slots = slots[kept:]
		rec := b.View()
		keys.Append(rec, c.desc)
		rec.Release()
		b.Reset()
		if err := s.hold(s.sortBytes() + keys.Bytes()); err != nil {
			return order.Column{}, err
		}
	}
	return keys.Column(), nil
}

// ranks returns a column that is ordered as the values of a term of quotients are. Their cells would not do, since they are rounded.
func (f *finisher) ranks(term int) (groupColumn, error) {
	type quotient struct {
		x       exact.Number
		nearest float64
		slot    int32
	}
	const quotientBytes, rankBytes = 64, 8
	t := f.row.Table
	f.held += (quotientBytes + rankBytes) * int64(t.Len())
	out := groupColumn{typ: plan.Of(schema.KindInt), term: -1, total: -1}
	if err := f.hold(0); err != nil {
		return out, err
	}
	out.ranks = slices.Repeat([]int64{int64(t.Len())}, t.Len()) // a null keeps this rank, which is above all others
	all := make([]quotient, 0, t.Len())
	for slot := range int32(t.Len()) {
		v, err := t.Value(term, slot)
		if err != nil {
			return out, err
		}
		if !v.Null() {
			x := v.Num.Compared()
			all = append(all, quotient{x, x.Float64(), slot})
		}
	}
	compare := func(a, b quotient) int {
		if a.nearest != b.nearest {
			return cmp.Compare(a.nearest, b.nearest)
		}
		return exact.Cmp(a.x, b.x)
	}
	if !stoppable.Sort(f.ctx.Done(), all, compare) {
		return out, f.ctx.Err()
	}
	for i, q := range all {
		out.ranks[q.slot] = int64(i)
		if i > 0 && compare(all[i-1], q) == 0 {
			out.ranks[q.slot] = out.ranks[all[i-1].slot]
		}
	}
	return out, nil
}
