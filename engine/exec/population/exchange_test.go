package population

import (
	"cmp"
	"context"
	"math/rand/v2"
	"reflect"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// inShares runs f for each of some shares at once, and returns the bytes that they sent. A share may have no shard.
func (w *world) inShares(shares int, f func(ctx context.Context, i int, base Base) error) (int64, error) {
	ctx, cancel := context.WithCancelCause(context.Background())
	defer cancel(nil)
	relay := Relay(shares)
	var sent atomic.Int64
	views := w.views()
	crew{}.Each(ctx, shares, func(ctx context.Context, i int) error {
		base := Base{Schema: w.schema, Views: views[i*len(views)/shares : (i+1)*len(views)/shares], Pool: crew{}, Budget: testBudget}
		if shares > 1 {
			base.Exchange = func(ctx context.Context, own []byte) (others [][]byte, _ error) {
				sent.Add(int64(len(own)))
				return relay[i](ctx, own)
			}
		}
		if err := f(ctx, i, base); err != nil {
			cancel(err)
		}
		return nil
	})
	return sent.Load(), context.Cause(ctx)
}

func TestSummariesOfShares(t *testing.T) {
	square := &plan.Arith{Op: plan.Mul, X: attr(aWide), Y: attr(aWide), T: attr(aWide).T} // beyond 64 bits in some shares only
	for seed, contacts := range []int{0, 1, 6, 12, 900} {
		w := newWorld(t, rand.New(rand.NewPCG(uint64(seed), 0)), contacts, 4)
		q := queryOf(&plan.Same{Fn: plan.SameCount, Attr: attr(aAccount), Cond: attr(aOK)}, &plan.Same{Attr: attr(aKey), Cond: attr(aOK)})
		for _, by := range []plan.Expr{attr(aText), attr(aFloat), attr(aDec), attr(aDate), agg(plan.AggAvg, quotient), square} {
			of := plan.Ranked{By: by}
			q.Relatives = append(q.Relatives, &plan.Ntile{Ranked: of, N: 7}, &plan.Overall{Ranked: of, Fn: plan.OverallMax, T: by.Type()})
		}
		var want []Summary
		for _, shares := range []int{1, 2, 5} {
			_, err := w.inShares(shares, func(ctx context.Context, i int, base Base) error {
				got, err := Summarise(ctx, base, q, 1000)
				for _, s := range got {
					slices.SortFunc(s.Counts, func(a, b Count) int {
						return cmp.Or(cmp.Compare(a.Value.S, b.Value.S), cmp.Compare(a.Value.I, b.Value.I))
					})
				}
				if shares == 1 {
					want = got
				} else if !reflect.DeepEqual(got, want) {
					t.Errorf("seed %d: share %d of %d has other summaries than one node", seed, i, shares)
				}
				return err
			})
			if err != nil {
				t.Fatal(err)
			}
		}
	}
}

// TestTrafficOfRanks: shares send counters and few contacts, also where half of all contacts tie.
func TestTrafficOfRanks(t *testing.T) {
	w := newWorld(t, rand.New(rand.NewPCG(testseed.Draw(t), 0)), 30_000, 4)
	for _, by := range []schema.AttrID{aDec, aOK} {
		sent, err := w.inShares(2, func(ctx context.Context, _ int, base Base) error {
			r := newRun(ctx, base, queryOf(&plan.Top{Ranked: plan.Ranked{By: attr(by)}, N: value(schema.KindInt, 5000)}))
			r.limits = limits{few: 32, most: 64, bucketBits: 6, sorted: 8}
			return r.all()
		})
		if err != nil || sent > 5000 {
			t.Errorf("attribute %d: %d bytes, %v", by, sent, err)
		}
	}
}
