package eval

import (
	"context"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// randomKnown knows a set, codes of each width, and a value of all.
func randomKnown(rng *rand.Rand, v *storage.View) Known {
	third, _ := exact.Ratio(exact.Int(7), exact.Int(3), 0)
	mean := scalar.Number(third)
	known := Known{{Bits: make([][]uint64, v.Chunks())}, {Value: &mean}, {Value: &scalar.Value{}}}
	for range 3 {
		known = append(known, Relative{Codes: make([]scan.Codes, v.Chunks())})
	}
	for k := range v.Chunks() {
		n := v.ChunkLen(k)
		bits := make([]uint64, kernel.Words(n))
		u8, u16, u32 := make([]uint8, n), make([]uint16, n), make([]uint32, n)
		for i := range n {
			if rng.IntN(3) == 0 {
				bits[i>>6] |= 1 << (i & 63)
			}
			u8[i], u16[i], u32[i] = uint8(rng.IntN(5)), uint16(rng.IntN(5)*100), uint32(rng.IntN(5)*40_000)
		}
		known[0].Bits[k] = bits
		known[3].Codes[k], known[4].Codes[k], known[5].Codes[k] = scan.Codes{U8: u8}, scan.Codes{U16: u16, Less: 1}, scan.Codes{U32: u32, Less: 1}
	}
	return known
}

// relRow is a contact of a model that knows.
type relRow struct {
	evaltest.ModelRow
	known      Known
	chunk, row int
}

// Relative returns what is known.
func (r relRow) Relative(i int) (scalar.Value, error) { return r.known.Of(i, r.chunk, r.row) }

// relativeLeaf compares something that is known.
func relativeLeaf(p evaltest.Planner) plan.Expr {
	number := &plan.RelRef{Index: 1 + p.Rand.IntN(5), T: plan.Of(schema.KindInt)}
	switch p.Rand.IntN(6) {
	case 0:
		return &plan.RelRef{T: plan.Of(schema.KindBool)}
	case 1:
		return &plan.In{X: number, Values: []schema.Value{evaltest.IntValue(schema.KindInt, 2), evaltest.DecValue(39_999_00)}, HasNull: p.Rand.IntN(2) == 0}
	case 2:
		return &plan.Cmp{Op: p.Op(), X: evaltest.Attr(evaltest.AttrSmall), Y: &plan.Arith{Op: plan.Mul, X: number, Y: evaltest.Const(evaltest.IntValue(schema.KindInt, 20)), T: number.T}}
	case 3:
		edges := []int64{math.MinInt64, -1, 0, 256, 65536, math.MaxInt64}
		return &plan.Cmp{Op: p.Op(), X: number, Y: evaltest.Const(evaltest.IntValue(schema.KindInt, edges[p.Rand.IntN(len(edges))]))}
	case 4:
		return &plan.Cmp{Op: p.Op(), X: number, Y: p.Number()}
	}
	return p.AttrLeaf(0)
}

// TestKnown holds conditions on what is known of a population against the same row by row.
func TestKnown(t *testing.T) {
	for _, n := range []int{0, 1, 63, 64, 65, 1025} {
		rng := evaltest.Rand(t)
		m, s := evaltest.NewModel(t, rng, n)
		v, p := &s.View, evaltest.Planner{Rand: rng}
		known := randomKnown(rng, v)
		env := m.Env
		env.Overall = known.Overall()
		for range 100 {
			x := p.Condition(2, func(int) plan.Expr { return relativeLeaf(p) })
			prog, err := CompileWithRelatives(evaltest.CountOf(x), v.Schema(), v, known)
			if err != nil {
				t.Fatal(err)
			}
			e, err := scalar.Compile(x, env)
			if err != nil {
				t.Fatal(err)
			}
			for k := range v.Chunks() {
				got := make([]uint64, kernel.Words(v.ChunkLen(k)))
				if err := prog.Bits(context.Background(), k, got); err != nil {
					t.Fatal(err)
				}
				for i := range v.ChunkLen(k) {
					c := m.ByID[string(v.ID(rowNumber(k, i)))]
					if c == nil {
						continue
					}
					want, err := e.Test(relRow{evaltest.ModelRow{Model: m, Contact: c}, known, k, i})
					if is := got[i>>6]>>(i&63)&1 != 0; err != nil || is != (want == scalar.True) {
						t.Fatalf("%s of contact %s: got %v, want %v (%v)", plan.String(x), c.ID, is, want, err)
					}
				}
			}
		}
	}
}
