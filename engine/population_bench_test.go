package engine_test

import (
	"context"
	"math"
	"runtime"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// counted returns COUNT of a statement that is about one relative.
func counted(rel plan.Relative, t schema.Type, where func(plan.Expr) plan.Expr) *plan.Query {
	ref := &plan.RelRef{T: plan.Type{Type: t}}
	return &plan.Query{
		Clock: gClock, Zone: "Europe/Warsaw", Relatives: []plan.Relative{rel}, Where: where(ref), Count: true, Limit: -1,
	}
}

func aggOf(fn plan.AggFn, e schema.EventID, days int64, prop *plan.Prop) *plan.Agg {
	a := &plan.Agg{Fn: fn, Sel: &plan.Selector{Events: []schema.EventID{e}}, Prop: prop, T: plan.Type{Type: gInt}}
	a.Window = plan.Window{From: gClock - days*gDay + 1, To: gClock}
	if prop != nil {
		a.T = prop.T
	}
	return a
}

func populationCases() map[string]*plan.Query {
	gBool := schema.Type{Kind: schema.KindBool}
	self := func(x plan.Expr) plan.Expr { return x }
	is := func(n int64) func(plan.Expr) plan.Expr {
		return func(x plan.Expr) plan.Expr { return &plan.Cmp{Op: plan.Eq, X: x, Y: plan.IntConst(schema.KindInt, n)} }
	}
	above := func(x plan.Expr) func(plan.Expr) plan.Expr {
		return func(ref plan.Expr) plan.Expr { return &plan.Cmp{Op: plan.Gt, X: x, Y: ref} }
	}
	spend := aggOf(plan.AggSum, gPurchase, 365, propOf(gAmount, gPurchase, gDecimal))
	opens := aggOf(plan.AggCount, gOpen, 365, nil)
	ltv := attrOf(gLTV, gDecimal)
	five := schema.Value{Kind: schema.KindInt, I: 5}
	top := func(by plan.Expr) *plan.Query {
		return counted(&plan.Top{Ranked: plan.Ranked{By: by}, N: five, Percent: true}, gBool, self)
	}
	overall := func(fn plan.OverallFn, by plan.Expr, t plan.Type) *plan.Query {
		q := counted(&plan.Overall{Ranked: plan.Ranked{By: by}, Fn: fn, P: 75, T: t}, t.Type, above(by))
		q.Where.(*plan.Cmp).Y.(*plan.RelRef).T = t
		return q
	}
	mean := plan.Type{Type: schema.Type{Kind: schema.KindDecimal, Scale: 8}, Quotient: true}
	float := plan.Type{Type: schema.Type{Kind: schema.KindFloat}}
	did := didIn(gPurchase, 21, 1, math.MaxUint64)
	return map[string]*plan.Query{
		"Q16 top by spend":    top(spend),
		"Q16b top by opens":   top(opens),
		"top by ltv":          top(ltv),
		"top by signup":       top(attrOf(gSignup, gTime)),
		"ntile 3 ltv":         counted(&plan.Ntile{Ranked: plan.Ranked{By: ltv}, N: 3}, gInt, is(3)),
		"ntile 100 spend":     counted(&plan.Ntile{Ranked: plan.Ranked{By: spend}, N: 100, Desc: true}, gInt, is(7)),
		"ntile 100 opens":     counted(&plan.Ntile{Ranked: plan.Ranked{By: opens}, N: 100}, gInt, is(7)),
		"above average":       overall(plan.OverallAvg, ltv, mean),
		"above p75 of opens":  overall(plan.OverallPercentile, opens, plan.Type{Type: gInt}),
		"above stddev of ltv": overall(plan.OverallStddev, ltv, float),
		"any of same city":    counted(&plan.Same{Fn: plan.SameAny, Attr: attrOf(gCity, gText).(*plan.Attr), Cond: did}, gBool, self),
		"any of same ltv":     counted(&plan.Same{Fn: plan.SameAny, Attr: ltv.(*plan.Attr), Cond: did}, gBool, self),
		"count of same signup": counted(&plan.Same{Fn: plan.SameCount, Attr: attrOf(gSignup, gTime).(*plan.Attr), Cond: plan.IntConst(schema.KindBool, 1)},
			gInt, is(2)),
	}
}

// BenchmarkPopulation asks what is asked of all contacts, over all shards: first what has to be known of all, then
// the count. MB is what that allocates.
func BenchmarkPopulation(b *testing.B) {
	shards, sch := groupBase(b)
	pool := engine.NewPool(2)
	defer pool.Close()
	for name, q := range populationCases() {
		b.Run(name, func(b *testing.B) {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			var n uint64
			began := processCPU()
			for b.Loop() {
				n = holdAndCount(b, pool, shards, q, sch)
			}
			b.ReportMetric(float64(processCPU()-began)/float64(b.N)/1e6, "cpu-ms/op")
			runtime.ReadMemStats(&after)
			b.ReportMetric(float64(after.TotalAlloc-before.TotalAlloc)/float64(b.N)/(1<<20), "MB/op")
			b.ReportMetric(float64(n), "contacts")
		})
	}
}

func holdAndCount(b *testing.B, pool *engine.Pool, shards []*engine.Shard, q *plan.Query, sch *schema.Schema) uint64 {
	ctx := context.Background()
	snapshot, err := engine.NewSnapshot(ctx, pool, shards, q, sch, nil, nil)
	if err != nil {
		b.Fatal(err)
	}
	defer snapshot.Release()
	counts := make([]uint64, len(shards))
	err = pool.Each(ctx, len(shards), func(ctx context.Context, i int) (err error) {
		counts[i], err = snapshot.Shards()[i].Count(ctx, q, sch)
		return err
	})
	if err != nil {
		b.Fatal(err)
	}
	n := uint64(0)
	for _, c := range counts {
		n += c
	}
	return n
}

// BenchmarkSets groups by segments: each a condition on attributes or on events.
func BenchmarkSets(b *testing.B) {
	shards, sch := groupBase(b)
	pool := engine.NewPool(2)
	defer pool.Close()
	segment := func(i int) plan.Expr {
		old := &plan.Cmp{Op: plan.Gt, X: attrOf(gAge, gInt), Y: plan.IntConst(schema.KindInt, int64(20+3*i))}
		rich := &plan.Cmp{Op: plan.Gt, X: attrOf(gLTV, gDecimal), Y: plan.IntConst(schema.KindInt, int64(400*i))}
		conds := []plan.Expr{
			old, rich, didIn(gPurchase, int64(10+10*i), 1, math.MaxUint64), &plan.And{Terms: []plan.Expr{old, rich}},
			didIn(gPurchase, int64(10+10*i), 2, math.MaxUint64),
		}
		return &plan.IsTrue{X: conds[i%len(conds)]}
	}
	segments := func(n int) (out []plan.Expr) {
		for i := range n {
			out = append(out, segment(i))
		}
		return out
	}
	rows := plan.Total{Fn: plan.TotalRows, T: plan.Type{Type: gInt}}
	for name, q := range map[string]*plan.Query{
		"overlap of 8":  groupedQuery(0, &plan.Or{Terms: segments(8)}, segments(8), rows),
		"segments 20":   groupedQuery(0, nil, []plan.Expr{&plan.InSets{Conds: segments(20)}}, rows),
		"waterfall 20":  groupedQuery(0, nil, []plan.Expr{&plan.InSets{Conds: segments(20), First: true}}, rows),
		"overlap of 16": groupedQuery(0, &plan.Or{Terms: segments(16)}, segments(16), rows),
	} {
		b.Run(name, func(b *testing.B) {
			began := processCPU()
			defer func() { b.ReportMetric(float64(processCPU()-began)/float64(b.N)/1e6, "cpu-ms/op") }()
			for b.Loop() {
				err := answerGroups(context.Background(), pool, shards, q, sch, func(arrow.Record) error { return nil })
				if err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
