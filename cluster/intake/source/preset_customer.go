package source

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/query/ast"
)

// The record of identities has an entry for each customer of a provider, from the first message that finds a contact:
//
//   - Time is the version of that message. It is 0 if the message was incidental, and the customer's own record then decides again.
//   - Note is the id that the contact had then, unless that is the customer's id. Or it is mergedCustomer.

// mergedCustomer marks a customer whom the provider has merged into another, or who has the address of a merged contact. It is stored.
const mergedCustomer = "\x01merged"

func (w *presetWrite) customerKey(msg *providerMessage) identity.Key {
	return identity.Customer(w.src.Options[optionPreset], msg.Customer)
}

// hasExplicitID says whether the user has decided the contact of a message, in the provider's metadata or by the source's list.
func (w *presetWrite) hasExplicitID(msg *providerMessage) bool {
	_, isPlain := w.spec.contact().(*ast.Name)
	return msg.Contact != "" && !w.options.ByEmail && (w.options.ContactKey != "" || w.src.FindsBy != "" || !isPlain)
}

// heedCustomer gives a message the contact in its customer's entry, unless it knows better.
func (w *presetWrite) heedCustomer(msg *providerMessage, entry identity.Entry) {
	msg.customer = entry
	decidesAgain := entry.Time == 0 && !msg.Incidental && msg.Email != "" && w.options.ByEmail
	switch {
	case entry.Note == mergedCustomer:
		msg.Owner = entry.Owner
		// Its profile is no longer the person's, and its deletion is a part of the merge.
		if msg.Notice == preset.NoticeOfDeletion || msg.Entity.ID == "" && len(msg.Rows) > 0 && msg.Refusal == nil {
			msg.drop(&w.counts.Skipped)
		}
		msg.Choices = slices.DeleteFunc(msg.Choices, func(c preset.Choice) bool { return !c.Refuses() })
		if msg.Refusal != nil {
			msg.Owner = ""
			msg.keepsOwner = true
			msg.Rows = nil
		}
	case entry.Owner != "" && !w.hasExplicitID(msg) && !decidesAgain:
		msg.Owner = entry.Owner
		msg.firstID = cmp.Or(entry.Note, msg.Customer)
	}
}

// followCustomers notes the contacts that were found for new customers, and gives each message that of its customer. Of concurrent
// requests the first wins.
func (w *presetWrite) followCustomers(ctx context.Context) error {
	if !w.HasCustomers() {
		return nil
	}
	if err := w.followMergedOwners(ctx); err != nil {
		return err
	}
	if err := w.dropErasedMessages(ctx, w.messages, ownerRef); err != nil {
		return err
	}
	messages := w.those(func(msg *providerMessage) bool { return msg.Customer != "" })
	keys := make([]identity.Key, len(messages))
	isNews := false
	for i, msg := range messages {
		keys[i] = w.customerKey(msg)
		isNews = isNews || w.nextEntry(msg, msg.customer) != msg.customer
	}
	if !isNews {
		return nil
	}
	entries, err := w.registry.Update(ctx, keys, func(i int, stored identity.Entry) identity.Entry { return w.nextEntry(messages[i], stored) })
	if err != nil {
		return err
	}
	for i, msg := range messages {
		w.heedCustomer(msg, entries[i])
	}
	return w.followMergedOwners(ctx)
}

// nextEntry returns the entry of a customer after a message.
func (w *presetWrite) nextEntry(msg *providerMessage, stored identity.Entry) identity.Entry {
	isPlaceholder := w.src.FindsBy == "" && w.namesNobody(msg) // as of coalesce(contact, 'guest')
	if msg.Owner == "" || isPlaceholder || len(msg.Rows) == 0 && msg.Notice == "" {
		return stored
	}
	next := identity.Entry{Owner: msg.Owner, Time: msg.Version}
	if msg.firstID != msg.Customer {
		next.Note = msg.firstID
	}
	if msg.Incidental {
		next.Time = 0
	}
	mayChange := stored.Time == 0 || w.options.ContactKey != "" && w.hasExplicitID(msg)
	if stored.Owner == "" || mayChange && next.Time > stored.Time {
		return next
	}
	return stored
}

