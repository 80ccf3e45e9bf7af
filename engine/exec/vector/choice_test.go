//go:build !quick

package vector_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// TestCoalesceWithAConstant: the values are shared exactly if the place of each null holds the constant.
func TestCoalesceWithAConstant(t *testing.T) {
	const rows = 5000
	e := vector.Compile(expression(t, fmt.Sprintf("coalesce(a%d, 3)", evaltest.AttrSmall)), scalar.Env{})
	all, valid := make([]uint64, kernel.Words(rows)), slices.Repeat([]uint64{0x5555555555555555}, kernel.Words(rows))
	kernel.Fill(all, rows)
	for _, lastNullHolds := range []int64{3, 4, 10} {
		values := slices.Repeat([]int64{10, 3}, rows/2)
		values[rows-1] = lastNullHolds
		s := new(vector.Scratch)
		got := e.Eval(t.Context(), s, []*vector.Vector{s.OfInts(schema.KindInt, values, valid, 10, 10)}, rows, all)
		for i := range rows {
			if want := []int64{10, 3}[i%2]; got.Null(i) || got.Int(i) != want || want < got.Lo || want > got.Hi {
				t.Fatalf("row %d is %d within %d and %d, want %d", i, got.Int(i), got.Lo, got.Hi, want)
			}
		}
		if isShared := &got.I64()[0] == &values[0]; isShared != (lastNullHolds == 3) {
			t.Errorf("a null holds %d, and the values are shared: %t", lastNullHolds, isShared)
		}
	}
}
