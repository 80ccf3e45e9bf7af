package ast

import "slices"

// The forms of SQL that no plan of the shards has, and that the tree holds as calls and names. The names with a
// blank cannot be mistaken for those of functions.
const (
	// Rollup, Cube and GroupingSets are terms of GROUP BY.
	Rollup       = "rollup"
	Cube         = "cube"
	GroupingSets = "grouping sets"
	// Grouping is the function that tells which terms the set of a group lacks.
	Grouping = "grouping"
	// RowConstructor is (a, b): a list of terms in one of those, or the left side of an InSubquery.
	RowConstructor = "row of"
	// ArrayElement is (array_agg(x ORDER BY …))[n], with the arguments x and n.
	ArrayElement = "element of array_agg"
	// GenerateSeries in a select list repeats the row for each of its values.
	GenerateSeries = "generate_series"
	// MakeInterval has the IntervalArguments.
	MakeInterval = "make_interval"
	// WholeRow is the last part of the name in count(t.*).
	WholeRow = "*"
)

// IntervalArguments are the names of the arguments of MakeInterval, in their order.
var IntervalArguments = []string{"years", "months", "weeks", "days", "hours", "mins", "secs"}

// CallOf returns an expression if it is a call of one of some functions, and else nil.
func CallOf(x Expr, names ...string) *Call {
	if c, ok := x.(*Call); ok && slices.Contains(names, c.Fn.Name) {
		return c
	}
	return nil
}

// CountsWholeRows says whether an expression is count(t.*), or the t.* that is its argument before OVER.
func CountsWholeRows(x Expr) bool {
	var parts []Ident
	switch x := x.(type) {
	case *Aggregate:
		parts = x.Prop
	case *Name:
		parts = x.Parts[min(1, len(x.Parts)):]
	}
	return len(parts) == 1 && parts[0].Name == WholeRow && !parts[0].Quoted
}

// GeneralForm returns the name of the form that an expression is, if only the general layer has it, and else the empty text.
func GeneralForm(x Expr) string {
	switch x := x.(type) {
	case *Call:
		switch x.Fn.Name {
		case Rollup, Cube, GroupingSets, GenerateSeries:
			return x.Fn.Name
		case RowConstructor:
			return "several values in brackets"
		}
	case *InSubquery:
		if x.Compare != "" {
			return "ANY or ALL after this operator"
		}
	case *Over:
		if x.Range != nil {
			return "a frame by RANGE"
		}
	}
	if CountsWholeRows(x) {
		return "count(table.*)"
	}
	return ""
}

// OpeningDistinct returns the aggregate distinct(…) if its name directly follows the word SELECT, where SQL has the keyword.
func (s *Select) OpeningDistinct() (first *Aggregate) {
	if s.Distinct || len(s.DistinctOn) > 0 || len(s.Items) == 0 {
		return nil
	}
	start := s.Items[0].At.Start
	Walk(s.Items[0].X, func(x Expr) bool {
		if a, ok := x.(*Aggregate); ok && a.Fn.Name == "distinct" && a.At.Start == start && a.Fn.At.End < a.At.End {
			first = a
		}
		_, isFiltered := x.(*Filtered)
		return first == nil && !isFiltered && x.Span().Start == start
	})
	return first
}
