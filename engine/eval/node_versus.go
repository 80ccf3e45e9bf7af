package eval

import (
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// versusNode compares two whole numbers or instants of each row.
type versusNode struct {
	x, y IntReader
	// less and equal say of which outcomes it is true: x < y, x = y; greater of x > y.
	less, equal, greater bool
	exact                node
}

// versus compiles a comparison of two expressions that are words of one scale; nil if they are not.
func (c *compiler) versus(x *plan.Cmp, neg bool) (node, error) {
	a, b := x.X.Type(), x.Y.Type()
	if a.Quotient || b.Quotient || !sameUnit(a.Type, b.Type) {
		return nil, nil
	}
	n := &versusNode{}
	for _, side := range []struct {
		x   plan.Expr
		out *IntReader
	}{{x.X, &n.x}, {x.Y, &n.y}} {
		var err error
		if *side.out, err = c.intsOf(&plan.Total{Fn: plan.TotalMax, X: side.x, T: side.x.Type()}, 0); *side.out == nil || err != nil {
			return nil, err
		}
	}
	op := x.Op
	if neg {
		op = op.Negated()
	}
	n.less = op == plan.Lt || op == plan.Le || op == plan.Ne
	n.equal = op == plan.Eq || op == plan.Le || op == plan.Ge
	n.greater = op == plan.Gt || op == plan.Ge || op == plan.Ne
	var err error
	n.exact, err = c.exactly(x, neg)
	return n, err
}

// sameUnit says whether the whole numbers that values of two types are stored as compare as the values do.
func sameUnit(a, b schema.Type) bool {
	if a.Numeric() && b.Numeric() {
		return a.Kind != schema.KindFloat && b.Kind != schema.KindFloat && a.Scale == b.Scale
	}
	return a.Kind == b.Kind
}

// exactly compiles a condition to be asked row by row where its vector path gives up, which is rare.
func (c *compiler) exactly(x plan.Expr, neg bool) (node, error) {
	was := c.slow
	n, err := c.fallback(x, ofContact, neg)
	c.slow = was
	return n, err
}

func (n *versusNode) cost() int { return 1500 }

func (n *versusNode) few(w *Worker, s *Source) bool {
	for _, x := range []IntReader{n.x, n.y} {
		if f, ok := x.(interface {
			few(w *Worker, s *Source) bool
		}); !ok || !f.few(w, s) {
			return false
		}
	}
	return true
}

func (n *versusNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	defer w.Release(w.Mark())
	v := w.versus()
	defer w.endVersus()
	for i, x := range []IntReader{n.x, n.y} {
		if err := x.Read(w, s, &v[i]); err != nil {
			return err
		}
		if v[i].Slow {
			return ask(n.exact, w, s, alive, out)
		}
		if v[i].None {
			clear(out)
			return nil
		}
	}
	n.compare(&v[0], &v[1], s.n, out)
	for i := range v {
		if v[i].Valid != nil {
			kernel.And(out, v[i].Valid)
		}
	}
	kernel.And(out, alive)
	return nil
}

// compare sets out to the outcomes of which the node is true, whatever is null.
func (n *versusNode) compare(x, y *Ints, rows int, out []uint64) {
	var xs, ys [64]int64
	for from := 0; from < rows; from += 64 {
		to := min(from+64, rows)
		a, b := x.part(&xs, from, to), y.part(&ys, from, to)
		b = b[:len(a)]
		less, greater := uint64(0), uint64(0)
		for i, v := range a {
			var l, g uint64
			if v < b[i] {
				l = 1
			}
			if v > b[i] {
				g = 1
			}
			less |= l << i
			greater |= g << i
		}
		word := uint64(0)
		if n.less {
			word |= less
		}
		if n.greater {
			word |= greater
		}
		if n.equal {
			word |= ^(less | greater)
		}
		out[from>>6] = word
	}
}

// part returns the values from a row up to a row, at most 64, in buf if need be.
func (v *Ints) part(buf *[64]int64, from, to int) []int64 {
	out := buf[:to-from]
	switch {
	case v.U8 != nil:
		widened(out, v.U8[from:to], v.Base)
	case v.U16 != nil:
		widened(out, v.U16[from:to], v.Base)
	case v.U32 != nil:
		widened(out, v.U32[from:to], v.Base)
	case v.U64 != nil:
		widened(out, v.U64[from:to], v.Base)
	default:
		return v.I64[from:to]
	}
	return out
}

func widened[T uint8 | uint16 | uint32 | uint64](out []int64, x []T, base int64) {
	out = out[:len(x)]
	for i, v := range x {
		out[i] = base + int64(v)
	}
}
