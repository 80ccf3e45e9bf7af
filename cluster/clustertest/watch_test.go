package clustertest

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// In these tests a contact is in the segment big while its n is 1, and its tag is its id.

// tally counts the transitions of each contact, which must alternate: so the members are those with an odd count.
type tally struct {
	t      testing.TB
	name   string
	mu     sync.Mutex
	counts map[string]int
}

func newTally(t testing.TB, name string) *tally {
	return &tally{t: t, name: name, counts: map[string]int{}}
}

func (y *tally) add(contact, tag string, entered bool) {
	y.mu.Lock()
	defer y.mu.Unlock()
	if y.counts[contact]++; (entered != (y.counts[contact]%2 == 1) || tag != contact) && !y.t.Failed() {
		y.t.Errorf("%s: transition %d of %q has entered = %t and the tag %q", y.name, y.counts[contact], contact, entered, tag)
	}
}

func (y *tally) snapshot(onlyMembers bool) map[string]int {
	y.mu.Lock()
	defer y.mu.Unlock()
	counts := maps.Clone(y.counts)
	for contact, n := range counts {
		if !onlyMembers {
			break
		}
		if counts[contact] = 1; n%2 == 0 {
			delete(counts, contact)
		}
	}
	return counts
}

func (y *tally) await(want *tally, onlyMembers bool) {
	y.t.Helper()
	for began := time.Now(); !maps.Equal(y.snapshot(onlyMembers), want.snapshot(onlyMembers)); time.Sleep(10 * time.Millisecond) {
		if time.Since(began) > fixture.Patience || y.t.Failed() {
			y.t.Fatalf("%s has %.300s, want %.300s", y.name, fmt.Sprint(y.snapshot(onlyMembers)), fmt.Sprint(want.snapshot(onlyMembers)))
		}
	}
}

func (y *tally) addAll(batch []node.Transition) {
	for _, tr := range batch {
		y.add(tr.Contact, tr.Fields[0].S, tr.Entered)
	}
}

// drain reads a subscription until it has caught up.
func (y *tally) drain(sub *node.Subscription) *tally {
	y.t.Helper()
	for caughtUp := false; !caughtUp; _, caughtUp = sub.CaughtUp() {
		batch, err := sub.Poll(y.t.Context(), 100)
		if y.addAll(batch); err != nil {
			y.t.Fatalf("%s: %v", y.name, err)
		}
	}
	return y
}

// flip makes a contact enter or leave big through a node. Before, it moves in another segment.
func (y *tally) flip(c *Cluster, through int, contact string) {
	n := (y.snapshot(false)[contact] + 1) % 2
	for _, attr := range []string{"m", "n"} {
		if _, err := c.Try(through, "shop", fmt.Sprintf("UPSERT CONTACT '%s' SET tag = '%[1]s', %s = %d", contact, attr, n)); err != nil {
			y.t.Error(err)
		}
	}
	y.add(contact, contact, n == 1)
}

func (c *Cluster) createLiveShop(spread int) {
	c.Ask(0, "", fmt.Sprintf("CREATE BASE shop WITH (spread = %d)", spread))
	for _, statement := range []string{"UPSERT CONTACT 'first' SET n = 0, m = 0, tag = 'first'", "CREATE LIVE SEGMENT big AS n = 1", "CREATE LIVE SEGMENT other AS m = 1"} {
		c.Ask(0, "shop", statement)
	}
}

func subscribeToBig(ctx context.Context, n *node.Node, opt node.SubscribeOptions) (*node.Subscription, error) {
	if err := n.SyncCatalog(ctx); err != nil {
		return nil, err
	}
	sch, _ := n.Schema("shop")
	big, _ := sch.Segment("big")
	tag, _ := sch.Attr("tag")
	opt.Segments, opt.Fields = []schema.SegmentID{big.ID}, []schema.AttrID{tag.ID}
	return n.Subscribe(ctx, sch, opt)
}

func (c *Cluster) subscribe(i int, opt node.SubscribeOptions) *node.Subscription {
	c.t.Helper()
	sub, err := subscribeToBig(c.t.Context(), c.Node(i), opt)
	if err != nil {
		c.t.Fatalf("subscribe through %s: %v", Name(i), err)
	}
	c.t.Cleanup(sub.Close)
	return sub
}

