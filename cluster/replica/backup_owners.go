package replica

import (
	"errors"
	"io"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/cluster/replica/command"
)

// Divisible is a state machine that can pin the state of some owners alone (see Owners).
type Divisible interface {
	SnapshotOf(owners []uint32) (Image, error)
}

// PinOwners is Pin for some owners of a Divisible state machine, and their producers.
func (g *Group) PinOwners(owners []uint32) (*Pin, error) {
	sm, able := g.fsm.sm.(Divisible)
	if !able {
		return nil, errors.New("replica: the state machine cannot pin single owners")
	}
	if err := g.usable(); err != nil {
		return nil, err
	}
	g.fsm.mu.Lock()
	defer g.fsm.mu.Unlock()
	state, err := g.fsm.pinWith(func() (Image, error) { return sm.SnapshotOf(owners) }, g.fsm.producers.of(owners))
	if err != nil {
		return nil, err
	}
	state.inParts = false // a part would be taken for that of a whole image with the same name
	return &Pin{state}, nil
}

// of returns a copy of the table with the producers of some owners.
func (t *producerTable) of(owners []uint32) *producerTable {
	some := newProducerTable(t.max, t.ttl)
	for e := t.all.oldest; e != nil; e = e.links[inTable].newer {
		if slices.Contains(owners, e.share.id.owner) {
			some.insert(new(*e), e.share.id)
		}
	}
	return some
}

// ReadProducers reads the group's own part of what Pin.Encode wrote, and leaves r at the state machine's image. It returns what the group
// remembered of each owner's commands. Proposing commands with these producers, in this order, has another group remember the same.
func ReadProducers(r io.Reader, owners []uint32) (map[uint32][]command.Producer, error) {
	head, err := readHead(r)
	if err != nil {
		return nil, err
	}
	table := newProducerTable(0, 0)
	if err := table.readFrom(r, head.producers, head.shares); err != nil {
		return nil, err
	}
	hadOwners := behaviours[min(max(head.version, 1), NewestVersion())-1].Shares
	all := map[uint32][]command.Producer{}
	for e := table.all.oldest; e != nil; e = e.links[inTable].newer {
		share := e.share.id
		if !hadOwners { // any may be the first owner's
			share = shareID{owners[0], command.ForKey}
		}
		if !slices.Contains(owners, share.owner) {
			continue
		}
		for seen := e.seen; seen != 0; {
			back := uint64(bits.Len64(seen) - 1)
			seen &^= 1 << back
			all[share.owner] = append(all[share.owner], command.Producer{ID: e.id, Epoch: e.epoch, Seq: e.highest - back, Purpose: share.purpose})
		}
	}
	return all, nil
}
