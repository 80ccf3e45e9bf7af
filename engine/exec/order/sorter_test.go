package order

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/gather"
	"github.com/musterdb/muster/engine/scalar"
)

// Long keys were copied for each quarter more, which took five times their size beside what the statement had reserved.
func TestSortingTakesNoMoreThanIsCounted(t *testing.T) {
	for _, typ := range []arrow.DataType{arrow.BinaryTypes.String, arrow.ListOf(arrow.BinaryTypes.String)} {
		for _, length := range []int{30, 200, 3000} {
			s := NewSorter(arrow.NewSchema([]arrow.Field{{Type: typ}}, nil), []Term{{Column: 0}}, -1, nil)
			for i := range 8 << 20 / length {
				v := scalar.Text(fmt.Sprintf("%0*d", length, i))
				if typ.ID() == arrow.LIST {
					v = scalar.NewSet([]string{v.S})
				}
				if _, err := s.Rows().Cell(0, &v); err != nil {
					t.Fatal(err)
				}
				s.Rows().End(1)
			}
			rec := s.rows.View()
			in := recordRows{terms: s.terms, records: [][]gather.Array{gather.Arrays(rec)}}
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			_, err := in.sort(t.Context(), make([]int32, s.rows.Rows()), s.limit)
			runtime.ReadMemStats(&after)
			counted := uint64(s.Bytes()) - uint64(s.rows.Bytes())
			if took := after.TotalAlloc - before.TotalAlloc; err != nil || took > counted*3/2 {
				t.Errorf("%v of %d bytes took %d bytes, and %d are counted: %v", typ, length, took, counted, err)
			}
			rec.Release()
			s.Close()
		}
	}
}
