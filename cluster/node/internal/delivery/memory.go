package delivery

import (
	"context"
	"errors"

	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/live/trigger"
	"github.com/musterdb/muster/cluster/live/watch"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/storage/schema"
)

// What senders need of the node to stay within its memory (cluster/live/trigger/gate_memory.go). When memory is short they leave new
// transitions in the feeds, and look ahead there before they send an older one.

// Memory returns the smallest limit of any node, 0 if none has one, and whether any is low. Each may hold replicas of the ledgers.
func (h senderHost) Memory() (limit int64, low bool) { return h.d.cfg.Member.SmallestMemory() }

const lookAheadCall rpc.GroupCall[lookAheadRequest, []bool] = "trigger-look-ahead"

// lookAheadRequest is a query, for each of some contacts, whether it has a transition in a segment from a number of the feed on.
type lookAheadRequest struct {
	Base     schema.BaseID
	Segment  schema.SegmentID
	Contacts []string
	From     []uint64 // for each contact
}

// Overtaken implements trigger.Ledgers.
func (l triggerLedgers) Overtaken(ctx context.Context, shard int, read trigger.Position, offers []guard.Transition) ([]guard.Key, error) {
	unread, _ := read.(watch.Position).NumberIn(shard) // a shard that has made an offer is in the position
	q := lookAheadRequest{Base: l.sch.Base, Segment: l.segment}
	for i := range offers {
		from := unread
		// After a crash the position lags what the ledger has, and an offer must not be taken for its own successor.
		if !offers[i].Initial {
			from = max(from, offers[i].Number+1)
		}
		q.Contacts = append(q.Contacts, offers[i].Contact)
		q.From = append(q.From, from)
	}
	moved, err := lookAheadCall.Call(ctx, l.d.router, rpc.GroupsOfBase(l.sch)[shard], q)
	if err != nil {
		return nil, err
	}
	var keys []guard.Key
	for i := range moved {
		if moved[i] {
			keys = append(keys, offers[i].Key)
		}
	}
	return keys, nil
}

var errLookAheadExpired = errors.New("transitions that the check at sending needs are no longer kept")

func lookAheadHere(ctx context.Context, g fsm.Replica, q lookAheadRequest) ([]bool, error) {
	// The check must see every write that was acknowledged before it, also by another leader.
	if err := g.ReadIndex(ctx); err != nil {
		return nil, err
	}
	s := g.State.Live(q.Base)
	if s == nil || s.Feed() == nil {
		return nil, fsm.ErrBaseDropped
	}
	moved := make([]bool, len(q.Contacts))
	for i, contact := range q.Contacts {
		var err error
		moved[i], err = s.Feed().HasMoved(ctx, []byte(contact), q.Segment, q.From[i])
		if errors.Is(err, feed.ErrExpired) { // the next sender finds its position expired, and pauses the trigger
			return nil, errLookAheadExpired
		} else if err != nil {
			return nil, err
		}
	}
	return moved, nil
}
