package writeback

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// TestStoredColumn holds the columns of an UPDATE to those made value by value, for slices of arrays with nulls and misfits.
func TestStoredColumn(t *testing.T) {
	t.Parallel()
	seed := testseed.Draw(t)
	rng := rand.New(rand.NewPCG(seed, 0))
	for typ, choices := range testseed.InOrder(map[schema.Type][]string{
		{Kind: schema.KindInt}:               {"0", "-7", "123456789012"},
		{Kind: schema.KindDecimal, Scale: 2}: {`"1.25"`, `"-3"`, `"1e17"`, `"-1e17"`},
		{Kind: schema.KindFloat}:             {"0.5", "-1e300"},
		{Kind: schema.KindBool}:              {"true", "false"},
		{Kind: schema.KindDate}:              {`"1950-01-02"`, `"2026-03-04"`},
		{Kind: schema.KindTimestamp}:         {"1", "1790000000000"},
		{Kind: schema.KindKey}:               {"1", "77"},
		{Kind: schema.KindText}:              {`"ü"`, `"some text"`, `"x"`},
	}) {
		of := answer.ArrowType(plan.Type{Type: typ})
		if typ.Kind == schema.KindDecimal {
			of = &arrow.Decimal128Type{Precision: 38, Scale: 2}
		}
		for _, nulls := range []int{0, 30, 100} {
			cells := make([]string, 200)
			for i := range cells {
				if cells[i] = choices[rng.IntN(len(choices))]; rng.IntN(100) < nulls {
					cells[i] = "null"
				}
			}
			all, _, err := array.FromJSON(memory.DefaultAllocator, of, strings.NewReader("["+strings.Join(cells, ",")+"]"))
			if err != nil {
				t.Fatal(err)
			}
			values, attr := array.NewSlice(all, rng.Int64N(70), 130+rng.Int64N(70)), schema.Attribute{ID: 9, Type: typ}
			gotMisfits, wantMisfits := map[int]string{}, map[int]string{}
			got := Column(uint32(attr.ID), attr.Type, values, func(row int, why error) { gotMisfits[row] = why.Error() })
			want := columnByRows(uint32(attr.ID), attr.Type, values, func(row int, why error) { wantMisfits[row] = why.Error() })
			if !reflect.DeepEqual(gotMisfits, wantMisfits) || (len(wantMisfits) > 0) != (typ.Kind == schema.KindDecimal && nulls < 100) {
				t.Errorf("%s: the misfits are %v, want %v", typ, gotMisfits, wantMisfits)
			}
			if len(wantMisfits) > 0 { // their cells are dropped, whatever they hold
				for row := range wantMisfits {
					got.Ints[row] = 0
				}
				for row := range values.Len() {
					if wantMisfits[row] == "" && got.Op(row) != want.Op(row) {
						t.Errorf("%s: row %d has the operation %v", typ, row, got.Op(row))
					}
				}
				got.Ops = want.Ops
			}
			if fmt.Sprint(got) != fmt.Sprint(want) {
				t.Errorf("%s of %s is\n%v, want\n%v", typ, values, got, want)
			}
		}
	}
}
