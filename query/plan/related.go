package plan

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// RowStep is the StepProp.Step of an outer reference: it means the current row of a query over an event type. It occurs only
// inside Related.
const RowStep = schema.MaxSteps

// Related is a correlated subquery in a query over an event type. It ranges over the events of the outer row's contact, including
// the outer row itself if that matches.
type Related struct {
	// X is a *Did without WITHOUT, or an *Agg without a Rank other than recency, share or gap. Its Filter and Arg refer to the outer
	// row through RowStep. Its window bounds are evaluated on the outer row.
	X Expr
}

// Summary is an expression over one group of a contact's events. In X, a GroupRef is the grouping key and a TotalRef indexes
// Totals. X may also read the contact's attributes.
type Summary struct {
	Totals []Total // of an event: counts, sum, avg, min, max and the median, of values as Agg.Arg has them
	X      Expr
}

// Leads implements PER, much like DISTINCT ON. It groups a contact's events in Sel and Window by their non-null Key, and is true
// for the first event of each group in total order. It is the entire Filter of a selector with PER.
type Leads struct {
	Sel    *Selector
	Window Window // all history up to the clock
	Key    *Prop
	Having Summary // must be true too, unless its X is nil
}

// Rank makes AggMode return the N-th distinct value, from 1. Values are sorted by By descending, nulls last, and then by value
// ascending.
type Rank struct {
	N  uint64
	By Summary
}

// SetHolds tests whether Set contains the text Value. It is unknown if either is null.
type SetHolds struct{ Set, Value Expr }

// Type returns the subquery's type.
func (x *Related) Type() Type { return x.X.Type() }

// Type returns BOOL.
func (x *Leads) Type() Type { return boolType }

// Type returns BOOL.
func (x *SetHolds) Type() Type { return boolType }

// Value returns the aggregate's argument, Prop or Arg, or nil if it has none.
func (x *Agg) Value() Expr {
	if x.Prop != nil {
		return x.Prop
	}
	return x.Arg
}

var aggOfTotal = map[TotalFn]AggFn{
	TotalRows: AggCount, TotalCount: AggCount, TotalDistinct: AggDistinct, TotalSum: AggSum, TotalAvg: AggAvg,
	TotalMin: AggMin, TotalMax: AggMax, TotalMedian: AggMedian,
}

// AsAgg returns the equivalent per-contact aggregate, without a selector, or nil if there is none. A count with an Arg counts
// non-null values.
func (t Total) AsAgg() *Agg {
	fn, ok := aggOfTotal[t.Fn]
	if !ok || fn == AggMedian && t.Percent != 50 {
		return nil
	}
	return &Agg{Fn: fn, Arg: t.X, T: t.T}
}

// Replace substitutes subexpressions top-down, without modifying x. A non-nil result of f replaces the node. Otherwise Replace
// copies the node and descends into its Operands.
func Replace(x Expr, f func(Expr) Expr) Expr {
	if y := f(x); y != nil {
		return y
	}
	node := reflect.New(reflect.TypeOf(x).Elem())
	node.Elem().Set(reflect.ValueOf(x).Elem())
	own := node.Interface().(Expr)
	// The shallow copy still shares its slices with x, and the visitor assigns to their elements.
	switch own := own.(type) {
	case *Call:
		own.Args = slices.Clone(own.Args)
	case *Case:
		own.Whens = slices.Clone(own.Whens)
	case *And:
		own.Terms = slices.Clone(own.Terms)
	case *Or:
		own.Terms = slices.Clone(own.Terms)
	case *InSets:
		own.Conds = slices.Clone(own.Conds)
	}
	if !visitor(func(part *Expr) { *part = Replace(*part, f) }).operands(own) {
		return x
	}
	return own
}

// NamesRow says whether x contains an outer reference (see RowStep). x may be nil.
func NamesRow(x Expr) (names bool) {
	if x != nil {
		Walk(x, func(x Expr) {
			p, ok := x.(*StepProp)
			names = names || ok && p.Step == RowStep
		})
	}
	return names
}

// eventArguments visits the per-event subexpressions of x other than selector filters and window bounds.
func (v visitor) eventArguments(x Expr) {
	switch x := x.(type) {
	case *Agg:
		if v.each(&x.Arg); x.Rank != nil {
			v.summary(&x.Rank.By)
		}
	case *Leads:
		v.summary(&x.Having)
	case *Related:
		v.each(&x.X)
	}
}

func (v visitor) summary(s *Summary) {
	for i := range s.Totals {
		v.each(&s.Totals[i].X)
	}
	v.each(&s.X)
}

func (p *printer) leads(x *Leads) {
	p.WriteString("(leads ")
	p.selector(x.Sel, x.Window)
	p.WriteString(" per ")
	p.prop(x.Key)
	p.summary(x.Having)
	p.WriteByte(')')
}

func (p *printer) summary(s Summary) {
	for i, t := range s.Totals {
		fmt.Fprintf(p, " total%d=%s", i, totalText[t.Fn])
		if t.X != nil {
			p.WriteByte(':')
			p.expr(t.X)
		}
	}
	if s.X != nil {
		p.WriteByte(' ')
		p.expr(s.X)
	}
}
