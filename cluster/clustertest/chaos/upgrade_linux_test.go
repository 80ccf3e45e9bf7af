package chaos

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/replica"
)

// restart stops a node and starts it with a binary, as one step of a rolling upgrade.
func (w *workload) restart(p *process, binary string) {
	w.t.Helper()
	p.stop()
	stopped := time.Now()
	w.awaitWrites(w.serving()[0])
	if full {
		within(w.t, p.name+" has stopped; all groups took writes", stopped, 750*time.Millisecond) // an election takes longer
	}
	p.binary = binary
	start(p)
	w.settle()
}

func TestFault25RollingRestart(t *testing.T) {
	long(t)
	w := startCluster(t, 3).newWorkload().startClients()
	for range scaled(3) {
		for _, p := range w.nodes {
			w.restart(p, p.binary)
		}
	}
	w.check()
	w.wantNone(w.failedTwice)
	within(t, "99 % of the requests were answered", time.Now().Add(-percentile(w.latencies, 99)), time.Second)
}

func (c *cluster) awaitVersion(version uint64) {
	c.t.Helper()
	for _, p := range c.serving() {
		eventually(c.t, fmt.Sprint("version ", version), func() error {
			if got := p.status().Version; got != version {
				return fmt.Errorf("%s is at %d", p.name, got)
			}
			return nil
		})
	}
}

// wantNoStart starts a stopped node with a binary that must refuse its folder.
func (w *workload) wantNoStart(p *process, binary string) {
	w.t.Helper()
	before, usual := w.logged("format"), p.binary
	p.binary = binary
	p.launch()
	select {
	case <-p.Exited():
	case <-time.After(slack(10 * time.Second)):
		w.t.Fatal("the old release runs on a finalized folder")
	}
	if p.binary = usual; w.logged("format") == before {
		w.t.Error("the refusal does not name the format")
	}
}

func TestFault26UpgradeAndDowngrade(t *testing.T) {
	long(t)
	current, next := currentBinary(t), nextBinary(t)
	w := startCluster(t, 3, "--finalize", "manual").newWorkload().startClients()
	version := w.settle().Version
	for _, p := range w.nodes {
		if w.restart(p, next); p != w.nodes[2] {
			p.wantRefusal("upgrade all nodes", "admin", "finalize")
		}
	}
	time.Sleep(2 * time.Second) // in which it would finalize by itself
	w.awaitVersion(version)
	w.restart(w.nodes[0], current)
	w.restart(w.nodes[0], next)
	w.nodes[1].admin("finalize")
	w.awaitVersion(version + 1)
	w.nodes[2].stop()
	w.wantNoStart(w.nodes[2], current)
	start(w.nodes[2])
	w.check()
	w.wantNone(w.failedTwice)
}

func TestFault26UpgradeFinalizesItself(t *testing.T) {
	long(t)
	next := nextBinary(t)
	w := startCluster(t, 3).newWorkload().startClients()
	version := w.settle().Version
	for _, p := range w.nodes {
		time.Sleep(2 * time.Second) // in which it would finalize too early
		w.awaitVersion(version)
		w.restart(p, next)
	}
	w.awaitVersion(version + 1)
	w.check()
	w.wantNone(w.failedTwice)
}

