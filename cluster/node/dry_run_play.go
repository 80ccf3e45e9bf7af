package node

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/incremental"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// The steps of a dry run (dry_run.go) are applied in one group after the other. The group's leader copies its shard, applies to the
// copy what the log would have brought, and discards it. So the counts come from the same code as real transitions.

const dryRunCall groupCall[dryRunRequest, dryRunResult] = "play-rehearsal"

// dryRunRequest is the steps of a dry run as one group gets them.
type dryRunRequest struct {
	From        schemaRef
	Definitions uint64 // the hash of those from which the updates begin
	Cause       transition.Cause
	Acts        []dryRunAction
}

// dryRunAction is a dryRunStep for one group: an Update of the live segments with the history that it Reaches back to, a Change, or a
// KeepInstants (Staying).
type dryRunAction struct {
	Update  [][]byte
	Reaches []incremental.Reach
	Change  []byte
	Staying replacement
}

type dryRunResult struct {
	Moved       live.Moved
	Unconfirmed []schema.SegmentID
	Overtaken   bool // the shard has another schema or other definitions, and nothing was applied
}

// Foreseen is what the operation of a dry run would do to live segments.
type Foreseen struct {
	Moved live.Moved
	// Uncounted has the segments whose transitions depend on boundaries that only the changed shards could give.
	Uncounted map[schema.SegmentID]bool
}

const (
	// maxDryRunBytes is what one group's part of a dry run may take. It must fit into one message between nodes.
	maxDryRunBytes = 240 << 20
	// dryRunAttempts bounds the attempts at a group whose live segments change meanwhile, as by a refresh.
	dryRunAttempts = 3
)

// Moved returns the transitions that all recorded steps would cause as one operation. It refuses a schema under which live segments
// could not be evaluated.
func (r *Rehearsal) Moved(ctx context.Context, cause transition.Cause) (Foreseen, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.recordFork()
	all := Foreseen{live.Moved{}, map[schema.SegmentID]bool{}}
	if len(r.steps) == 0 || !live.Any(r.now()) {
		return all, nil
	}
	// The updates are differences from the definitions that the groups have, so those are brought up to date first.
	if _, err := syncLiveCall.Call(ctx, r.n.router, refOf(r.real)); err != nil {
		return all, err
	}
	s := &dryRunScript{Rehearsal: r}
	// There is nothing to count. Drafting the updates still finds what a real run would refuse.
	if !r.counts || !live.Any(r.real) {
		return all, s.follow(ctx, groupsOfBase(r.real)[0])
	}
	// One group at a time, so that only one copy of a shard is in memory.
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

// dryRunScript is the steps of a dry run, with the updates of live segments that follow from its schemas.
type dryRunScript struct {
	*Rehearsal
	drafted     bool
	first, last *live.Definitions
	updates     map[int]dryRunAction // by the index of the step
}

// follow drafts the updates that lead from a group's current definitions through all steps, unless it has them already.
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
		s.updates[i] = dryRunAction{Update: s.n.live.cache.NewUpdate(s.last, next, sc.schema).AllCommands(), Reaches: next.Reaches(src.Clock)}
		s.last = next
	}
	return nil
}

// runIn applies the steps in one group. place is the group's index among those of the base.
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
		// If the definitions have changed since follow, the group refuses, and the updates are drafted again.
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

// markUncounted adds the segments whose counts would be wrong. Those that rank or compare contacts read the real shards, which lack
// any static segment that the dry run has filled. All that use such a segment are wrong too.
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
		for seg := range sch.Definitions() {
			if !some[seg.ID] && slices.ContainsFunc(seg.Uses, func(id schema.SegmentID) bool { return some[id] }) {
				some[seg.ID], grown = true, true
			}
		}
	}
}

// dryRunHere applies a dry run to a copy of a shard that this node leads.
func (ls *liveSegments) dryRunHere(ctx context.Context, g *dataGroup, p dryRunRequest) (done dryRunResult, _ error) {
	data, err := g.currentShard(ctx, p.From.Base)
	original := g.sm.Live(p.From.Base)
	if err != nil || data == nil || original == nil {
		return dryRunResult{Overtaken: true}, err
	}
	account, release := ls.node.NewAccount()
	defer release()
	// Rows take more memory in a shard than in a change, and as much again in the cache of events.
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
	// The copy is checked, not the original, which may change at any time.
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

// shardCopy is the throw-away shard of a dry run.
type shardCopy struct {
	original, shard *live.Shard
	data            *engine.Shard
	op              live.Operation
	stamp           int64
}

// perform applies one action to the copy.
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

// update takes the history that the new definitions need from the real feed.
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
