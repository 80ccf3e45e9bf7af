package node

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/incremental"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A rehearsal is played in one group after the other. The group's leader copies its shard, applies to the copy what the log would
// have brought, and drops it. So the numbers come from the code that derives the real transitions.

const dryRunCall groupCall[dryRunRequest, dryRunResult] = "play-rehearsal"

// dryRunRequest is the scenes of a rehearsal as one group gets them.
type dryRunRequest struct {
	From        schemaRef
	Definitions uint64 // the hash of those from which the updates begin
	Cause       transition.Cause
	Acts        []dryRunAction
}

// dryRunAction is one of an update with the history that it needs, a change, and the keeping of instants.
type dryRunAction struct {
	Update  [][]byte
	Reaches []incremental.Reach
	Change  []byte
	Staying replacement
}

type dryRunResult struct {
	Moved       live.Moved
	Unconfirmed []schema.SegmentID
	Overtaken   bool // the shard has another schema or other definitions, and nothing was played
}

// Foreseen is what a rehearsed operation would do to live segments.
type Foreseen struct {
	Moved live.Moved
	// Uncounted has the segments whose transitions depend on boundaries that only the changed shards could give.
	Uncounted map[schema.SegmentID]bool
}

const (
	// maxDryRunBytes is what one group's part of a rehearsal may take. It must fit into one message between nodes.
	maxDryRunBytes = 240 << 20
	// dryRunAttempts is how often a group is asked whose boundaries are renewed just then.
	dryRunAttempts = 3
)

// Moved refuses what live segments could not be evaluated under, and returns the transitions of all that was rehearsed as one operation.
func (r *Rehearsal) Moved(ctx context.Context, cause transition.Cause) (Foreseen, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.recordFork()
	all := Foreseen{live.Moved{}, map[schema.SegmentID]bool{}}
	if len(r.steps) == 0 || !live.Any(r.now()) {
		return all, nil
	}
	if _, err := syncLiveCall.Call(ctx, r.n.router, refOf(r.real)); err != nil {
		return all, err
	}
	s := &dryRunScript{Rehearsal: r}
	if !r.counts || !live.Any(r.real) {
		return all, s.follow(ctx, groupsOfBase(r.real)[0])
	}
	if err := r.n.needVersion(catalog.VersionOfCauses); err != nil {
		return all, err
	}
	for place, id := range groupsOfBase(r.real) {
		done, err := s.runIn(ctx, place, id, cause)
		if err != nil {
			return all, err
		}
		all.Moved.Add(done.Moved)
		for _, segment := range done.Unconfirmed {
			all.Uncounted[segment] = true
		}
	}
	s.markUncounted(all.Uncounted)
	return all, nil
}

// dryRunScript is the scenes of a rehearsal with their updates of live segments.
type dryRunScript struct {
	*Rehearsal
	drafted     bool
	first, last *live.Definitions
	updates     map[int]dryRunAction // by scene
}

// follow makes the updates for the definitions that a group has, unless it has done so.
func (s *dryRunScript) follow(ctx context.Context, id groupID) error {
	st, err := s.n.live.liveStateOf(ctx, id, s.real.Base, s.first)
	if err != nil || s.drafted && st.definitions == s.first {
		return err
	}
	s.drafted = true
	s.first = st.definitions
	s.last = st.definitions
	s.updates = map[int]dryRunAction{}
	for i, sc := range s.steps {
		if sc.schema == nil || !live.Any(sc.schema) {
			continue
		}
		src := s.n.live.liveSource(ctx, sc.schema)
		src.Tables = sc.tables
		next, err := s.n.live.cache.Draft(src, s.last)
		if err != nil {
			return err
		}
		s.updates[i] = dryRunAction{Update: live.Update(s.last, next, sc.schema), Reaches: next.Reaches(src.Clock)}
		s.last = next
	}
	return nil
}

// runIn plays the scenes in the group at a place among those of the base.
func (s *dryRunScript) runIn(ctx context.Context, place int, id groupID, cause transition.Cause) (dryRunResult, error) {
	for range dryRunAttempts {
		if err := s.follow(ctx, id); err != nil {
			return dryRunResult{}, err
		}
		p := dryRunRequest{From: refOf(s.real), Definitions: s.first.Hash(), Cause: cause}
		for i, sc := range s.steps {
			a := s.updates[i]
			a.Staying = sc.staying
			if sc.changes != nil {
				a.Change = sc.changes[place]
			}
			p.Acts = append(p.Acts, a)
		}
		if p.bytes() > maxDryRunBytes {
			return dryRunResult{}, diag.New(diag.Limit, diag.Span{}, "a dry run takes at most %d MiB of rows for each group of the base", maxDryRunBytes>>20).
				WithHint("try it with a part of the rows")
		}
		if done, err := dryRunCall.Call(ctx, s.n.router, id, p); err != nil || !done.Overtaken {
			return done, err
		}
	}
	return dryRunResult{}, ErrRehearsalOvertaken
}

