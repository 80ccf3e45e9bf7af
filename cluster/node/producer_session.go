package node

import (
	"context"
	"crypto/rand"
	"sync"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/telemetry"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/query/diag"
)

// Exactly-once writes between nodes. A coordinator sends a command again if the leader fails before it answers. Each command has a
// producer, which is an id with a sequence number, and a group skips a number that it has seen. The producer is the client's, or else
// a session of this node. The new leader answers a duplicate with the result that it got when it applied the first copy as a follower.

// producerSession numbers commands. One write uses it at a time, so its numbers arrive in order.
type producerSession struct {
	id  command.ProducerID
	seq uint64
}

// next returns the producer of the next command. A nil session, that of a node without peers, gives none.
func (s *producerSession) next() command.Producer {
	if s == nil {
		return command.Producer{}
	}
	s.seq++
	return command.Producer{ID: s.id, Epoch: 1, Seq: s.seq}
}

// producerSessions are the idle sessions of one group. They are never dropped: each takes a place in the group's table of producers.
type producerSessions struct {
	mu   sync.Mutex
	idle []*producerSession
}

// acquireSession returns a session for one write to a group. releaseSession must follow.
func (n *Node) acquireSession(id groupID) *producerSession {
	if n.network == nil {
		return nil
	}
	p := &n.sessions[id]
	p.mu.Lock()
	defer p.mu.Unlock()
	if last := len(p.idle) - 1; last >= 0 {
		s := p.idle[last]
		p.idle = p.idle[:last]
		return s
	}
	s := new(producerSession)
	_, _ = rand.Read(s.id[:]) // never fails
	return s
}

func (n *Node) releaseSession(id groupID, s *producerSession) {
	if s == nil {
		return
	}
	p := &n.sessions[id]
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle = append(p.idle, s)
}

// retryWrite is rpc.Router.Retry for a write. attempt learns whether an earlier one may have taken effect, and so does the user if none
// succeeds. unknown says that of an attempt before this call.
func (n *Node) retryWrite(ctx context.Context, id groupID, unknown bool, attempt func(again bool) error) error {
	err := n.router.Retry(ctx, id, func() error {
		err := attempt(unknown)
		unknown = unknown || mayHaveTakenEffect(err)
		return err
	})
	if err == nil {
		return nil
	}
	refused := refusal(err)
	if refused.Code == diag.Unavailable {
		telemetry.Blame(ctx, id.String())
	}
	// The last attempt wrote nothing, but an earlier one may have. The user must not take the write for failed.
	if unknown && refused.Code == diag.Unavailable {
		return diag.New(diag.Unavailable, diag.Span{}, "it is not known whether the write took effect: %v", err).
			WithHint(rpc.SendAgainHint).Because(diag.OutcomeUnknown)
	}
	return refused
}

// How many results a replica remembers. Those of the catalog hold whole schemas.
const (
	recentDataResults    = 4096
	recentCatalogResults = 128
)

// catalogMachine is the state machine of the catalog's group.
type catalogMachine struct {
	*catalog.Catalog
	recent *fsm.RecentResults
}

// Apply applies a command to the catalog and remembers its result.
func (m catalogMachine) Apply(index uint64, cmd *command.Command) any {
	return m.recent.Add(cmd.Producer, m.Catalog.Apply(index, cmd))
}
