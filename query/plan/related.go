package plan

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// RowStep is the Step of a StepProp that names the row of a statement over an event type. It stands in a Related only.
const RowStep = schema.MaxSteps

// Related is a question about the events of a contact whose answer differs from row to row of a statement over an event
// type. The row is one of those events if it fits.
type Related struct {
	// X is a *Did without WITHOUT, or an *Agg without a Rank that is no recency, share or gap. Its Filter and its Arg name
	// the row by a StepProp of RowStep. The ends of its window are expressions of the row.
	X Expr
}

// Summary is an expression over those events of a contact that have one value. A GroupRef in X is that value, and a
// TotalRef one of Totals. Beside them X may look at the contact's attributes.
type Summary struct {
	Totals []Total // of an event: counts, sum, avg, min, max and the median, of values as Agg.Arg has them
	X      Expr
}

// Leads is true of the first event, in total order, of those of its contact that Sel takes in Window and that have the
// same value of Key, which is not null. That event stands for all of them. It is the whole Filter of a selector with PER.
type Leads struct {
	Sel    *Selector
	Window Window // all history up to the clock
	Key    *Prop
	Having Summary // must be true too, unless its X is nil
}

// Rank makes AggMode the N-th of the different values, from 1 on. They are ordered by By, the greatest first and null last,
// and then by themselves, the lowest first.
type Rank struct {
	N  uint64
	By Summary
}

// SetHolds is true where a set has the text that Value gives. It is unknown where either is null.
type SetHolds struct{ Set, Value Expr }

// Type returns that of the answer.
func (x *Related) Type() Type { return x.X.Type() }

// Type returns BOOL.
func (x *Leads) Type() Type { return boolType }

// Type returns BOOL.
func (x *SetHolds) Type() Type { return boolType }

// Value returns what the aggregate takes of each event: Prop or Arg, or nil if it takes the events themselves.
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

// AsAgg returns the aggregate, without a selector, that computes a total over events of one contact; nil if there is none.
// A count with an Arg counts the events whose value is not null.
func (t Total) AsAgg() *Agg {
	fn, ok := aggOfTotal[t.Fn]
	if !ok || fn == AggMedian && t.Percent != 50 {
		return nil
	}
	return &Agg{Fn: fn, Arg: t.X, T: t.T}
}

// Replace returns a copy of an expression with what f returns in the place of some of its Operands, or of itself. Where f
// returns nil, Replace goes on with the operands. The expression is not changed.
func Replace(x Expr, f func(Expr) Expr) Expr {
	if y := f(x); y != nil {
		return y
	}
	node := reflect.New(reflect.TypeOf(x).Elem())
	node.Elem().Set(reflect.ValueOf(x).Elem())
	own := node.Interface().(Expr)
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

// NamesRow says whether a StepProp of RowStep stands in an expression, which may be nil.
func NamesRow(x Expr) (names bool) {
	if x != nil {
		Walk(x, func(x Expr) {
			p, ok := x.(*StepProp)
			names = names || ok && p.Step == RowStep
		})
	}
	return names
}

// ofEvents visits what an expression asks of events beside the filters and the windows of its selectors.
func (v visitor) ofEvents(x Expr) {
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