func (p *dryRunRequest) bytes() (n int64) {
	for _, a := range p.Acts {
		n += int64(len(a.Change))
		for _, piece := range a.Update {
			n += int64(len(piece))
		}
	}
	return n
}

// markUncounted adds the segments that compare contacts by a static segment which no real shard has, and all that use a doubtful one.
func (s *dryRunScript) markUncounted(uncounted map[schema.SegmentID]bool) {
	sch := s.now()
	created := map[schema.SegmentID]bool{}
	for i := range sch.Segments {
		if seg := &sch.Segments[i]; seg.Static() && !s.real.HidesMembers(seg.Attr) {
			created[seg.ID] = true
		}
	}
	addDependents(sch, created)
	for _, seg := range s.last.Relative() {
		uncounted[seg.ID] = uncounted[seg.ID] || created[seg.ID]
	}
	addDependents(sch, uncounted)
}

// addDependents adds to some segments those that refer to them, also by way of others.
func addDependents(sch *schema.Schema, some map[schema.SegmentID]bool) {
	for grown := true; grown; {
		grown = false
		for i := range sch.Segments {
			if seg := &sch.Segments[i]; !some[seg.ID] && slices.ContainsFunc(seg.Uses, func(id schema.SegmentID) bool { return some[id] }) {
				some[seg.ID], grown = true, true
			}
		}
	}
}

// dryRunHere plays a rehearsal on a copy of a shard that this node leads.
func (ls *liveSegments) dryRunHere(ctx context.Context, g *dataGroup, p dryRunRequest) (done dryRunResult, _ error) {
	data, err := g.currentShard(ctx, p.From.Base)
	original := g.sm.Live(p.From.Base)
	if err != nil || data == nil || original == nil {
		return dryRunResult{Overtaken: true}, err
	}
	account, release := ls.node.NewAccount()
	defer release()
	// Rows take more room in a shard than in a change, and as much again in the cache of events.
	if need := data.Totals().Bytes + original.Bytes() + 4*p.bytes(); account != nil && account.Reserve(need) != nil {
		return done, diag.New(diag.Unavailable, diag.Span{}, "a dry run works on a copy of one shard at a time, which needs %d MiB, and the server does not have that free", max(1, need>>20)).
			WithHint("try it when fewer large statements run, or give the server more memory (serve --memory)").Because(diag.Busy)
	}
	st := shardCopy{original: original, op: live.Operation{ID: 1, Cause: p.Cause}, stamp: replica.Now(ls.node.cfg.Clock(), g.LastStamp())}
	st.shard, st.data, err = original.Copy()
	if err != nil {
		return done, err
	}
	defer st.data.Close()
	defer func() { _ = st.shard.Close(false) }() // its feed has no files
	if st.data.SchemaVersion() != p.From.Version || st.shard.Definitions().Hash() != p.Definitions {
		return dryRunResult{Overtaken: true}, nil
	}
	err = engine.Guarded(func() error {
		for i := range p.Acts {
			if err := st.perform(ctx, &p.Acts[i]); err != nil {
				return err
			}
		}
		done.Moved = st.shard.End(st.op.ID, st.stamp)
		done.Unconfirmed = st.shard.Pending().Unconfirmed
		return nil
	})
	return done, err
}

// shardCopy is that on which a rehearsal is played.
type shardCopy struct {
	original, shard *live.Shard
	data            *engine.Shard
	op              live.Operation
	stamp           int64
}

func (st *shardCopy) perform(ctx context.Context, a *dryRunAction) error {
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case a.Update != nil:
		return st.update(ctx, a)
	case a.Change != nil:
		ch, err := change.Decode(a.Change)
		if err != nil {
			return err
		}
		return st.write(ch)
	}
	for chunk := 0; a.Staying != (replacement{}) && chunk < st.data.OwnView().Chunks(); chunk++ {
		if members := a.Staying.staying(st.data.OwnView(), chunk); members != nil {
			if err := st.write(&change.Change{Parts: []change.Part{members}}); err != nil {
				return err
			}
		}
	}
	return nil
}

func (st *shardCopy) write(ch *change.Change) error {
	if _, err := st.shard.ApplyUnder(st.op, ch, st.stamp); err != nil {
		return diag.New(diag.Invalid, diag.Span{}, "the rows cannot be taken: %v", err)
	}
	return nil
}

// update takes the history that the new definitions ask for from the real feed.
func (st *shardCopy) update(ctx context.Context, a *dryRunAction) error {
	var commands [][]byte
	for _, reach := range a.Reaches {
		if !st.shard.Lacks(reach) {
			continue
		}
		seeds, err := st.original.Seed(ctx, reach)
		if err != nil {
			return err
		}
		commands = append(append(commands, live.AwaitHistory(reach.Segment)), seeds...)
	}
	for _, piece := range a.Update {
		commands = append(commands, live.Under(st.op, piece))
	}
	for _, cmd := range commands {
		if _, err := st.shard.Command(cmd, st.stamp); err != nil {
			return err
		}
	}
	return nil
}
