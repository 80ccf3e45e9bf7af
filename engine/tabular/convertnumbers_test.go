package tabular

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// TestUsualNumbersAreAsCarefulOnes compares the runs of converter.addUsualNumbers with one cell after the other.
func TestUsualNumbersAreAsCarefulOnes(t *testing.T) {
	const rows = 20
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	drawType := func() schema.Type {
		return []schema.Type{{Kind: schema.KindInt}, {Kind: schema.KindFloat}, {Kind: schema.KindDecimal, Scale: uint8(1 + r.IntN(schema.MaxScale))}}[r.IntN(3)]
	}
	taken := 0
	for range 1500 {
		c, to := &Column{Name: "x", Type: drawType(), Form: &Form{decided: true}}, drawType()
		if r.IntN(4) == 0 {
			to = schema.Type{Kind: schema.KindTimestamp}
		}
		for row := range rows {
			number := int64(r.Uint64()) >> r.IntN(64)
			number -= number % int64(math.Pow10(r.IntN(3)*r.IntN(5)))
			switch {
			case r.IntN(10) == 0:
				c.null(row)
			case c.Type.Kind == schema.KindFloat:
				c.float(row, float64(number)/math.Pow10(r.IntN(6))*[]float64{1, 1, 1.1}[r.IntN(3)])
			default:
				c.int(row, number)
			}
		}
		got := converter{in: c, rows: rows, form: c.Form, zone: calendar.UTC}
		got.out.Type = to
		want := got
		for row := 0; row < rows; row++ {
			end := got.addUsualNumbers(row)
			taken += end - row
			if row = end; row < rows {
				got.row(row)
			}
		}
		for row := range rows {
			want.row(row)
		}
		if fmt.Sprint(got.out, got.errs) != fmt.Sprint(want.out, want.errs) {
			t.Fatalf("%v %v of %s as %s are\n%v %v, and one by one\n%v %v", c.Ints, c.Floats, c.Type, to, got.out, got.errs, want.out, want.errs)
		}
	}
	if taken < 3000 {
		t.Errorf("only %d cells were usual", taken)
	}
}
