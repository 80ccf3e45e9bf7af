package api

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

// askUntilPage cancels a statement once it has changed the refusals of the channel mail so many times. It says whether it came so far.
func askUntilPage(t *testing.T, n *node.Node, s *Session, onClock *atomic.Pointer[func()], text string, pages int64) (isInterrupted bool) {
	sch, err := n.Schema("shop")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var version atomic.Uint64
	var changes atomic.Int64
	version.Store(n.Tables(sch).Table(sch.Refusals("mail")).Version())
	// Each page begins by reading the clock.
	onClock.Store(new(func() {
		now := n.Tables(sch).Table(sch.Refusals("mail")).Version()
		if version.Swap(now) != now && changes.Add(1) >= pages {
			cancel()
		}
	}))
	defer onClock.Store(nil)
	_, err = s.Query(ctx, Request{Base: "shop", Text: text}, &answers{})
	if err != nil && ctx.Err() == nil {
		t.Fatalf("%s: %v", text, err)
	}
	return err != nil
}

func TestPagedChoicesCanBeRepeatedAfterEachPage(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	steps := []struct{ text, reachable string }{
		{"UNSUBSCRIBE CONTACTS WHERE (TRUE) FROM mail REASON 'wrong'", "0"},
		{"DELETE FROM channel_choices WHERE reason = 'wrong' AND scope = 'contact'", "4100"},
	}
	interruptions := make([]int, len(steps))
	for pages, isInterrupted := int64(1), true; isInterrupted; pages++ {
		var onClock atomic.Pointer[func()]
		n, s := reopen(t, nil, node.Config{Clock: func() int64 {
			if f := onClock.Load(); f != nil {
				(*f)()
			}
			return time.Now().UnixMilli()
		}})
		mustAsk(t, s, "", "CREATE BASE shop WITH (spread = 1)")
		mustAsk(t, s, "shop", "CREATE ATTRIBUTE email TEXT")
		mustAsk(t, s, "shop", "INSERT INTO contacts (id, email) SELECT concat('c', i), concat('c', i, '@example.com') FROM generate_series(1, 4100) g (i)")
		mustAsk(t, s, "shop", "CREATE CHANNEL mail ADDRESS email CONSENT (TRUE)")
		mustAsk(t, s, "shop", "UNSUBSCRIBE ADDRESS 'other@example.com' FROM mail")
		isInterrupted = false
		for i, step := range steps {
			if askUntilPage(t, n, s, &onClock, step.text, pages) {
				isInterrupted = true
				interruptions[i]++
				mustAsk(t, s, "shop", step.text)
			}
			if got := mustAsk(t, s, "shop", "COUNT REACHABLE BY mail"); got != step.reachable {
				t.Fatalf("%s, repeated after %d pages, leaves %s reachable, want %s", step.text, pages, got, step.reachable)
			}
		}
		if err := n.Close(context.Background()); err != nil {
			t.Fatal(err)
		}
	}
	if interruptions[0] == 0 || interruptions[1] < 2 {
		t.Errorf("the statements were interrupted %v times", interruptions)
	}
}
