package consent

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Replacing a static segment changes answers as ALTER SEGMENT does: who drops out of a consent has withdrawn, and who joins says yes.
// No shard logs that, since the new members are in another hidden attribute. The old one goes with the replacement, so the two are
// compared before it. After a crash in between, repeating the statement gives the same record.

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
		for part := range channelplan.RowParts {
			if err := q.applyOn(d, v, part); err != nil {
				return err
			}
		}
	}
	return nil
}

func (q replacementRequest) applyOn(d *draft, v *view, part channelplan.RowPart) error {
	present, next, err := q.answersOf(v.channel, part)
	if err != nil || next.No == nil {
		return err
	}
	var leavers, joiners []scalar.Recipient
	err = v.scanHolders(d.ctx, &plan.And{Terms: []plan.Expr{present.Yes, next.No}}, func(_ string, h holder) { leavers = append(leavers, h.Recipient) })
	if err != nil {
		return err
	}
	// A yes matters only near a withdrawal, and most of a new segment's members have no facts at all.
	err = v.scanHolders(d.ctx, &plan.And{Terms: []plan.Expr{&plan.Not{X: present.Yes}, next.Yes}}, func(_ string, h holder) {
		if d.stored.HasChoices(h.Person) || h.Address.Key != 0 && d.stored.HasChoices(h.Address.Key) {
			joiners = append(joiners, h.Recipient)
		}
	})
	if err != nil {
		return err
	}
	for i, r := range slices.Concat(leavers, joiners) {
		f := v.withdrawalInRows(r, part)
		if i < len(leavers) {
			d.addAsLatest(f)
		} else {
			f.Time = d.timeAsLatest(&f, []int64{r.Person, r.Address.Key})
			d.addYesInRows(v, f)
		}
		if err := d.flushIfFull(); err != nil {
			return err
		}
		if len(d.changed) == 0 {
			d.forgetContacts()
		}
	}
	return nil
}

// answersOf returns what a part of a consent says before and after the replacement, or nothing if it does not read the segment.
func (q replacementRequest) answersOf(ch *channel, part channelplan.RowPart) (present, next channelplan.Conditions, _ error) {
	if ch.rows.Parts[part].No == nil {
		return present, next, nil
	}
	rebound, err := ch.bindChannel(ch.definition, ch.boundTo) // its plans are changed
	if err != nil {
		return present, next, err
	}
	replaced := rebound.rows.Parts[part]
	readsSegment := false
	plan.Walk(&plan.And{Terms: []plan.Expr{replaced.Yes, replaced.No}}, func(x plan.Expr) {
		if member, ok := x.(*plan.Member); ok && member.Attr == q.Present {
			member.Attr, readsSegment = q.Next, true
		}
	})
	if !readsSegment {
		return present, next, nil
	}
	unchanged, err := ch.bindChannel(ch.definition, ch.boundTo) // a scan has the channel's own plans as its columns
	if err != nil {
		return present, next, err
	}
	return unchanged.rows.Parts[part], replaced, nil
}
