package node

import (
	"testing"
	"time"

	"github.com/musterdb/muster/storage/schema"
)

// withLiveSegment makes a base that has some events and a live segment.
func withLiveSegment(t *testing.T, n *Node, spread int) *schema.Schema {
	t.Helper()
	withEvent(t, n, spread)
	sch, err := n.ChangeSchema(t.Context(), "shop", func(now *schema.Schema) (*schema.Schema, error) {
		to := now.Clone()
		to.Segments = []schema.Segment{{ID: 1, Name: "buyers", Text: "DID buy", Created: 1, LiveSince: 1, Refresh: 60_000}}
		to.NextSegment = 2
		return to, nil
	})
	if err == nil {
		_, err = n.Write(t.Context(), sch, events(sch, 100), Batch{})
	}
	if err != nil {
		t.Fatal(err)
	}
	return sch
}

func TestIdleBaseIsDueInNoLoop(t *testing.T) {
	// Even an idle shard has a tick at each full hour, so the clock starts just after one.
	began := time.Now()
	start := began.Truncate(time.Hour).Add(time.Minute)
	n := open(t, Config{Clock: func() int64 { return start.Add(time.Since(began)).UnixMilli() }})
	withLiveSegment(t, n, 1)
	shards := n.local(0).due
	queues := map[string]*baseQueue{
		"ticks": &shards.ticks, "pending": &shards.pending, "caches": &shards.caches, "failing feeds": &shards.failingFeeds,
		"definitions": &n.due.definitions, "refreshes": &n.due.refreshes, "sleepers": &n.due.sleepers,
	}
	end := time.Now().Add(20 * time.Second)
	for name, q := range queues {
		for {
			due := q.Take(n.latestClock() + time.Minute.Milliseconds())
			if len(due) == 0 {
				break
			}
			if time.Now().After(end) {
				t.Fatalf("the base is still polled for %s", name)
			}
			q.Wake(due[0])
			time.Sleep(tickEvery)
		}
	}
}

func TestShardsShareTheSchemaWithTheCatalog(t *testing.T) {
	n := open(t, Config{})
	sch := n.newest(withLiveSegment(t, n, 4))
	for _, id := range groupsOfBase(sch) {
		if own := n.local(id).sm.Shard(sch.Base).OwnView().Schema(); &own.Events[0] != &sch.Events[0] {
			t.Errorf("group %d has a copy", id)
		}
	}
}

func TestBackupWithoutChangesReadsNoShard(t *testing.T) {
	n := open(t, Config{Dir: t.TempDir()})
	n.maintenance.stop() // its first pass would settle the hidden events, through the log
	sch := withEvent(t, n, 1)
	if _, err := n.Write(t.Context(), sch, events(sch, 1), Batch{}); err != nil {
		t.Fatal(err)
	}
	store := t.TempDir()
	backUp := func(full bool) int64 {
		done, err := n.BackupToStore(t.Context(), store, full)
		if err != nil {
			t.Fatal(err)
		}
		return done.Bytes
	}
	first := backUp(false)
	// These events bypass the log, so only a backup that reads the shard can have them.
	const hidden = 10_000
	if _, err := n.local(0).sm.Shard(sch.Base).Apply(events(sch, hidden), n.Clock(sch)); err != nil {
		t.Fatal(err)
	}
	second := backUp(false)
	full := backUp(true)
	if second > first+hidden || full < first+hidden {
		t.Errorf("the first backup has %d bytes, the second %d, and a full one %d", first, second, full)
	}
}
