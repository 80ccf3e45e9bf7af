package node

import (
	"fmt"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/schema"
)

// A node has three clocks. Wall is the machine's. Clock is that of statements, which must not be before any write that they read.
// retentionClock decides which events KEEP deletes, and must not follow a wall clock that leaps ahead.

// Wall returns the wall clock in ms.
func (n *Node) Wall() int64 { return n.cfg.Clock() }

// Clock returns the clock for a statement over a base, in ms. It is the wall clock, or the newest stamp of the base's groups if that
// is a little later (replica.Now), so that a window which ends now has all earlier writes. Of the groups that this node does not hold
// it knows only the stamps that reads have returned: see clock_skew.go.
func (n *Node) Clock(sch *schema.Schema) int64 { return n.clockOf(groupsOfBase(sch)) }

func (n *Node) clockOf(groups []groupID) int64 {
	wall := n.cfg.Clock()
	now := wall
	for _, id := range groups {
		now = max(now, replica.Now(wall, n.stamps[id].Load()))
		if g := n.local(id); g != nil {
			now = max(now, replica.Now(wall, g.LastStamp()))
		}
	}
	return now
}

// clockSetbacks remembers that the groups' stamps had run ahead and were set back, for Notes.
type clockSetbacks struct {
	mu       sync.Mutex
	from, to int64 // the last one, ms; 0 if there was none
}

// clockSetBack is replica.Config.ClockSetBack. All groups had the same wrong clock, so only the first call within an hour is logged.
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

// noteFor is how long Notes mentions a setback, after the wall clock has passed the latest wrong stamp.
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

// retentionClock is the clock by which events expire under KEEP. Expired events are gone for good, so it does not leap with the wall
// clock. It advances with elapsed time, and is never ahead of the wall clock. Once the wall clock has been ahead of it for
// trustClockAfter, as after a long stop, it catches up at followSpeed: a day in an hour.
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
	// A wall clock that is level or behind can expire nothing too early, so it is taken as it is.
	if wall <= k.at+time.Second.Milliseconds() {
		k.at, k.behind = wall, 0
		return k.at
	}
	// Only the time since the wall clock has been trusted counts for catching up.
	before := k.behind
	k.behind += passed
	if k.behind > trustClockAfter {
		believed := k.behind - max(before, trustClockAfter)
		k.at = min(wall, k.at+(followSpeed*believed).Milliseconds())
	}
	return k.at
}
