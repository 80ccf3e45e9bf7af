package ast

import (
	"slices"
	"strings"
)

// Filtered is total FILTER (WHERE condition): the total over those rows of a group that satisfy the condition.
type Filtered struct {
	X     Expr // an Aggregate or a Call
	Where Expr
	At    Span
}

// Over is a window function: fn(args) OVER ([PARTITION BY …] [ORDER BY …] [ROWS …]). Its rows are the finished groups of
// a statement. count(*) has no arguments.
type Over struct {
	Fn        Ident       // lower case
	Args      []Expr      `ast:"optional"`
	Partition []Expr      `ast:"optional"`
	Order     []OrderItem `ast:"optional"`
	Rows      *Frame      `ast:"optional"`
	Range     *RangeFrame `ast:"optional"` // in the place of Rows
	At        Span
}

// Frame is ROWS BETWEEN n PRECEDING AND m FOLLOWING. CURRENT ROW is 0, and UNBOUNDED is nil. A negative
// number lies on the other side of the current row.
type Frame struct {
	Preceding *Literal `ast:"optional"`
	Following *Literal `ast:"optional"`
}

// RangeFrame is RANGE BETWEEN first AND last. UNBOUNDED is nil.
type RangeFrame struct {
	First *RangeEnd `ast:"optional"`
	Last  *RangeEnd `ast:"optional"`
}

// RangeEnd is offset PRECEDING or offset FOLLOWING. Without an offset it is CURRENT ROW.
type RangeEnd struct {
	Offset    Expr `ast:"optional"`
	Following bool
}

// Offsets returns those that a frame has, which may be nil.
func (f *RangeFrame) Offsets() (offsets []Expr) {
	if f == nil {
		return nil
	}
	for _, end := range []*RangeEnd{f.First, f.Last} {
		if end != nil && end.Offset != nil {
			offsets = append(offsets, end.Offset)
		}
	}
	return offsets
}

func (*Filtered) expr() {}
func (*Over) expr()     {}

// Span returns where the node stands.
func (x *Filtered) Span() Span { return x.At }

// Span returns where the node stands.
func (x *Over) Span() Span { return x.At }

// Argument returns what an aggregate is of, if it is an expression or a name without […] and without a window; else nil.
func (x *Aggregate) Argument() Expr {
	if x.Sel == nil {
		return x.Arg
	}
	if x.Sel.Any || len(x.Sel.Events) != 1 || x.Sel.Filter != nil || x.Sel.Per != nil || x.Window != nil {
		return nil
	}
	return &Name{Parts: append([]Ident{x.Sel.Events[0]}, x.Prop...)}
}

// WithArgument returns a copy of an aggregate that is of something else, in the form that the parser would give it.
func (x *Aggregate) WithArgument(arg Expr) *Aggregate {
	out := *x
	out.Star, out.Sel, out.Prop, out.Arg = false, nil, nil, arg
	if n, ok := arg.(*Name); ok {
		out.Sel, out.Arg = &Selector{Events: n.Parts[:1:1], At: n.Parts[0].At}, nil
		out.Prop = append(out.Prop, n.Parts[1:]...)
	}
	return &out
}

// Size returns how many expressions stand in x, itself included, and stops at most. One that stands in several places counts
// as often.
func Size(x Expr, most int) (n int) {
	Walk(x, func(Expr) bool {
		n++
		return n < most
	})
	return min(n, most)
}

// ReplaceColumns returns a copy of a tree in which replace has been asked for each name that may be a column of the statement's
// rows; nil leaves the name. Subqueries, and what asks for a contact's events, are left as they are. With inAggregate the name is all that an
// aggregate is of, and may be an event as well.
func ReplaceColumns[T any](tree T, replace func(n *Name, inAggregate bool) Expr) T {
	return RewriteOwn(tree, func(x Expr) Expr {
		switch x := x.(type) {
		case *Name:
			return replace(x, false)
		case *Aggregate:
			if n, ok := x.Argument().(*Name); ok && x.Sel != nil && len(x.Pick) == 0 {
				if other := replace(n, true); other != nil {
					return x.WithArgument(other)
				}
			}
			if x.Sel != nil || x.Window != nil {
				return x
			}
		case *In:
			if n, ok := x.X.(*Name); ok && n.Parts[len(n.Parts)-1].Name == "contact" && len(x.Values) == 1 { // may be a condition over contacts
				out := *x
				out.X = ReplaceColumns(x.X, replace)
				return &out
			}
		case *Did, *Nth, *Sequence, *LastOf, *HasObject, *EventProp:
			return x
		}
		return nil
	})
}

