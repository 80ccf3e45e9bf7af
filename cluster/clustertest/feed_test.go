package clustertest

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// filesHolding returns the files below a directory that have a text.
func filesHolding(dir, text string) (found []string) {
	filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		if content, _ := os.ReadFile(path); bytes.Contains(content, []byte(text)) {
			found = append(found, path)
		}
		return nil
	})
	return found
}

// fillFeeds makes transitions with long ids, 2 kB for each contact.
func (y *tally) fillFeeds(c *Cluster, through, contacts int) {
	for i := range contacts {
		y.flip(c, through, fmt.Sprint(i, strings.Repeat("x", 1000)))
	}
}

// TestImagesBringFeeds: a replica that is built from an image has the old transitions, and one that missed an erasure loses the id.
func TestImagesBringFeeds(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := Start(t, Options{Nodes: 3, OnDisk: true})
		c.createLiveShop(1)
		newTally(t, "").flip(c, 0, "to-be-erased")
		c.Ask(0, "shop", "DELETE CONTACT 'to-be-erased'")
		begin, want := c.subscribe(0, node.SubscribeOptions{}).Position(), newTally(t, "the writer")
		want.fillFeeds(c, 0, 20)
		c.Ask(0, "shop", "DELETE CONTACT 'first' NOW") // all replicas have come this far
		sch := c.Schema(0, "shop")
		group := fmt.Sprintf("d%02d", sch.Options.First)
		feeds := filepath.Join(c.Dir(2), group, "feed")
		if c.Stop(2); len(filesHolding(feeds, "to-be-erased")) == 0 {
			t.Fatal("the id is in no file of transitions")
		}
		want.fillFeeds(c, 0, 20)
		if _, err := c.Try(0, "shop", "DELETE CONTACT 'to-be-erased' NOW"); err == nil || !strings.Contains(err.Error(), Name(2)) {
			t.Fatalf("an erasure without a node: %v", err)
		}
		want.fillFeeds(c, 0, 10) // the files are newer than the image
		readAt := func(i int) {
			t.Helper()
			c.Settle()
			c.Operate(node.Operation{Op: "transfer", Group: group, Node: Name(i)})
			c.Settle()
			newTally(t, "a watch at "+Name(i)).drain(c.subscribe(0, node.SubscribeOptions{From: &begin})).await(want, false)
		}
		c.Restart(2)
		if readAt(2); len(filesHolding(feeds, "to-be-erased")) > 0 {
			t.Error("the replica that was away still has the erased id")
		}
		added := c.Add()
		if st := c.Settle(); nodeWithout(st, st.Groups[sch.Options.First]) == Name(added) {
			c.Operate(node.Operation{Op: "move", Group: group, Node: Name(1), To: Name(added)})
			c.Settle()
		}
		c.Stop(added)
		c.Restart(added)
		readAt(added)
	})
}

// TestImagesBringThinnedFeeds: a position of a quiet segment holds on a replica that was built after others had filled the feed.
func TestImagesBringThinnedFeeds(t *testing.T) {
	if testing.Short() {
		t.Skip("it rebuilds a replica")
	}
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := Start(t, Options{Nodes: 3, OnDisk: true, Configure: func(_ int, cfg *node.Config) { cfg.FeedBytes = 16 << 10 }})
		c.createLiveShop(1)
		c.Ask(0, "shop", "UPSERT CONTACT 'first' SET m = 0")
		c.Ask(0, "shop", "CREATE LIVE SEGMENT busy AS m = 1")
		begin, want := c.subscribe(0, node.SubscribeOptions{}).Position(), newTally(t, "the writer")
		sch := c.Schema(0, "shop")
		group := fmt.Sprintf("d%02d", sch.Options.First)
		c.Stop(2)
		for i := range 60 {
			if c.Ask(0, "shop", fmt.Sprintf("UPSERT CONTACT '%d%s' SET m = 1", i, strings.Repeat("x", 1000))); i%20 == 0 {
				want.flip(c, 0, fmt.Sprint("quiet", i))
			}
		}
		c.Try(0, "shop", "DELETE CONTACT 'first' NOW") // cuts the logs, and names the node that is away
		c.Restart(2)
		c.Settle()
		c.Operate(node.Operation{Op: "transfer", Group: group, Node: Name(2)})
		c.Settle()
		for _, through := range []int{0, 2} {
			newTally(t, "a watch").drain(c.subscribe(through, node.SubscribeOptions{From: &begin})).await(want, false)
		}
		if _, err := c.Try(0, "shop", "COUNT ENTERED SEGMENT busy WITHIN 1h"); !strings.Contains(fmt.Sprint(err), "further than the history") {
			t.Errorf("the busy segment has lost nothing: %v", err)
		}
	})
}

