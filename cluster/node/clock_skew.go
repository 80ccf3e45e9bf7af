package node

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/schema"
)

// A group's leader stamps writes by its own clock. If that is ahead of the coordinator's, a query whose window ends now would miss an
// event that was acknowledged. So every read returns the newest stamps of its groups, and Node.Clock is never before those. A
// statement whose clock turns out to be too early fails with ErrClockBehind, and is bound again with the later clock.

// ErrClockBehind ends a read under a ClockCheck before it has answered or changed anything. The statement is to be bound again.
var ErrClockBehind = errors.New("a group has a write that is later than the statement's clock")

// ClockCheck makes the reads of one statement compare its clock with the stamps of the groups. Each group is compared once: what is
// stamped afterwards was not acknowledged before the statement began.
type ClockCheck struct {
	clock    int64
	compared atomic.Uint32                   // a bit for each group
	place    atomic.Pointer[admission.Place] // that the statement keeps for its next query

	hasWritten *func() bool // nil until EndOnWrite; the pointer keeps the type comparable
}

// EndOnWrite ends the check once hasWritten returns true: a statement that has sent rows cannot be bound again. hasWritten may be called
// from any goroutine of a read.
func (c *ClockCheck) EndOnWrite(hasWritten func() bool) { c.hasWritten = &hasWritten }

// Close must be called at the end of the statement.
func (c *ClockCheck) Close() { c.place.Swap(nil).Leave() }

type clockCheckKey struct{}

// CheckClock returns the context for a statement over a base that is about to be bound, and can be bound again.
func (n *Node) CheckClock(ctx context.Context, check *ClockCheck, base string) context.Context {
	if n.network == nil {
		return ctx
	}
	sch, ok := n.cat.Base(base)
	if !ok {
		return ctx
	}
	check.clock = n.Clock(sch) // no later than the one that the statement will read
	return context.WithValue(ctx, clockCheckKey{}, check)
}

const stampsCall = "stamps"

var stampInspection = inspection[none, bool]{stampsCall, func(context.Context, inspected, none) (bool, error) { return true, nil }}

// SyncClock returns once Clock is not behind any acknowledged write to a base. It is for statements that cannot be bound again.
func (n *Node) SyncClock(ctx context.Context, sch *schema.Schema) (err error) {
	if n.network != nil {
		_, err = stampInspection.read(ctx, n, groupsOfBase(sch), sch, none{})
	}
	return err
}

// noteProgress records the log indexes and stamps that the fragments of a read have returned. It returns ErrClockBehind if a stamp is
// later than the statement's clock.
func (n *Node) noteProgress(ctx context.Context, fragments []progress) (err error) {
	if n.network == nil {
		return nil
	}
	check, _ := ctx.Value(clockCheckKey{}).(*ClockCheck)
	if check != nil && check.hasWritten != nil && (*check.hasWritten)() {
		check = nil
	}
	wall := n.cfg.Clock()
	noteIndex(ctx, metaGroup, visibleIndex(n.meta)) // the statement may be bound to more than SyncCatalog saw
	for _, p := range fragments {
		p.noteIndexes(ctx)
		for _, g := range p {
			n.noteStamp(g.Group, g.Stamp, wall)
			// Only a group's first stamp is compared, or a statement beside steady writes would be bound again for ever.
			bit := uint32(1) << g.Group
			firstStamp := check != nil && check.compared.Or(bit)&bit == 0
			if firstStamp && min(g.Stamp, replica.Now(wall, g.Stamp)) > check.clock {
				err = ErrClockBehind
			}
		}
	}
	return err
}

// noteStamp records the stamp of a group, unless a later one is known. A stamp that is too far ahead to count as now (replica.Now)
// is replaced by any other.
func (n *Node) noteStamp(id groupID, stamp, wall int64) {
	for {
		old := n.stamps[id].Load()
		if stamp == old || replica.Now(wall, stamp) < replica.Now(wall, old) {
			return
		}
		stored := n.stamps[id].CompareAndSwap(old, stamp)
		if stored {
			return
		}
	}
}

// withoutClockCheck is for a read that a statement causes, but that has a clock of its own.
func withoutClockCheck(ctx context.Context) context.Context {
	return context.WithValue(ctx, clockCheckKey{}, nil)
}
