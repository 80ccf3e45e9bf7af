package membership

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/node/internal/rpc"
)

// Raft assumes that a voter never forgets what it has acknowledged. A data folder that is restored from a disk snapshot breaks that, and
// the node cannot see it by itself. So the other nodes act as witnesses:
//
//  1. A member writes a timestamp into its folder at each start, and once a second while its logs grow. All its stamps are its lineage.
//  2. It shows the lineage to the others, and each records the newest stamp that it has seen.
//  3. They show that stamp back to it. If its lineage lacks the stamp, the folder is an older copy.
//
// The node's replicas then abstain from elections, because their votes could elect a leader that lacks acknowledged entries. Each votes
// again when it has caught up with a leader that the others elected.

const (
	stampEvery = time.Second
	keptRuns   = 16
)

// lineage is the stamps that a folder has had, in ms since 1970. They rise even if the clock does not.
type lineage struct {
	Since int64       `json:"since,omitempty"` // nothing is known of stamps up to this one
	Runs  []runStamps `json:"runs,omitempty"`  // the oldest first
}

// runStamps is the first and the last stamp of one run of the node.
type runStamps struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
}

func (l lineage) newest() int64 {
	if len(l.Runs) == 0 {
		return l.Since
	}
	return l.Runs[len(l.Runs)-1].To
}

// has says whether a stamp may be one of the folder's.
func (l lineage) has(stamp int64) bool {
	return stamp <= l.Since || slices.ContainsFunc(l.Runs, func(r runStamps) bool { return r.From <= stamp && stamp <= r.To })
}

// mayHave is has for a lineage that another node sent a moment ago. That node may have written newer stamps since.
func (l lineage) mayHave(stamp int64) bool { return l.has(stamp) || stamp > l.newest() }

// with returns the lineage with one more stamp, which begins a run or continues the last.
func (l lineage) with(now int64, begins bool) lineage {
	stamp := max(now, l.newest()+1)
	runs := slices.Clone(l.Runs)
	if begins || len(runs) == 0 {
		runs = append(runs, runStamps{From: stamp})
	}
	runs[len(runs)-1].To = stamp
	if len(runs) > keptRuns {
		return lineage{Since: runs[1].From, Runs: runs[1:]}
	}
	return lineage{l.Since, runs}
}

// owning returns the lineage extended to cover a stamp that it lacks, so that one rollback is reported once. before is the last stamp
// before the gap, which is about when the copy was made, or 0.
func (l lineage) owning(stamp int64) (_ lineage, before int64) {
	runs := slices.Clone(l.Runs)
	end := stamp
	next := slices.IndexFunc(runs, func(r runStamps) bool { return r.From > stamp })
	if next < 0 {
		next = len(runs)
	} else {
		end = runs[next].From
	}
	if next == 0 {
		return lineage{end, runs}, l.Since
	}
	before = runs[next-1].To
	runs[next-1].To = end
	return lineage{l.Since, runs}, before
}

// witnessed is the newest stamp that each other node has shown, by its id.
type witnessed struct {
	mu sync.Mutex
	of map[string]int64
}

func (w *witnessed) get(node string) int64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.of[node]
}

func (w *witnessed) all() map[string]int64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return maps.Clone(w.of)
}

// note records the newest stamp of a node. It returns false, and keeps the earlier stamp as evidence, if the node's lineage lacks that.
func (w *witnessed) note(node string, l lineage) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !l.mayHave(w.of[node]) {
		return false
	}
	w.of[node] = max(w.of[node], l.newest())
	return true
}

// stampFolder writes a new stamp. Only one that is on the disk is ever shown to others.
func (me *identity) stampFolder() error {
	return me.record.updateIfDurable(func(r *record) {
		r.Lineage = r.Lineage.with(time.Now().UnixMilli(), !r.stamped)
		r.Witnessed = me.witnessed.all()
		r.stamped = true
	})
}

// keepRecord stamps the folder if any log has moved. stampedAt is the sum of all terms and applied indexes at the last stamp, and the
// result is the same for the next call.
func (me *identity) keepRecord(stampedAt uint64) uint64 {
	if !me.node.marker.InCluster() {
		return stampedAt
	}
	var now uint64
	for _, g := range me.node.replicasOf(rpc.AllGroups[:]) {
		now += g.Term() + g.Applied()
	}
	if now != stampedAt && me.stampFolder() == nil {
		return now
	}
	me.node.SaveWitnessed()
	return stampedAt
}

// SaveWitnessed writes down the stamps that the other nodes have shown. A stopping node calls it last.
func (n *Member) SaveWitnessed() {
	if me := &n.identity; n.marker.InCluster() {
		_ = me.record.update(func(r *record) { r.Witnessed = me.witnessed.all() }) // the next time, if the disk is full
	}
}

// detectRollback checks that this folder has the stamp which another node has seen of it.
func (me *identity) detectRollback(witness nodeCard) {
	if me.record.read().Lineage.has(witness.Witnessed) {
		return
	}
	var alarm string
	err := me.record.update(func(r *record) {
		// Checked again under the record's lock, since several witnesses may call at once.
		if r.Lineage.has(witness.Witnessed) {
			return
		}
		// Voting stops before the record is written, and whether or not that succeeds.
		for id := range me.abstaining {
			me.abstaining[id].Store(true)
		}
		var before int64
		r.Lineage, before = r.Lineage.owning(witness.Witnessed)
		alarm = fmt.Sprintf("the data folder was rolled back to an older copy%s: %s has heard from this node at %s. Writes that it had confirmed may be lost",
			ofWhen(before), witness.Name, timeOfStamp(witness.Witnessed))
		r.Behind = true
		r.raise("rolled back", alarm)
	})
	if alarm != "" {
		me.node.cfg.Logger.Error(alarm + "; the node does not vote until it has caught up with the others")
	}
	me.node.logUnrecorded(err)
}

func timeOfStamp(stamp int64) string { return time.UnixMilli(stamp).UTC().Format(time.RFC3339) }

func ofWhen(stamp int64) string {
	if stamp == 0 {
		return ""
	}
	return ", of " + timeOfStamp(stamp)
}

// rejoinElections lets each replica that abstains vote again once it has all that its group has committed.
func (me *identity) rejoinElections() {
	n := me.node
	if !me.record.read().Behind {
		return
	}
	ctx, cancel := context.WithTimeout(n.running, probeTimeout)
	defer cancel()
	err := rpc.ForGroups(rpc.AllGroups[:], func(_ int, id groupID) error {
		if g := n.host.Replica(id); g != nil && me.abstaining[id].Load() {
			// A read index succeeds only under an elected leader, and once this replica has applied all that is committed.
			if err := g.ReadIndex(ctx); err != nil {
				return err
			}
		}
		me.abstaining[id].Store(false)
		return nil
	})
	if err == nil {
		n.cfg.Logger.Info("the node has caught up with the others, and votes again")
		n.logUnrecorded(me.record.update(func(r *record) { r.Behind = me.abstainsAnywhere() }))
	}
}

// Abstains says whether the node's replica of a group must stay out of elections (replica.Config.Abstains).
func (n *Member) Abstains(id groupID) bool { return n.identity.abstaining[id].Load() }

func (me *identity) abstainsAnywhere() bool {
	return slices.ContainsFunc(rpc.AllGroups[:], func(id groupID) bool { return me.abstaining[id].Load() })
}
