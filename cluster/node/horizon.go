package node

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Horizon has the horizon of each shard of a base (storage/marks.go), by group.
type Horizon [schema.Groups]int64

// NotAfter returns a horizon that has seen nothing after an instant, in ms.
func (h Horizon) NotAfter(ms int64) Horizon {
	for id := range h {
		h[id] = min(h[id], change.HorizonAt(ms+1))
	}
	return h
}

// horizonOf returns the horizon of the group's shard of a base.
func (g *dataGroup) horizonOf(base schema.BaseID) int64 {
	if s := g.sm.Shard(base); s != nil {
		return s.Horizon()
	}
	return 1
}

// ReadHorizon returns a horizon that has seen all merges and erasures which were acknowledged before.
func ReadHorizon(ctx context.Context, n *Node, sch *schema.Schema) (Horizon, error) {
	found, err := readMarks(ctx, n, groupsOfBase(sch), sch, marksRequest{}, consistency.Demand{})
	return found.Horizon, err
}

// maxHorizonAge bounds the lag of a replica that RecentHorizon reads.
const maxHorizonAge = time.Second

// RecentHorizon is ReadHorizon for small writes, which must neither call every leader nor fail for a group that they do not need. It reads
// this node's replicas. These have each acknowledged erasure, and catch up whenever the catalog shows that a merge has ended. A horizon
// that lags all the same is safe: the write then counts as concurrent with what it has not seen.
func RecentHorizon(ctx context.Context, n *Node, sch *schema.Schema) (h Horizon) {
	merges := n.cat.EndedMerges()
	demand := consistency.Demand{Level: consistency.Bounded, MaxAge: maxHorizonAge}
	now := n.cfg.Elapsed()
	isConfirmed := func(g *dataGroup) bool {
		return n.confirmed.merges[g.id].Load() == merges && n.confirmed.satisfies(g.id, g.Group, nil, &demand, now)
	}
	var unconfirmed []groupID
	hasExpired := false
	for _, id := range groupsOfBase(sch) {
		if g := n.local(id); g != nil && (n.network == nil || isConfirmed(g)) {
			h[id] = g.horizonOf(sch.Base)
		} else {
			hasExpired = hasExpired || g != nil
			unconfirmed = append(unconfirmed, id)
		}
	}
	if unconfirmed == nil {
		return h
	}
	// Reads of single contacts confirm the replicas at different times. They are renewed together, or nearly every write would find
	// one that has just expired.
	asked := unconfirmed
	if hasExpired {
		asked = groupsOfBase(sch)
	}
	ctx, cancel := context.WithTimeout(ctx, localCatchUpWait)
	defer cancel()
	demand.MaxAge = -1 // no earlier read index will do
	found, err := readMarks(ctx, n, asked, sch, marksRequest{}, demand)
	for _, id := range unconfirmed {
		if err != nil {
			h[id] = estimatedHorizon(n, id, sch)
			continue
		}
		h[id] = found.Horizon[id]
		n.confirmed.merges[id].Store(merges)
	}
	return h
}

// maxCommitDelay is taken to bound the time from the stamp of a command to its effect, with the skew of the clocks.
const maxCommitDelay = 10 * time.Second

// estimatedHorizon returns the horizon of a group that does not answer.
func estimatedHorizon(n *Node, id groupID, sch *schema.Schema) int64 {
	horizon := change.HorizonAt(n.Clock(sch) - maxCommitDelay.Milliseconds())
	if g := n.local(id); g != nil {
		return max(horizon, g.horizonOf(sch.Base))
	}
	return horizon
}

// MarksSince returns those of some ids that have got any of some marks since a horizon, with these marks.
func MarksSince(ctx context.Context, n *Node, sch *schema.Schema, since Horizon, ids []string, among change.Mark) (map[string]change.Mark, error) {
	if since == (Horizon{}) || len(ids) == 0 {
		return nil, nil
	}
	now, err := ReadHorizon(ctx, n, sch)
	if err != nil || now == since {
		return nil, err
	}
	found, err := readMarks(ctx, n, groupsOfContacts(ids, sch), sch, marksRequest{since, ids, among}, consistency.Demand{})
	return found.Marks, err
}

type marksRequest struct {
	Since Horizon
	IDs   []string
	Among change.Mark
}

// foundMarks has at least the marks before its horizon.
type foundMarks struct {
	Horizon Horizon
	Marks   map[string]change.Mark
}

var marksInspection = inspection[marksRequest, foundMarks]{"marks", marksHere}

func marksHere(_ context.Context, in inspected, q marksRequest) (foundMarks, error) {
	found := foundMarks{Marks: map[string]change.Mark{}}
	for _, g := range in.groups {
		found.Horizon[g.id] = g.horizonOf(in.schema.Base)
	}
	// The latches are released between pages, so that writes go on.
	const idsPerLatch = 4096
	for ids := range slices.Chunk(q.IDs, idsPerLatch) {
		err := in.eachID(ids, func(i int, view *storage.View) {
			id := []byte(ids[i])
			if marks := view.MarksSince(q.Since[groupOfContact(id, in.schema)], id, q.Among); marks != 0 {
				found.Marks[ids[i]] = marks
			}
		})
		if err != nil {
			return found, err
		}
	}
	return found, nil
}

func readMarks(ctx context.Context, n *Node, groups []groupID, sch *schema.Schema, q marksRequest, demand consistency.Demand) (foundMarks, error) {
	fragments, err := marksInspection.read(internalRead(ctx, demand), n, groups, sch, q)
	all := foundMarks{Marks: map[string]change.Mark{}}
	for _, found := range fragments {
		maps.Copy(all.Marks, found.Marks)
		for id, horizon := range found.Horizon {
			all.Horizon[id] = max(all.Horizon[id], horizon)
		}
	}
	return all, err
}

// internalRead returns the context of a read that serves a write. It is never shed, and never has its statement bound again.
func internalRead(ctx context.Context, demand consistency.Demand) context.Context {
	ctx, _ = consistency.With(ctx, demand)
	ctx = context.WithValue(ctx, inspectionPlaceKey{}, nil)
	return context.WithValue(ctx, clockCheckKey{}, nil)
}
