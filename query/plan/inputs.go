package plan

// InputsOf returns a query, which cannot be run, of all that one of q's items is computed from: the item itself, the grouping keys,
// aggregates and window functions that it refers to, and their relatives.
func (q *Query) InputsOf(item Item) *Query {
	out := &Query{Items: []Item{item}, Relatives: q.Relatives}
	seen := map[Expr]bool{nil: true}
	add := func(inputs ...Expr) {
		for _, x := range inputs {
			if !seen[x] {
				seen[x] = true
				out.Items = append(out.Items, Item{X: x})
			}
		}
	}
	for i := 0; i < len(out.Items); i++ {
		Walk(out.Items[i].X, func(x Expr) {
			switch x := x.(type) {
			case *GroupRef:
				add(q.Group[x.Index])
			case *TotalRef:
				add(q.Totals[x.Index].X)
			case *OverRef:
				add(q.Overs[x.Index].Exprs()...)
			case *Statistic: // it is made of many aggregates, for which all stand
				for _, total := range q.Totals {
					add(total.X)
				}
			}
		})
	}
	out.DropUnusedRelatives()
	return out
}
