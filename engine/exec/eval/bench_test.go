package eval

import (
	"context"
	"math"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

func countries(names ...string) plan.Expr {
	in := &plan.In{X: evaltest.BenchAttr(evaltest.BenchCountry, schema.KindText)}
	for _, n := range names {
		in.Values = append(in.Values, evaltest.TextValue(n))
	}
	return in
}

func q2() plan.Expr {
	age := evaltest.BenchAttr(evaltest.BenchAge, schema.KindInt)
	return &plan.And{Terms: []plan.Expr{
		countries("C3", "C2", "C4", "C6", "C5"),
		&plan.Cmp{Op: plan.Ge, X: age, Y: evaltest.Const(evaltest.IntValue(schema.KindInt, 25))},
		&plan.Cmp{Op: plan.Le, X: age, Y: evaltest.Const(evaltest.IntValue(schema.KindInt, 40))},
		evaltest.BenchAttr(evaltest.BenchOptIn, schema.KindBool),
	}}
}

func did(e schema.EventID, w plan.Window, least, most uint64) *plan.Did {
	return &plan.Did{Sel: &plan.Selector{Events: []schema.EventID{e}}, Window: w, Min: least, Max: most}
}

func q8() plan.Expr {
	return &plan.And{Terms: []plan.Expr{
		countries("C3", "C2", "C4"), did(evaltest.BenchOpen, evaltest.Within(30), 1, math.MaxUint64), did(evaltest.BenchPurchase, evaltest.Within(90), 0, 0),
	}}
}

func q7() plan.Expr {
	amount := &plan.Prop{Name: "amount", ByEvent: map[schema.EventID]schema.PropID{evaltest.BenchPurchase: evaltest.PropAmount}, T: plan.Type{Type: evaltest.Decimal2}}
	sum := &plan.Agg{
		Fn: plan.AggSum, Sel: &plan.Selector{Events: []schema.EventID{evaltest.BenchPurchase}}, Prop: amount, Window: evaltest.Within(90),
		T: plan.Type{Type: evaltest.Decimal2},
	}
	return &plan.Cmp{Op: plan.Gt, X: sum, Y: evaltest.Const(evaltest.IntValue(schema.KindInt, 200))}
}

// BenchmarkQuery reports ns per statement over a million contacts on one core, compiled once.
func BenchmarkQuery(b *testing.B) {
	s := evaltest.BenchShard(b)
	defer s.Free()
	for _, q := range []struct {
		name string
		x    plan.Expr
	}{
		{"Q2", q2()},
		{"Q5", did(evaltest.BenchPurchase, evaltest.Within(30), 1, math.MaxUint64)},
		{"Q6", did(evaltest.BenchPurchase, evaltest.Within(90), 2, math.MaxUint64)},
		{"Q7", q7()},
		{"Q8", q8()},
	} {
		b.Run(q.name, func(b *testing.B) {
			p, err := Compile(evaltest.CountOf(q.x), s.Schema(), &s.View)
			if err != nil {
				b.Fatal(err)
			}
			w := p.Worker()
			n := uint64(0)
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			before := threadCPU()
			for b.Loop() {
				n = 0
				for c := range p.Chunks() {
					k, err := w.Count(context.Background(), c)
					if err != nil {
						b.Fatal(err)
					}
					n += k
				}
			}
			b.ReportMetric(float64(threadCPU()-before)/float64(b.N), "cpu-ns/op")
			b.ReportMetric(float64(n), "rows")
		})
	}
}

// threadCPU returns the CPU time of the calling thread: what a statement costs on a machine that has other
// work as well.
func threadCPU() int64 {
	var r unix.Rusage
	_ = unix.Getrusage(unix.RUSAGE_THREAD, &r)
	return r.Utime.Nano() + r.Stime.Nano()
}
