package tabular

import (
	"strconv"
	"testing"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

func TestAFloat32IsTheDecimalThatItPrintsAs(t *testing.T) {
	for _, want := range []float64{1.99, -0.1, 9999.99, 12345.67, 0.123456, 1e-20, 1 << 30, 0} {
		if got := scalar.FromFloat32(float32(want)); got != want {
			t.Errorf("%v became %v", want, got)
		}
	}
}

func TestARemainderFitsADecimal(t *testing.T) {
	cents := schema.Type{Kind: schema.KindDecimal, Scale: 2}
	const refused = -1
	for text, want := range map[string]float64{
		"1.776357e-15": 0, "-3.55E-15": 0, "1e-15": 0, "0.000000000000001776357": 0, "1.99000000001": 1.99, "1e-9": refused, "1.991": refused,
	} {
		x, _ := strconv.ParseFloat(text, 64)
		for _, cell := range []schema.Value{{Kind: schema.KindText, S: text}, {Kind: schema.KindFloat, F: x}} {
			got, err := (&Form{}).Cast(scalar.Of(cell), cents, nil)
			if (err != nil) != (want == refused) || err == nil && got.Num.Float64() != want {
				t.Errorf("the %s %s became %v, %v; want %v", cell.Kind, text, got.Num, err, want)
			}
		}
	}
}

func TestAMeasurementIsNoRemainder(t *testing.T) {
	for text, want := range map[string]bool{
		"1.776357e-15": true, "-4.440892e-16": true, "5.329071e-15": true, "1.77636E-15": true, "0.000000000000001776357": true,
		"6.674e-11": false, "6.67430e-11": false, "1e-12": false, "1.234567e-15": false, "1.602177e-19": false, "9.536743e-07": false,
	} {
		if typing.IsRemainder(text) != want {
			t.Errorf("%s is a remainder: want %v", text, want)
		}
	}
}
