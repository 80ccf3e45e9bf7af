package eval

import (
	"slices"

	"github.com/musterdb/muster/engine/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// intsLeaf is membership of an integer column in a list of more than one span.
type intsLeaf struct {
	Column
	values []int64 // ascending, without repetition
	neg    bool
}

func (l *intsLeaf) cost() int { return 40 }

func (l *intsLeaf) eval(w *Worker, s *Source, alive, out []uint64) error {
	return evalRaw(l, w, s, alive, out)
}

func (l *intsLeaf) raw(w *Worker, s *Source, alive, out []uint64) error {
	c := w.Column(s, &l.Column)
	if c == nil {
		clear(out)
		return nil
	}
	scan.Settle(out, s.n, c, l.test(w, out, c, alive), l.neg)
	return nil
}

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
	for row := range scan.RowsOf(alive) {
		if row >= c.Len() {
			break
		}
		if _, ok := slices.BinarySearch(values, c.Int(row)); ok {
			out[row>>6] |= 1 << (row & 63)
		}
	}
	return scan.AnyRow
}

// idNode is a contact with one of a list of ids, looked up when the program was compiled.
type idNode struct {
	rows []uint32
	neg  bool
}

func (l *idNode) cost() int { return 1 + len(l.rows)/16 }

func (l *idNode) eval(_ *Worker, s *Source, alive, out []uint64) error {
	clear(out)
	for _, row := range l.rows {
		if int(row/kernel.Rows) == s.chunk {
			r := row % kernel.Rows
			out[r>>6] |= 1 << (r & 63)
		}
	}
	if l.neg {
		kernel.NotOf(out, out, s.n)
	}
	kernel.And(out, alive)
	return nil
}

// timeLeaf is a range of the pseudo-property time of an event.
type timeLeaf struct {
	scan.Span
	neg bool
}

func (l *timeLeaf) cost() int { return 20 }

func (l *timeLeaf) eval(w *Worker, s *Source, alive, out []uint64) error {
	return evalRaw(l, w, s, alive, out)
}

func (l *timeLeaf) raw(w *Worker, s *Source, _, out []uint64) error {
	EventsWithin(w, out, s.block, plan.Window{From: l.Lo, To: l.Hi})
	if l.neg {
		kernel.NotOf(out, out, s.n)
	}
	return nil
}

// eventIDLeaf is equality of the pseudo-property event_id with a hash; 0 is no id, which is null.
type eventIDLeaf struct {
	id  uint64
	neg bool
}

func (l *eventIDLeaf) cost() int { return 40 }

func (l *eventIDLeaf) eval(w *Worker, s *Source, alive, out []uint64) error {
	return evalRaw(l, w, s, alive, out)
}

func (l *eventIDLeaf) raw(w *Worker, s *Source, _, out []uint64) error {
	ids := s.block.IDs()
	if ids == nil || l.id == 0 {
		clear(out)
		return nil
	}
	kernel.Range64(out, ids, l.id, l.id)
	if l.neg {
		defer w.Release(w.Mark())
		null := w.Words(s.n)
		kernel.Range64(null, ids, 0, 0)
		kernel.Or(out, null)
		kernel.NotOf(out, out, s.n)
	}
	return nil
}
