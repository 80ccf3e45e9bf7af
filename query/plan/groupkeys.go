package plan

import "slices"

// KeepDigitsOfTerms makes a grouped query read each term that may be an approximate quotient from a hidden minimum of it. The key of a
// group has only the digits that are compared, so shares that were calculated from keys would not add up to 1. The former slices of the
// query are not changed.
func (q *Query) KeepDigitsOfTerms() {
	whole := map[int]Expr{}
	for i, term := range q.Group {
		if mayBeApproximate(term) {
			whole[i] = &TotalRef{Index: len(q.Totals), T: term.Type()}
			q.Totals = append(slices.Clip(q.Totals), Total{Fn: TotalMin, X: term, T: term.Type()})
		}
	}
	if len(whole) == 0 {
		return
	}
	replace := visitor(func(x *Expr) {
		*x = Replace(*x, func(x Expr) Expr {
			if ref, ok := x.(*GroupRef); ok {
				return whole[ref.Index]
			}
			return nil
		})
	})
	q.Items = slices.Clone(q.Items)
	for i := range q.Items {
		replace.each(&q.Items[i].X)
	}
	replace.each(&q.Having, &q.Qualify)
	q.Overs = slices.Clone(q.Overs)
	for i := range q.Overs { // their partitions and orders only compare
		replace.each(&q.Overs[i].X, &q.Overs[i].Else)
	}
}

// mayBeApproximate says whether a value is a quotient that is made of a sum of quotients, or of several quotients whose terms may exceed
// 128 bits together.
func mayBeApproximate(x Expr) (may bool) {
	if !x.Type().IsFraction() {
		return false
	}
	steps := 0
	Walk(x, func(x Expr) {
		switch x := x.(type) {
		case *Agg:
			may = may || x.Arg != nil && x.Arg.Type().IsFraction()
		case *RelRef:
			may = may || x.T.IsFraction()
		case *Call:
			name, _ := x.Named()
			may = may || name == NamedApproximate
		case *Arith:
			if x.MayRound {
				steps++
			}
		}
	})
	return may || steps > 1
}
