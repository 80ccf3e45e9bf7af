package replica

import (
	"time"

	"github.com/musterdb/muster/cluster/replica/command"
)

// maxAhead is how far the newest stamp of a group may lie ahead of the wall clock and still count as now.
const maxAhead = 5 * time.Minute

// earliestPlausible is 2026-01-01, in ms. A wall clock that shows an earlier time is wrong, as that of a machine without a
// battery is after a boot.
const earliestPlausible = 1_767_225_600_000

// Now returns what time it is for a group whose newest stamp is known, in ms: the wall clock, or the newest stamp if that
// is later, so that a clock that steps back a little hides no write. A stamp that is farther ahead comes from a clock that
// was wrong, and does not count: windows would be wrong until time has caught up with it.
func Now(wall, newest int64) int64 {
	if newest <= wall || newest-wall > maxAhead.Milliseconds() && wall >= earliestPlausible {
		return wall
	}
	return newest
}

// stampNow returns the stamp of the next entry. Where the newest one is too far ahead it writes a mark first, which sets the
// group's clock back. The caller holds proposeMu.
func (g *Group) stampNow(notBefore int64) (int64, error) {
	newest := max(g.lastStamp, g.fsm.published.Load())
	wall := g.cfg.Clock()
	now := max(Now(wall, newest), Now(wall, notBefore))
	g.lastStamp = now
	if now >= newest {
		return now, nil
	}
	// Stamps may fall only at a mark, so that all replicas set their clocks back at the same log index.
	data, err := (&command.Command{Kind: command.KindMark, Stamp: now, CommitIndex: g.raft.CommitIndex()}).Append(nil)
	if err != nil {
		return 0, err
	}
	g.dispatch(data, &Future{done: make(chan struct{})})
	if g.cfg.ClockSetBack != nil {
		g.cfg.ClockSetBack(newest, now)
	}
	return now, nil
}
