package replica

import (
	"sync"
	"time"
)

// followers is what a leader has seen of the other members in its term. Raft keeps its own knowledge to itself.
type followers struct {
	mu   sync.Mutex
	term uint64
	byID map[string]*follower
}

type follower struct {
	matchIndex uint64    // its log is the leader's up to here
	answered   time.Time // when it last did
	failing    bool      // the last message got no response

	// Lag is measured by how long the follower takes to reach what was the end of the leader's log.
	goal      uint64 // 0 while nothing is measured
	goalSince time.Time
	lag       time.Duration // of the last goal that it reached
	reached   bool          // it has reached at least one goal
}

// update changes the state of a message's recipient. Messages of an older term are ignored, and a newer term starts afresh.
func (fs *followers) update(to envelope, change func(*follower)) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	if to.Term < fs.term {
		return
	}
	if to.Term > fs.term {
		fs.term = to.Term
		fs.byID = map[string]*follower{}
	}
	if fs.byID[to.To.ID] == nil {
		fs.byID[to.To.ID] = new(follower)
	}
	change(fs.byID[to.To.ID])
}

// sending notes that something is sent while the leader's log ends at last.
func (fs *followers) sending(to envelope, last uint64) {
	fs.update(to, func(f *follower) {
		if f.goal == 0 {
			f.goal = last
			f.goalSince = time.Now()
		}
	})
}

// matched notes that a follower has acknowledged the leader's log up to an index.
func (fs *followers) matched(to envelope, index uint64) {
	fs.update(to, func(f *follower) {
		f.matchIndex = index
		f.answered = time.Now()
		f.failing = false
		if f.goal != 0 && index >= f.goal {
			f.goal = 0
			f.lag = f.answered.Sub(f.goalSince)
			f.reached = true
		}
	})
}

// heard notes whether a follower has responded to a message.
func (fs *followers) heard(to envelope, answered bool) {
	fs.update(to, func(f *follower) {
		f.failing = !answered
		if answered {
			f.answered = time.Now()
		}
	})
}

func (fs *followers) get(term uint64, id string) follower {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	if f := fs.byID[id]; f != nil && term == fs.term {
		return *f
	}
	return follower{}
}

// caughtUp says whether the follower answers and is less than limit behind a log that ends at last.
func (f follower) caughtUp(last uint64, limit time.Duration) bool {
	if !f.reached || f.failing {
		return false
	}
	silent := time.Since(f.answered) >= limit
	overdue := f.goal != 0 && time.Since(f.goalSince) >= limit
	if silent || overdue {
		return false
	}
	return f.lag < limit || f.matchIndex >= last
}

// slowestFollower returns the index up to which all followers that have answered within a time have the log, at most limit.
func (g *Group) slowestFollower(within time.Duration, limit uint64) uint64 {
	for _, s := range g.members().servers {
		if f := g.transport.followers.get(g.Term(), string(s.ID)); time.Since(f.answered) < within {
			limit = min(limit, f.matchIndex)
		}
	}
	return limit
}
