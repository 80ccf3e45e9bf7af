package node

import (
	"sync"
	"time"
)

// A batch of ten rows has a part for about eight groups, and each part costs an entry of a log and a sync, which is many times what
// its rows cost. So when many clients write at once, their small writes wait for each other and leave as one round, in which a
// group gets one entry (propose_round.go).
//
// The gatherer guesses how many writers there are from how many writes were in flight at once. A round leaves when that many have
// joined, so clients that each wait for their answer lose almost no time. If they do not come, it leaves after one and a half times
// what a write has lately taken, and the guess is corrected.

const (
	// minWriters is the number of writers from which they wait for each other. Fewer hardly meet in a group.
	minWriters = 4
	// maxWriteTime bounds what counts as the time of a write, and so the wait, on a slow disk or network.
	maxWriteTime = 32 * time.Millisecond

	// A write is small up to maxGatheredBytes. The limits of a round make its commands fit into one entry.
	maxGatheredBytes = 32 << 10
	maxRoundBytes    = 512 << 10
	maxRoundWrites   = 64
)

// gatherer forms rounds of small writes.
type gatherer struct {
	send func([]*smallWrite) // does not wait

	mu       sync.Mutex
	inFlight int           // writes between enter and leave
	writers  int           // the guess
	peak     int           // of inFlight since the open round began
	lastLeft time.Time     // when a write last left
	latency  time.Duration // moving average from a write's sending to its answer

	open  []*smallWrite
	bytes int64       // of open
	timer *time.Timer // sends open
}

// enter counts a write until leave, and says whether a round will send it. Else its caller does.
func (g *gatherer) enter(w *smallWrite) (gathered bool) {
	now := time.Now()
	g.mu.Lock()
	defer g.mu.Unlock()
	// After a pause the estimate is stale, and a lone writer must not wait for writers that have gone.
	if g.inFlight == 0 && now.Sub(g.lastLeft) > maxWriteTime {
		g.writers = 0
	}
	g.inFlight++
	g.peak = max(g.peak, g.inFlight)
	g.writers = max(g.writers, g.inFlight)
	if g.writers < minWriters {
		w.sent = now
		return false
	}

	g.open = append(g.open, w)
	g.bytes += w.bytes
	switch {
	case len(g.open) >= min(g.writers, maxRoundWrites) || g.bytes >= maxRoundBytes:
		g.sendOpen()
	case len(g.open) == 1:
		g.peak = g.inFlight
		// Those that have just been sent are back after one write's time and a little more.
		g.timer = time.AfterFunc(g.latency+g.latency/2, func() { g.giveUpWaiting(w) })
	}
	return true
}

// giveUpWaiting sends the round that began with a write, unless it has left.
func (g *gatherer) giveUpWaiting(first *smallWrite) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.open) > 0 && g.open[0] == first {
		g.writers = g.peak
		g.sendOpen()
	}
}

func (g *gatherer) sendOpen() {
	if g.timer != nil {
		g.timer.Stop()
	}
	now := time.Now()
	for _, w := range g.open {
		w.sent = now
	}
	g.send(g.open)
	g.open = nil
	g.bytes = 0
}

// leave is called when a write that was sent has its answer.
func (g *gatherer) leave(w *smallWrite) {
	now := time.Now()
	g.mu.Lock()
	defer g.mu.Unlock()
	g.inFlight--
	g.lastLeft = now
	g.latency += (min(now.Sub(w.sent), maxWriteTime) - g.latency) / 8
}
