package boundary

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// ErrMismatch says that a set was found for other relatives, or before a type changed.
var ErrMismatch = errors.New("the boundaries were found for another condition, or for other types")

// maxNodes bounds a substituted condition, in which the expression of a rank stands twice for each cut.
const maxNodes = 1 << 18

// Substitute returns the condition of a statement with expressions of one contact in the place of its relatives. The statement
// may be bound under any clock, and is changed. Lists of values are shared with the set; a node may stand in several places.
func (s *Set) Substitute(q *plan.Query) (plan.Expr, error) {
	if len(q.Relatives) != len(s.boundaries) {
		return nil, ErrMismatch
	}
	if len(q.Relatives) == 0 || q.Where == nil {
		return q.Where, nil
	}
	sub := substitution{Set: s, done: map[plan.Expr]plan.Expr{}}
	for i, r := range q.Relatives {
		if r = steady(r); !s.boundaries[i].suits(r) {
			return nil, ErrMismatch
		}
		plan.RelativeParts(r, sub.replace)
		sub.relatives = append(sub.relatives, r)
	}
	sub.replace(&q.Where)
	if sub.nodes >= maxNodes || plan.Size(q.Where, maxNodes) >= maxNodes {
		return nil, diag.New(diag.Limit, diag.Span{}, "with its boundaries the condition of the live segment has more than %d comparisons and values", maxNodes).
			WithHint("compare ntile and COUNT OF SAME with a number instead of calculating with them, or make fewer parts")
	}
	return q.Where, nil
}

// substitution is one call of Substitute.
type substitution struct {
	*Set
	relatives []plan.Relative         // steady, and with their own parts replaced
	done      map[plan.Expr]plan.Expr // so that what stands in several places is replaced once
	nodes     int                     // put in so far; at maxNodes the work stops
}

func (s *substitution) replace(place *plan.Expr) {
	x := *place
	if s.nodes >= maxNodes {
		return
	}
	out, ok := s.done[x]
	if !ok {
		if out = s.replacement(x); out != nil {
			s.nodes += plan.Size(out, maxNodes)
		} else {
			out = x
			plan.Parts(x, s.replace)
		}
		s.done[x], s.done[out] = out, out
	}
	*place = out
}

// replacement returns what stands for x as a whole; nil if only its parts change.
func (s *substitution) replacement(x plan.Expr) plan.Expr {
	switch x := x.(type) {
	case *plan.RelRef:
		return s.relative(x)
	case *plan.In:
		if steps := s.stepsOf(x.X); steps != nil && len(x.Values) > 0 && !x.HasNull {
			return steps.in(x.Values)
		}
	case *plan.Cmp:
		if out := s.comparison(x.X, x.Op, x.Y); out != nil {
			return out
		}
		return s.comparison(x.Y, mirrored[x.Op], x.X)
	}
	return nil
}

// mirrored has the operators with their sides exchanged.
var mirrored = [...]plan.CmpOp{plan.Eq: plan.Eq, plan.Ne: plan.Ne, plan.Lt: plan.Gt, plan.Le: plan.Ge, plan.Gt: plan.Lt, plan.Ge: plan.Le}

// comparison returns a better form of x op y than the one with the value of the relative x in it, or nil.
func (s *substitution) comparison(x plan.Expr, op plan.CmpOp, y plan.Expr) plan.Expr {
	ref, ok := x.(*plan.RelRef)
	if !ok {
		return nil
	}
	if c, ok := plan.AsConst(y); ok && c.Value.Type().Numeric() {
		if steps := s.stepsOf(ref); steps != nil {
			return steps.compare(op, c.Value)
		}
	}
	b := &s.boundaries[ref.Index]
	if at := lastTime(y); at != nil && isTypicalRecency(s.relatives[ref.Index]) && !b.value.Null() {
		s.replace(&at)
		return &plan.Cmp{Op: op, X: at, Y: plan.IntConst(schema.KindTimestamp, b.instant)}
	}
	return nil
}

func (s *substitution) relative(ref *plan.RelRef) plan.Expr {
	if steps := s.stepsOf(ref); steps != nil {
		return steps.value()
	}
	b := &s.boundaries[ref.Index]
	switch r := s.relatives[ref.Index].(type) {
	case *plan.Top:
		if len(b.cuts) == 0 {
			return plan.IntConst(schema.KindBool, 0)
		}
		return &plan.IsTrue{X: and(r.Among, b.cuts[0].upTo(r.By, !r.Bottom))}
	case *plan.Same:
		return b.same(r)
	case *plan.History:
		return b.in(contactID(), 0, len(b.listed))
	}
	return b.value.expr(ref.T) // null for an ntile of nobody
}

// upTo is true of the cut's contact and of those before it, and unknown where by is null.
func (c cut) upTo(by plan.Expr, desc bool) plan.Expr {
	before := plan.Lt
	if desc {
		before = plan.Gt
	}
	tied := and(&plan.Cmp{Op: plan.Eq, X: by, Y: c.value.expr(by.Type())}, &plan.Cmp{Op: plan.Le, X: contactID(), Y: plan.TextConst(c.id)})
	return or(&plan.Cmp{Op: before, X: by, Y: c.value.expr(by.Type())}, tied)
}

// same is ANY, NONE or ALL OF SAME. The contact's own condition counts at once, so that the first contact of a new account is not
// taken for what the next renewal would take back.
func (b *boundary) same(r *plan.Same) plan.Expr {
	var own plan.Expr = &plan.IsTrue{X: r.Cond}
	if r.Fn == plan.SameAll {
		own = not(own)
	}
	decided := or(b.in(r.Attr, 0, len(b.listed)), own)
	if r.Fn != plan.SameAny {
		decided = not(decided)
	}
	return and(not(&plan.IsNull{X: r.Attr}), decided)
}

// in tests x for some of the listed values.
func (b *boundary) in(x plan.Expr, from, to int) plan.Expr {
	part := binary.AppendUvarint(binary.AppendUvarint(nil, uint64(from)), uint64(to))
	return &plan.In{X: x, Values: b.listed[from:to:to], List: math.MaxUint32, Version: xxh3.HashSeed(part, b.hash)}
}

func contactID() plan.Expr { return &plan.Attr{ID: schema.AttrIDOf, T: plan.Of(schema.KindText)} }

func not(x plan.Expr) plan.Expr { return &plan.Not{X: x} }

// and is y where x is nil.
func and(x, y plan.Expr) plan.Expr {
	if x == nil {
		return y
	}
	return &plan.And{Terms: []plan.Expr{x, y}}
}

func or(terms ...plan.Expr) plan.Expr {
	if len(terms) == 1 {
		return terms[0]
	}
	return &plan.Or{Terms: terms}
}
