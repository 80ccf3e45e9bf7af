package column

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// TestSketch holds the bytes of a sketch to the values they stand for: after it was made, after values were stored
// and taken away, in a copy, and after an encoding that drops it.
func TestSketch(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 7))
	for name, c := range testseed.InOrder(map[string]struct {
		typ   schema.Type
		value func() int64
	}{
		"skewed": {schema.Type{Kind: schema.KindDecimal, Scale: 2}, func() int64 { return int64(math.Exp(rng.NormFloat64()*1.3 + 9)) }},
		"mostly one value": {schema.Type{Kind: schema.KindInt}, func() int64 {
			if rng.IntN(3) > 0 {
				return 0
			}
			return rng.Int64N(1 << 30)
		}},
		"times in ms": {schema.Type{Kind: schema.KindTimestamp}, func() int64 { return 1_700_000_000_000 - rng.Int64N(1<<36) }},
		"64 bits":     {schema.Type{Kind: schema.KindInt}, func() int64 { return int64(rng.Uint64()) }},
	}) {
		t.Run(name, func(t *testing.T) {
			arena := slab.NewArena(slab.New())
			x := New(arena, c.typ, nil)
			for range sketchRows - 1 {
				x.AppendInt(c.value())
			}
			if x.Settle(); x.Sketch() != nil {
				t.Fatal("a short chunk has a sketch")
			}
			for x.Len() < 40_000 {
				x.SetInt(x.Len()+rng.IntN(3), c.value()) // some rows stay null
			}
			x.Settle()
			checkSketch(t, rng, x)
			for range 5000 {
				if i := rng.IntN(x.Len()); rng.IntN(3) == 0 {
					x.SetNull(i)
				} else {
					x.SetInt(i, c.value())
				}
			}
			checkSketch(t, rng, x)
			y := x.Clone()
			for range 5000 {
				y.SetInt(rng.IntN(x.Len()), c.value())
			}
			checkSketch(t, rng, x)
			checkSketch(t, rng, y)
			if x.Width() == 4 {
				x.SetInt(5, 1<<50) // does not fit
				if x.Sketch() != nil {
					t.Fatal("a sketch is left of another encoding")
				}
				x.Settle()
				checkSketch(t, rng, x)
			}
			x.Free()
			y.Free()
		})
	}
}

func checkSketch(t *testing.T, rng *rand.Rand, c *Chunk) {
	t.Helper()
	codes := c.Sketch()
	if len(codes) != c.Len() {
		t.Fatalf("%d bytes for %d rows", len(codes), c.Len())
	}
	per := [256]int{}
	for range 50 {
		k := rng.IntN(c.Len())
		if c.Null(k) {
			continue
		}
		v := c.Int(k)
		code := c.SketchCode(v)
		for i, x := range codes {
			if !c.Null(i) && (x < code && c.Int(i) >= v || x > code && c.Int(i) <= v) {
				t.Fatalf("row %d has %d and byte %d, but %d has byte %d", i, c.Int(i), x, v, code)
			}
		}
	}
	for i, x := range codes {
		if !c.Null(i) {
			per[x]++
		}
	}
	used := 0
	for _, n := range per {
		if n > 0 {
			used++
		}
	}
	if used < 50 {
		t.Fatalf("only %d bytes tell rows apart", used)
	}
}

// TestCodeAll holds the bytes of many values to those of each, also where marks are close together.
func TestCodeAll(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 5))
	for bits := 1; bits <= 64; bits += 3 {
		for _, skew := range []float64{1, 3, 20} {
			s := sketch{codes: make([]uint8, 5000), marks: make([]uint64, marksLen)}
			vals := make([]uint64, len(s.codes))
			for i := range vals {
				vals[i] = uint64(math.Pow(rng.Float64(), skew) * (math.Ldexp(1, bits) - 1025))
			}
			vals[0] = 1<<bits - 1
			for i := range s.marks {
				s.marks[i] = vals[i*17]
			}
			slices.Sort(s.marks)
			codeAll(&s, vals)
			for i, v := range vals {
				if s.codes[i] != s.code(v) {
					t.Fatalf("%d bits, skew %v: %d has code %d, want %d", bits, skew, v, s.codes[i], s.code(v))
				}
			}
		}
	}
}