// followMergedOwners replaces the ids that were merged away, since a provider never learns of that.
func (w *presetWrite) followMergedOwners(ctx context.Context) error {
	var ids []string
	for _, msg := range w.messages {
		msg.firstID = cmp.Or(msg.firstID, msg.Owner)
		ids = append(ids, msg.Owner, msg.firstID)
	}
	current, err := w.registry.Current(ctx, ids)
	if err != nil {
		return err
	}
	for i, msg := range w.messages {
		msg.Owner = current[2*i]
		if current[2*i+1] != msg.Owner { // somebody else has that id now
			msg.firstID = msg.Owner
		}
	}
	return nil
}

// reportSplits parks a notice where the change of an address has overtaken a customer's older message. The customer then got a new
// contact, while in the right order they would have been the one with the old address. Joining the two is left to an operator.
func (w *presetWrite) reportSplits(ctx context.Context) error {
	late := w.those(func(msg *providerMessage) bool {
		return w.findsByAddress() && msg.Email != "" && !msg.Incidental && msg.Version < msg.customer.Time && msg.Owner == msg.Customer
	})
	holders, err := w.holdersOfAddresses(ctx, late)
	for i, ids := range holders {
		if msg := late[i]; len(ids) == 1 && ids[0] != msg.Owner && !catalog.IsVisitor(ids[0]) {
			const reason = "the record is stored, but another contact has this earlier address of the customer; if they are one person, MERGE CONTACT joins them"
			w.parked = append(w.parked, Parked{Contact: msg.Owner, Reason: reason, Message: string(w.block.asSent(msg.record))})
		}
	}
	return err
}

// mergeCustomers follows the merges of customers at the provider.
func (w *presetWrite) mergeCustomers(ctx context.Context) error {
	for _, gone := range w.those(func(msg *providerMessage) bool { return msg.mergedInto != nil && !msg.mergedInto.isDone }) {
		if err := w.mergeCustomer(ctx, gone, gone.mergedInto); err != nil {
			return err
		}
	}
	return nil
}

// mergeCustomer gives the orders and the further messages of one customer to the contact of another. Joining two contacts needs the
// role erase, so that is left to an operator.
func (w *presetWrite) mergeCustomer(ctx context.Context, gone, kept *providerMessage) error {
	both := []*providerMessage{gone, kept}
	exist, err := w.node.Known(ctx, w.sch, []string{cmp.Or(gone.Owner, gone.Contact), cmp.Or(kept.Owner, kept.Contact)})
	if err != nil {
		return err
	}
	for i, msg := range both {
		msg.isDone = true
		if exist[i] && w.src.CreatesByAddress() { // it may be older than the entries
			msg.Owner = cmp.Or(msg.Owner, msg.Contact)
		}
	}
	into := cmp.Or(kept.Owner, gone.Owner)
	if into == "" {
		w.counts.Unmatched++
		return nil
	}
	w.noteCustomer(gone)
	w.noteCustomer(kept)
	if exist[0] && gone.Owner != "" && gone.Owner != into {
		if err := w.entities.MoveAll(ctx, gone.Owner, into); err != nil {
			return err
		}
		reason := fmt.Sprintf("the shop has merged this customer into the contact %q, which has the orders now; MERGE CONTACT joins the rest", into)
		// It is parked before the entry changes, after which a repetition would find nothing to do.
		if err := w.park(ctx, w.src, []Parked{{Contact: gone.Owner, Reason: reason, Message: string(w.block.asSent(gone.record))}}); err != nil {
			return err
		}
	}
	_, err = w.registry.Update(ctx, []identity.Key{w.customerKey(gone), w.customerKey(kept)}, func(i int, stored identity.Entry) identity.Entry {
		switch {
		case both[i] == gone && stored.Note != mergedCustomer:
			return identity.Entry{Owner: into, Time: gone.Version, Note: mergedCustomer}
		case stored.Owner == "":
			return identity.Entry{Owner: into, Time: kept.Version, Note: into}
		}
		return stored
	})
	return err
}
