package consent

import (
	"context"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// A contact whose consent turns false because a static segment is replaced has withdrawn, as after ALTER SEGMENT. No shard logs that,
// since the new members are in another hidden attribute. The old one goes with the replacement, so the two are compared before it, and a
// crash in between mails nobody. A replacement that makes the consent true again ends the withdrawal, as any new definition does
// (draft.reconcile).

// BeforeReplacement implements node.WriteObserver.
func (o Observer) BeforeReplacement(ctx context.Context, sch *schema.Schema, present, next schema.AttrID) error {
	r := Of(o.Node, sch)
	if r.hasOldWriter() {
		return nil
	}
	_, err := r.call(ctx, replacementRequest{present, next})
	return err
}

// replacementRequest has the hidden attributes of a static segment and its replacement.
type replacementRequest struct{ Present, Next schema.AttrID }

func (q replacementRequest) apply(d *draft, _ *reply) error {
	for _, v := range d.views {
		leavers, err := q.leaversOf(d.ctx, v.channel)
		if err != nil {
			return err
		}
		for _, r := range leavers {
			d.addAsLatest(v.withdrawalInRows(r))
			if err := d.flushIfFull(); err != nil {
				return err
			}
			if len(d.changed) == 0 {
				d.forgetContacts()
			}
		}
	}
	return nil
}

// leaversOf returns the contacts whose answer to a channel the replacement turns from yes to no.
func (q replacementRequest) leaversOf(ctx context.Context, ch *channel) (leavers []scalar.Recipient, _ error) {
	if ch.rows.No == nil {
		return nil, nil
	}
	replaced, err := ch.bindChannel(ch.definition, ch.boundTo) // its plan is changed
	if err != nil {
		return nil, err
	}
	readsSegment := false
	plan.Walk(replaced.rows.No, func(part plan.Expr) {
		if member, ok := part.(*plan.Member); ok && member.Attr == q.Present {
			member.Attr, readsSegment = q.Next, true
		}
	})
	if !readsSegment {
		return nil, nil
	}
	turnsToNo := &plan.And{Terms: []plan.Expr{replaced.rows.Yes, replaced.rows.No}}
	err = ch.scanHolders(ctx, turnsToNo, func(_ string, h holder) { leavers = append(leavers, h.Recipient) })
	return leavers, err
}
