package delivery

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

const (
	waitingTransitionsCall rpc.GroupCall[ledgerRequest, []uint64] = "guard-waiting-transitions"
	noteInheritedCall      rpc.CatalogCall[ledgerRequest, none]   = "note-inherited"
)

// CarryTransitions gives the target of a merge what waits for the source in triggers on segments. It follows CarryMails once the target
// has all data, and may be repeated.
func (d *Manager) CarryTransitions(ctx context.Context, sch *schema.Schema, source, target string) error {
	if !d.hasGuards(sch.Base) {
		return nil
	}
	move := newEventMove(d, sch, target, guard.Departure{Contact: source, All: true})
	waiting, err := waitingTransitionsCall.Call(ctx, d.router, rpc.GroupOfContact([]byte(source), sch), ledgerRequest{Base: sch.Base, Contact: source})
	for _, t := range d.cat.Triggers(sch.Base) {
		if err == nil && slices.Contains(waiting, t.ID) {
			err = move.carryTransition(ctx, t)
		}
	}
	if err != nil {
		return rpc.WriteRefusal(err)
	}
	return nil
}

func (m *eventMove) carryTransition(ctx context.Context, t *catalog.Trigger) error {
	leaving, err := m.leaveAll(ctx, t, nil)
	if err != nil || len(leaving) == 0 {
		return err
	}
	member, err := senderHost{m.Manager}.computeItems(ctx, t, []catalog.Transition{{Contact: m.target}}, func(sch *schema.Schema) ([]ast.Item, error) {
		x, err := parse.Condition("IN SEGMENT " + phrase.WholeName(t.SegmentName(sch)))
		return []ast.Item{{X: x}}, err
	})
	if err != nil {
		return err
	}
	ofTarget, err := m.waitingFor(ctx, t, m.target)
	if err != nil {
		return err
	}
	isMember := member[0].Values[0].I != 0
	state := guard.TargetState{Holds: isMember == leaving[0].Entered, HasUnread: len(ofTarget.Unread) > 0}
	inherit := ledgerRequest{Base: t.Base, Command: guard.InheritTransition(m.target, t.ID, &leaving[0], state)}
	if _, err := guardStepCall.Call(ctx, m.router, rpc.GroupOfContact([]byte(m.target), m.sch), inherit); err != nil {
		return err
	}
	_, err = noteInheritedCall.Call(ctx, m.router, ledgerRequest{Base: t.Base, Trigger: t.ID})
	return err
}

func waitingTransitionsHere(ctx context.Context, g fsm.Replica, q ledgerRequest) ([]uint64, error) {
	l, err := changeLedger(ctx, g, q)
	if err != nil {
		return nil, err
	}
	row, exists, err := rowOf(g, q.Base, q.Contact)
	if !exists {
		return nil, err
	}
	return l.WaitingTransitions(q.Contact, row), nil
}

func (d *Manager) noteInheritedHere(_ context.Context, q ledgerRequest) (none, error) {
	d.senders.NoteInherited(q.Base, q.Trigger)
	d.cfg.Sleepers.Wake(q.Base)
	return none{}, nil
}
