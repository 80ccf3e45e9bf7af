package node

import (
	"context"
	"math"
	"slices"

	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/live/history"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/engine/incremental"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// A live segment may refer to the history of another, as in ENTERED x WITHIN 30d. How far back it looks is its reach. The feeds have
// that history, but are not replicated state, and each replica may have dropped another part. So before such a definition takes effect,
// the group's leader reads its feed and proposes the history as commands. This is called seeding.

// seedCall brings a group's shard the history that definitions are about to need.
const seedCall groupCall[seedRequest, none] = "seed-history"

// seedableCall answers from which instant on a group has or can get the history of each reach.
const seedableCall groupCall[seedRequest, []int64] = "seedable"

type seedRequest struct {
	Base    schema.BaseID
	Reaches []incremental.Reach
}

func seedHere(ctx context.Context, g *dataGroup, req seedRequest) (none, error) {
	if err := g.ReadIndex(ctx); err != nil {
		return none{}, err
	}
	s := g.sm.Live(req.Base)
	for _, reach := range req.Reaches {
		if s == nil || !s.Lacks(reach) {
			continue
		}
		// The feed is read only once the shard keeps the history itself, so that nothing falls between the two.
		if _, err := settle(g.Propose(ctx, fsm.LiveProposal(req.Base, live.AwaitHistory(reach.Segment)))); err != nil {
			return none{}, err
		}
		commands, err := s.Seed(ctx, reach)
		for i := 0; i < len(commands) && err == nil; i++ {
			_, err = settle(g.Propose(ctx, fsm.LiveProposal(req.Base, commands[i])))
		}
		if err != nil {
			return none{}, err
		}
	}
	return none{}, nil
}

// checkReaches refuses definitions that need more of a segment's history than those before, if that is no longer kept.
func (ls *liveSegments) checkReaches(ctx context.Context, sch *schema.Schema, before, next *live.Definitions) error {
	clock := ls.node.Clock(sch)
	had := before.Reaches(clock)
	// What the old definitions reached is in the shards already.
	req := seedRequest{sch.Base, slices.DeleteFunc(next.Reaches(clock), func(r incremental.Reach) bool {
		return slices.ContainsFunc(had, func(h incremental.Reach) bool {
			return h.Segment == r.Segment && h.From <= r.From && h.WholeFrom <= r.WholeFrom
		})
	})}
	if len(req.Reaches) == 0 {
		return nil
	}
	since := make([][]int64, sch.Options.Spread)
	err := forGroups(groupsOfBase(sch), func(i int, id groupID) (err error) {
		since[i], err = seedableCall.Call(ctx, ls.node.router, id, req)
		return err
	})
	for k := 0; k < len(req.Reaches) && err == nil; k++ {
		r := req.Reaches[k]
		kept := int64(math.MinInt64)
		// The history is complete only from the latest instant that any group names.
		for _, of := range since {
			kept = max(kept, of[k])
		}
		x := &plan.History{Fn: r.Fn, Segment: r.Segment, From: r.From, To: clock}
		if seg := segmentOf(x, sch); history.Lacks(x, seg, kept) {
			err = history.Dropped(x, seg, kept, clock)
		}
	}
	return err
}

func seedableHere(ctx context.Context, g *dataGroup, req seedRequest) ([]int64, error) {
	if err := g.ReadIndex(ctx); err != nil {
		return nil, err
	}
	since := slices.Repeat([]int64{math.MinInt64}, len(req.Reaches))
	for i, reach := range req.Reaches {
		if s := g.sm.Live(req.Base); s != nil && s.Lacks(reach) {
			since[i] = s.Feed().CompleteSince(reach.Segment)
		}
	}
	return since, nil
}
