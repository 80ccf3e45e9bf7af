package clustertest

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

func (c *Cluster) want(i int, statement, want string) {
	c.t.Helper()
	if got := c.Ask(i, "shop", statement); got != want {
		c.t.Fatalf("%s through %s: %q, want %q", statement, Name(i), got, want)
	}
}

// writers track events through some nodes, without batch keys and without sending anything again. stop returns how many.
func (c *Cluster) writers(through ...int) (stop func() int64) {
	var wg sync.WaitGroup
	var done atomic.Bool
	var added atomic.Int64
	for w := range 4 * len(through) {
		wg.Go(func() {
			for k := 0; !done.Load(); k++ {
				answer, err := c.Try(through[w%len(through)], "shop", fmt.Sprintf("TRACK seen FOR 'c%d' (n = 1)", (w+k)%50))
				if err != nil || !strings.HasSuffix(answer, "1 event stored") {
					c.t.Errorf("a write answered %q, %v", answer, err)
					return
				}
				added.Add(1)
				time.Sleep(time.Millisecond)
			}
		})
	}
	stop = func() int64 {
		done.Store(true)
		wg.Wait()
		return added.Load()
	}
	c.t.Cleanup(func() { stop() })
	return stop
}

func startShop(t *testing.T, opt Options) *Cluster {
	t.Parallel()
	c := Start(t, opt)
	c.Ask(opt.Nodes-1, "", "CREATE BASE shop")
	c.Ask(0, "shop", "CREATE EVENT seen (n INT)")
	return c
}

// TestWritesCountOnce: a forwarded write takes effect once and gets its own answer, while leaders fail under it.
func TestWritesCountOnce(t *testing.T) {
	c := startShop(t, Options{Nodes: 3, OnDisk: true})
	stop := c.writers(2)
	for victim := range 2 {
		time.Sleep(200 * time.Millisecond)
		c.Kill(victim)
		c.Settle()
		c.Restart(victim)
		c.Settle()
	}
	total := fmt.Sprint(stop())
	c.KillAll()
	for i := range 3 {
		c.Restart(i)
	}
	c.Settle()
	for i := range 3 {
		c.want(i, "SELECT sum(n) FROM seen", total)
	}
}
