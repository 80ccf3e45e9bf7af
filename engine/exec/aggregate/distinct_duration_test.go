package aggregate

import (
	"testing"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// TestDistinctDurationsAreExact counts gaps that are all shown as 10 ms: 10, 10, 10⅓, 10⅓ and 10¼.
func TestDistinctDurationsAreExact(t *testing.T) {
	d := &computedDistinct{inputType: plan.Type{Type: schema.Type{Kind: schema.KindDuration}, Quotient: true}}
	d.grow(1)
	for _, gap := range [][2]int64{{10, 1}, {20, 2}, {31, 3}, {62, 6}, {41, 4}} {
		v, err := scalar.Gap(0, gap[0], int(gap[1])+1)
		if err != nil {
			t.Fatal(err)
		}
		d.add(0, v)
	}
	if n, _ := d.result(0); string(n.Append(nil)) != "3" {
		t.Errorf("%s different values, want 3", n.Append(nil))
	}
}
