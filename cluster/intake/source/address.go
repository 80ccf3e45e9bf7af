package source

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/finder"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Linking by address. Under the option address, a visitor who leaves an e-mail address or a telephone number becomes the contact that has
// this address. It uses the links of alias.go, and so has their guarantees:
//
//  1. A visitor without an owner is linked to the one user who has the address. If there is none, it is linked to a lead: a contact that is
//     known only by its address. If several users have it, the visitor stays unlinked.
//  2. Such a link is weaker than a login. Another address moves the device to the contact of that address, and any login overrides it.
//  3. A lead is linked to a user, as a visitor is, when a message of the user has the lead's address or comes from one of the lead's
//     devices. The lead's request and the user's each write first and then look for the other, so if they race, one of them makes the link.
//  4. A contact that a file or a source has made of an address has no id of its own, as a lead has none. It is merged into a user whose
//     message has that address, before the message is written.
//
// No other contact is ever merged into another. So whoever has a public write key cannot join two users.

// OptionAddress is the option of a tracking source that names the attribute with the address.
const OptionAddress = catalog.OptionAddress

// checkAddress refuses the option address if its attribute exists and is not TEXT. The catalog keeps the type from changing later.
func checkAddress(d *catalog.SourceDefinition, sch *schema.Schema) error {
	a, exists := sch.Attr(d.Options[OptionAddress])
	if !exists || a.Type == textType {
		return nil
	}
	return diag.New(diag.Type, diag.Span{}, "the option address needs an attribute of type TEXT, and %s is %s", phrase.Name(a.Name), a.Type).
		WithHint("name another one, or ALTER ATTRIBUTE %s TYPE TEXT", phrase.Name(a.Name))
}

// holders are the users and the leads that have one address. Visitors do not count.
type holders struct {
	users, leads []string
	newLead      bool                  // this batch creates the only lead
	former       []ingest.FormerHolder // only if nobody has the address now
}

// add records a contact. To bound memory it keeps only three users, enough to tell one or two from more, and any that is wanted because it
// owns one of the batch's devices.
func (h *holders) add(id string, wanted bool) {
	switch {
	case catalog.IsVisitor(id) || h.has(id):
	case identity.IsLead(id):
		h.leads = append(h.leads, id)
	case len(h.users) < 3 || wanted:
		h.users = append(h.users, id)
	}
}

// has says whether a contact is among the holders. h is nil for a text that is not an address.
func (h *holders) has(id string) bool {
	return h != nil && (slices.Contains(h.users, id) || slices.Contains(h.leads, id))
}

// addressLinks is the state for linking the visitors of one batch by their addresses.
type addressLinks struct {
	*Writer
	src              *catalog.Source
	base, systemBase *schema.Schema
	attribute        string
	senders          []Sender
	holdersOf        map[string]*holders // by folded address; without the texts that are not addresses, and without suppressed ones
}

// readHolders fills holdersOf with the contacts that have the senders' addresses, and the users that get them from this batch.
func (l *addressLinks) readHolders(ctx context.Context, visitors []string, states []visitorState) error {
	owners := map[string]bool{}
	for i := range states {
		owners[states[i].owner] = true
		owners[states[i].former] = true
	}
	l.holdersOf = map[string]*holders{}
	for _, s := range l.senders {
		address := finder.Folded(s.Address)
		if !finder.IsAddress(address) || l.isSuppressed(address) {
			continue
		}
		if l.holdersOf[address] == nil {
			l.holdersOf[address] = &holders{}
		}
		if s.User != "" {
			l.holdersOf[address].add(s.User, owners[s.User])
		}
	}
	err := l.eachHolder(ctx, slices.Collect(maps.Keys(l.holdersOf)), func(address, id string) { l.holdersOf[address].add(id, owners[id]) })
	if err != nil {
		return err
	}
	if err := l.adoptUnnamed(ctx); err != nil {
		return err
	}
	if err := l.readFormerHolders(ctx); err != nil {
		return err
	}
	return l.claimLeads(ctx, visitors, states)
}

