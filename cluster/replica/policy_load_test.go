package replica

import (
	"testing"
	"time"
)

func TestImageWaitsForALoad(t *testing.T) {
	for _, c := range []struct {
		budgets       time.Duration
		imageBytes    uint64
		loading, want bool
	}{
		{2, 0, false, true}, {2, 0, true, false}, {loadingBudgets + 1, 0, true, true},
		{2, 300 << 20, false, true}, {9, 300 << 20, true, false}, {11, 300 << 20, true, true},
	} {
		cfg := Config{Behaviours: behaviours, Limits: Limits{}.withDefaults(), Loading: func() bool { return c.loading }}
		g := &Group{cfg: cfg, fsm: newMachine(cfg)}
		g.imageBytes.Store(c.imageBytes)
		g.fsm.spent.Store(int64(c.budgets * cfg.Limits.ReplayBudget))
		if got := g.wantsImage(g.monotonic()); got != c.want {
			t.Errorf("after %d replay budgets and an image of %d bytes, loading %t: an image is wanted %t", c.budgets, c.imageBytes, c.loading, got)
		}
	}
}
