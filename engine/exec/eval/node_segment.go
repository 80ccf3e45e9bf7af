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
func (c *compiler) member(x *plan.Member, in scope, negated bool) node {
	return c.inScope(&segmentLeaf{attr: x.Attr, until: x.Until, negated: negated}, in)
}

// segmentLeaf is true of the members of a static segment, or of the others if negated. It is never unknown.
type segmentLeaf struct {
	attr    schema.AttrID
	until   int64 // in ms: members added later do not count; 0 means no limit
	negated bool
}

// members returns the members in a chunk, or nil if there are none.
func (l *segmentLeaf) members(w *Worker, chunk int) *member.Chunk {
	return w.view.Members(l.attr, chunk)
}

func (l *segmentLeaf) cost() int { return 3 }

// scattered reports whether a chunk stores its members as an array too long for a selection vector. Building the bitmap is
// then slow enough to be worth caching.
func (l *segmentLeaf) scattered(v *storage.View) bool {
	for c := range v.Chunks() {
		m := v.Members(l.attr, c)
		if m != nil && m.Len() > maxSelection && m.Rows().Form == bitmap.Array {
			return true
		}
	}
	return false
}

// put sets out to the members of m, which must not be nil.
func (l *segmentLeaf) put(m *member.Chunk, out []uint64) {
	if l.until == 0 {
		m.Put(out)
	} else {
		m.PutUntil(out, l.until)
	}
}

func (l *segmentLeaf) eval(w *Worker, s *Source, alive, out []uint64) error {
	return evalMasked(l, w, s, alive, out)
}

func (l *segmentLeaf) evalUnmasked(w *Worker, s *Source, _, out []uint64) error {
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
	if l.negated {
		kernel.NotOf(out, out, s.n)
	}
	return nil
}

func (l *segmentLeaf) supportsSelection(*Worker, *Source) bool { return true }

func (l *segmentLeaf) canList() bool { return !l.negated }

func (l *segmentLeaf) listIsExact() bool { return l.until == 0 }

// estimateRows ignores until. Members have no duplicates, so more than maxSelection can never fit a selection vector.
func (l *segmentLeaf) estimateRows(w *Worker, s *Source) int {
	m := l.members(w, s.chunk)
	switch {
	case m == nil:
		return 0
	case m.Len() > maxSelection:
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

// count answers from the member count if alive is the whole chunk, and otherwise returns false. Members are always live
// contacts.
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
	if l.negated {
		n = w.view.ChunkLive(s.chunk) - n
	}
	return n, true
}