// adoptUnnamed merges a contact that a file or a source has made of an address into the only user who has that address too (rule 4).
func (l *addressLinks) adoptUnnamed(ctx context.Context) error {
	for _, s := range l.senders {
		h := l.holdersOf[finder.Folded(s.Address)]
		if h == nil || len(h.users) != 2 || !slices.Contains(h.users, s.User) || finder.IsNewID(s.User) {
			continue
		}
		unnamed := slices.IndexFunc(h.users, finder.IsNewID)
		if unnamed < 0 {
			continue
		}
		erased, err := identity.Of(l.node, l.base).WereErased(ctx, []identity.Ref{{ID: s.User, Earliest: s.Earliest}})
		if err != nil {
			return err
		}
		if erased[0] {
			continue
		}
		switch err := l.cfg.Merge(ctx, l.base, h.users[unnamed], s.User); {
		case err == nil:
			h.users = []string{s.User}
		case dataErrorReason(err) == "": // a contact that is too large to be merged must not keep out the user's messages
			return err
		}
	}
	return nil
}

func (l *addressLinks) isSuppressed(address string) bool {
	return l.node.Catalog().Suppressions(l.base.Base).Has(l.attribute, []byte(address))
}

func (l *addressLinks) eachHolder(ctx context.Context, addresses []string, visit func(address, id string)) error {
	if a, _ := l.base.Attr(l.attribute); a.Type != textType || len(addresses) == 0 {
		return nil
	}
	return finder.New(l.node).EachHolder(ctx, l.base.Name, l.attribute, addresses, visit)
}

// reasonOtherOwner is the reason for parking a message that would overwrite another person's address.
const reasonOtherOwner = "the device belongs to a contact with another address, and this text is no address, or that of several contacts"

// contactOf is visitorState.contactOf for an anonymous message with an address. It may link the device. If contact is empty the message is
// not stored, and is parked if there is a reason.
func (l *addressLinks) contactOf(ctx context.Context, v *visitorState, s Sender, now int64, storesVisitors bool) (contact, reason string, _ error) {
	deviceContact := v.contactOf(s, now, storesVisitors)
	address := finder.Folded(s.Address)
	h := l.holdersOf[address]
	unowned := v.owner == ""
	// First the cases in which the address links nothing.
	switch {
	case unowned && (v.firstOwner != "" || h == nil): // the device logs in within this batch, or the text is not a usable address
		return deviceContact, "", nil
	case v.loggedIn() && (deviceContact == v.owner || identity.IsLead(deviceContact)): // a user may change their address, and this lead is about to be merged into the user
		return deviceContact, "", nil
	case !unowned && (address == "" || h.has(deviceContact)): // the message agrees with the device's contact
		return deviceContact, "", nil
	case h == nil && l.isSuppressed(address):
		l.Meter(l.src).add(Counts{Suppressed: 1})
		return "", "", nil
	case h == nil: // storing it would overwrite the owner's address with a placeholder
		return "", reasonOtherOwner, nil
	}

	contact, err := l.contactOfAddress(ctx, s)
	if err != nil {
		return "", "", err
	}
	// Check the tombstones before linking: a message from before the deletion of its device, its address or its contact would bring the
	// person back. It is routed to the id that has the tombstone, where the shard drops it.
	refs := []identity.Ref{
		{ID: s.Visitor, Earliest: s.Earliest},
		{ID: identity.AddressOf(l.base, address).Tombstone(), Earliest: s.Earliest},
		{ID: identity.Address(l.base.Base, address).Tombstone(), Earliest: s.Earliest}, // see AddressesErased
		{ID: contact, Earliest: s.Earliest},
	}
	erased, err := identity.Of(l.node, l.base).WereErased(ctx, refs)
	if err != nil {
		return "", "", err
	}
	if i := slices.Index(erased, true); i >= 0 {
		return refs[i].ID, "", nil
	}
	switch {
	case contact == "" && unowned: // the address is ambiguous, so the visitor stays unlinked
		return deviceContact, "", nil
	case contact == "":
		return "", reasonOtherOwner, nil
	case len(h.users)+len(h.leads) == 0 && l.formerHolderOf(s) == nil:
		// A new lead. The following messages of the batch must find the same one.
		h.leads = []string{contact}
		h.newLead = true
	}
	v.linkByAddress(contact, min(s.Time, now))
	return contact, "", nil
}

