package node

import (
	"context"
	"testing"

	"github.com/musterdb/muster/storage/schema"
)

func TestReplayCachesOnlyWhomItTouches(t *testing.T) {
	check := func(_ any, err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	cfg := Config{Dir: t.TempDir()}
	n, err := Open(cfg)
	check(n, err)
	sch := withEvent(t, n, 1)
	check(n.Write(t.Context(), sch, events(sch, 7000), Batch{}))
	sch, err = n.ChangeSchema(t.Context(), "shop", func(now *schema.Schema) (*schema.Schema, error) {
		to := now.Clone()
		to.Segments, to.NextSegment = []schema.Segment{{ID: 1, Name: "often", Text: "count(buy) > 10", Created: 1, LiveSince: 1, Refresh: 60_000}}, 2
		return to, nil
	})
	check(sch, err)
	n.WarmLive(t.Context())
	g := n.local(groupsOfBase(sch)[0])
	check(nil, g.SnapshotNow(t.Context()))
	for i := range 20 { // each brings one more of the 700 contacts
		check(n.Write(t.Context(), sch, events(sch, i+1), Batch{}))
	}
	whole, hash := g.sm.Live(sch.Base).Bytes(), g.sm.Feed(sch.Base).Hash()
	withoutImages, cancel := context.WithCancel(t.Context())
	cancel()
	check(nil, n.Close(withoutImages))

	n = newNode(withDefaults(cfg)) // as Open, but nothing warms the caches
	n.limiters = newLimiters(n.cfg)
	defer n.closeGroups()
	check(nil, n.open())
	s := n.local(g.id).sm.Live(sch.Base)
	if s.Bytes() > whole/4 || s.Feed().Next() != 20 || s.Feed().Hash() != hash {
		t.Errorf("the replay cached %d of %d bytes, and gave %d transitions with the hash %x, want 20 with %x", s.Bytes(), whole, s.Feed().Next(), s.Feed().Hash(), hash)
	}
}
