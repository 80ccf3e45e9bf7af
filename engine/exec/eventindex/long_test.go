package eventindex

import (
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// TestWithinIsOf holds what is prepared for a contact with many events against looking at each of them.
func TestWithinIsOf(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 2))
	values := map[schema.Kind]func() schema.Value{
		schema.KindInt:   func() schema.Value { return schema.Value{I: int64(r.IntN(200)-100) << (r.IntN(2) * 55)} },
		schema.KindFloat: func() schema.Value { return schema.Value{F: r.NormFloat64() * float64(int64(1)<<r.IntN(60))} },
		schema.KindText:  func() schema.Value { return schema.Value{S: strconv.Itoa(r.IntN(300))} },
	}
	aggregates := []plan.Agg{
		{Fn: plan.AggSum}, {Fn: plan.AggAvg}, {Fn: plan.AggCount}, {Fn: plan.AggMin}, {Fn: plan.AggMax}, {Fn: plan.AggDistinct}, {Fn: plan.AggMedian},
		{Fn: plan.AggMode}, {Fn: plan.AggMode, Strict: true}, {Fn: plan.AggLargest, N: 70}, {Fn: plan.AggSmallest, N: 3},
	}
	for _, kind := range []schema.Kind{schema.KindInt, schema.KindFloat, schema.KindText} {
		for _, a := range aggregates {
			if kind == schema.KindText && (a.Fn == plan.AggSum || a.Fn == plan.AggAvg) {
				continue
			}
			x := filled(r, kind, values[kind], 100, 3*floatFan*floatFan)
			for range 40 {
				contact, lo, hi := r.IntN(2), r.Int64N(1000), r.Int64N(1000)
				found := make([]Range, 1)
				x.Find(found, []uint16{uint16(contact)}, nil)
				run := found[0]
				x.Narrow(found, found, []int64{min(lo, hi)}, []int64{max(lo, hi)})
				part := found[0]
				want, _ := x.Columns[0].Of(&a, part)
				if got, err := x.Columns[0].Within(&a, run, part); err != nil || got != want {
					t.Fatalf("%v of %v in %v: %+v, %v; want %+v", a.Fn, kind, part, got, err, want)
				}
			}
			x.Close()
		}
	}
}

// filled returns an index whose contacts have so many events, at instants below 1,000. A tenth of the values are null.
func filled(r *rand.Rand, kind schema.Kind, value func() schema.Value, counts ...uint32) *Index {
	x, coder := New(), NewCoder(schema.Type{Kind: kind})
	events := 0
	for _, n := range counts {
		events += int(n)
	}
	x.Reset(events, Fields{Times: true}, []*Coder{coder})
	for contact, n := range counts {
		for ref := range n {
			b := &Batch{Events: []uint32{0}, FirstRef: ref, Contacts: []uint16{uint16(contact)}, Times: []int64{r.Int64N(1000)}}
			x.Add(b)
			x.Columns[0].Add(b, []int64{coder.Word(value())}, []uint64{min(r.Uint64N(10), 1)})
		}
	}
	x.Sort(0, len(counts))
	return x
}
