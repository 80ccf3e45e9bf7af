package scalar

import (
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// anyOf draws a value of a type, rarely an extreme one.
func anyOf(r *rand.Rand, t schema.Type) schema.Value {
	v := schema.Value{Kind: t.Kind, Scale: t.Scale}
	switch t.Kind {
	case schema.KindBool:
		v.I = r.Int64N(2)
	case schema.KindFloat:
		v.F = []float64{0.1, -2.5, 1e300, 5e-324, float64(r.Int64()), r.NormFloat64()}[r.IntN(6)]
	case schema.KindText:
		v.S = []string{"vip", "007", "ż,ó", "[1", " x ", "2026-04-01"}[r.IntN(6)]
	case schema.KindDate:
		v.I = r.Int64N(40000)
	case schema.KindTimestamp:
		v.I = r.Int64N(4e12)
	default:
		v.I = []int64{0, 1, -1, 1250, math.MaxInt64, math.MinInt64, r.Int64N(1e9)}[r.IntN(7)]
	}
	return v
}

// TestWideningLosesNothing takes values along the lattice. What a value becomes reads back as the value, and its text is
// the same but for zeros behind a number and the midnight of a day; else it does not fit.
func TestWideningLosesNothing(t *testing.T) {
	seed := testseed.Draw(t)
	r := rand.New(rand.NewPCG(seed, 0))
	warsaw, err := calendar.Load("Europe/Warsaw")
	if err != nil {
		t.Fatal(err)
	}
	types := []schema.Type{
		{Kind: schema.KindBool}, {Kind: schema.KindInt}, {Kind: schema.KindDecimal, Scale: 2}, {Kind: schema.KindDecimal, Scale: 6}, {Kind: schema.KindFloat},
		{Kind: schema.KindText}, {Kind: schema.KindDate}, {Kind: schema.KindTimestamp},
	}
	fitted := map[schema.Type]int{}
	for range 20_000 {
		from, seen := types[r.IntN(len(types))], types[r.IntN(len(types))]
		to, v := schema.Widen(from, seen), anyOf(r, from)
		wide, ok := Convert(v, to, warsaw, false)
		if !ok {
			if !to.Numeric() || from == to {
				t.Fatalf("seed %d: %+v does not fit %v, which holds every %v", seed, v, to, from)
			}
			continue
		}
		fitted[to]++
		back, ok := Convert(wide, from, warsaw, false)
		if !ok || Compare(Of(back), Of(v)) != 0 {
			t.Fatalf("seed %d: %v %+v became %v %+v and reads back as %+v", seed, from, v, to, wide, back)
		}
		was, is := string(AppendText(nil, v)), string(AppendText(nil, wide))
		if from.Numeric() && to.Kind == schema.KindDecimal {
			is, was = shortest(is), shortest(was)
		}
		if is != was && from.Kind != schema.KindDate && to.Kind != schema.KindFloat {
			t.Fatalf("seed %d: %v %q is the %v %q", seed, from, was, to, is)
		}
	}
	if len(fitted) < len(types) {
		t.Errorf("only %v were reached", fitted)
	}
	if v, ok := Convert(schema.Value{Kind: schema.KindDecimal, Scale: 1, I: 125}, schema.Type{Kind: schema.KindInt}, warsaw, true); !ok || v.I != 13 {
		t.Errorf("12.5 is rounded to %+v", v)
	}
	if v, ok := Convert(schema.Value{Kind: schema.KindText, S: "n/a"}, schema.Type{Kind: schema.KindInt}, warsaw, true); !ok || !v.Null() {
		t.Errorf("a text that is no number is %+v", v)
	}
}

// shortest returns a number without zeros behind it.
func shortest(number string) string {
	if !strings.Contains(number, ".") {
		return number
	}
	return strings.TrimSuffix(strings.TrimRight(number, "0"), ".")
}
