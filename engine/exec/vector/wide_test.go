package vector

import (
	"testing"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// The branches of a CASE are evaluated one after the other, so their number does not cost the vector path.
func TestManyBranchesHaveAVectorPath(t *testing.T) {
	whole := plan.Of(schema.KindInt)
	n := &plan.Attr{ID: schema.FirstAttrID, T: whole}
	wide := &plan.Case{Else: &plan.Const{}, T: whole}
	var deep plan.Expr = n
	for i := range int64(2 * maxNodes) {
		number := plan.IntConst(schema.KindInt, i)
		wide.Whens = append(wide.Whens, plan.When{Cond: &plan.Cmp{Op: plan.Lt, X: n, Y: number}, Then: number})
		deep = &plan.Case{Whens: wide.Whens[i : i+1], Else: deep, T: whole}
	}
	if Compile(wide, scalar.Env{}) == nil {
		t.Error("a CASE with many branches is evaluated row by row")
	}
	if Compile(deep, scalar.Env{}) != nil {
		t.Error("nested CASEs are not bounded")
	}
}
