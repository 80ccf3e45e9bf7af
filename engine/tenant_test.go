package engine

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/musterdb/muster/storage/schema"
)

func TestTenantsTakeTurnsHoweverMuchTheyAsk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const quiet, greedy, tasks = 1, 2, 16
		p, gate := NewPool(1), make(chan struct{})
		defer p.Close()
		go p.Each(t.Context(), 1, func(context.Context, int) error { <-gate; return nil })
		synctest.Wait()
		var ran, lastOfQuiet int
		ask := func(base schema.BaseID) {
			p.Each(WithTenant(t.Context(), base), tasks, func(context.Context, int) error {
				if ran++; base == quiet {
					lastOfQuiet = ran
				}
				return nil
			})
		}
		for range 50 {
			go ask(greedy)
		}
		go ask(quiet)
		synctest.Wait()
		close(gate)
		synctest.Wait()
		if lastOfQuiet > 2*tasks+2 || ran != 51*tasks {
			t.Errorf("the %d tasks of the quiet tenant were done after %d of %d", tasks, lastOfQuiet, ran)
		}
	})
}
