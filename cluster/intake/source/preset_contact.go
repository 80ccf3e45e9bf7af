package source

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/intake/finder"
	"github.com/musterdb/muster/cluster/intake/source/entity"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/storage/schema"
)

// The contact of a provider's message is the first of these:
//
//  1. The id that its metadata has, or that the source's list computes from the provider's id.
//  2. The contact that its customer is known to be (preset_customer.go).
//  3. The contact that has its address, or one that is made of it.
//  4. The owner of its order or charge.
//
// Only a record that can carry what the source finds contacts by may create a contact, or link a customer to one. The others wait for
// their customer (preset_await.go).

// evaluateFor computes one of the source's expressions for some messages.
func (w *presetWrite) evaluateFor(ctx context.Context, stmt *ast.CopyFrom, messages []*providerMessage) ([]outcome, error) {
	headings := make([][]byte, len(messages))
	for i, msg := range messages {
		headings[i] = w.Heading(msg.Message)
	}
	m, rows := w.forRecords(headings)
	return m.evaluate(ctx, stmt, rows)
}

// applyWhere skips the messages that the source does not want. Those of tests are among them, unless its WHERE decides about them.
func (w *presetWrite) applyWhere(ctx context.Context) error {
	if !slices.Contains(keysIn(w.spec.where), preset.KeyTest) {
		for _, msg := range w.those(func(msg *providerMessage) bool { return msg.Test }) {
			w.counts.Skipped++
			msg.isDone = true
		}
		w.messages = slices.DeleteFunc(w.messages, func(msg *providerMessage) bool { return msg.isDone })
	}
	if w.spec.where == nil {
		return nil
	}
	outcomes, err := w.evaluateFor(ctx, asCondition(w.spec.where), w.messages)
	if err != nil {
		return err
	}
	for i, msg := range w.messages {
		switch {
		case outcomes[i].reason != "": // it is parked once its contact is known
			msg.Notice = "WHERE has no value: " + outcomes[i].reason
			msg.Refusal = nil
		case outcomes[i].text != conditionTrue:
			w.counts.Skipped++
			msg.isDone = true
		}
	}
	return nil
}

// recall reads what is known of the customers and entities, and drops the messages of those who were deleted since.
func (w *presetWrite) recall(ctx context.Context) error {
	if !w.HasCustomers() {
		return nil
	}
	var keys []identity.Key
	for _, msg := range w.messages {
		keys = append(keys, w.customerKey(msg), w.entities.Key(msg.Entity))
	}
	entries, err := w.registry.Entries(ctx, keys)
	if err != nil {
		return err
	}
	for i, msg := range w.messages {
		msg.ofEntity = entries[2*i+1]
		msg.keepsOwner = entity.KeepsOwner(msg.Message, msg.ofEntity)
		w.heedCustomer(msg, entries[2*i])
	}
	return w.dropErasedMessages(ctx, w.messages, w.customerRef, w.entityRef)
}

// chooseRowsOfUpdates calls entity.ChooseRows for each entity.
func (w *presetWrite) chooseRowsOfUpdates() {
	messages := map[preset.Entity][]*preset.Message{}
	entries := map[preset.Entity]identity.Entry{}
	for _, msg := range w.those(func(msg *providerMessage) bool { return msg.Step != preset.Step{} }) {
		messages[msg.Entity] = append(messages[msg.Entity], msg.Message)
		entries[msg.Entity] = msg.ofEntity
	}
	for e, entry := range entries {
		entity.ChooseRows(entry, messages[e])
	}
}

func (w *presetWrite) customerRef(msg *providerMessage) identity.Ref {
	if len(msg.Rows) == 0 && msg.customer.Owner == "" { // it cannot be a customer's return
		return identity.Ref{ID: w.customerKey(msg).Tombstone()}
	}
	return identity.Ref{ID: w.customerKey(msg).Tombstone(), Earliest: msg.earliest()}
}

// entityRef lets an entity that was deleted with its owner come back only whole, with a newer message that names a customer.
func (w *presetWrite) entityRef(msg *providerMessage) identity.Ref {
	ref := identity.Ref{ID: w.entities.Key(msg.Entity).Tombstone()}
	isWhole := slices.ContainsFunc(msg.Rows, func(r preset.Row) bool { return r.Target == msg.Entity.Target })
	if msg.ofEntity.Owner != "" || isWhole && msg.Customer != "" {
		ref.Earliest = msg.Version
	}
	return ref
}

