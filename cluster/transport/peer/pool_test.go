package peer

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// slowDials has each dial of a take some time, and returns the most that were under way at once.
func slowDials(p *pair, each time.Duration) (most *atomic.Int32) {
	var mu sync.Mutex
	var now int32
	most = new(atomic.Int32)
	add := func(n int32) {
		mu.Lock()
		defer mu.Unlock()
		now += n
		most.Store(max(most.Load(), now))
	}
	dial := p.a.cfg.Dial
	p.a.cfg.Dial = func(ctx context.Context, address string) (net.Conn, error) {
		add(1)
		defer add(-1)
		time.Sleep(each)
		return dial(ctx, address)
	}
	return most
}

func TestACrowdOfCallsSharesFewDials(t *testing.T) {
	simulate(t, func(t *testing.T, p *pair) {
		most := slowDials(p, 100*time.Millisecond)
		var all sync.WaitGroup
		for range 500 {
			all.Go(func() {
				if err := callEcho(t.Context(), p.a, "x"); err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
		if most.Load() != maxDials || p.dials.Load() > 2*maxDials {
			t.Errorf("%d dials, %d of them at once", p.dials.Load(), most.Load())
		}
	})
}

func TestCallsThatWaitForEachOtherAllGetLinks(t *testing.T) {
	simulate(t, func(t *testing.T, p *pair) {
		const calls = 10 * maxDials
		slowDials(p, 100*time.Millisecond)
		var arrived, all sync.WaitGroup
		arrived.Add(calls)
		HandleCall(p.b, "meet", func(context.Context, bool) (bool, error) {
			arrived.Done()
			arrived.Wait()
			return true, nil
		})
		for range calls {
			all.Go(func() {
				if _, err := Call[bool, bool](t.Context(), p.a, "b", "meet", true); err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
	})
}

func TestASilentNodeFailsAllWaitingCallsAtOnce(t *testing.T) {
	simulate(t, func(t *testing.T, p *pair) {
		p.cut.Store(true)
		began := time.Now()
		var all sync.WaitGroup
		for range 100 {
			all.Go(func() {
				if err := callEcho(t.Context(), p.a, "x"); !errors.Is(err, ErrUnreachable) {
					t.Error(err)
				}
			})
		}
		all.Wait()
		if took := time.Since(began); took > DefaultSilence {
			t.Errorf("the last call failed after %v", took)
		}
		p.cut.Store(false)
		wantError(t, callEcho(t.Context(), p.a, "x"), nil)
	})
}

func TestCallersThatLeaveTakeNoTurnWithThem(t *testing.T) {
	simulate(t, func(t *testing.T, p *pair) {
		slowDials(p, 100*time.Millisecond)
		var all sync.WaitGroup
		for i := range 200 {
			all.Go(func() {
				// Some leave while they wait, some in the moment of a handover, and some during their dials.
				ctx, cancel := context.WithTimeout(t.Context(), time.Duration(i%3+1)*50*time.Millisecond)
				defer cancel()
				if i%10 != 9 {
					_ = callEcho(ctx, p.a, "x")
				} else if err := callEcho(t.Context(), p.a, "x"); err != nil {
					t.Errorf("a patient call: %v", err)
				}
			})
		}
		all.Wait()
		if pool := p.a.poolOf("b", "echo"); pool.dials != 0 || pool.waiting.Len() != 0 {
			t.Errorf("%d dials and %d waiting calls are left", pool.dials, pool.waiting.Len())
		}
	})
}

func TestAReservedCallKeepsItsLinkBesideACrowd(t *testing.T) {
	simulate(t, func(t *testing.T, p *pair) {
		p.a.Reserve("echo")
		wantError(t, callEcho(t.Context(), p.a, "x"), nil)
		slowDials(p, time.Second)
		HandleCall(p.b, "hang", func(ctx context.Context, _ bool) (bool, error) {
			<-ctx.Done()
			return false, nil
		})
		ctx, cancel := context.WithCancel(t.Context())
		var all sync.WaitGroup
		defer all.Wait()
		defer cancel()
		for range 100 {
			all.Go(func() { _, _ = Call[bool, bool](ctx, p.a, "b", "hang", true) })
		}
		wantNoWait := func(when string) {
			synctest.Wait()
			began := time.Now()
			wantError(t, callEcho(t.Context(), p.a, "x"), nil)
			if waited := time.Since(began); waited > 0 {
				t.Errorf("%s, it waited for %v", when, waited)
			}
		}
		wantNoWait("while others dial")
		time.Sleep(1500 * time.Millisecond)
		p.cut.Store(true)
		time.Sleep(2 * DefaultSilence)
		p.cut.Store(false)
		wantNoWait("after other calls broke")
	})
}
