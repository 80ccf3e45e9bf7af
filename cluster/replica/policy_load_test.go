package replica

import (
	"testing"
	"time"
)

func TestImageWaitsForALoad(t *testing.T) {
	for _, c := range []struct {
		budgets       time.Duration
		loading, want bool
	}{{2, false, true}, {2, true, false}, {loadingBudgets + 1, true, true}} {
		cfg := Config{Behaviours: behaviours, Limits: Limits{}.withDefaults(), Loading: func() bool { return c.loading }}
		g := &Group{cfg: cfg, fsm: newMachine(cfg)}
		g.fsm.spent.Store(int64(c.budgets * cfg.Limits.ReplayBudget))
		if got := g.wantsImage(g.monotonic()); got != c.want {
			t.Errorf("after %d replay budgets, loading %t: an image is wanted %t", c.budgets, c.loading, got)
		}
	}
}
