package plan

import (
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// DropUnusedRelatives prunes unreferenced relatives. References are by index, so an unused relative that precedes a used one is
// replaced by a count over an empty population.
func (q *Query) DropUnusedRelatives() {
	used := make([]bool, len(q.Relatives))
	note := func(x Expr) {
		if ref, ok := x.(*RelRef); ok {
			used[ref.Index] = true
		}
	}
	rest := *q
	rest.Relatives = nil
	Visit(&rest, note)
	var kept []Relative
	// A relative refers only to earlier ones, so one backward pass finds all that are reachable.
	for i, r := range slices.Backward(q.Relatives) {
		switch {
		case used[i]:
			Visit(&Query{Relatives: []Relative{r}}, note)
			kept = append(kept, r)
		case len(kept) > 0:
			nobody := Ranked{By: IntConst(schema.KindInt, 0), Among: IntConst(schema.KindBool, 0)}
			kept = append(kept, &Overall{Ranked: nobody, Fn: OverallCount, T: Of(schema.KindInt)})
		}
	}
	slices.Reverse(kept)
	q.Relatives = kept
}
