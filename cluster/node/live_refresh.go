package node

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/deadline"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/engine/incremental"
	"github.com/musterdb/muster/storage/schema"
)

// A refresh evaluates the ranks and other cross-contact parts of a live segment's condition anew, and sends the resulting boundaries
// (live_boundary.go) to all groups. The catalog's leader runs it at the segment's REFRESH interval. A transition that depends on an
// old boundary is unconfirmed: its shard holds it back until the next refresh, which is then run early.

// renewBoundaries refreshes the segments for which due is true. A segment whose refresh fails keeps its old boundaries. Each segment
// is an update of its own, because a group's writes wait while all segments of one update are evaluated.
func (ls *liveSegments) renewBoundaries(ctx context.Context, sch *schema.Schema, due func(*schema.Segment) bool) error {
	ls.renewing.Lock(sch.Base)
	defer ls.renewing.Unlock(sch.Base)
	// Boundaries belong to definitions, so the groups must have the current ones.
	if err := ls.syncLive(ctx, sch, nil); err != nil {
		return err
	}
	sch = ls.node.newest(sch)
	d, err := ls.definitionsOf(ctx, sch)
	if err != nil {
		return err
	}
	segments := slices.DeleteFunc(slices.Clone(d.Relative()), func(seg *schema.Segment) bool { return !due(seg) })
	send := func(command []byte) error {
		if len(segments) == 0 || d.Derivation() < incremental.DerivationOfCauses {
			return nil
		}
		return forGroups(groupsOfBase(sch), func(_ int, id groupID) error {
			_, err := ls.node.proposeOne(ctx, id, writeRequest{Base: sch.Base}, fsm.LiveProposal(sch.Base, command))
			return err
		})
	}
	note := func(segments []*schema.Segment, err error) error {
		for _, seg := range segments {
			ls.stalls.Note(ctx, sch, catalog.StalledRefresh, seg, err)
		}
		return err
	}
	// The round begins before any boundary is looked for, so that each group knows which of its writes they may lack.
	round := rand.Uint64() | 1
	if err := send(live.BeginRound(round)); err != nil {
		return note(segments, err)
	}
	var errs []error
	var renewed []*schema.Segment
	var ids []schema.SegmentID
	for i, seg := range segments {
		// A failed search concerns this segment only. A failed update concerns the groups, and so ends the round for all.
		r, err := d.Renew(seg, ls.liveSource(ctx, sch))
		if err != nil {
			errs = append(errs, note(segments[i:i+1], err))
		} else if err := ls.syncLive(ctx, sch, &r); err != nil {
			return firstError(append(errs, note(append(renewed, segments[i:]...), err)))
		} else {
			renewed = append(renewed, seg)
			ids = append(ids, seg.ID)
		}
	}
	// The end of the round releases the transitions that waited for these segments.
	return firstError(append(errs, note(renewed, send(live.EndRound(round, ids)))))
}

// unconfirmed returns a function that says whether transitions of a segment wait for new boundaries. Its first call reads that from
// the groups. A group that does not answer is ignored, since it could not take the boundaries either.
func (ls *liveSegments) unconfirmed(ctx context.Context, sch *schema.Schema) func(schema.SegmentID) bool {
	all := sync.OnceValue(func() []schema.SegmentID {
		of := make([][]schema.SegmentID, sch.Options.Spread)
		_ = forGroups(groupsOfBase(sch), func(i int, id groupID) (err error) {
			of[i], err = unconfirmedCall.CallOnce(ctx, ls.node.router, id, sch.Base)
			return err
		})
		return slices.Concat(of...)
	})
	return func(id schema.SegmentID) bool { return ls.node.HoldsTransitions(sch) && slices.Contains(all(), id) }
}

func unconfirmedHere(_ context.Context, g *dataGroup, base schema.BaseID) ([]schema.SegmentID, error) {
	if s := g.sm.Live(base); s != nil {
		return s.Pending().Unconfirmed, nil
	}
	return nil, nil
}

// renewal is when the boundaries of a segment were last looked for.
type renewal struct {
	at     int64 // ms
	failed bool
	rested time.Duration // by Config.Elapsed: from when on they are renewed early for transitions that wait
}

// restPerRefresh keeps early renewals to a twentieth of the time.
const restPerRefresh = 19

// renewals are those of the segments of one base.
type renewals struct {
	term uint64 // of the catalog's group: in between, another node has refreshed them
	of   map[schema.SegmentID]renewal
}

// refresh renews the boundaries that are due, and notes in renewed when it did.
func (u *maintenance) refresh(renewed map[schema.BaseID]renewals) {
	u.n.visitLiveBases(&u.n.due.refreshes, func(sch *schema.Schema) int64 {
		term := u.n.meta.Term()
		if renewed[sch.Base].term != term {
			delete(renewed, sch.Base)
		}
		after, next := u.refreshBase(sch, renewed[sch.Base].of)
		delete(renewed, sch.Base)
		if len(after) > 0 {
			renewed[sch.Base] = renewals{term, after}
		}
		return next
	})
}

// refreshBase renews the boundaries of a base that are due: at multiples of REFRESH, and earlier if transitions wait for them. It returns
// when each was last renewed, and when the base is due next.
func (u *maintenance) refreshBase(sch *schema.Schema, before map[schema.SegmentID]renewal) (after map[schema.SegmentID]renewal, next int64) {
	ls := &u.n.live
	uncorrected := ls.correct(u.ctx, sch)
	now := u.n.Clock(sch)
	began := u.n.cfg.Elapsed()
	waiting := ls.unconfirmed(u.ctx, sch)
	after = map[schema.SegmentID]renewal{}
	next = deadline.Never
	var tried []schema.SegmentID
	var relative []*schema.Segment
	err := ls.renewBoundaries(u.ctx, sch, func(seg *schema.Segment) bool {
		relative = append(relative, seg)
		next = min(next, (now/seg.Refresh+1)*seg.Refresh)
		last := cmp.Or(before[seg.ID], renewal{at: seg.Created})
		intervalPassed := now/seg.Refresh != last.at/seg.Refresh
		mayRenewEarly := !last.failed && began >= last.rested
		due := intervalPassed || ls.stalls.RetriesRefresh(sch, seg.ID, now) || mayRenewEarly && waiting(seg.ID)
		after[seg.ID] = last
		if due {
			tried = append(tried, seg.ID)
		}
		return due
	})
	// The longer this refresh took, the longer the rest before an early one.
	ended := u.n.cfg.Elapsed()
	for _, id := range tried {
		after[id] = renewal{now, err != nil, ended + restPerRefresh*(ended-began)}
	}
	ls.stalls.NoteRefreshed(sch.Base, now, next, relative)
	if err != nil || uncorrected != nil || len(ls.stalls.Recorded(sch)) > 0 {
		next = deadline.Now
	}
	return after, next
}