func ownerRef(msg *providerMessage) identity.Ref {
	return identity.Ref{ID: msg.Owner, Earliest: msg.earliest()}
}

func (w *presetWrite) dropErasedMessages(ctx context.Context, messages []*providerMessage, refsOf ...func(*providerMessage) identity.Ref) error {
	var refs []identity.Ref
	for _, msg := range messages {
		for _, refOf := range refsOf {
			refs = append(refs, refOf(msg))
		}
	}
	erased, err := w.registry.WereErased(ctx, refs)
	suppressions := w.node.Catalog().Suppressions(w.sch.Base)
	for i := range erased {
		msg := messages[i/len(refsOf)]
		switch {
		case !erased[i] || msg.isDone:
		case suppressions.Has("id", []byte(cmp.Or(msg.Owner, msg.Contact))), suppressions.Has(w.addressAttribute(), []byte(finder.Folded(msg.Email))):
			msg.drop(&w.counts.Suppressed)
		default:
			msg.drop(&w.counts.Erased)
		}
	}
	return err
}

func (msg *providerMessage) needsContact() bool { return msg.Owner == "" && !msg.keepsOwner }

func (w *presetWrite) findsByAddress() bool { return w.src.FindsBy != "" && w.options.ByEmail }

// prefersAddress is also true of coalesce(email, contact), whose second value is meant for customers without an address.
func (w *presetWrite) prefersAddress() bool { return slices.Index(w.contactKeys, preset.KeyEmail) == 0 }

// cannotNameContact says whether only another record of its customer can show whose a message is.
func (w *presetWrite) cannotNameContact(msg *providerMessage) bool {
	return msg.OmitsEmail && msg.Customer != "" && w.prefersAddress()
}

func (w *presetWrite) addressAttribute() string {
	if w.findsByAddress() {
		return w.src.FindsBy
	}
	return preset.KeyEmail
}

// lookUp applies the source's expression for the contact to the messages that have none yet.
func (w *presetWrite) lookUp(ctx context.Context) error {
	hasSendersID := func(msg *providerMessage) bool { return w.findsByAddress() && !w.HasCustomers() && msg.Contact != "" }
	if err := w.lookUpBy(ctx, asText(new(nameOf(preset.KeyContact))), w.those(hasSendersID)); err != nil {
		return err
	}
	others := w.those(func(msg *providerMessage) bool {
		return msg.needsContact() && !hasSendersID(msg) && !msg.OnlyOfEntity && !w.cannotNameContact(msg)
	})
	if err := w.lookUpBy(ctx, w.spec.contactCopy(), others); err != nil || !w.findsByAddress() {
		return err
	}
	return w.lookUpFormerAddresses(ctx)
}

func (w *presetWrite) lookUpBy(ctx context.Context, stmt *ast.CopyFrom, messages []*providerMessage) error {
	outcomes, err := w.evaluateFor(ctx, stmt, messages)
	if err != nil {
		return err
	}
	for i, msg := range messages {
		msg.lookup = outcomes[i]
		if stmt.By == nil && w.namesNobody(msg) && !w.hasFallback {
			msg.lookup = outcome{} // concat('shop:', NULL) would make one contact of all guests
		}
		if !msg.lookup.several {
			msg.Owner = msg.lookup.text
		}
	}
	// Of several contacts with the address, the one with the provider's id is meant.
	ambiguous := w.those(func(msg *providerMessage) bool { return msg.lookup.several && msg.Contact != "" })
	holders, err := w.holdersOfAddresses(ctx, ambiguous)
	for i := range holders {
		if slices.Contains(holders[i], ambiguous[i].Contact) {
			ambiguous[i].Owner = ambiguous[i].Contact
		}
	}
	return err
}

// namesNobody says whether a message lacks all that the source's expression for the contact reads.
func (w *presetWrite) namesNobody(msg *providerMessage) bool {
	return len(w.contactKeys) > 0 && !slices.ContainsFunc(w.contactKeys, func(key string) bool {
		switch key {
		case preset.KeyContact:
			return msg.Contact != ""
		case preset.KeyEmail:
			return msg.Email != "" || !w.HasCustomers() && w.findsByAddress() && msg.Contact != ""
		}
		return true
	})
}

