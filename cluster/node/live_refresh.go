package node

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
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
	ls.renewing.Lock()
	defer ls.renewing.Unlock()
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

type liveSegment struct {
	base schema.BaseID
	id   schema.SegmentID
}

// refresh renews the boundaries that are due, given when each was renewed last, and returns when each is now. They are due at
// multiples of REFRESH, and earlier if transitions wait for them.
func (u *maintenance) refresh(before map[liveSegment]renewal) map[liveSegment]renewal {
	renewed := map[liveSegment]renewal{}
	for _, sch := range u.live.of(u.n.cat) {
		if !u.n.live.maintainsLive(sch) {
			continue
		}
		_ = u.n.live.correct(u.ctx, sch) // the next round tries again
		now := u.n.Clock(sch)
		began := u.n.cfg.Elapsed()
		waiting := u.n.live.unconfirmed(u.ctx, sch)
		var tried []liveSegment
		var relative []*schema.Segment
		err := u.n.live.renewBoundaries(u.ctx, sch, func(seg *schema.Segment) bool {
			relative = append(relative, seg)
			key := liveSegment{sch.Base, seg.ID}
			last := cmp.Or(before[key], renewal{at: seg.Created})
			intervalPassed := now/seg.Refresh != last.at/seg.Refresh
			mayRenewEarly := !last.failed && began >= last.rested
			due := intervalPassed || u.n.live.stalls.RetriesRefresh(sch, seg.ID, now) || mayRenewEarly && waiting(seg.ID)
			renewed[key] = last
			if due {
				tried = append(tried, key)
			}
			return due
		})
		// The longer this refresh took, the longer the rest before an early one.
		ended := u.n.cfg.Elapsed()
		for _, key := range tried {
			renewed[key] = renewal{now, err != nil, ended + restPerRefresh*(ended-began)}
		}
		u.n.live.stalls.NoteRefreshed(sch.Base, now, relative)
	}
	return renewed
}
