package api

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/identity"
	"github.com/musterdb/muster/cluster/internal/writeback"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// send runs TRACK … FOR contacts.
func (x *execution) send(ctx context.Context, stmt *ast.TrackContacts) error {
	for {
		sch, err := x.schema()
		if err != nil {
			return err
		}
		// The clock is recorded with the send and cannot be corrected by a retry, so it is synchronised first.
		if err := x.node.SyncClock(ctx, sch); err != nil {
			return err
		}
		p, err := x.boundSend(stmt, sch, x.bindOptions(sch))
		if err != nil {
			return err
		}
		if !p.NewEvent && len(p.NewProps) == 0 {
			return x.beginSend(ctx, stmt, sch, p)
		}
		// Under an open schema the type and its properties are added first, and the statement is then bound again with their ids.
		_, err = x.node.ChangeSchema(ctx, sch.Name, func(now *schema.Schema) (*schema.Schema, error) {
			return write.AddSendEvent(now, p.Event.Name, p.NewProps)
		})
		if err != nil {
			return err
		}
	}
}

// boundSend binds a send, and checks the caller's access. That comes before anything is added for it.
func (x *execution) boundSend(stmt *ast.TrackContacts, sch *schema.Schema, opt bind.Options) (*write.SendPlan, error) {
	p, err := write.Send(stmt, sch, opt)
	if err != nil {
		return nil, err
	}
	return p, x.policy(sch).Permit(p.Rows)
}

// beginSend asks the catalog what has become of a send, and does what is left of it.
func (x *execution) beginSend(ctx context.Context, stmt *ast.TrackContacts, sch *schema.Schema, p *write.SendPlan) error {
	// A constant that does not fit must fail before the catalog remembers this statement.
	if _, err := x.trackPart(sch, &p.TrackPlan); err != nil {
		return err
	}
	statement := sendHash(stmt, x.req.Params)
	clock := p.Time
	// Such a send reads only what is before its clock, and an earlier write may have been in this very millisecond.
	if p.Interdependent() {
		clock++
	}
	send, err := x.node.BeginSend(ctx, sch.Base, node.SendRequest{Event: p.Event.ID, ID: p.ID, Statement: statement, Clock: clock, Again: stmt.Again})
	if err != nil {
		return err
	}
	name := "the send " + phrase.Text(p.ID) + " of " + phrase.Name(p.Event.Name)
	switch {
	case send.Statement != statement:
		return diag.New(diag.Conflict, stmt.EventID.Span(), "%s was made with another condition or other values", name).
			WithHint("choose another ID, or add AGAIN to give the event to those who match and do not have it yet")
	case send.Done:
		return x.to.Message("nothing changed: " + name + " is complete; AGAIN adds those who match now and do not have it")
	case send.Clock != p.Time:
		opt := x.bindOptions(sch)
		opt.Clock = send.Clock
		x.clock = send.Clock
		if p, err = x.boundSend(stmt, sch, opt); err != nil {
			return err
		}
	}
	x.warnOfPersonalProps(sch, p)
	if p.Interdependent() {
		p.HideEffects(x.recordedEvents(sch))
	}
	done, err := x.trackAudience(ctx, sch, p, nil)
	if err == nil {
		err = x.node.FinishSend(ctx, send)
	}
	if err != nil {
		return partialSendError(err, done.Events)
	}
	// Events with this id came another way, or the catalog has forgotten the send.
	if !send.Resumed && !stmt.Again && done.Events > 0 && done.Duplicates > 0 {
		x.warnOf(fmt.Sprintf("%s had the event already, so %s has grown by %d", phrase.Counted(done.Duplicates, "contact"), name, done.Events))
	}
	return x.to.Message(sentText(done, send))
}

// recordedEvents returns the event types as which triggers record their mails.
func (x *execution) recordedEvents(sch *schema.Schema) (types []schema.EventID) {
	for _, t := range x.node.Catalog().Triggers(sch.Base) {
		if ev, ok := sch.Event(t.Rules().Record); ok {
			types = append(types, ev.ID)
		}
	}
	return types
}

// sendHash identifies the statement of a send, with the values of its parameters.
func sendHash(stmt *ast.TrackContacts, params map[string]schema.Value) uint64 {
	plain := *stmt
	plain.Again = false
	h := xxh3.New()
	_, _ = h.WriteString(print.Stmt(&plain))
	for _, name := range slices.Sorted(maps.Keys(params)) {
		_, _ = fmt.Fprintf(h, " %q %q %q", name, bind.ValueText(params[name]), params[name].Set)
	}
	return h.Sum64()
}

