package api

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/api/internal/describe"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// unsubscribeFromAll runs an UNSUBSCRIBE that names no channel. Its refusals are for all channels, including later ones.
func (x *execution) unsubscribeFromAll(ctx context.Context, stmt *ast.Subscription, s *write.BoundSubscription, sch *schema.Schema) error {
	unsubscribe := x.unsubscribeAddresses
	if stmt.Contact != nil || stmt.Where != nil {
		unsubscribe = x.unsubscribeContacts
	}
	counts, err := unsubscribe(ctx, stmt, s, sch)
	return x.confirm(err, "%s", counts.Answer(false, ""))
}

// unsubscribeContacts leaves the addresses blank, so that each channel takes its own.
func (x *execution) unsubscribeContacts(ctx context.Context, stmt *ast.Subscription, s *write.BoundSubscription, sch *schema.Schema) (counts protocol.ChoiceCounts, err error) {
	batch := newChoiceBatch(stmt, s)
	hasOtherAddress := func(ch schema.Segment) bool { return ch.Address != sch.Channels[0].Address }
	if batch.common.IsOfAddress() && slices.ContainsFunc(sch.Channels, hasOtherAddress) {
		return counts, diag.New(diag.Invalid, stmt.Reason.Span(), "this reason blocks one address, and the channels have different addresses").
			WithHint("name the ADDRESS instead, or add FROM channel")
	}
	if stmt.Where != nil {
		err = x.addAddressesWhere(ctx, batch, stmt.Where, &ast.Literal{Kind: ast.LitText}, s, sch)
	} else {
		var id string
		id, err = describe.CurrentContact(ctx, x.node, sch, s.Contact, stmt.Contact.Span())
		batch.add(id, "", s.Time)
	}
	if err != nil {
		return counts, err
	}
	outcome, err := batch.store(ctx, consent.Of(x.node, sch))
	recorded := len(batch.subjects) - outcome.Overruled
	return protocol.ChoiceCounts{Recorded: recorded, Overruled: outcome.Overruled, Kind: batch.kindOfRefusal(stmt), OfContacts: true}, err
}

// unsubscribeAddresses records the addresses as they are written, and as numbers too for the channels that store them so.
func (x *execution) unsubscribeAddresses(ctx context.Context, stmt *ast.Subscription, s *write.BoundSubscription, sch *schema.Schema) (counts protocol.ChoiceCounts, _ error) {
	written, numbers := newChoiceBatch(stmt, s), newChoiceBatch(stmt, s)
	for i := range sch.Channels {
		hasNumbers, err := x.hasNumbers(&sch.Channels[i], sch)
		if err != nil {
			return counts, err
		}
		if hasNumbers {
			numbers.common.Channels = append(numbers.common.Channels, sch.Channels[i].Name)
		}
	}
	for i, address := range s.Addresses {
		written.add("", address, s.Times[i])
		if number, _ := asNumber(address); number != address && numbers.common.Channels != nil {
			numbers.add("", number, s.Times[i])
		}
	}
	if err := x.addFormerHolders(ctx, written, s, sch); err != nil {
		return counts, err
	}
	record := consent.Of(x.node, sch)
	outcome, err := written.store(ctx, record)
	if err != nil {
		return counts, err
	}
	ofNumbers, err := numbers.store(ctx, record)
	if err != nil {
		return counts, err
	}
	outcome.Unmatched -= numbers.counts(stmt, 0).Recorded - ofNumbers.Unmatched
	if len(sch.Channels) > 0 { // otherwise nothing says which attribute has the addresses
		x.warnOfOutcome(outcome, sch.Channels, sch)
	}
	return written.counts(stmt, outcome.Overruled), nil
}