func TestFault26UpgradeFromThePreviousRelease(t *testing.T) {
	const stateHashedAfter = 55 * time.Second
	campaign := newNewsletter(t)
	c := newCluster(t, "--trigger-hosts", campaign.receiver.Address)
	current := currentBinary(t)
	c.binary = previousBinary(t)
	start(c.add())
	c.form(3)
	w := c.newWorkload().startClients()
	w.nodes[0].ask("CREATE LIVE SEGMENT just_hit AS DID hit WITHIN 2s")
	w.nodes[0].ask("CREATE LOOKUP batches (note TEXT) KEY batch")
	w.nodes[0].ask("INSERT INTO batches (batch) VALUES ('9'), ('10')")
	const readLookup = "SELECT batch FROM batches ORDER BY batch"
	keys := w.nodes[0].ask(readLookup)
	restart := func(p *process, binary string) {
		w.restart(p, binary)
		campaign.awaitMore()
	}
	campaign.send(w.nodes[0])
	restart(w.nodes[0], current)
	w.nodes[0].ask("CREATE LIVE SEGMENT hit_twice AS DID hit AT LEAST 2 TIMES WITHIN 1s")
	campaign.optOut(w.nodes[0], stateHashedAfter)
	restart(w.nodes[1], current)
	restart(w.nodes[0], c.binary)
	restart(w.nodes[2], current)
	restart(w.nodes[0], current)
	w.awaitVersion(replica.NewestVersion())
	w.awaitWrites(w.nodes[0])
	campaign.finish(w.nodes[0])
	w.check()
	if full { // on the gate's busy machine, an election may outlast a request and its retry
		w.wantNone(w.failedTwice)
	}
	if got := w.nodes[0].ask(readLookup); got != keys {
		t.Errorf("the look-up has the keys %q, and had %q", got, keys)
	}
	if w.logged("differ") > 0 {
		t.Error("the releases have different hashes of states or transitions")
	}
}

// upgradeAtOnce ends all nodes, and launches them with this tree's binary. Below the floor there is no rolling upgrade.
func (c *cluster) upgradeAtOnce(end func(*process)) {
	for _, p := range c.nodes {
		end(p)
	}
	for _, p := range c.nodes {
		p.binary = currentBinary(c.t)
		p.launch()
	}
}

func TestFault26UpgradeFromBelowTheFloor(t *testing.T) {
	long(t)
	c := newCluster(t)
	c.binary = releasedBinary(t, "MUSTER_BINARY_FORMAT_17", "6ccfdef3")
	current := currentBinary(t)
	start(c.add())
	c.form(3)
	w := c.newWorkload().startClients()
	w.nodes[0].ask("CREATE LIVE SEGMENT were_hit AS DID hit")

	early := w.nodes[2]
	early.stop()
	early.binary = current
	early.launch()
	eventually(t, "the upgraded node to say why it does not serve", func() error {
		_, err := early.query(t.Context(), "COUNT TRUE")
		if !hasStatus(err, http.StatusServiceUnavailable) || !strings.Contains(err.Error(), "(another release)") {
			return fmt.Errorf("it answers %w", err)
		}
		return nil
	})
	w.awaitWrites(w.nodes[0])
	early.stop()
	early.binary = c.binary // its folder is unchanged
	start(early)
	w.settle()

	w.upgradeAtOnce((*process).stop)
	awaitReady(w.nodes...)
	w.awaitVersion(replica.NewestVersion())
	w.check()
	w.checkReplicas("COUNT IN SEGMENT were_hit")
	if w.logged("differ") > 0 {
		t.Error("the replicas have different hashes of states or transitions")
	}
}

func TestFault26FolderOfASingleServer(t *testing.T) {
	long(t)
	previous, current := previousBinary(t), currentBinary(t) // the compiler would slow the other tests
	sideBySide(t)
	c := newCluster(t)
	p := c.add()
	clusterFlags := p.flags
	startWith := func(binary string, flags ...string) {
		p.binary, p.flags = binary, flags
		start(p)
	}
	startWith(previous)
	w := c.newWorkload().startClients()
	p.ask("CREATE LIVE SEGMENT were_hit AS DID hit")
	for _, end := range []func(){p.kill, p.stop} { // the other release reads the log, then the images
		w.interrupt(p, end)
		startWith(current, "--finalize", "manual")
		w.interrupt(p, end)
		startWith(previous)
	}
	p.stop()
	startWith(current)
	p.stop()
	w.wantNoStart(p, previous)
	startWith(current, clusterFlags...)
	w.form(3)
	w.check()
	w.checkReplicas("COUNT IN SEGMENT were_hit")
}