// TestWatchThroughNodeWithoutData: of two nodes the second has no replica of a data group.
func TestWatchThroughNodeWithoutData(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		refusing := fixture.NewReceiver(t, http.NotFound)
		c := Start(t, Options{Nodes: 2, Receiver: refusing})
		c.createLiveShop(4)
		c.Ask(1, "shop", "CREATE TRIGGER hook ON SEGMENT big POST '"+refusing.URL+"'")
		sub, want := c.subscribe(1, node.SubscribeOptions{}), newTally(t, "the writer")
		want.fillFeeds(c, 1, 200) // more than one fetch
		before := c.Node(0).Wall()
		if got := newTally(t, "the watch").drain(sub); !maps.Equal(got.counts, want.counts) {
			t.Errorf("caught up after %d of %d transitions", len(got.counts), len(want.counts))
		}
		if clock, _ := sub.CaughtUp(); clock < before || clock > c.Node(0).Wall() {
			t.Errorf("the progress mark is %d ms from the clock", clock-before)
		}
		c.Ask(0, "shop", "UPSERT CONTACT 'first' SET m = 1")
		if newTally(t, "the watch").drain(sub); sub.Position() != c.subscribe(0, node.SubscribeOptions{}).Position() {
			t.Error("the position does not pass the transitions of other segments")
		}
		if median := medianWatchLatency(c, sub, 21); median > 200*time.Millisecond {
			t.Errorf("a transition takes %s: the leader does not wake the watch", median)
		}
		c.Await("SHOW TRIGGERS has the leader's error", func(node.Status) bool { return strings.Contains(c.Ask(1, "shop", "SHOW TRIGGERS"), "retrying") })

		c.Ask(0, "shop", "DROP TRIGGER hook")
		sub = c.subscribe(1, node.SubscribeOptions{})
		c.Ask(0, "shop", "UPSERT CONTACT 'erased' SET n = 1")
		c.Ask(0, "shop", "DELETE CONTACT 'erased' NOW")
		c.Ask(1, "shop", "DROP SEGMENT big")
		batch, _ := sub.Next(t.Context(), 10)
		if _, err := sub.Next(t.Context(), 10); len(batch) != 2 || batch[1].Contact != "erased" || !strings.Contains(fmt.Sprint(err), "was dropped") {
			t.Errorf("the watch ends with %+v and %v", batch, err)
		}
	})
}

// TestListingWithLargeFields: the fields of one chunk's members do not fit into one page.
func TestListingWithLargeFields(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := Start(t, Options{Nodes: 2})
		c.createLiveShop(1)
		const members = 100
		padding := strings.Repeat("x", 60_000)
		for i := range members {
			c.Ask(0, "shop", fmt.Sprintf("UPSERT CONTACT 'c%d' SET n = 1, tag = 'c%[1]d%s'", i, padding))
		}
		sub, got := c.subscribe(1, node.SubscribeOptions{Start: true}), newTally(t, "the listing")
		for caughtUp := false; !caughtUp; _, caughtUp = sub.CaughtUp() {
			batch, err := sub.Poll(t.Context(), members)
			if err != nil {
				t.Fatal(err)
			}
			for _, tr := range batch {
				got.add(tr.Contact, strings.TrimSuffix(tr.Fields[0].S, padding), tr.Entered)
			}
		}
		if len(got.counts) != members {
			t.Errorf("%d of %d members", len(got.counts), members)
		}
	})
}

// TestWatchWithoutMajority: a leader that is cut off neither claims to have caught up nor judges a position, and the watch ends with
// the name of a group.
func TestWatchWithoutMajority(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := Start(t, Options{Nodes: 3, Configure: func(_ int, cfg *node.Config) { cfg.Cluster.LeaderWait = 3 * time.Second }})
		c.createLiveShop(1)
		sch := c.Schema(0, "shop")
		group := fmt.Sprintf("d%02d", sch.Options.First)
		leader := c.Leader(group)
		sub := c.subscribe(leader, node.SubscribeOptions{})
		at := sub.Position()
		c.Isolate(leader)
		resumed := make(chan error)
		go func() {
			big, _ := sch.Segment("big")
			_, err := c.Node(leader).Subscribe(t.Context(), sch, node.SubscribeOptions{Segments: []schema.SegmentID{big.ID}, From: &at})
			resumed <- err
		}()
		sub.Poll(t.Context(), 1)
		if _, caughtUp := sub.CaughtUp(); caughtUp {
			t.Error("a leader without a majority says that there is nothing more")
		}
		ctx, cancel := context.WithTimeout(t.Context(), fixture.Patience/3)
		defer cancel()
		_, err := sub.Next(ctx, 1)
		for _, err := range []error{err, <-resumed} {
			if !strings.Contains(fmt.Sprint(err), "the group "+group) {
				t.Errorf("got %v, want an error that names %s", err, group)
			}
		}
	})
}

// medianWatchLatency measures from the start of a write through node 0 until a subscription that waits has its transition.
func medianWatchLatency(c *Cluster, sub *node.Subscription, writes int) time.Duration {
	took := make([]time.Duration, writes)
	arrived := make(chan time.Time, writes)
	defer inBackground(c.t, func(ctx context.Context) {
		if _, err := sub.Next(ctx, 1); ctx.Err() == nil {
			if arrived <- time.Now(); err != nil {
				c.t.Error(err)
			}
		}
	})()
	for i := 0; i < writes && !c.t.Failed(); i++ {
		time.Sleep(time.Millisecond)
		begin := time.Now()
		c.Ask(0, "shop", fmt.Sprintf("UPSERT CONTACT 'c%d' SET n = 1", begin.UnixNano()))
		took[i] = (<-arrived).Sub(begin)
	}
	slices.Sort(took)
	return took[len(took)/2]
}

// BenchmarkWatchHop compares a watch on the node that has all data with one on a node that has none.
func BenchmarkWatchHop(b *testing.B) {
	c := Start(b, Options{Nodes: 2})
	c.createLiveShop(16)
	for i, unit := range []string{"µs-p50-at-leader", "µs-p50-one-hop"} {
		sub := c.subscribe(i, node.SubscribeOptions{})
		b.ReportMetric(float64(medianWatchLatency(c, sub, b.N).Microseconds()), unit)
		sub.Close()
	}
}
