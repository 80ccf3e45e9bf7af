package eval

import (
	"math"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/bitmap"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/member"
	"github.com/musterdb/muster/storage/schema"
)

// member compiles membership of a static segment.
func (c *compiler) member(x *plan.Member, in scope, neg bool) node {
	return c.ofContact(&segmentLeaf{attr: x.Attr, until: x.Until, neg: neg}, in)
}

// segmentLeaf is true of the members of a static segment, or of the others if neg. It is never unknown.
type segmentLeaf struct {
	attr  schema.AttrID
	until int64 // ms: those added later are none; 0: there are no such
	neg   bool
}

// members returns the members in a chunk; nil if there are none.
func (l *segmentLeaf) members(w *Worker, chunk int) *member.Chunk {
	return w.view.Members(l.attr, chunk)
}

func (l *segmentLeaf) cost() int { return 3 }

// scattered says whether members have to be put into words one by one, and are too many to be asked alone: where such a
// segment is asked again and again its words are kept.
func (l *segmentLeaf) scattered(v *storage.View) bool {
	for c := range v.Chunks() {
		if m := v.Members(l.attr, c); m != nil && m.Len() > fewRows && m.Rows().Form == bitmap.Array {
			return true
		}
	}
	return false
}

// put sets out to the members in a chunk, which there are.
func (l *segmentLeaf) put(m *member.Chunk, out []uint64) {
	if l.until == 0 {
		m.Put(out)
	} else {
		m.PutUntil(out, l.until)
	}
}

func (l *segmentLeaf) eval(w *Worker, s *Source, alive, out []uint64) error {
	return evalRaw(l, w, s, alive, out)
}

func (l *segmentLeaf) raw(w *Worker, s *Source, _, out []uint64) error {
	switch m := l.members(w, s.chunk); {
	case m == nil:
		clear(out)
	case s.rows == nil:
		l.put(m, out)
	default:
		defer w.Release(w.Mark())
		all := w.RowBits()
		l.put(m, all[:kernel.Words(w.view.ChunkLen(s.chunk))])
		kernel.GatherBits(out, all, s.rows)
	}
	if l.neg {
		kernel.NotOf(out, out, s.n)
	}
	return nil
}

func (l *segmentLeaf) few(*Worker, *Source) bool { return true }

func (l *segmentLeaf) positive() bool { return !l.neg }

func (l *segmentLeaf) listed() bool { return l.until == 0 }

// atMost is exact but for those who were added later. More than are few are given as too many to be listed.
func (l *segmentLeaf) atMost(w *Worker, s *Source) int {
	m := l.members(w, s.chunk)
	switch {
	case m == nil:
		return 0
	case m.Len() > fewRows:
		return math.MaxInt
	}
	return m.Len()
}

func (l *segmentLeaf) list(w *Worker, s *Source, alive []uint64, buf []uint16) ([]uint16, error) {
	m := l.members(w, s.chunk)
	if m == nil {
		return buf, nil
	}
	all := m.Rows().AppendTo(buf)
	rows := all[:len(buf)]
	for _, r := range all[len(buf):] {
		if alive[r>>6]>>(r&63)&1 != 0 {
			rows = append(rows, r)
		}
	}
	return rows, nil
}

// count returns how many rows of alive the leaf is true of; false if it has to look at them. All members are alive.
func (l *segmentLeaf) count(w *Worker, s *Source, alive []uint64) (int, bool) {
	if l.until != 0 || s.rows != nil || s.isBlock {
		return 0, false
	}
	if live := w.alive(s.chunk); len(alive) == 0 || &live[0] != &alive[0] {
		return 0, false
	}
	n := 0
	if m := l.members(w, s.chunk); m != nil {
		n = m.Len()
	}
	if l.neg {
		n = w.view.ChunkLive(s.chunk) - n
	}
	return n, true
}
