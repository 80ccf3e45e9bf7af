package api

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
)

// TestClockRanAhead has the wall clock run ahead for one write, and housekeeping meanwhile: nothing that is young is gone,
// and windows are right as soon as the clock is, also after a restart.
func TestClockRanAhead(t *testing.T) {
	t.Parallel()
	for _, ahead := range []time.Duration{6 * time.Hour, 4 * 24 * time.Hour, 400 * 24 * time.Hour} {
		t.Run(ahead.String(), func(t *testing.T) { ranAhead(t, ahead) })
	}
}

func ranAhead(t *testing.T, ahead time.Duration) {
	start := time.Date(2026, 12, 21, 5, 0, 0, 0, time.UTC).UnixMilli()
	var now atomic.Int64
	now.Store(start)
	cfg := node.Config{Dir: t.TempDir(), Clock: now.Load, Leaves: 1 << 20}
	n, s := reopen(t, nil, cfg)
	mustAsk(t, s, "", "CREATE BASE shop WITH (spread = 1)")
	mustDo(t, s, "CREATE EVENT view (n INT) KEEP 2d")
	mustDo(t, s, "TRACK view FOR 'c1' (n = 1)")
	count := func(text, want string) {
		t.Helper()
		for range 5 { // as often as makes answers be kept
			if got := mustDo(t, s, text); got != want {
				t.Fatalf("%s: %s, want %s", text, got, want)
			}
		}
	}
	count("COUNT DID view WITHIN 1h", "1")
	now.Store(start + ahead.Milliseconds())
	mustDo(t, s, "UPSERT CONTACT 'c2' SET city = 'Ulm'")
	mustDo(t, s, "TRACK view FOR 'c2' (n = 2)")
	mustDo(t, s, "DELETE CONTACT 'nobody' NOW") // has the group do its housekeeping
	count("COUNT DID view WITHIN 1h", "1")
	for round := range 2 {
		now.Store(start + 60_000)
		count("COUNT DID view WITHIN 1h", "1")
		count("COUNT city = 'Ulm'", "1") // what was written before it is seen
		mustDo(t, s, "TRACK view FOR 'c3' (n = 3)")
		if notes := s.Notes(); round == 0 && !strings.Contains(strings.Join(notes, ""), "ran ahead") {
			t.Errorf("the node says %q of its clock", notes)
		}
		count("COUNT DID view WITHIN 1h", "2")
		count("SELECT count(*) FROM view WHERE n = 1", "1")
		mustDo(t, s, "DELETE CONTACT 'c3'")
		n, s = reopen(t, n, cfg)
	}
	if err := n.Close(context.Background()); err != nil {
		t.Fatal(err)
	}
}

// reopen stops a node, if there is one, and starts it again.
func reopen(t *testing.T, n *node.Node, cfg node.Config) (*node.Node, *Session) {
	t.Helper()
	if n != nil {
		if err := n.Close(context.Background()); err != nil {
			t.Fatal(err)
		}
	}
	n = fixture.OpenNode(t, cfg)
	return n, New(n, Config{}).Local()
}
