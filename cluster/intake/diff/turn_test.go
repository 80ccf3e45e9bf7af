package diff

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestStalledLoadStopsRenewingItsTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var claims atomic.Int32
		var denied atomic.Bool
		turn, err := TakeTurn(t.Context(), func(context.Context, *Question) (*Answer, error) {
			claims.Add(1)
			return &Answer{TurnDenied: denied.Load()}, nil
		}, "buy", 0, nil)
		if err != nil {
			t.Fatal(err)
		}
		renews := func() bool {
			before := claims.Load()
			time.Sleep(2 * stallLimit)
			return claims.Load() > before
		}
		done := turn.MayStall()
		atFirst := renews()
		whenStalled := renews()
		done()
		if afterwards := renews(); !atFirst || whenStalled || !afterwards {
			t.Errorf("it renews at first: %t, when stalled: %t, afterwards: %t", atFirst, whenStalled, afterwards)
		}
		denied.Store(true)
		turn.Release(t.Context())
		if notes := turn.Notes(true); len(notes) != 1 {
			t.Errorf("an overtaken load says %q", notes)
		}
	})
}
