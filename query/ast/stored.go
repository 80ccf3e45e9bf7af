package ast

// The forms in this file are what a definition is stored as, where the words that it was written in would mean something else later.

// ExactText is the function by which count(DISTINCT (a, b)) compares a quotient. Its result is a text such as 1/3.
const ExactText = "exact_text"

// These functions of POPULATION take a contact's sum of FLOATs, and are the sum and the mean of the terms of all these sums. They round
// once, as the subquery over all events does that they stand for.
const (
	SumOfEvents = "sum_of_events"
	AvgOfEvents = "avg_of_events"
)

// WasSumOverEvents says whether flattening has made an aggregate or a POPULATION with the name fn and the span at, and its argument, of
// one sum over events. Both then have the span of that sum. In a JSON tree all spans are equal, even those of names.
func WasSumOverEvents(fn Ident, at Span, arg Expr) bool {
	each, ok := Bare(arg).(*Aggregate)
	return ok && fn.Name == "sum" && each.Fn.Name == "sum" && each.At == at && fn.At != at
}

// OfAllEvents returns SumOfEvents or AvgOfEvents for what flattening has made of a subquery's sum or average over all events, and nil for
// any other expression.
func OfAllEvents(x Expr) *Population {
	name := SumOfEvents
	if division, ok := x.(*Binary); ok && division.WasAverage() {
		x, name = division.X, AvgOfEvents
	}
	sum, ok := x.(*Population)
	if !ok || !WasSumOverEvents(sum.Fn, sum.At, sum.X) {
		return nil
	}
	out := *sum
	out.Fn.Name = name
	return &out
}

// IsStoredForm says whether a node is one of the forms in this file. Programs before data format 19 refuse them.
func IsStoredForm(x Expr) bool {
	if all, ok := x.(*Population); ok {
		return all.Fn.Name == SumOfEvents || all.Fn.Name == AvgOfEvents
	}
	return CallOf(x, ExactText) != nil
}
