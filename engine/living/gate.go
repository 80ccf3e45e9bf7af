package living

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// A gate is what many segments require of one attribute, such as country = 'DE' in a condition with AND. The values of the
// attribute fall into classes that pass the same requirements. Each class has the bits of the segments that it rules out, so an
// event that changes a term of forty segments tests their attributes in one step for each attribute.
type gate struct {
	gateKey
	requirements []requirement

	starts  []int64                    // of a number: where classes begin, ascending
	byClass []atomic.Pointer[ruledOut] // of a number: null, what lies before starts, and from each on; filled when met
	shared  sync.Map                   // of a text: a *ruledOut by the text, or by nil for null, since every shard has codes of its own
}

type gateKey struct {
	attr    int   // its place
	measure int32 // noMeasure of a text
	clock   int8  // as a threshold has it
}

// requirement says that a segment has no member for whom a term has another value.
type requirement struct {
	segment, term int32
	accepts       truth
}

// ruledOut has a bit for each segment of the network.
type ruledOut []uint64

// leastGated is how many requirements make a gate. A write has a few in a hundred segments tested, and a gate reads its attribute
// for every write.
const leastGated = 16

// conjuncts appends conditions that are all true exactly where x is.
func conjuncts(to []plan.Expr, x plan.Expr) []plan.Expr {
	switch x := x.(type) {
	case *plan.IsTrue:
		return conjuncts(to, x.X)
	case *plan.And:
		for _, t := range x.Terms {
			to = conjuncts(to, t)
		}
		return to
	}
	return append(to, x)
}

// require adds a conjunct of the segment at hand to its gate, and returns that; nil if it is of no such form.
func (l *linker) require(x plan.Expr) *gate {
	want := scalar.True
	if not, ok := x.(*plan.Not); ok {
		x, want = not.X, scalar.False
	}
	switch x.(type) {
	case *plan.Not, *plan.IsTrue, *plan.And, *plan.Or:
		return nil
	}
	term := l.termOf(x)
	t := &l.terms[term]
	key := gateKey{measure: t.measure, clock: t.clock}
	if a, ok := soleText(x).(*plan.Attr); ok && a.ID != schema.AttrIDOf {
		key.attr = slices.Index(l.attrs, a.ID)
	} else if t.measure != noMeasure && l.measures[t.measure].sel == nil {
		key.attr = l.measures[t.measure].attr
	} else {
		return nil
	}
	i := slices.IndexFunc(l.gates, func(g *gate) bool { return g.gateKey == key })
	if i < 0 {
		i, l.gates = len(l.gates), append(l.gates, &gate{gateKey: key})
	}
	l.gates[i].requirements = append(l.gates[i].requirements, requirement{l.segment, term, truthOf(want)})
	return l.gates[i]
}

func (g *gate) needless() bool { return g == nil || len(g.requirements) < leastGated }

// finishGates keeps the gates that are worth it, and finds the classes of numbers.
func (n *network) finishGates() {
	n.gates = slices.DeleteFunc(n.gates, (*gate).needless)
	for _, g := range n.gates {
		for _, r := range g.requirements {
			t := &n.terms[r.term]
			t.gate = g
			g.starts = append(g.starts, t.lo, t.lo+int64(t.width)+1)
		}
		slices.Sort(g.starts)
		g.starts = slices.Compact(g.starts)
		g.byClass = make([]atomic.Pointer[ruledOut], len(g.starts)+2)
	}
}

// passGates clears the bits of the segments that the contact's attributes rule out, but at some gates. known has its classes as
// far as a classifier has found them.
func (c *contact) passGates(segments []uint64, known []*ruledOut, but []*gate) {
	for i, g := range c.net.gates {
		if slices.Contains(but, g) {
			continue
		}
		out := known[i]
		if out == nil {
			out = c.classOf(i, g)
		}
		if out == nil {
			c.ruleOut(g, segments)
			continue
		}
		kernel.AndNot(segments, *out)
	}
}

// noClass is that of a text without a low code.
const noClass = -1

// class returns the class of value i of a chunk, which may be nil.
func (g *gate) class(chunk *column.Chunk, i int, clock int64) int {
	switch {
	case chunk == nil || i >= chunk.Len() || chunk.Null(i):
		return 0
	case g.measure != noMeasure:
		return 1 + countUpTo(g.starts, chunk.Int(i)-int64(g.clock)*clock)
	case chunk.Enc() != column.Plain:
		if code := chunk.Code(i); code < maxCodes {
			return 1 + int(code)
		}
	}
	return noClass
}

// knownClass returns what a class rules out at gate i, nil if it was not met yet.
func (s *site) knownClass(i int, g *gate, class int) *ruledOut {
	if g.measure != noMeasure {
		return g.byClass[class].Load()
	}
	if uint(class) < uint(len(s.classes[i])) {
		return s.classes[i][class]
	}
	return nil
}

// classOf returns what the contact's value rules out at gate i; nil if it has no class.
func (c *contact) classOf(i int, g *gate) *ruledOut {
	chunk := c.column(g.attr)
	class := g.class(chunk, c.place(), c.clock)
	out := c.knownClass(i, g, class)
	if out != nil || class == noClass {
		return out
	}
	if g.measure != noMeasure {
		out = c.newClass(g)
		g.byClass[class].Store(out)
		return out
	}
	var text any
	if chunk != nil {
		text = string(chunk.Text(c.place()))
	}
	shared, ok := g.shared.Load(text)
	if !ok {
		shared, _ = g.shared.LoadOrStore(text, c.newClass(g))
	}
	c.classes[i] = append(c.classes[i], make([]*ruledOut, max(0, class+1-len(c.classes[i])))...)
	c.classes[i][class] = shared.(*ruledOut)
	return c.classes[i][class]
}

// countUpTo returns how many of ascending values are at most v, without a branch that could not be predicted.
func countUpTo(values []int64, v int64) int {
	n := 0
	for left := len(values); left > 0; left /= 2 {
		n += (left + 1) / 2 & -oneIf(values[n+left/2] <= v)
	}
	return n
}

func oneIf(b bool) int {
	if b {
		return 1
	}
	return 0
}

func (c *contact) newClass(g *gate) *ruledOut {
	out := make(ruledOut, kernel.Words(len(c.net.formulas)))
	kernel.Fill(out, len(c.net.formulas))
	c.ruleOut(g, out)
	for w := range out {
		out[w] = ^out[w]
	}
	return &out
}

// ruleOut clears the bits of the segments whose requirements at a gate the contact does not meet, one by one.
func (c *contact) ruleOut(g *gate, segments []uint64) {
	for _, r := range g.requirements {
		if bit := uint64(1) << (r.segment & 63); segments[r.segment>>6]&bit != 0 && c.truth(r.term)&r.accepts == 0 {
			segments[r.segment>>6] &^= bit
		}
	}
}
