package tabular

import (
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// TestWholeColumns compares the conversion of whole columns with that of their cells.
func TestWholeColumns(t *testing.T) {
	const rows = 200
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	whole := 0
	for round := range 120 {
		zone, err := calendar.Load([]string{"UTC", "Europe/Warsaw", "America/New_York", "Pacific/Apia"}[rng.IntN(4)])
		if err != nil {
			t.Fatal(err)
		}
		c := &Column{Type: schema.Type{Kind: schema.KindTimestamp}, Local: true}
		to, value, step := c.Type, min(zone.NextOffset(rng.Int64N(2e12)), 2e12)-4*calendar.Day, int64(2*calendar.Hour)
		if round%2 == 0 {
			c = &Column{Type: schema.Type{Kind: schema.KindDecimal, Scale: uint8(rng.IntN(3))}}
			to, value, step = schema.Type{Kind: schema.KindDecimal, Scale: uint8(rng.IntN(7))}, int64(rng.Uint64())>>rng.IntN(40), 100
		}
		if round%8 == 0 {
			c.Type, to = schema.Type{Kind: schema.KindInt}, schema.Type{Kind: schema.KindText}
		}
		for row := range rows {
			value += rng.Int64N(step) - step/8
			if round%3 == 0 && row%9 == 1 {
				c.null(row)
			} else {
				c.int(row, value)
			}
		}
		got := converter{in: c, rows: rows, form: new(Form), zone: zone, out: change.Column{Type: to}}
		want := got
		if !got.convertWhole() {
			continue
		}
		whole++
		for row := range rows {
			want.row(row)
			is, should := got.out.Value(row), want.out.Value(row)
			if is.I != should.I || is.S != should.S || got.out.Op(row) != want.out.Op(row) {
				t.Fatalf("%d of %v as %v in %s: got %v, want %v (%v)", c.Ints[row], c.Type, to, zone.Name(), is, should, want.errs)
			}
		}
	}
	if whole < 80 {
		t.Errorf("only %d columns were converted whole", whole)
	}
}