// lookUpFormerAddresses finds the customers whose first message is the change of their address.
func (w *presetWrite) lookUpFormerAddresses(ctx context.Context) error {
	moved := w.those(func(msg *providerMessage) bool { return msg.needsContact() && msg.FormerEmail != "" })
	addresses := make([]string, len(moved))
	for i, msg := range moved {
		addresses[i] = msg.FormerEmail
	}
	holders, err := w.holdersOf(ctx, addresses)
	for i, h := range holders {
		if !h.several {
			moved[i].Owner = h.id
		}
	}
	return err
}

// holdersOfAddresses returns all contacts that have the address of each message.
func (w *presetWrite) holdersOfAddresses(ctx context.Context, messages []*providerMessage) ([][]string, error) {
	attr, _ := w.sch.Attr(w.addressAttribute())
	if len(messages) == 0 || attr.ID == schema.AttrIDOf || attr.Type.Kind != schema.KindText && attr.Type.Kind != schema.KindSet {
		return nil, nil
	}
	addresses := make([]string, len(messages))
	for i, msg := range messages {
		addresses[i] = finder.Folded(msg.Email)
	}
	byAddress := map[string][]string{}
	distinct := slices.Compact(slices.Sorted(slices.Values(addresses)))
	err := finder.New(w.node).EachHolder(ctx, w.sch.Name, attr.Name, distinct, func(address, id string) { byAddress[address] = append(byAddress[address], id) })
	if err != nil {
		return nil, unreadable(err) // no record is to blame
	}
	holders := make([][]string, len(messages))
	for i, address := range addresses {
		holders[i] = byAddress[address]
	}
	return holders, nil
}

// maxSpreadRefusals bounds the rows that the refusals of one request add. Anybody with a public key can give visitors an address.
const maxSpreadRefusals = 200_000

// spreadRefusals gives a refusal to all contacts with its address, since a mail to any of them would reach the same person. That of a
// shop's known customer is the exception: in the consent of another contact it would follow that one to the next address. The record
// of choices closes the address instead, also for channels that do not exist yet.
func (w *presetWrite) spreadRefusals(ctx context.Context) error {
	refusals := w.those(func(msg *providerMessage) bool {
		return msg.Refusal != nil && (!msg.IsBounce || msg.Owner == "") && finder.IsAddress(finder.Folded(msg.Email))
	})
	holders, err := w.holdersOfAddresses(ctx, refusals)
	left := maxSpreadRefusals
	sparesOthers := w.HasCustomers() && !w.node.Catalog().StillCopiesOptOuts(w.src, w.sch)
	for i, all := range holders {
		msg := refusals[i]
		if msg.Owner != "" && sparesOthers {
			all = slices.DeleteFunc(slices.Clone(all), func(id string) bool { return id != msg.Owner })
		}
		if len(all) > left {
			w.parkMessage(msg, cmp.Or(msg.Owner, all[0]), "too many contacts have the addresses of this request; RESEND PARKED tries again")
			continue
		}
		left -= len(all)
		msg.alsoRefusing = slices.DeleteFunc(slices.Clone(all), func(id string) bool { return id == msg.Owner })
		if w.HasCustomers() && slices.Contains(all, msg.Owner) { // the rest of the customer's record may not fit
			msg.alsoRefusing = append(msg.alsoRefusing, cmp.Or(msg.firstID, msg.Owner))
		}
		if msg.Owner == "" && len(all) > 0 { // the rest of the message may be about any one of them
			msg.Rows = nil
		}
	}
	return err
}

// createStrangers makes the contacts of unmatched = create.
func (w *presetWrite) createStrangers(ctx context.Context) error {
	if !w.src.CreatesByAddress() {
		return nil
	}
	homeless := w.those(func(msg *providerMessage) bool {
		return msg.needsContact() && msg.addsRows() && msg.Notice == "" && !msg.lookup.several && !w.isSuppressed(msg.lookup.lookupValue)
	})
	var strangers []stranger
	for i, msg := range homeless {
		switch {
		case msg.lookup.lookupValue != "":
			strangers = append(strangers, stranger{at: i, address: strings.TrimSpace(msg.lookup.lookupValue), id: msg.Contact, time: msg.earliest()})
		case !msg.Incidental && !w.cannotNameContact(msg) && ValidID(msg.Contact): // the provider knows no address
			msg.Owner = msg.Contact
		}
	}
	if err := w.nameStrangers(ctx, strangers); err != nil {
		return err
	}
	for _, s := range strangers {
		homeless[s.at].Owner = s.id
		if s.erased {
			homeless[s.at].drop(&w.counts.Erased)
		}
	}
	if len(homeless) > 0 {
		if err := w.followCustomers(ctx); err != nil {
			return err
		}
	}
	for _, s := range strangers {
		if msg := homeless[s.at]; !msg.isDone && s.id != "" && msg.Owner == s.id {
			w.created.add(s, w.HasCustomers()) // the customer's own record decides, however late it is
		}
	}
	return w.createRemembered(ctx)
}

