package answer

import (
	"testing"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// TestCellOfDuration holds that mean durations that are shown alike are ordered as equal: a shard has the quotient, the merger
// only its column.
func TestCellOfDuration(t *testing.T) {
	third, err := exact.Div(exact.FromInt(1_036_800_001), exact.FromInt(3))
	if err != nil {
		t.Fatal(err)
	}
	typ := plan.Type{Type: schema.Type{Kind: schema.KindDuration}, Quotient: true}
	mean := scalar.Value{Value: schema.Value{Kind: schema.KindDuration, I: 345_600_000}, Num: third}
	days := scalar.Of(schema.Value{Kind: schema.KindDuration, I: 345_600_000})
	if CompareCells(mean, days) == 0 {
		t.Fatal("the quotient is no longer exact before it is a cell")
	}
	if cell, err := CellOf(mean, typ); err != nil || CompareCells(cell, days) != 0 {
		t.Errorf("%v is not ordered as %v (%v)", cell, days, err)
	}
}
