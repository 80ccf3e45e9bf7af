package column

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// TestAppendRun holds that values that are added at once make the chunk that they make one by one: its bytes are equal.
func TestAppendRun(t *testing.T) {
	seed := testseed.Draw(t)
	r := rand.New(rand.NewPCG(seed, 0))
	kinds := []schema.Kind{schema.KindInt, schema.KindBool, schema.KindTimestamp, schema.KindDate, schema.KindText, schema.KindFloat, schema.KindSet}
	for round := range testseed.Rounds(60) {
		typ := schema.Type{Kind: kinds[round%len(kinds)]}
		a := slab.NewArena(slab.New())
		dict := NewDict(a)
		for i := range []int{0, 200, 70_000}[round/len(kinds)%3] {
			dict.Add(fmt.Append(nil, i))
		}
		dict.Add([]byte("x"))
		one, all := New(a, typ, dict), New(a, typ, dict)
		one.index, all.index = typ.Kind == schema.KindSet, typ.Kind == schema.KindSet
		span := int64(1) << r.IntN(62)
		step := []int64{1, 1000, 3_600_000}[r.IntN(3)]
		for one.Len() < 25_000 {
			n := []int{1, 2, 63, 64, 65, 512, 1023, 9000}[r.IntN(8)]
			if r.IntN(3) == 0 {
				one.ExtendNull(one.Len() + n%100)
				all.ExtendNull(all.Len() + n%100)
			}
			if r.IntN(20) == 0 {
				span = 1 << r.IntN(62)
			}
			ints, codes, floats, off := make([]int64, n), make([]uint32, n), make([]float64, n), []uint32{0}
			present := somePresent(r, n)
			// A run of nulls starts the encoding of sets, and single nulls do not. The bytes are equal from the first value on.
			if typ.Kind == schema.KindSet && one.enc != Sets && one.Len() > 12_000 {
				present = nil
			}
			for i := range n {
				ints[i] = r.Int64N(span) / step * step
				codes[i] = uint32(r.IntN(min(dict.Len(), int(min(span, 1<<20)))))
				floats[i] = []float64{0, math.Copysign(0, -1), math.NaN(), r.Float64(), 1}[r.IntN(5)]
				switch {
				case typ.Kind == schema.KindSet:
				case !present.At(i):
					one.AppendNull()
				case typ.Kind == schema.KindText:
					one.SetTextCode(one.Len(), codes[i])
				case typ.Kind == schema.KindFloat:
					one.AppendFloat(floats[i])
				case typ.Kind == schema.KindBool:
					ints[i] &= 1
					one.AppendInt(ints[i])
				default:
					one.AppendInt(ints[i])
				}
			}
			for typ.Kind == schema.KindSet && len(off) <= n {
				from := off[len(off)-1]
				set := codes[from:min(int(from)+r.IntN(4), n)]
				slices.Sort(set)
				copy(set, slices.Compact(slices.Clone(set)))
				set = set[:len(slices.Compact(slices.Clone(set)))]
				if present.At(len(off) - 1) {
					one.SetCodes(one.Len(), set)
				} else {
					one.AppendNull()
				}
				off = append(off, from+uint32(len(set)))
			}
			switch typ.Kind {
			case schema.KindSet:
				all.AppendSets(codes, off, present)
			case schema.KindText:
				AppendRun(all, codes, present)
			case schema.KindFloat:
				all.AppendFloats(floats, present)
			default:
				AppendRun(all, ints, present)
			}
			one.Settle()
			all.Settle()
			if err := checkArray(all); err != nil {
				t.Fatal(err)
			}
		}
		sameChunk(t, one, all)
		if t.Failed() {
			t.Fatalf("round %d: %v", round, typ)
		}
	}
}

// somePresent draws which of n cells have a value: all of them, none, or some.
func somePresent(r *rand.Rand, n int) Present {
	share := r.IntN(4)
	if share == 0 {
		return nil
	}
	p := make(Present, (n+63)/64)
	for i := range n {
		if r.IntN(3) < share-1 {
			p[i>>6] |= 1 << (i & 63)
		}
	}
	return p
}

func imageOf(c *Chunk) string {
	var e section.Encoder
	c.appendRowImage(&e)
	return string(e.B)
}

func sameChunk(t *testing.T, a, b *Chunk) {
	t.Helper()
	if imageOf(a) != imageOf(b) || fmt.Sprint(a.hist) != fmt.Sprint(b.hist) || a.enc != b.enc || a.width != b.width || a.nulls != b.nulls {
		t.Errorf("enc %v %v, width %d %d, nulls %d %d, %d %d rows", a.enc, b.enc, a.width, b.width, a.nulls, b.nulls, a.n, b.n)
	}
	for _, code := range a.SetValues() {
		if a.SetCount(code) != b.SetCount(code) {
			t.Errorf("%d rows hold code %d, want %d", b.SetCount(code), code, a.SetCount(code))
		}
	}
	if a.min != b.min || a.max != b.max || a.fmin != b.fmin || a.fmax != b.fmax {
		t.Errorf("bounds %d..%d and %d..%d, %v..%v and %v..%v", a.min, a.max, b.min, b.max, a.fmin, a.fmax, b.fmin, b.fmax)
	}
}