// inBackground repeats a step until stop is called or the test ends.
func inBackground(t testing.TB, step func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	wg.Go(func() {
		for ctx.Err() == nil && !t.Failed() {
			step(ctx)
		}
	})
	stop = func() { cancel(); wg.Wait() }
	t.Cleanup(stop)
	return stop
}

// watchSteadily reads one subscription, which must never fail.
func (c *Cluster) watchSteadily(name string, i int, opt node.SubscribeOptions, most int) *tally {
	y, sub := newTally(c.t, name), c.subscribe(i, opt)
	inBackground(c.t, func(ctx context.Context) {
		batch, err := sub.Next(ctx, most)
		if y.addAll(batch); err != nil && ctx.Err() == nil {
			c.t.Errorf("%s: %v", name, err)
		}
		if len(batch) > 0 && batch[0].Initial { // so that the faults meet the listing
			time.Sleep(30 * time.Millisecond)
		}
	})
	return y
}

// watchRoaming takes its position to another node after each batch.
func (c *Cluster) watchRoaming(name string, at node.Position, most int) *tally {
	y := newTally(c.t, name)
	random := rand.New(rand.NewPCG(testseed.Draw(c.t), uint64(most)))
	inBackground(c.t, func(ctx context.Context) {
		time.Sleep(30 * time.Millisecond)
		running := c.Running()
		i := running[random.IntN(len(running))]
		n := c.Node(i)
		if n == nil {
			return
		}
		sub, err := subscribeToBig(ctx, n, node.SubscribeOptions{From: &at})
		if err == nil {
			defer sub.Close()
			var batch []node.Transition
			batch, err = sub.Poll(ctx, most)
			y.addAll(batch)
			at = sub.Position()
		}
		if err != nil && ctx.Err() == nil && c.Node(i) == n {
			c.t.Errorf("%s through %s: %v", name, Name(i), err)
		}
	})
	return y
}

// startReceiver drops the keys that it has seen, as every receiver must.
func startReceiver(t *testing.T) (y *tally, url string, guard webhook.Guard, repeated *atomic.Int64) {
	y, repeated = newTally(t, "the receiver"), new(atomic.Int64)
	var mu sync.Mutex
	seen := map[string]bool{}
	server := fixture.NewReceiver(t, func(_ http.ResponseWriter, r *http.Request) {
		var body struct {
			Data struct {
				Transitions []struct {
					Key, Contact, Transition string
					Fields                   struct{ Tag string }
				}
			}
		}
		json.NewDecoder(r.Body).Decode(&body)
		mu.Lock()
		defer mu.Unlock()
		for _, tr := range body.Data.Transitions {
			if seen[tr.Key] {
				repeated.Add(1)
				continue
			}
			seen[tr.Key] = true
			y.add(tr.Contact, tr.Fields.Tag, tr.Transition == "entered")
		}
	})
	return y, server.URL, server.Guard, repeated
}

// disturb causes a fault of a kind, and spares node 0.
func (c *Cluster) disturb(rng *rand.Rand, kind int) {
	st := c.Settle()
	group, catalog := st.Groups[rng.IntN(4)], st.Groups[len(st.Groups)-1]
	victim := 1 + rng.IntN(len(st.Nodes)-1)
	for !slices.ContainsFunc(catalog.Replicas, func(r node.ReplicaStatus) bool { return r.Voter && r.Node == Name(victim) }) {
		victim = victim%(len(st.Nodes)-1) + 1
	}
	switch kind {
	case 0:
		c.Operate(node.Operation{Op: "transfer", Group: group.Name, Node: group.Replicas[rng.IntN(len(group.Replicas))].Node})
	case 1:
		c.Operate(node.Operation{Op: "move", Group: group.Name, Node: group.Leader, To: nodeWithout(st, group)})
	case 2:
		c.Stop(victim)
		c.Restart(victim)
	case 3:
		c.Operate(node.Operation{Op: "transfer", Group: catalog.Name, Node: Name(victim)})
		c.Settle()
		c.Kill(victim)
		c.Settle()
		c.Restart(victim)
	}
}

func nodeWithout(st node.Status, group node.GroupStatus) string {
	return st.Nodes[slices.IndexFunc(st.Nodes, func(m node.NodeStatus) bool {
		return !slices.ContainsFunc(group.Replicas, func(r node.ReplicaStatus) bool { return r.Node == m.Name })
	})].Name
}