// IsRowsFunction says whether a function that is written as a Call is an aggregate over the rows of a group.
func IsRowsFunction(name string) bool {
	switch name {
	case "stddev", "stddev_pop", "stddev_samp", "variance", "stderr", "corr", "zscore", "var_pop", "count_if", "bool_or", "bool_and", "approx_count_distinct":
		return true
	}
	if IsOrderedFunction(name) {
		return true
	}
	digits, ok := strings.CutPrefix(name, "p")
	return ok && (len(digits) == 1 || len(digits) == 2) && digits[0] != '0' && strings.Trim(digits, "0123456789") == ""
}

// IsOrderedFunction says whether a function is an aggregate over rows that takes their values in an order.
func IsOrderedFunction(name string) bool {
	switch name {
	case "string_agg", "percentile_cont", "percentile_disc", "quantile_cont", "quantile_disc", "mode", "array_agg", ArrayElement:
		return true
	}
	return false
}

// OrdersWithinGroup says whether the order of a call is written after its brackets, with WITHIN GROUP.
func (x *Call) OrdersWithinGroup() bool {
	return x.Fn.Name == "percentile_cont" || x.Fn.Name == "percentile_disc" || x.Fn.Name == "mode"
}

// Percentile returns the parts of percentile_…(fraction) WITHIN GROUP (ORDER BY x) or of quantile_…(x, fraction). ok is false if the
// call has other arguments.
func (x *Call) Percentile() (fraction Expr, order OrderItem, ok bool) {
	switch {
	case x.Distinct:
	case x.OrdersWithinGroup() && len(x.Args) == 1 && len(x.Order) == 1:
		return x.Args[0], x.Order[0], true
	case !x.OrdersWithinGroup() && len(x.Args) == 2 && len(x.Order) == 0:
		return x.Args[1], OrderItem{X: x.Args[0]}, true
	}
	return nil, OrderItem{}, false
}

// Operands returns the arguments of a call, and then what it orders by.
func (x *Call) Operands() []Expr {
	all := slices.Clone(x.Args)
	for _, o := range x.Order {
		all = append(all, o.X)
	}
	return all
}

// ClockFunction returns "today" of current_date and "now" of current_timestamp, which they mean unless a column is so called.
func ClockFunction(n *Name) string {
	switch first := n.Parts[0]; {
	case len(n.Parts) > 1 || first.Quoted:
	case strings.EqualFold(first.Name, "current_date"):
		return "today"
	case strings.EqualFold(first.Name, "current_timestamp"):
		return "now"
	}
	return ""
}

// MixesEvents tells whether an aggregate names both the row and other events, where only the name of the row tells them apart.
func (q *Select) MixesEvents(alias string) (mixes bool) {
	other := func(x Expr) bool {
		n, ok := x.(*Name)
		_, selected := x.(*EventProp)
		mixes = mixes || selected || ok && len(n.Parts) > 1 && n.Parts[0].Name != alias && n.Parts[0].Name != "contact"
		return !mixes
	}
	for _, x := range q.Clauses() {
		WalkOwn(x, func(x Expr) bool {
			a, ok := x.(*Aggregate)
			if ok {
				WalkOwn(a.Arg, other)
			}
			return !ok
		})
	}
	return mixes
}

// QualifiedOrder returns the order that a statement with QUALIFY has without ORDER BY: by the partitions and the order of the first window
// function that QUALIFY asks, itself or by an alias. It is nil for any other statement.
func (q *Select) QualifiedOrder() (order []OrderItem) {
	if q.Qualify == nil || len(q.Order) > 0 {
		return nil
	}
	var first *Over
	find := func(x Expr) bool {
		if over, ok := x.(*Over); ok && first == nil {
			first = over
		}
		return first == nil
	}
	unseen := map[string]Expr{}
	for _, i := range q.Items {
		if i.Alias != nil {
			unseen[i.Alias.Name] = i.X
		}
	}
	WalkOwn(q.Qualify, func(x Expr) bool {
		if n, ok := x.(*Name); ok {
			WalkOwn(unseen[Dotted(n.Parts)], find)
			delete(unseen, Dotted(n.Parts))
		}
		return find(x)
	})
	if first == nil {
		return nil
	}
	for _, x := range first.Partition {
		order = append(order, OrderItem{X: x})
	}
	order = append(order, first.Order...)
	for i, o := range order {
		order[i].X = &Paren{X: o.X, At: o.X.Span()} // which is no name or number of a column
	}
	return order
}

