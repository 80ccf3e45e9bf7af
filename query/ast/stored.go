package ast

import "slices"

// The forms in this file are what a definition is stored as, where the words that it was written in would mean something else later.

// InPostgreSQL is the function postgresql(x) or postgresql(x, 'zone'): x in that dialect, and in that time zone.
const InPostgreSQL = "postgresql"

// WithoutDialect returns an expression with the operand in the place of each InPostgreSQL.
func WithoutDialect(x Expr) Expr {
	found := false
	Walk(x, func(x Expr) bool {
		found = found || CallOf(x, InPostgreSQL) != nil
		return !found
	})
	if !found {
		return x
	}
	return Rewrite(x, func(x Expr) Expr {
		if call := CallOf(x, InPostgreSQL); call != nil && len(call.Args) > 0 {
			return WithoutDialect(call.Args[0])
		}
		return nil
	})
}

// MeantAsInQueries returns those expressions of a statement without a dialect that a query could have in the same words.
func MeantAsInQueries(stmt Stmt) (roots []Expr) {
	var conditions []Expr
	switch s := stmt.(type) {
	case *CreateSegment:
		return withoutAbsent(s.Where)
	case *Subscription:
		if s.TimeMayVary() {
			return []Expr{s.Where, s.Time}
		}
		return withoutAbsent(s.Where)
	case *ExplainContact:
		return withoutAbsent(s.Where, s.AsOf)
	case *Upsert, *UpsertObject, *UpsertLookup, *Track:
		return constantsThatDiffer(s)
	case *CreateWaterfall, *CreateValue:
		return Expressions(s)
	case *CreateCampaign:
		conditions = append(conditions, s.Audience)
	case *AlterCampaign:
		conditions = append(conditions, s.Audience)
	case *TrackContacts:
		conditions = append(conditions, s.Where)
	case *CreateChannel:
		conditions = append(conditions, s.Consent)
	case *AlterChannel:
		conditions = append(conditions, s.Consent)
	case *CreateTrigger, *AlterTrigger, *Watch:
	default:
		return nil
	}
	// The value of an option may be a word or a length that is no expression.
	return slices.DeleteFunc(Expressions(stmt), func(root Expr) bool {
		switch root.(type) {
		case *Literal, *Param, *Name:
			return !slices.Contains(conditions, root)
		}
		return false
	})
}

// constantsThatDiffer returns the largest parts of a write's values that name no column, and have an operation whose result depends on the
// dialect. Most writes have none, and so are not bound a second time.
func constantsThatDiffer(stmt Stmt) (parts []Expr) {
	for _, root := range Expressions(stmt) {
		Walk(root, func(part Expr) bool {
			differs, hasName := false, false
			Walk(part, func(x Expr) bool {
				op, isOperator := x.(*Binary)
				_, isName := x.(*Name)
				differs = differs || isOperator && op.Op == OpDiv || CallOf(x, "round", "substring") != nil
				hasName = hasName || isName
				return true
			})
			if differs && !hasName {
				parts = append(parts, part)
			}
			return differs && hasName
		})
	}
	return parts
}

func withoutAbsent(roots ...Expr) []Expr {
	return slices.DeleteFunc(roots, func(root Expr) bool { return root == nil })
}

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
	return CallOf(x, ExactText, InPostgreSQL) != nil
}
