package replica

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/replica/command"
)

// The leader of a group of several members writes hash marks. Every replica takes a hash at each, and requests those of the voters.
// One that finds a majority of the voters agreeing on another hash stops itself, the leader too. Without such a majority nobody
// can tell who is right: the difference is logged, and all go on.

// Hasher is what a StateMachine may be besides: one whose replicas can be compared. Both methods are called between two commands.
// Replicas that have applied the same log must give the same hashes, also after an image and in all programs of one cluster.
type Hasher interface {
	// QuickHash returns a hash that the state machine keeps as it applies.
	QuickHash() uint64
	// PinForHash pins the present state in O(1).
	PinForHash() (HashPin, error)
}

// HashPin is a pinned state. Sum is called at most once, while later commands are applied; Release exactly once.
type HashPin interface {
	Sum(ctx context.Context) (uint64, error)
	Release()
}

const (
	// hashPause is how many times as long as a state's hash took the next one waits: 16 groups take a tenth of a core at most.
	hashPause = 160
	// assumedHashRate, in image bytes a second, stands for the cost until one is measured.
	assumedHashRate = 100 << 20
	// quickPerState is how many quick hashes fall into one Limits.HashInterval while there are writes.
	quickPerState = 9
	keptHashes    = 8  // of each kind
	hashAttempts  = 60 // to compare one, a Limits.Heartbeat apart
)

// markedHash is a replica's hash at a mark.
type markedHash struct {
	Index uint64
	State bool // of the whole state, not the quick one
	Sum   uint64
}

// hashes are the recent ones of a replica.
type hashes struct {
	pins     chan markedPin // to the goroutine that sums them
	marked   atomic.Int64   // monotonic ms of the last mark for the state, whoever wrote it; 0 before the first
	busy     atomic.Bool    // a pin is held
	cost     atomic.Int64   // ns that the last one took
	verified atomic.Uint64  // index of the last state's hash that a majority had too

	mu           sync.Mutex
	quick, state []markedHash
}

type markedPin struct {
	HashPin
	index uint64
}

func (h *hashes) record(hash markedHash) {
	h.mu.Lock()
	defer h.mu.Unlock()
	list := &h.quick
	if hash.State {
		list = &h.state
	}
	*list = append((*list)[max(0, len(*list)+1-keptHashes):], hash)
}

func (h *hashes) recent() []markedHash {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Concat(h.quick, h.state)
}

// takeHashes runs in the apply goroutine. A replica that is still hashing the state of an earlier mark skips this one.
func (g *Group) takeHashes(sm Hasher, index uint64, mark command.Mark) {
	h := &g.hashes
	h.record(markedHash{Index: index, Sum: sm.QuickHash()})
	// Under an older version, the replicas of an older release may have hashed their state by other rules.
	if mark != command.MarkStateHash || h.busy.Load() || g.Version() < g.cfg.MinVersion {
		return
	}
	h.marked.Store(g.monotonic())
	// The pin is taken here, between two commands, and hashed by sumPins, so that applying goes on.
	if pin, err := sm.PinForHash(); err == nil {
		h.busy.Store(true)
		h.pins <- markedPin{pin, index}
	}
}

// releasePins is for the end, when nothing is applied or summed any more.
func (h *hashes) releasePins() {
	for len(h.pins) > 0 {
		(<-h.pins).Release()
	}
}

func (g *Group) sumPins() {
	for {
		select {
		case <-g.closing:
			return
		case pin := <-g.hashes.pins:
			began := time.Now()
			if sum, err := g.sum(pin); err == nil {
				g.hashes.cost.Store(int64(max(1, time.Since(began))))
				g.hashes.record(markedHash{Index: pin.index, State: true, Sum: sum})
			}
			g.hashes.busy.Store(false)
		}
	}
}

// sum takes a panic for a hash of its own. A state that is too broken to be read differs from those that are not, and a fault in
// the hash function, which all replicas have, stops none.
func (g *Group) sum(pin markedPin) (sum uint64, err error) {
	defer pin.Release()
	defer func() {
		if p := recover(); p != nil {
			g.cfg.Logger.Error("hashing the state panicked", "index", pin.index, "panic", p)
			sum = ^uint64(0)
			err = nil
		}
	}()
	return pin.Sum(g.ctx)
}