// contactOfAddress returns the one user who has an address, or else its lead, its former holder, or a new lead. It returns "" if several
// users have the address, or no id is free for a lead.
func (l *addressLinks) contactOfAddress(ctx context.Context, s Sender) (string, error) {
	address := finder.Folded(s.Address)
	if former := l.formerHolderOf(s); former != nil {
		return former.ID, nil
	}
	switch h := l.holdersOf[address]; {
	case len(h.users) > 1:
		return "", nil
	case len(h.users) == 1:
		return h.users[0], nil
	case len(h.leads) > 0:
		return slices.Min(h.leads), nil
	}
	return l.freeLeadID(ctx, address)
}

// leadLinksOfUsers returns a link to the user for each lead whose address appears in a message of that user (rule 3).
func (l *addressLinks) leadLinksOfUsers(holdersOf map[string]*holders) (links []Sender) {
	for _, s := range l.senders {
		h := holdersOf[finder.Folded(s.Address)]
		if h == nil || s.User == "" || identity.IsLead(s.User) {
			continue
		}
		for _, lead := range h.leads {
			links = append(links, Sender{User: s.User, Visitor: lead, Time: s.Time, Earliest: s.Earliest})
		}
	}
	return links
}

// leadLinksAfterWrite is the second look of rule 3, and must be called after the batch is written. If a lead and a user have got the same
// address at the same moment, one from this batch and one from another, it returns the link between them.
func (l *addressLinks) leadLinksAfterWrite(ctx context.Context) (links []Sender, err error) {
	// Reload the schema, since the batch may have created the attribute.
	l.base, l.systemBase, err = l.schemasOf(l.src)
	if err != nil {
		return nil, err
	}
	after := map[string]*holders{}
	for _, s := range l.senders {
		address := finder.Folded(s.Address)
		if h := l.holdersOf[address]; h != nil && (s.User != "" || h.newLead) {
			after[address] = &holders{}
		}
	}
	err = l.eachHolder(ctx, slices.Collect(maps.Keys(after)), func(address, id string) { after[address].add(id, false) })
	if err != nil {
		return nil, err
	}
	for address, h := range after {
		before := l.holdersOf[address]
		// This batch has created a lead, and another a user.
		if before.newLead && len(h.users) == 1 {
			links = append(links, Sender{User: h.users[0], Visitor: before.leads[0], Time: l.Now(), Earliest: Untimed})
		}
		// The opposite case: keep the leads that have appeared since readHolders. Identify has linked the others.
		h.leads = slices.DeleteFunc(h.leads, before.has)
	}
	return append(links, l.leadLinksOfUsers(after)...), nil
}

// leadAttempts is how many people can have been the lead of one address, one after another.
const leadAttempts = 8

// freeLeadID returns the first unused candidate id for a new lead, or "" if all are used. An id is used if an earlier lead of this address
// has since been linked to a user, or has changed its address.
func (l *addressLinks) freeLeadID(ctx context.Context, address string) (string, error) {
	ids := make([]string, leadAttempts)
	for i := range ids {
		ids[i] = identity.LeadID(l.base.OriginID(), address, i)
	}
	taken := make([]bool, len(ids))
	err := l.node.Scalars(ctx, l.systemBase, ids, []schema.AttrID{attrOwner}, func(i int, v []node.Scalar) { taken[i] = v[0].S != "" })
	if a, _ := l.base.Attr(l.attribute); err == nil && a.Type == textType {
		// A lead with this very address, or with none yet, is just being created by another request. Both must choose the same id.
		err = l.node.Scalars(ctx, l.base, ids, []schema.AttrID{a.ID}, func(i int, v []node.Scalar) {
			taken[i] = taken[i] || finder.Folded(cmp.Or(v[0].S, address)) != address
		})
	}
	if free := slices.Index(taken, false); free >= 0 {
		return ids[free], err
	}
	return "", err
}