// warnOfPersonalProps says which properties get values of PERSONAL attributes, since no mask covers a property.
func (x *execution) warnOfPersonalProps(sch *schema.Schema, p *write.SendPlan) {
	mask := policy.MaskOf(sch)
	for _, prop := range p.RowProps {
		one := &plan.Query{Items: []plan.Item{p.Rows.Items[prop.Item]}, Relatives: p.Rows.Relatives}
		one.DropUnusedRelatives()
		if mask.CheckPlan(one) != nil {
			x.warnOf(fmt.Sprintf("%s.%s gets a PERSONAL value, and everybody who may read events sees it", phrase.Name(p.Event.Name), phrase.Name(prop.Prop.Name)))
		}
	}
}

// trackAudience gives the contacts that match their events. It is not atomic: each batch is durable by itself.
// leftOut, unless it is nil, says who gets none all the same.
func (x *execution) trackAudience(ctx context.Context, sch *schema.Schema, p *write.SendPlan, leftOut func(id []byte) bool) (node.Written, error) {
	common, err := x.trackPart(sch, &p.TrackPlan)
	if err != nil {
		return node.Written{}, err
	}
	var misfits writeback.Misfits
	done, err := x.node.TrackAudience(ctx, sch, node.Audience{
		Rows:     p.Rows,
		Numbered: len(p.Numbered) > 0,
		Events: func(rec arrow.Record, before int64) (*change.Track, error) {
			x.status.rowsChanged.Add(rec.NumRows())
			part, err := sendPart(p, common, rec, before, &misfits)
			return writeback.WithoutContacts(part, leftOut), err
		},
		Current: identity.Of(x.node, sch).Current,
	})
	if len(done.Rejected) > 0 && misfits.Reason == "" {
		misfits.Reason = done.Rejected[0].Reason
	}
	misfits.Count += done.Refused
	// The batches before a failure stay, so they are counted before the error is looked at.
	x.countWrite(done, int(misfits.Count))
	if err == nil && misfits.Count > 0 {
		err = diag.New(diag.Overflow, diag.Span{}, "%s got no event: %s", phrase.Counted(misfits.Count, "contact"), misfits.Reason).
			WithHint("give the property a wider type, and repeat the statement")
	}
	return done, err
}

// sendPart returns the events of a batch of contacts, whose first column is the id. common is one event with all that they share, and
// before is how many rows of the audience precede them. The change may alias the batch, and is valid as long as that is.
func sendPart(p *write.SendPlan, common *change.Track, rec arrow.Record, before int64, misfits *writeback.Misfits) (*change.Track, error) {
	n := int(rec.NumRows())
	part := change.Pick(common, make([]uint32, n)).(*change.Track)
	// Existing keeps the write from creating again a contact who was erased since the read.
	part.Existing = true
	part.Codes = nil
	if err := writeback.ReadIDs(&part.IDs, rec); err != nil {
		return nil, err
	}
	for _, prop := range p.Numbered {
		numbers := make([]int64, n)
		for i := range numbers {
			numbers[i] = before + int64(i) + 1
		}
		part.Props = append(part.Props, change.Column{ID: uint32(prop.ID), Type: prop.Type, Ints: numbers})
	}
	refused := writeback.Refused{Misfits: misfits}
	for _, prop := range p.RowProps {
		part.Props = append(part.Props, writeback.Column(uint32(prop.Prop.ID), prop.Prop.Type, rec.Column(prop.Item), refused.Add))
	}
	part, _ = refused.TakeFrom(part, n).(*change.Track)
	return part, nil
}

func sentText(done node.Written, send node.Send) string {
	text := phrase.Counted(done.Events, "event") + " stored"
	if done.Duplicates > 0 {
		text += "; " + phrase.Counted(done.Duplicates, "contact") + " had it already"
	}
	if done.Missing > 0 {
		text += fmt.Sprintf("; %d deleted meanwhile", done.Missing)
	}
	if send.Resumed {
		text += "; went on with the send of " + calendar.FormatTimestamp(send.Clock)
	}
	return text
}

// partialSendError is partialError with the hint that fits a send, which can be repeated without harm.
func partialSendError(err error, stored uint64) error {
	err = partialError(err, stored, "event", "stored")
	if known, ok := errors.AsType[*diag.Error](err); ok && known.Hint == partialWriteHint {
		return known.AfterChanges("what is stored stays; the same statement does the rest, and gives nobody a second event")
	}
	return err
}