// createRemembered makes the contacts that a failed or a concurrent request has noted for their customers, and not yet written.
func (w *presetWrite) createRemembered(ctx context.Context) error {
	messages := w.those(func(msg *providerMessage) bool {
		return w.findsByAddress() && msg.customer.Owner != "" && msg.Email != "" && msg.addsRows()
	})
	exist, err := w.node.Known(ctx, w.sch, ownersOf(messages))
	if err != nil {
		return err
	}
	for i, msg := range messages {
		if !exist[i] && msg.Owner != "" {
			w.created.add(stranger{address: strings.TrimSpace(msg.Email), id: msg.Owner, time: msg.earliest()}, true)
		}
	}
	return nil
}

func ownersOf(messages []*providerMessage) []string {
	owners := make([]string, len(messages))
	for i, msg := range messages {
		owners[i] = msg.Owner
	}
	return owners
}

// parkHomeless parks the notices, and ends the messages that can get no contact.
func (w *presetWrite) parkHomeless(context.Context) error {
	for _, msg := range w.messages {
		isDisputed := msg.lookup.several || msg.lookup.lookupValue != "" && unmatchedOf(&w.src.SourceDefinition) == unmatchedPark
		switch {
		case msg.Notice != "":
			w.parkNotice(msg)
		case msg.Owner != "", len(msg.alsoRefusing) > 0:
		case isOfEntity(msg) && !isDisputed: // that may have an owner
		default:
			w.giveUp(msg)
		}
	}
	return nil
}

func (w *presetWrite) parkNotice(msg *providerMessage) {
	switch {
	case msg.Owner != "":
		w.parkMessage(msg, msg.Owner, msg.Notice)
		w.noteCustomer(msg)
	case msg.lookup.several:
		w.parkMessage(msg, msg.lookup.text, msg.Notice+"; several contacts have the address, and this is one of them")
	case w.src.CreatesByAddress():
		w.parkMessage(msg, msg.Contact, msg.Notice+"; the customer is known by no address, and this is the provider's id")
	default:
		w.parkMessage(msg, "", msg.Notice+"; no contact is known to be this customer")
	}
}

// giveUp parks or drops a message for which no contact was found.
func (w *presetWrite) giveUp(msg *providerMessage) {
	switch {
	case msg.OnlyOfEntity:
		w.await(msg, awaitsCharge(msg.Entity.ID))
	case msg.choiceIsStored && !w.HasCustomers(): // it needs no contact to take effect
		msg.drop(&w.counts.Unmatched)
	case !msg.addsRows():
		msg.drop(&w.counts.Skipped)
	case msg.lookup.several:
		w.parkMessage(msg, msg.lookup.text, w.reasonSeveral())
	case w.isSuppressed(msg.lookup.lookupValue):
		msg.drop(&w.counts.Suppressed)
	case msg.lookup.lookupValue != "":
		w.parkUnmatched(msg)
	case !w.namesNobody(msg) && msg.lookup.reason != "":
		w.parkMessage(msg, "", "the contact has no value: "+msg.lookup.reason)
	case msg.Incidental && msg.Customer != "", w.cannotNameContact(msg):
		w.await(msg, awaitsCustomer(msg.Customer))
	default:
		w.parkMessage(msg, "", "the contact is empty")
	}
}

// parkUnmatched ends a message whose value of BY no contact has.
func (w *presetWrite) parkUnmatched(msg *providerMessage) {
	msg.drop(&w.counts.Unmatched)
	if !mayHaveWaiting(w.src) {
		return
	}
	w.parkMessage(msg, "", w.reasonNoAddress())
	if value := msg.lookup.lookupValue; w.waitsFor(value) {
		w.waitFor(value, &w.parked[len(w.parked)-1])
	}
}
