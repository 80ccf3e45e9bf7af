package eval

import (
	"slices"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// intsLeaf is IN on an integer column, for a list that is not one contiguous range.
type intsLeaf struct {
	Column
	values  []int64 // ascending, without repetition
	filter  intFilter
	negated bool
}

// intFilter has a bit for the hash of each integer of a list, which spares the search for about 63 of 64 others.
type intFilter []uint64

func newIntFilter(values []int64) intFilter {
	const maxWords = 1 << 15
	f := make(intFilter, min(len(values)+1, maxWords))
	for _, value := range values {
		bit := f.bitOf(value)
		f[bit>>6] |= 1 << (bit & 63)
	}
	return f
}

func (f intFilter) bitOf(value int64) uint64 {
	const golden = 0x9E3779B97F4A7C15
	return uint64(value) * golden >> 32 * uint64(64*len(f)) >> 32
}

func (f intFilter) mayHave(value int64) bool {
	bit := f.bitOf(value)
	return f[bit>>6]>>(bit&63)&1 != 0
}

func (l *intsLeaf) cost() int { return 40 }

func (l *intsLeaf) eval(w *Worker, s *Source, alive, out []uint64) error {
	return evalMasked(l, w, s, alive, out)
}

func (l *intsLeaf) evalUnmasked(w *Worker, s *Source, alive, out []uint64) error {
	if sparse, ok := w.sparseChunk(s, &l.Column); ok {
		return w.testCells(l, sparse, s, alive, out)
	}
	c := w.Column(s, &l.Column)
	if c == nil {
		clear(out)
		return nil
	}
	scan.Settle(out, s.n, c, l.test(w, out, c, alive), l.negated)
	return nil
}

// test clips the list to the chunk's zone map, and picks a kernel by the stored width and the list's length.
func (l *intsLeaf) test(w *Worker, out []uint64, c *column.Chunk, alive []uint64) scan.Verdict {
	values := l.values
	if lo, hi, ok := c.MinMax(); ok {
		from, _ := slices.BinarySearch(values, lo)
		to, found := slices.BinarySearch(values, hi)
		if found {
			to++
		}
		values = values[from:max(from, to)]
	}
	switch {
	case len(values) == 0 || c.Enc() == column.AllNull:
		return scan.NoRow
	case c.Enc() == column.Const || len(values) == 1:
		return scan.TestEach(&w.Stack, out, c, values)
	case c.Enc() == column.Narrow && c.Width() <= 2 && c.Unit() == 1:
		return scan.TestTable(&w.Stack, out, c, values)
	case len(values) <= scan.FewSpans:
		return scan.TestEach(&w.Stack, out, c, values)
	}
	clear(out)
	defer w.Release(w.Mark())
	stored := w.Ints(w.OfColumn(c, c.Len()))
	for row := range scan.RowsOf(alive) {
		if row >= len(stored) {
			break
		}
		if !l.filter.mayHave(stored[row]) {
			continue
		}
		if _, ok := slices.BinarySearch(values, stored[row]); ok {
			out[row>>6] |= 1 << (row & 63)
		}
	}
	return scan.AnyRow
}

// idNode matches the contacts with given ids, which were looked up at compile time.
type idNode struct {
	rows    []uint32 // ascending
	negated bool
}

// idLists caches long id lists partitioned by shard, because every shard compiles the same statement.
var idLists text.PerList[*storage.IDList]

// inIDs compiles id IN (constants), or returns nil if they are no texts.
func (c *compiler) inIDs(x *plan.In, negated bool) node {
	switch {
	case x.Values[0].Kind != schema.KindText:
		return nil
	case negated && x.HasNull:
		return constNode(false)
	}
	list := idLists.Of(x.Values, func() *storage.IDList {
		return storage.NewIDListAt(len(x.Values), func(i int) string { return x.Values[i].S }, x.Rows)
	})
	return c.contactsAt(c.view.LookupList(list), negated)
}

func (c *compiler) ids(ids []string, negated bool) node {
	return c.contactsAt(c.view.LookupAll(ids), negated)
}

func (c *compiler) contactsAt(rows []uint32, negated bool) node {
	c.viewSpecific = true
	return &idNode{rows: sortRows(rows, c.view.Chunks()), negated: negated}
}

// sortRows sorts row numbers, through a bitmap if there are many.
func sortRows(rows []uint32, chunks int) []uint32 {
	if len(rows) < 64*chunks {
		slices.Sort(rows)
		return rows
	}
	all := make([]uint64, chunks*kernel.RowWords)
	for _, row := range rows {
		all[row>>6] |= 1 << (row & 63)
	}
	return kernel.AppendRowsFrom(rows[:0], all, 0)
}

func (l *idNode) cost() int { return 1 + min(len(l.rows)/16, 10) }

func (l *idNode) eval(_ *Worker, s *Source, alive, out []uint64) error {
	clear(out)
	first, _ := slices.BinarySearch(l.rows, uint32(s.chunk*kernel.Rows))
	for _, row := range l.rows[first:] {
		if int(row/kernel.Rows) != s.chunk {
			break
		}
		r := row % kernel.Rows
		out[r>>6] |= 1 << (r & 63)
	}
	if l.negated {
		kernel.NotOf(out, out, s.n)
	}
	kernel.And(out, alive)
	return nil
}

// timeLeaf is a range of the pseudo-property time of an event.
type timeLeaf struct {
	scan.Span
	negated bool
}

func (l *timeLeaf) cost() int { return 20 }

func (l *timeLeaf) eval(w *Worker, s *Source, alive, out []uint64) error {
	return evalMasked(l, w, s, alive, out)
}

func (l *timeLeaf) evalUnmasked(w *Worker, s *Source, _, out []uint64) error {
	EventsWithin(w, out, s.block, plan.Window{From: l.Lo, To: l.Hi})
	if l.negated {
		kernel.NotOf(out, out, s.n)
	}
	return nil
}

// eventIDLeaf is equality of the pseudo-property event_id with a hash; 0 is no id, which is null.
type eventIDLeaf struct {
	id      uint64
	negated bool
}

func (l *eventIDLeaf) cost() int { return 40 }

func (l *eventIDLeaf) eval(w *Worker, s *Source, alive, out []uint64) error {
	return evalMasked(l, w, s, alive, out)
}

func (l *eventIDLeaf) evalUnmasked(w *Worker, s *Source, _, out []uint64) error {
	ids := s.block.IDs()
	if ids == nil || l.id == 0 {
		clear(out)
		return nil
	}
	kernel.Range64(out, ids, l.id, l.id)
	if l.negated {
		defer w.Release(w.Mark())
		null := w.Words(s.n)
		kernel.Range64(null, ids, 0, 0)
		kernel.Or(out, null)
		kernel.NotOf(out, out, s.n)
	}
	return nil
}
