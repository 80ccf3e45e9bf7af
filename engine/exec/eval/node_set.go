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
	mode    plan.SetMode
	values  [][]byte // without repetition
	negated bool
}

func (l *setLeaf) cost() int { return 5 + 3*len(l.values) }

func (l *setLeaf) eval(w *Worker, s *Source, alive, out []uint64) error {
	return evalMasked(l, w, s, alive, out)
}

func (l *setLeaf) evalUnmasked(w *Worker, s *Source, alive, out []uint64) error {
	c := w.Column(s, &l.Column)
	if c == nil {
		clear(out)
		return nil
	}
	negated := l.negated != (l.mode == plan.SetNone)
	var v scan.Verdict
	switch {
	case c.Enc() == column.AllNull:
		v = scan.NoRow
	case c.Indexed():
		v = l.testPostings(w, out, c)
	default:
		v = l.testRowByRow(out, c, alive)
	}
	scan.Settle(out, s.n, c, v, negated)
	return nil
}

// testPostings intersects or unites the posting lists of the values.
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
			w.postings[i+1].prefetch()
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

// find loads the values' posting lists into w.postings. It returns false if no row can match. All are looked up before any
// is read, so that the cache misses overlap.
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

// emptyHas returns the verdict for an empty list: true for ALL, and false for ANY. The caller negates ANY to get NONE.
func emptyHas(mode plan.SetMode) scan.Verdict {
	if mode == plan.SetAll {
		return scan.AllRow
	}
	return scan.NoRow
}

// posting lists the rows that contain a value, as a bitmap or as row numbers. Both are nil if there are none.
type posting struct {
	words []uint64
	rows  []uint16
}

// prefetch starts loading the list into the CPU cache.
func (p posting) prefetch() {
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

// testRowByRow tests the set of each alive row, in a chunk without posting lists.
func (l *setLeaf) testRowByRow(out []uint64, c *column.Chunk, alive []uint64) scan.Verdict {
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
	for element := range c.SetLen(row) {
		if slices.Contains(codes, c.SetCode(row, element)) {
			found++
		}
	}
	if l.mode == plan.SetAll {
		return found == len(codes)
	}
	return found > 0
}
