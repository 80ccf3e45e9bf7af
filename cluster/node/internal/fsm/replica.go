package fsm

import (
	"cmp"
	"context"
	"encoding/binary"

	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/schema"
)

// Replica is a node's replica of a data group: its log, and the state machine that applies it. The zero value is no replica.
type Replica struct {
	*replica.Group
	State *Machine
}

// ProposeLive proposes a command of package live. It returns the error of the log, or else that of the shard.
func (r Replica) ProposeLive(ctx context.Context, base schema.BaseID, cmd []byte) error {
	res, err := r.Propose(ctx, LiveProposal(base, cmd))
	return cmp.Or(err, res.Err)
}

// LiveProposal returns the proposal of a command of package live. It is accepted even when the disk is nearly full.
func LiveProposal(base schema.BaseID, cmd []byte) replica.Proposal {
	payload := binary.LittleEndian.AppendUint32(nil, uint32(base))
	return replica.Proposal{Kind: KindLive, Payload: append(payload, cmd...), Critical: true}
}

// Feed returns the transitions of the group's shard of a base, nil if the base never had a live segment.
func (m *Machine) Feed(base schema.BaseID) *feed.Feed {
	if s := m.Live(base); s != nil {
		return s.Feed()
	}
	return nil
}

// Guards returns the guard ledger of the group's shard of a base, or an empty one if the base never had a live segment.
func (m *Machine) Guards(base schema.BaseID) *guard.Ledger {
	if s := m.Live(base); s != nil {
		return s.Guards()
	}
	return &guard.Ledger{}
}
