package node

import (
	"fmt"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/schema"
)

// Wall returns the wall clock in ms.
func (n *Node) Wall() int64 { return n.cfg.Clock() }

// Clock returns the clock for a statement over a base: the wall clock, or the newest stamp of the groups that are read if
// that is a little later (replica.Now), so that a statement does not miss what was written before it. Of groups that others lead it
// knows only the stamps that it has met: see clock_skew.go.
func (n *Node) Clock(sch *schema.Schema) int64 {
	wall := n.cfg.Clock()
	now := wall
	for _, id := range groupsOfBase(sch) {
		now = max(now, replica.Now(wall, n.stamps[id].Load()))
		if g := n.local(id); g != nil {
			now = max(now, replica.Now(wall, g.LastStamp()))
		}
	}
	return now
}

// clockSetbacks remembers that the groups' clocks were set back, for those who ask whether the node is well.
type clockSetbacks struct {
	mu       sync.Mutex
	from, to int64 // the last one, ms; 0 if there was none
}

// clockSetBack is told by each group for itself; they all had the same wrong clock, so it is logged once.
func (n *Node) clockSetBack(from, to int64) {
	s := &n.setBack
	s.mu.Lock()
	known := s.to != 0 && to-s.to < time.Hour.Milliseconds() && to >= s.to
	s.from = max(from, s.from)
	s.to = to
	s.mu.Unlock()
	if !known {
		n.cfg.Logger.Warn("this machine's clock ran ahead and is back: times are its own again; events that were dated by it meanwhile lie in the future and count when their time comes",
			"newest_write", instant(from), "clock", instant(to), "ahead", time.Duration(from-to)*time.Millisecond)
	}
}

// noteFor is how long a node tells that its clock was set back, beyond the time until the last wrong instant is past.
const noteFor = 24 * time.Hour

// clockNote says what was wrong with the clock lately, or nothing.
func (n *Node) clockNote() string {
	s := &n.setBack
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.to == 0 || n.cfg.Clock() > s.from+noteFor.Milliseconds() {
		return ""
	}
	return fmt.Sprintf("the clock ran ahead to %s and was set back at %s; events that were dated by it meanwhile count when their time comes", instant(s.from), instant(s.to))
}

func instant(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339) }

// retentionClock is the clock by which events are past KEEP. What it forgets is gone for good, so it does not leap with the wall
// clock: it goes as fast as time passes, and never runs ahead of the wall clock. If that has been ahead of it for an hour
// (after a stop, or once a clock that was late is right) it follows, by a day in an hour.
type retentionClock struct {
	mu     sync.Mutex
	at     int64         // ms
	seen   time.Duration // elapsed time at the last look
	behind time.Duration // for how long the wall clock has been ahead
}

const (
	trustClockAfter = time.Hour
	followSpeed     = 24
)

// newestBefore returns the newest stamp from before this start, ms.
func (n *Node) newestBefore() int64 {
	newest := int64(0)
	for _, g := range n.replicas() {
		newest = max(newest, g.RecoveredStamp())
	}
	return newest
}

// newRetentionClock begins at the newest instant that is known from before this start, 0 if there was none.
func newRetentionClock(wall, newest int64, elapsed time.Duration) *retentionClock {
	if newest == 0 {
		newest = wall
	}
	return &retentionClock{at: min(wall, newest), seen: elapsed}
}

// now returns the instant up to which events may be past KEEP. elapsed is a clock that never goes back.
func (k *retentionClock) now(wall int64, elapsed time.Duration) int64 {
	k.mu.Lock()
	defer k.mu.Unlock()
	passed := elapsed - k.seen
	k.seen = elapsed
	k.at += passed.Milliseconds()
	if wall <= k.at+time.Second.Milliseconds() {
		k.at, k.behind = wall, 0
		return k.at
	}
	before := k.behind
	k.behind += passed
	if k.behind > trustClockAfter {
		believed := k.behind - max(before, trustClockAfter)
		k.at = min(wall, k.at+(followSpeed*believed).Milliseconds())
	}
	return k.at
}
