package population

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

const testBudget = 64 << 20

// bys are expressions to rank by: of one column, of events, and such as are evaluated row by row.
func bys() map[string]plan.Expr {
	big := plan.Type{Type: schema.Type{Kind: schema.KindInt}}
	square := &plan.Arith{Op: plan.Mul, X: attr(aWide), Y: attr(aWide), T: big}
	return map[string]plan.Expr{
		"small": attr(aSmall), "wide": attr(aWide), "decimal": attr(aDec), "float": attr(aFloat), "text": attr(aText), "date": attr(aDate),
		"bool": attr(aOK), "at": attr(aAt), "id": &plan.Attr{ID: schema.AttrIDOf, T: plan.Of(schema.KindText)},
		"count": agg(plan.AggCount, plan.Of(schema.KindInt)), "sum": agg(plan.AggSum, plan.Type{Type: decimal2}), "avg": agg(plan.AggAvg, quotient),
		"ratio":    &plan.Arith{Op: plan.Div, X: attr(aSmall), Y: attr(aDec), T: quotient},
		"square":   square,
		"negative": &plan.Neg{X: attr(aFloat), T: attr(aFloat).T},
		"constant": plan.IntConst(schema.KindInt, 7),
		"nothing":  &plan.Const{T: plan.Of(schema.KindInt)},
	}
}

// member is a contact with what it is ranked by.
type member struct {
	*contact
	v scalar.Value
}

// ranked returns the population in order.
func (w *world) ranked(t testing.TB, r *plan.Ranked, desc bool) []member {
	t.Helper()
	var out []member
	for _, c := range w.contacts {
		if r.Among != nil && ask(t, r.Among, c).Tri() != scalar.True {
			continue
		}
		if v := ask(t, r.By, c); !v.Null() {
			out = append(out, member{c, v})
		}
	}
	slices.SortFunc(out, func(a, b member) int {
		c := scalar.Compare(a.v, b.v)
		if desc {
			c = -c
		}
		if c == 0 {
			c = strings.Compare(a.id, b.id)
		}
		return c
	})
	return out
}

// of returns what is known of a contact.
func (w *world) known(known []eval.Known, i int) map[string]scalar.Value {
	out := map[string]scalar.Value{}
	for s, shard := range w.shards {
		v := &shard.View
		for k := range v.Chunks() {
			for row := range v.ChunkLen(k) {
				if id := v.ID(uint32(k<<16 | row)); id != nil {
					value, err := known[s].Of(i, k, row)
					if err != nil {
						panic(err)
					}
					out[string(id)] = value
				}
			}
		}
	}
	return out
}

// small are limits such that small populations are counted and divided as large ones are.
var small = []limits{{1, 1, 4, 2}, {2, 5, 6, 2}, {40, 300, 8, 3}, {7, 9, 16, 4}, usual}

func worlds(t *testing.T, f func(t *testing.T, rng *rand.Rand, w *world, l limits)) {
	seed := testseed.Draw(t)
	for i, n := range []int{0, 1, 63, 64, 65, 300, 1025} {
		for _, spread := range testseed.Sample(t, []int{1, 4, 16}) {
			t.Run(fmt.Sprint(n, " in ", spread), func(t *testing.T) {
				rng := rand.New(rand.NewPCG(seed+uint64(n), uint64(spread)))
				w := newWorld(t, rng, n, spread)
				f(t, rng, w, small[(i+spread)%len(small)])
			})
		}
	}
}

func amongSome(rng *rand.Rand) plan.Expr {
	if rng.IntN(2) == 0 {
		return nil
	}
	return &plan.Cmp{Op: plan.Gt, X: attr(aDec), Y: plan.IntConst(schema.KindInt, int64(rng.IntN(900)-250))}
}

func TestTop(t *testing.T) {
	worlds(t, func(t *testing.T, rng *rand.Rand, w *world, l limits) {
		for name, by := range testseed.InOrder(bys()) {
			x := &plan.Top{Ranked: plan.Ranked{Among: amongSome(rng), By: by}, Bottom: rng.IntN(2) == 0}
			sorted := w.ranked(t, &x.Ranked, !x.Bottom)
			var n int
			if x.Percent = rng.IntN(2) == 0; x.Percent {
				tenths := 1 + rng.IntN(1000)
				x.N = schema.Value{Kind: schema.KindDecimal, Scale: 1, I: int64(tenths)}
				n = (len(sorted)*tenths + 999) / 1000
			} else {
				n = 1 + rng.IntN(len(sorted)+3)
				x.N = value(schema.KindInt, int64(n))
			}
			known, err := w.resolve(l, testBudget, x)
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			want := map[string]bool{}
			for _, m := range sorted[:min(n, len(sorted))] {
				want[m.id] = true
			}
			for id, v := range w.known(known, 0) {
				if got := v.Tri() == scalar.True; got != want[id] || v.Null() {
					t.Fatalf("top %d of %d by %s, bottom %v, limits %v: contact %s is in it: %v, want %v", n, len(sorted), name, x.Bottom, l, id, got, want[id])
				}
			}
		}
	})
}

func TestNtile(t *testing.T) {
	worlds(t, func(t *testing.T, rng *rand.Rand, w *world, l limits) {
		for name, by := range testseed.InOrder(bys()) {
			parts := 1 + rng.IntN(1+[]int{4, 12, 300, 2*len(w.contacts) + 1}[rng.IntN(4)])
			x := &plan.Ntile{Ranked: plan.Ranked{Among: amongSome(rng), By: by}, Desc: rng.IntN(2) == 0, N: uint64(parts)}
			sorted := w.ranked(t, &x.Ranked, x.Desc)
			want := map[string]int{}
			for part, at := 0, 0; part < parts; part++ {
				size := len(sorted) / parts
				if part < len(sorted)%parts {
					size++
				}
				for range size {
					want[sorted[at].id] = part + 1
					at++
				}
			}
			known, err := w.resolve(l, testBudget, x)
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			for id, v := range w.known(known, 0) {
				got, _ := v.Num.Fits(0)
				if int(got) != want[id] || v.Null() != (want[id] == 0) {
					t.Fatalf("ntile(%d) of %d by %s, desc %v, limits %v: contact %s is in part %d, want %d", parts, len(sorted), name, x.Desc, l, id, got, want[id])
				}
			}
		}
	})
}
