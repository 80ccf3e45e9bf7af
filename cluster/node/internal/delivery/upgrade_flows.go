package delivery

import (
	"context"
	"fmt"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// markFinishedFlows keeps a merge from starting the flows again that its source has finished before data format 16, when the
// ledgers did not note that.
func (m *eventMove) markFinishedFlows(ctx context.Context) error {
	for _, t := range m.cat.Triggers(m.sch.Base) {
		if !t.PredatesMailLife() || t.OnEvent != nil || t.Left || t.Rules().Once || len(t.Rules().Steps) == 0 {
			continue
		}
		if err := m.markIfFinished(ctx, t); err != nil {
			return err
		}
	}
	return nil
}

func (m *eventMove) markIfFinished(ctx context.Context, t *catalog.Trigger) error {
	source := m.departure.Contact
	begun, err := senderHost{m.Manager}.computeCondition(ctx, t, []catalog.Transition{{Contact: source}}, hasBegun(t, m.sch))
	if err != nil || begun[0].Values[0].I == 0 {
		return err
	}
	waiting, err := m.waitingFor(ctx, t, source)
	if err != nil || len(waiting.Unread) > 0 {
		return err
	}
	finish := ledgerRequest{Base: t.Base, Command: guard.Finish(source, t.ID)}
	_, err = guardStepCall.Call(ctx, m.router, rpc.GroupOfContact([]byte(source), m.sch), finish)
	return err
}

// hasBegun returns the condition for the members who have a recorded mail of a flow. Where no record would tell, it takes all whom the
// flow can reach.
func hasBegun(t *catalog.Trigger, sch *schema.Schema) string {
	member := "IN SEGMENT " + phrase.WholeName(t.SegmentName(sch))
	if record, exists := sch.Event(t.Rules().Record); exists && record.Keep == 0 {
		if p, _ := record.Prop(names.MailTrigger); p.Type.Kind == schema.KindText {
			return fmt.Sprintf("%s AND DID %s[trigger = %s]", member, phrase.WholeName(record.Name), lex.Quote(t.Name, '\''))
		}
	}
	if t.OnDeclaredChannel() {
		return member + " AND REACHABLE BY " + phrase.WholeName(t.Rules().Channel)
	}
	return member
}
