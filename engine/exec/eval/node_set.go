package eval

import (
	"slices"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// setLeaf is HAS ANY, ALL or NONE of constant texts. It is never true of a null set, negated or not.
type setLeaf struct {
	Column
	mode   plan.SetMode
	values [][]byte // without repetition
	neg    bool
}

func (l *setLeaf) cost() int { return 5 + 3*len(l.values) }

func (l *setLeaf) eval(w *Worker, s *Source, alive, out []uint64) error {
	return evalRaw(l, w, s, alive, out)
}

func (l *setLeaf) raw(w *Worker, s *Source, alive, out []uint64) error {
	c := w.Column(s, &l.Column)
	if c == nil {
		clear(out)
		return nil
	}
	neg := l.neg != (l.mode == plan.SetNone)
	var v scan.Verdict
	switch {
	case c.Enc() == column.AllNull:
		v = scan.NoRow
	case c.Indexed():
		v = l.testPostings(w, out, c)
	default:
		v = l.testLists(out, c, alive)
	}
	scan.Settle(out, s.n, c, v, neg)
	return nil
}

// testPostings combines the rows kept for each value.
func (l *setLeaf) testPostings(w *Worker, out []uint64, c *column.Chunk) scan.Verdict {
	if len(l.values) == 0 {
		return emptyHas(l.mode)
	}
	if !l.find(w, c) {
		return scan.NoRow
	}
	defer w.Release(w.Mark())
	one := w.Words(c.Len())
	for i, p := range w.postings {
		if i+1 < len(w.postings) {
			w.postings[i+1].fetch()
		}
		switch {
		case i == 0:
			p.copyTo(out)
		case l.mode == plan.SetAll:
			p.copyTo(one)
			kernel.And(out[:len(one)], one)
		default:
			p.orInto(out)
		}
	}
	return scan.AnyRow
}

// find sets the worker's postings to those of the values; false if there is no row. All are looked up before any is
// read, so that they wait for memory together.
func (l *setLeaf) find(w *Worker, c *column.Chunk) bool {
	w.postings = w.postings[:0]
	for _, text := range l.values {
		if code, ok := c.Dict().Code(text); ok {
			words, rows := c.SetRows(code)
			w.postings = append(w.postings, posting{words, rows})
		} else if l.mode == plan.SetAll {
			return false
		}
	}
	return len(w.postings) > 0
}

// emptyHas answers HAS … (): ALL holds, ANY and NONE's complement do not.
func emptyHas(mode plan.SetMode) scan.Verdict {
	if mode == plan.SetAll {
		return scan.AllRow
	}
	return scan.NoRow
}

// posting is the rows that have a value: as bits, as numbers, or none.
type posting struct {
	words []uint64
	rows  []uint16
}

// fetch has the rows brought from memory while the caller reads others.
func (p posting) fetch() {
	kernel.Fetch(p.words)
	kernel.Fetch(p.rows)
}

func (p posting) copyTo(out []uint64) {
	n := copy(out, p.words)
	clear(out[n:])
	p.setRows(out)
}

func (p posting) orInto(out []uint64) {
	n := min(len(p.words), len(out))
	kernel.Or(out[:n], p.words)
	p.setRows(out)
}

func (p posting) setRows(out []uint64) {
	if len(out) == kernel.RowWords {
		kernel.SetRows((*[kernel.RowWords]uint64)(out), p.rows)
		return
	}
	for _, r := range p.rows {
		out[r>>6] |= 1 << (r & 63)
	}
}

// testLists looks at the sets of the rows alive of a chunk without postings.
func (l *setLeaf) testLists(out []uint64, c *column.Chunk, alive []uint64) scan.Verdict {
	codes := make([]uint32, 0, len(l.values))
	for _, text := range l.values {
		if code, ok := c.Dict().Code(text); ok {
			codes = append(codes, code)
		}
	}
	if l.mode == plan.SetAll && len(codes) < len(l.values) {
		return scan.NoRow
	}
	if len(codes) == 0 {
		return emptyHas(l.mode)
	}
	clear(out)
	for row := range scan.RowsOf(alive) {
		if row >= c.Len() {
			break
		}
		if l.has(c, row, codes) {
			out[row>>6] |= 1 << (row & 63)
		}
	}
	return scan.AnyRow
}

func (l *setLeaf) has(c *column.Chunk, row int, codes []uint32) bool {
	found := 0
	for j := range c.SetLen(row) {
		if slices.Contains(codes, c.SetCode(row, j)) {
			found++
		}
	}
	if l.mode == plan.SetAll {
		return found == len(codes)
	}
	return found > 0
}
