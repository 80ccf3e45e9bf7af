package eval

import (
	"context"
	"math"
	"strconv"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// TestRangesBySketch asks for ranges of a column that is long enough to have a sketch, with ends that occur, that lie
// beside values, and beyond them all.
func TestRangesBySketch(t *testing.T) {
	rng := evaltest.Rand(t)
	for name, c := range map[string]struct {
		attr  schema.AttrID
		value func() schema.Value
	}{
		"amounts": {evaltest.AttrDec, func() schema.Value {
			return evaltest.DecValue(int64(math.Exp(rng.NormFloat64()*1.3+9)) * int64(rng.IntN(3)))
		}},
		"times": {evaltest.AttrTime, func() schema.Value {
			return evaltest.IntValue(schema.KindTimestamp, evaltest.Clock-rng.Int64N(1000*evaltest.Day))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			s := storage.New(slab.New(), evaltest.Schema())
			t.Cleanup(s.Free)
			up := &change.Upsert{Stamp: evaltest.Clock}
			var values []schema.Value
			for i := range 20_000 {
				up.IDs.AppendString(strconv.Itoa(i))
				v := c.value()
				if rng.IntN(10) == 0 {
					v = schema.Value{}
				}
				values = append(values, v)
			}
			up.Cols = []change.Column{evaltest.NewColumn(uint32(c.attr), evaltest.Attr(c.attr).T.Type, values)}
			evaltest.Apply(t, s, up)
			if s.Column(c.attr, 0).Sketch() == nil {
				t.Fatal("the column has no sketch")
			}
			end := func() int64 { return values[rng.IntN(len(values))].I + rng.Int64N(3) - 1 }
			for range 100 {
				lo, hi := end(), end()
				switch rng.IntN(6) {
				case 0:
					lo = math.MinInt64
				case 1:
					hi = math.MaxInt64
				case 2:
					hi = lo
				}
				checkRange(t, s, c.attr, values, lo, hi)
			}
		})
	}
}

func checkRange(t *testing.T, s *storage.Shard, a schema.AttrID, values []schema.Value, lo, hi int64) {
	t.Helper()
	bound := func(v int64) plan.Expr {
		return evaltest.Const(schema.Value{Kind: evaltest.Attr(a).T.Kind, Scale: evaltest.Attr(a).T.Scale, I: v})
	}
	x := &plan.And{Terms: []plan.Expr{&plan.Cmp{Op: plan.Ge, X: evaltest.Attr(a), Y: bound(lo)}, &plan.Cmp{Op: plan.Le, X: evaltest.Attr(a), Y: bound(hi)}}}
	p, err := Compile(evaltest.CountOf(x), s.Schema(), &s.View)
	if err != nil {
		t.Fatal(err)
	}
	got, err := p.Count(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	want := uint64(0)
	for _, v := range values {
		if !v.Null() && lo <= v.I && v.I <= hi {
			want++
		}
	}
	if got != want {
		t.Fatalf("%d values lie in [%d, %d], want %d", got, lo, hi, want)
	}
}