// TestTransitionsSurviveFaults: watchers and a trigger get each transition once and in order, while nodes stop and die, leaders change
// and replicas move.
func TestTransitionsSurviveFaults(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		seed := testseed.Draw(t)
		rng, rounds := rand.New(rand.NewPCG(seed, 0)), 1
		if os.Getenv("MUSTER_CHAOS") != "" {
			rounds = 10
		}
		receiver, url, guard, repeated := startReceiver(t)
		c := Start(t, Options{Nodes: 4, OnDisk: true, Configure: func(_ int, cfg *node.Config) { cfg.TriggerGuard = guard }})
		c.createLiveShop(16)
		c.Ask(3, "shop", "CREATE TRIGGER hook ON SEGMENT big POST '"+url+"' WITH (fields = (tag))")
		begin := c.subscribe(1, node.SubscribeOptions{}).Position()
		all := []*tally{receiver, c.watchSteadily("the watch", 0, node.SubscribeOptions{}, 7), c.watchRoaming("the roaming watch", begin, 100)}
		want := newTally(t, "the writer")
		for i := range 100 {
			want.flip(c, 0, fmt.Sprint("c", i))
		}
		const writers = 4
		var stops []func()
		for w := range writers {
			contacts := rand.New(rand.NewPCG(seed, uint64(w)))
			stops = append(stops, inBackground(t, func(context.Context) {
				want.flip(c, 0, fmt.Sprint("c", writers*contacts.IntN(40)+w))
				time.Sleep(5 * time.Millisecond)
			}))
		}
		listings := []*tally{c.watchRoaming("the roaming listing", c.subscribe(2, node.SubscribeOptions{Start: true}).Position(), 20)}
		for i, kind := range rng.Perm(4 * rounds) {
			if i%rounds == 0 {
				listings = append(listings, c.watchSteadily(fmt.Sprint("listing ", i), 0, node.SubscribeOptions{Start: true}, 1))
			}
			time.Sleep(300 * time.Millisecond) // for writes between the faults
			c.disturb(rng, kind%4)
		}
		c.Settle()
		for _, stop := range stops {
			stop()
		}
		for _, y := range append(all, newTally(t, "a late watch").drain(c.subscribe(3, node.SubscribeOptions{From: &begin}))) {
			y.await(want, false)
		}
		for _, y := range listings {
			y.await(want, true)
		}
		c.want(1, "COUNT n = 1", fmt.Sprint(len(want.snapshot(true))))
		shown := c.Ask((c.Leader("meta")+1)%4, "shop", "SHOW TRIGGERS")
		if t.Logf("%.30s; %d were sent again", shown, repeated.Load()); !strings.HasPrefix(shown, "hook big ") {
			t.Errorf("SHOW TRIGGERS: %s", shown)
		}
	})
}

// TestHandOverRepeatsNothing: a leader that hands the catalog over saves how far its triggers are.
func TestHandOverRepeatsNothing(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		receiver, url, guard, repeated := startReceiver(t)
		c := Start(t, Options{Nodes: 3, Configure: func(_ int, cfg *node.Config) { cfg.TriggerGuard = guard }})
		c.createLiveShop(1)
		c.Ask(0, "shop", "CREATE TRIGGER hook ON SEGMENT big POST '"+url+"' WITH (fields = (tag))")
		want := newTally(t, "the writer")
		transferTo := func(i int) func() {
			return func() { c.Operate(node.Operation{Op: "transfer", Group: "meta", Node: Name(i)}) }
		}
		catalogTerm := func() int64 { return int64(c.Settle().Groups[schema.Groups].Term) }
		steps, firstTerm := []func(){func() {}, transferTo(1), transferTo(2), func() { c.Stop(2) }}, catalogTerm()
		for i, handOver := range steps {
			handOver()
			c.Settle()
			want.flip(c, 0, "ann")
			c.Await("it is delivered", func(node.Status) bool {
				return strings.HasPrefix(c.Ask(0, "shop", "SHOW TRIGGERS"), fmt.Sprintf("hook big active %d ", i+1))
			})
		}
		receiver.await(want, false)
		// On a busy machine a leader may also be deposed. It cannot save, so its last transition may come again.
		unplanned := catalogTerm() - firstTerm - int64(len(steps)-1)
		if t.Logf("%d elections were not planned", unplanned); repeated.Load() > max(0, unplanned) {
			t.Errorf("%d transitions were sent again", repeated.Load())
		}
	})
}