// Picks says whether the value of a window function is always one that its first argument has.
func (x *Over) Picks() bool {
	switch x.Fn.Name {
	case "lag", "lead", "first_value", "min", "max":
		return len(x.Args) == 1 || len(x.Args) == 2
	}
	return false
}

// RanksContacts says whether a statement of contacts, if it has no groups, is to make one of each: it names its columns, and has a window function.
func (q *Select) RanksContacts() (found bool) {
	for _, x := range Expressions(&Select{Items: q.Items, Qualify: q.Qualify, Order: q.Order}) {
		WalkOwn(x, func(x Expr) bool {
			_, over := x.(*Over)
			found = found || over
			return !found
		})
	}
	return found && !slices.ContainsFunc(q.Items, func(i Item) bool { return i.Star })
}

// ContactTerms returns the terms of GROUP BY that make a group of each contact, so that window functions see contacts: id, and the other
// values of a contact that the columns, QUALIFY and the order use. A name that is an alias too is one of them if the contacts have it.
func (q *Select) ContactTerms(ofContacts func(*Name) bool) []Expr {
	terms, seen := []Expr{&Name{Parts: []Ident{{Name: "id", At: q.From.At}}}}, map[string]bool{"id": true}
	aliases := map[string]bool{}
	visit := func(x Expr) bool {
		switch x := x.(type) {
		case *Name:
			if name := Dotted(x.Parts); !seen[name] && ClockFunction(x) == "" {
				if seen[name] = true; !aliases[name] || ofContacts(x) {
					terms = append(terms, x)
				}
			}
			return false
		case *Aggregate, *Did, *Nth, *Sequence, *LastOf, *HasObject, *InSegment, *Reachable, *InTop, *Ntile, *Population, *Same:
			terms = append(terms, x)
			return false
		case *Call:
			if IsRowsFunction(x.Fn.Name) { // such as bool_or(purchase.amount > 5), which is a contact's
				terms = append(terms, x)
				return false
			}
		}
		return true
	}
	for _, i := range q.Items {
		if WalkOwn(i.X, visit); i.Alias != nil {
			aliases[i.Alias.Name] = true
		}
	}
	for _, x := range Expressions(&Select{Qualify: q.Qualify, Order: q.Order}) {
		WalkOwn(x, visit)
	}
	return terms
}

// WasOverRows says whether flattening has made a contact's aggregate of one over rows, whose type it must keep. The name of such a
// function has the span of the whole call.
func (x *Aggregate) WasOverRows() bool { return x.Fn.At == x.At && x.At != Span{} }

// DayColumnMark is the width of the span of a function's name by which flattening marks it for WasDayColumn.
const DayColumnMark = 1

// WasDayColumn says whether a node is the date_trunc of a subquery's column that is a DATE, or a window function that picks its values,
// after flattening has put it into an expression. No written name of such a function is as short as the mark.
func WasDayColumn(x Expr) bool {
	var name Span
	switch x := x.(type) {
	case *Call:
		if x.Fn.Name == "date_trunc" {
			name = x.Fn.At
		}
	case *Over:
		name = x.Fn.At
	}
	return name.End-name.Start == DayColumnMark && name != x.Span()
}

// WasAverage says whether flattening has made a division of an average over rows, whose type it must keep. It then divides by the sum
// of the contacts' counts, and all these have the span of the average.
func (x *Binary) WasAverage() bool {
	var each Expr
	switch sum := x.Y.(type) {
	case *Aggregate:
		each = sum.Arg
	case *Population:
		each = sum.X
	}
	count, ok := each.(*Aggregate)
	return ok && x.Op == OpDiv && count.At == x.OpAt && x.OpAt != Span{}
}
