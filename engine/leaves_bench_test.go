package engine_test

import (
	"context"
	"math"
	"math/rand/v2"
	"strconv"
	"sync/atomic"
	"testing"

	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/exec/cache"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// repeated are Q2 and Q8 of the workload as they are bound at a clock.
var repeated = map[string]func(clock int64) plan.Expr{
	"Q2": func(int64) plan.Expr {
		age := attrOf(gAge, gInt)
		in := &plan.In{X: attrOf(gCountry, gText)}
		for _, c := range []string{"C3", "C2", "C4", "C6", "C5"} {
			in.Values = append(in.Values, schema.Value{Kind: schema.KindText, S: c})
		}
		return &plan.And{Terms: []plan.Expr{
			in, &plan.Cmp{Op: plan.Ge, X: age, Y: plan.IntConst(schema.KindInt, 25)}, &plan.Cmp{Op: plan.Le, X: age, Y: plan.IntConst(schema.KindInt, 40)},
			&plan.Cmp{Op: plan.Gt, X: attrOf(gLTV, gDecimal), Y: plan.IntConst(schema.KindInt, 900)},
		}}
	},
	"Q8": func(clock int64) plan.Expr {
		in := &plan.In{X: attrOf(gCountry, gText)}
		for _, c := range []string{"C3", "C2", "C4"} {
			in.Values = append(in.Values, schema.Value{Kind: schema.KindText, S: c})
		}
		last := func(days int64) plan.Window { return plan.Window{From: clock - days*gDay + 1, To: clock} }
		return &plan.And{Terms: []plan.Expr{
			in, &plan.Did{Sel: over(nil, gOpen), Window: last(30), Min: 1, Max: math.MaxUint64},
			&plan.Did{Sel: over(nil, gPurchase), Window: last(90)},
		}}
	},
}

// BenchmarkRepeated asks the same again and again with a clock that moves by 250 ms: evaluated anew, from leaves, and from
// leaves while events arrive, so many between two askings.
func BenchmarkRepeated(b *testing.B) {
	shards, sch := groupBase(b)
	pool := engine.NewPool(2)
	defer pool.Close()
	rng := rand.New(rand.NewPCG(1, 1))
	clock := gClock
	count := func(q *plan.Query) (total uint64) {
		var sum atomic.Uint64
		err := pool.Each(context.Background(), len(shards), func(ctx context.Context, i int) error {
			n, err := shards[i].Count(ctx, q, sch)
			sum.Add(n)
			return err
		})
		if err != nil {
			b.Fatal(err)
		}
		return sum.Load()
	}
	for _, mode := range []struct {
		name   string
		leaves bool
		events int
	}{{"cold", false, 0}, {"kept", true, 0}, {"kept/100 events", true, 100}, {"kept/2500 events", true, 2500}} {
		if mode.leaves {
			store := cache.NewStore(slab.New(), 256<<20)
			for _, s := range shards {
				s.Keep(store)
			}
		}
		for _, name := range []string{"Q2", "Q8"} {
			b.Run(name+"/"+mode.name, func(b *testing.B) {
				for i := 0; b.Loop(); i++ {
					clock += 250
					if mode.events > 0 {
						b.StopTimer()
						trackNow(b, shards, rng, clock, mode.events)
						b.StartTimer()
					}
					q := &plan.Query{Clock: clock, Zone: "UTC", Count: true, Schema: sch.Version, Where: repeated[name](clock), Limit: -1}
					count(q)
				}
			})
		}
	}
}

// trackNow spreads opens that happen now over the shards.
func trackNow(b *testing.B, shards []*engine.Shard, rng *rand.Rand, clock int64, n int) {
	for i, s := range shards {
		tr := &change.Track{Event: gOpen}
		for range n / len(shards) {
			tr.IDs.AppendString(strconv.Itoa(1e10 + rng.IntN(groupContacts()/gShards)*gShards + i))
			tr.Times = append(tr.Times, clock-rng.Int64N(250))
		}
		applyTo(b, s, tr)
	}
}
