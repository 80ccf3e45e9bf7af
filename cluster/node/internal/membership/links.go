package membership

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/protocol"
)

// A link is cut if a node cannot call another one that is running. The caller then goes through a third node that reaches both.
// Every node learns of all cut links from the reports, names them in the status, and counts them against their ends (handover.go).

// cutFor is how long a link must be cut before it counts. The nodes notice a start or a death at slightly different times.
const cutFor = 2 * time.Second

// link is the way from one node to another, by their ids.
type link struct{ from, to string }

// links are the cut links that this node knows of.
type links struct {
	mu     sync.Mutex
	since  map[link]time.Time // all that seem cut
	lasted []link             // those that count, in order; never changed
}

func (l *links) cut() []link {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.lasted
}

// note takes the links that seem cut now, and returns those that count, now and before.
func (l *links) note(seen []link, now time.Time) (lasted, before []link) {
	l.mu.Lock()
	defer l.mu.Unlock()
	since := map[link]time.Time{}
	for _, c := range seen {
		since[c] = cmp.Or(l.since[c], now)
		if now.Sub(since[c]) >= cutFor {
			lasted = append(lasted, c)
		}
	}
	slices.SortFunc(lasted, func(a, b link) int { return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to)) })
	before = l.lasted
	l.since = since
	l.lasted = lasted
	return lasted, before
}

// relays returns through which nodes this one calls others.
func (ph *peerHealth) relays() map[string]string {
	if ph.node.network == nil {
		return nil
	}
	return ph.node.network.Relays()
}

// unreached returns the nodes that do not answer this one's probes.
func (ph *peerHealth) unreached() (nodes []string) {
	for node := range ph.node.members() {
		if node != ph.node.id && !ph.reports.get(node).up {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// reaches says whether the node of the report calls another one directly, and is answered.
func (r *report) reaches(node string) bool {
	return !slices.Contains(r.Unreached, node) && r.Relays[node] == ""
}

// chooseRelays has a node that does not answer called through one that it does answer.
func (ph *peerHealth) chooseRelays() {
	n := ph.node
	nodes := slices.Sorted(maps.Keys(n.members()))
	before := ph.relays()
	next := map[string]string{}
	for _, node := range nodes {
		h := ph.reports.get(node)
		silent := !h.up && (h.failed || h.err != "")
		relayed := before[node] != ""
		if node == n.id || !silent && !relayed {
			continue
		}
		if ph.answersDirectly(node, relayed) {
			continue
		}
		if h.up { // its relay works, even if that has missed a probe; a change would close all connections to it
			next[node] = before[node]
			continue
		}
		// The previous relay is preferred. A relay must itself be reached directly, so that no call takes more than two hops.
		candidates := append([]string{before[node]}, nodes...)
		if i := slices.IndexFunc(candidates, func(relay string) bool {
			r := ph.reports.get(relay)
			return relay != node && before[relay] == "" && r.up && r.reaches(node)
		}); i >= 0 {
			next[node] = candidates[i]
		}
	}
	if !maps.Equal(before, next) {
		n.network.SetRelays(next)
		ph.reports.probeSoon()
	}
}

// directTrial is an attempt to connect to a node without its relay.
type directTrial struct {
	began time.Time
	ended chan bool // gets whether it succeeded
}

// answersDirectly says whether an attempt to reach a node without its relay has just succeeded. It keeps such attempts going while the
// node has a relay, and never waits for one.
func (ph *peerHealth) answersDirectly(node string, relayed bool) bool {
	n := ph.node
	trial, running := ph.trials[node]
	if !relayed {
		delete(ph.trials, node)
		return false
	}
	if running {
		if len(trial.ended) == 0 || time.Since(trial.began) < probeEvery {
			return false
		}
		if <-trial.ended {
			delete(ph.trials, node)
			return true
		}
	}
	trial = directTrial{time.Now(), make(chan bool, 1)}
	ph.trials[node] = trial
	n.host.Go(func() { trial.ended <- n.network.ReachesDirectly(n.running, node) })
	return false
}

// noteLinks looks for cut links in the reports, and logs those of this node.
func (ph *peerHealth) noteLinks() {
	n := ph.node
	said := map[string]*report{n.id: {Unreached: ph.unreached(), Relays: ph.relays()}}
	nodes := n.members()
	for node := range nodes {
		if h := ph.reports.get(node); h.up && !h.Stopping {
			said[node] = h.report
		}
	}
	lasted, before := ph.links.note(cutLinks(slices.Collect(maps.Keys(nodes)), said), time.Now())
	for _, c := range lasted {
		if c.from == n.id && !slices.Contains(before, c) {
			n.cfg.Logger.Warn("the link to a node is cut, though the node runs", "node", n.NameOf(c.to), "through", n.NameOf(ph.relays()[c.to]))
		}
	}
	for _, c := range before {
		if c.from == n.id && !slices.Contains(lasted, c) && said[n.id].reaches(c.to) {
			n.cfg.Logger.Info("the link to a node works again", "node", n.NameOf(c.to))
		}
	}
}

// cutLinks returns the links that seem cut, given what the nodes that answer have said. A node that nobody reaches is down.
func cutLinks(nodes []string, said map[string]*report) (cut []link) {
	for _, to := range nodes {
		runs := said[to] != nil
		var failing []link
		for from, r := range said {
			if r.reaches(to) {
				runs = true
			} else {
				failing = append(failing, link{from, to})
			}
		}
		if runs {
			cut = append(cut, failing...)
		}
	}
	return cut
}

// linkStatus describes the cut links.
func (ph *peerHealth) linkStatus(t *placement.Table) (all []protocol.CutLink) {
	for _, c := range ph.links.cut() {
		relays := ph.relays()
		if h := ph.reports.get(c.from); h.report != nil {
			relays = h.Relays
		}
		all = append(all, protocol.CutLink{From: t.NameOf(c.from), To: t.NameOf(c.to), Through: t.NameOf(relays[c.to])})
	}
	slices.SortFunc(all, func(a, b protocol.CutLink) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To)) })
	return all
}

func linkAlarm(c protocol.CutLink) string {
	alarm := fmt.Sprintf("the link from %s to %s is cut, though both run", c.From, c.To)
	if c.Through != "" {
		alarm += "; its calls go through " + c.Through
	}
	return alarm
}
