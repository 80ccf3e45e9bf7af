package node

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog"
)

// A COPY compares its rows with the stored events before it writes them, so the loads into one event type must take turns. A turn is a
// lease in the memory of the catalog's leader: no crash can leave one behind. A new leader learns the holders from their renewals.

const (
	// TurnLease is for how long after its last claim a run keeps others waiting. It loses its turn only when another takes it.
	TurnLease = 10 * time.Second
	// A run that has waited for turnPatience goes before those that have waited less, as long as it asks within turnReservation.
	turnPatience    = 5 * time.Second
	turnReservation = 3 * time.Second
	// maxTurns is from how many turns on the free ones are forgotten.
	maxTurns = 16384
)

// TurnStep is what a claim asks for. Each can be repeated.
type TurnStep string

// The steps of a run, in their order.
const (
	TakeTurn    TurnStep = "take"
	RenewTurn   TurnStep = "renew"
	ReleaseTurn TurnStep = "release"
)

// TurnClaim is a request of one run of a load.
type TurnClaim struct {
	Step TurnStep `json:"step"`
	Run  uint64   `json:"run"` // random
	// Record is a hash of the load's key, or 0 if it has none. Runs of one record share a turn, since the record keeps them apart. So the
	// retry of a killed load does not wait.
	Record uint64        `json:"record,omitempty"`
	Waited time.Duration `json:"waited,omitempty"` // since its first refusal
}

const turnCall catalogCall[turnRequest, bool] = "load-turn"

type turnRequest struct {
	KeyPrefix string
	Claim     TurnClaim
}

// ClaimTurn says whether a run has the turn among the loads whose keys have a prefix, or had it until this release. It does not wait.
func (n *Node) ClaimTurn(ctx context.Context, keyPrefix string, claim TurnClaim) (bool, error) {
	if n.cat.ClusterVersion() < catalog.VersionOfLoadTurns {
		return true, nil
	}
	granted, err := turnCall.Call(ctx, n.router, turnRequest{keyPrefix, claim})
	if err != nil {
		return false, readRefusal(err)
	}
	return granted, nil
}

func (n *Node) claimTurnHere(ctx context.Context, req turnRequest) (bool, error) {
	// A deposed leader must grant nothing, and a new one must know which loads are writing.
	if err := n.syncCatalogAsLeader(ctx, n.meta); err != nil {
		return false, err
	}
	isWriting := func() bool { return n.network != nil && n.cat.NewestLoadIsCutOff(req.KeyPrefix) }
	return n.loadTurns.claim(req, n.meta.Term(), n.cfg.Elapsed(), isWriting), nil
}

// loadTurns are the turns that this node has granted in one term.
type loadTurns struct {
	mu       sync.Mutex
	term     uint64
	byPrefix map[uint64]*loadTurn // by a hash
}

// loadTurn outlasts its release, so that a former holder learns that it was overtaken. Its times are by Config.Elapsed.
type loadTurn struct {
	record    uint64
	leases    map[uint64]time.Duration // their ends by run, 0 once released; nil until a run has claimed it in this term
	keptUntil time.Duration            // for a holder from an earlier term
	next      TurnClaim                // the run that has waited longest
	nextUntil time.Duration
}

func (all *loadTurns) claim(req turnRequest, term uint64, now time.Duration, isWriting func() bool) bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.byPrefix == nil || term > all.term {
		all.term = term
		all.byPrefix = map[uint64]*loadTurn{}
	}
	prefix := xxh3.HashString(req.KeyPrefix)
	turn := all.byPrefix[prefix]
	if turn == nil {
		if len(all.byPrefix) >= maxTurns {
			maps.DeleteFunc(all.byPrefix, func(_ uint64, t *loadTurn) bool { return !t.isHeld(now) })
		}
		turn = &loadTurn{}
		if req.Claim.Waited > 0 || isWriting() {
			turn.keptUntil = now + TurnLease
		}
		all.byPrefix[prefix] = turn
	}
	if req.Claim.Step == TakeTurn {
		return turn.take(req.Claim, now)
	}
	return turn.renewOrRelease(req.Claim, now)
}

func (t *loadTurn) isHeld(now time.Duration) bool {
	for _, end := range t.leases {
		if now < end {
			return true
		}
	}
	return now < t.keptUntil
}

func (t *loadTurn) take(claim TurnClaim, now time.Duration) bool {
	shares := t.leases[claim.Run] != 0 || claim.Record != 0 && claim.Record == t.record
	yields := now < t.nextUntil && t.next.Run != claim.Run && t.next.Waited > claim.Waited
	switch isHeld := t.isHeld(now); {
	case isHeld && shares:
		t.leases[claim.Run] = now + TurnLease
		return true
	case yields:
		return false
	case !isHeld:
		t.grant(claim, now)
		return true
	case claim.Waited >= turnPatience:
		t.next = claim
		t.nextUntil = now + turnReservation
	}
	return false
}

func (t *loadTurn) grant(claim TurnClaim, now time.Duration) {
	*t = loadTurn{record: claim.Record, leases: map[uint64]time.Duration{claim.Run: now + TurnLease}}
}

func (t *loadTurn) renewOrRelease(claim TurnClaim, now time.Duration) bool {
	if t.leases == nil { // an earlier leader has granted it
		t.grant(claim, now)
	}
	end, isHolder := t.leases[claim.Run]
	switch {
	case end == 0: // a late renewal must not undo the release
	case claim.Step == ReleaseTurn:
		t.leases[claim.Run] = 0
	default:
		t.leases[claim.Run] = now + TurnLease
	}
	return isHolder
}
