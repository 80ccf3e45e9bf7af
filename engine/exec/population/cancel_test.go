package population

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync/atomic"
	"testing"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// patience is a context that ends when it was looked at a number of times.
type patience struct {
	context.Context
	left atomic.Int64
}

func (p *patience) Err() error {
	if p.left.Add(-1) < 0 {
		return context.Canceled
	}
	return nil
}

// TestCanceled cancels at every look at the context.
func TestCanceled(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 8))
	w := newWorld(t, rng, 400, 4)
	rank := plan.Ranked{By: attr(aText)}
	relatives := []plan.Relative{
		&plan.Top{Ranked: rank, N: value(schema.KindInt, 100)},
		&plan.Ntile{Ranked: plan.Ranked{By: attr(aSmall)}, N: 10},
		&plan.Overall{Ranked: plan.Ranked{By: attr(aFloat)}, Fn: plan.OverallStddev},
		&plan.Same{Attr: attr(aWide), Cond: plan.IntConst(schema.KindBool, 1)},
	}
	for looks := int64(0); ; looks++ {
		ctx := &patience{Context: context.Background()}
		ctx.left.Store(looks)
		q := &plan.Query{Clock: testClock, Zone: "Europe/Warsaw", Relatives: relatives, Limit: -1}
		_, err := Resolve(ctx, Base{Schema: w.schema, Views: w.views(), Pool: crew{}, Budget: testBudget}, q)
		if err == nil {
			if looks < 20 {
				t.Fatalf("the context was looked at %d times", looks)
			}
			return
		}
		if d := (*diag.Error)(nil); !errors.As(err, &d) || d.Code != diag.Canceled {
			t.Fatalf("after %d looks: %v", looks, err)
		}
	}
}