// writeHashMarks writes the marks while this replica leads. The state is hashed without writes too, for memory can fail at any time.
func (g *Group) writeHashMarks() {
	step := g.cfg.Limits.HashInterval / quickPerState
	reached := g.Reached()
	share := rand.Float64() // of the first interval, so that the groups of a node take turns
	for sleep(g.ctx, step-rand.N(step/4)) {
		if !g.Leads() || !g.replicated() {
			continue
		}
		mark := command.MarkQuickHash
		last := g.hashes.marked.Load()
		if last != 0 {
			share = 1
		}
		due := float64(g.monotonic()-last) >= share*float64(g.stateHashInterval().Milliseconds())
		if due && !g.hashes.busy.Load() {
			mark = command.MarkStateHash
		} else if g.Reached() == reached {
			continue
		}
		reached = g.Reached()
		_, _ = g.mark(g.ctx, mark) // or the next leader writes one
	}
}

func (g *Group) stateHashInterval() time.Duration {
	cost := time.Duration(g.hashes.cost.Load())
	if cost == 0 {
		if m := g.images.newest(); m != nil {
			cost = time.Duration(float64(m.size()) / assumedHashRate * float64(time.Second))
		}
	}
	return max(g.cfg.Limits.HashInterval, hashPause*cost)
}

// compareHashes compares each hash of this replica until there is a verdict, or its attempts are used up.
func (g *Group) compareHashes() {
	attempts := map[markedHash]int{}
	for sleep(g.ctx, g.cfg.Limits.Heartbeat) && g.usable() == nil {
		own := g.hashes.recent()
		members := g.members()
		before := attempts
		// The voters are called only if a hash is undecided, and once for all of them.
		theirs := sync.OnceValue(func() []markedHash { return g.hashesOfVoters(members) })
		attempts = make(map[markedHash]int, len(own))
		for _, hash := range own {
			attempt := before[hash] + 1
			if attempt <= hashAttempts {
				decided := g.compareWithMajority(hash, theirs(), members.quorum(), attempt == hashAttempts/4)
				if decided {
					attempt = hashAttempts
				}
			}
			attempts[hash] = attempt
		}
	}
}

// hashesOfVoters returns the recent hashes of all voters that answer, this replica included if it is one.
func (g *Group) hashesOfVoters(members *membership) []markedHash {
	lists := make([][]markedHash, len(members.voters))
	var wg sync.WaitGroup
	for i, id := range members.voters {
		if id == g.ID() {
			lists[i] = g.hashes.recent()
			continue
		}
		wg.Go(func() {
			lists[i] = g.cfg.Peers.linkTo(NodeOf(id)).hashes.callOne(g.ctx, g.callTimeout(), address{g.cfg.Name, id})
		})
	}
	wg.Wait()
	return slices.Concat(lists...)
}

func (p *Peers) hashesOf(to address) []markedHash {
	g, err := p.find(to)
	if err != nil {
		return nil
	}
	return g.hashes.recent()
}

// compareWithMajority says whether a majority agrees at the mark of a hash, and halts the replica if its own hash differs.
func (g *Group) compareWithMajority(own markedHash, ofVoters []markedHash, quorum int, reportTie bool) (decided bool) {
	votes := map[uint64]int{}
	for _, h := range ofVoters {
		if h.Index != own.Index || h.State != own.State {
			continue
		}
		votes[h.Sum]++
		if votes[h.Sum] < quorum {
			continue
		}
		if h.Sum != own.Sum {
			g.halt(g.divergence(own, h.Sum))
		} else if own.State {
			g.hashes.verified.Store(max(own.Index, g.hashes.verified.Load()))
		}
		return true
	}
	if len(votes) > 1 && reportTie {
		g.cfg.Logger.Error("the replicas differ, and no majority says which is right", "index", own.Index, "whole_state", own.State)
	}
	return false
}

func (g *Group) divergence(own markedHash, majority uint64) error {
	kind := "quick hash"
	if own.State {
		kind = "hash of the state"
	}
	return fmt.Errorf("%w: at entry %d of group %s its %s is %016x, the majority's %016x; it has stopped and has to be rebuilt from the others: another node was started from an older copy of its folder, or this machine's memory has failed",
		ErrDiverged, own.Index, g.cfg.Name, kind, own.Sum, majority)
}
