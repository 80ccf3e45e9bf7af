package source

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/finder"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Under the option address, a visitor who leaves an address becomes the contact of that address. All of it is done with the links of
// alias.go, so it has their guarantees:
//
//  1. A visitor without an owner is linked to the one user who has the address. If there is none, it is linked to a lead: a contact
//     that is known by nothing but an address. If several users have it, the visitor stays one.
//  2. Such a link is weaker than a login. Another address moves the device to the contact of that address, and every login takes it.
//  3. A lead is linked to a user as a visitor is: when the user's message has the lead's address, or comes from a device of the lead.
//     Each of the two requests writes first and then looks for the other, so if they race, one of them makes that link.
//
// Only visitors and leads are ever merged away, so whoever has a published key cannot join two users.

// OptionAddress is the option of a tracking source that names the attribute with the address.
const OptionAddress = catalog.OptionAddress

// checkAddress refuses the option address for an attribute that cannot hold one. The catalog keeps it from becoming such a one later.
func checkAddress(d *catalog.SourceDefinition, sch *schema.Schema) error {
	a, exists := sch.Attr(d.Options[OptionAddress])
	if !exists || a.Type == textType {
		return nil
	}
	return diag.New(diag.Type, diag.Span{}, "the option address needs an attribute of type TEXT, and %s is %s", phrase.Name(a.Name), a.Type).
		WithHint("name another one, or ALTER ATTRIBUTE %s TYPE TEXT", phrase.Name(a.Name))
}

// leadPrefix and 32 hexadecimal digits are the id of a lead. They follow from its address, so two devices that leave one address
// at the same moment make one contact. They do not show it, since ids are not PERSONAL.
const (
	leadPrefix = "lead:"
	leadDigits = 32
)

func isLead(id string) bool {
	digits, ok := strings.CutPrefix(id, leadPrefix)
	return ok && len(digits) == leadDigits && strings.Trim(digits, "0123456789abcdef") == ""
}

// leadID returns one of the ids that the lead of an address may have.
func leadID(base schema.BaseID, address string, attempt int) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%d/%d/%s", base, attempt, address))
	return fmt.Sprintf("%s%x", leadPrefix, sum[:leadDigits/2])
}

// addressTombstone returns the id whose tombstone says when a contact with a folded address was deleted. No contact has that id.
func addressTombstone(base schema.BaseID, address string) string { return leadID(base, address, -1) }

// isAddress says whether a folded text may be an e-mail address or a telephone number. A placeholder such as n/a would make one
// contact of many people.
func isAddress(text string) bool {
	const minDigits = 6
	if local, domain, found := strings.Cut(text, "@"); found {
		return local != "" && strings.Contains(domain, ".")
	}
	digits := strings.Map(func(r rune) rune {
		if r < '0' || r > '9' {
			return -1
		}
		return r
	}, text)
	return len(digits) >= minDigits && strings.Trim(digits, digits[:1]) != ""
}

// addressAttributes returns the attributes that the sources of a base name in the option address.
func (w *Writer) addressAttributes(base schema.BaseID) (names []string) {
	for _, src := range w.node.Catalog().Sources(base) {
		if name := src.Options[OptionAddress]; name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// addressTombstones returns the addressTombstone of each address that some users and leads have.
func (w *Writer) addressTombstones(ctx context.Context, sch *schema.Schema, ids []string) (tombstones []string, _ error) {
	var attrs []schema.AttrID
	for _, name := range w.addressAttributes(sch.Base) {
		if a, _ := sch.Attr(name); a.Type == textType {
			attrs = append(attrs, a.ID)
		}
	}
	if len(attrs) == 0 {
		return nil, nil
	}
	err := w.node.Scalars(ctx, sch, ids, attrs, func(i int, values []node.Scalar) {
		for _, v := range values {
			if address := finder.Folded(v.S); isAddress(address) && !catalog.IsVisitor(ids[i]) {
				tombstones = append(tombstones, addressTombstone(sch.Base, address))
			}
		}
	})
	return slices.Compact(slices.Sorted(slices.Values(tombstones))), err
}

// holders are the contacts that have an address, visitors apart.
type holders struct {
	users, leads []string
	newLead      bool // the batch makes the only lead
}

// add notes a contact. Of many users it keeps two, which tell that there are several, and those that are wanted.
func (h *holders) add(id string, wanted bool) {
	switch {
	case catalog.IsVisitor(id) || h.has(id):
	case isLead(id):
		h.leads = append(h.leads, id)
	case len(h.users) < 2 || wanted:
		h.users = append(h.users, id)
	}
}

// has takes nil for the holders of a text that is no address.
func (h *holders) has(id string) bool {
	return h != nil && (slices.Contains(h.users, id) || slices.Contains(h.leads, id))
}

// addressLinks makes the links that the addresses of one batch bring.
type addressLinks struct {
	*Writer
	src              *catalog.Source
	base, systemBase *schema.Schema
	attribute        string
	senders          []Sender
	holdersOf        map[string]*holders // by folded address; it lacks the texts that name nobody
}

// readHolders finds who has the addresses of the senders, or gets them by this batch.
func (l *addressLinks) readHolders(ctx context.Context, states []visitorState) error {
	owners := map[string]bool{}
	for i := range states {
		owners[states[i].owner] = true
		owners[states[i].former] = true
	}
	l.holdersOf = map[string]*holders{}
	for _, s := range l.senders {
		address := finder.Folded(s.Address)
		if !isAddress(address) || l.isSuppressed(address) {
			continue
		}
		if l.holdersOf[address] == nil {
			l.holdersOf[address] = &holders{}
		}
		if s.User != "" {
			l.holdersOf[address].add(s.User, owners[s.User])
		}
	}
	return l.eachHolder(ctx, slices.Collect(maps.Keys(l.holdersOf)), func(address, id string) { l.holdersOf[address].add(id, owners[id]) })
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

// notTheOwner is the reason for which a message is parked that would overwrite the address of somebody else.
const reasonOtherOwner = "the device belongs to a contact with another address, and this text is no address, or that of several contacts"

// contactOf is visit.contactOf for the message of a visitor that has an address. A message without a contact may have a reason to be parked.
func (l *addressLinks) contactOf(ctx context.Context, v *visitorState, s Sender, now int64, storesVisitors bool) (contact, reason string, _ error) {
	deviceContact := v.contactOf(s, now, storesVisitors)
	address := finder.Folded(s.Address)
	h := l.holdersOf[address]
	unowned := v.owner == ""
	switch {
	case unowned && (v.firstOwner != "" || h == nil): // it logs in within the batch, or the text names nobody
		return deviceContact, "", nil
	case v.loggedIn() && (deviceContact == v.owner || isLead(deviceContact)): // users may change their addresses, and that lead is about to be the user
		return deviceContact, "", nil
	case !unowned && (address == "" || h.has(deviceContact)):
		return deviceContact, "", nil
	case h == nil && l.isSuppressed(address):
		l.Meter(l.src).add(Counts{Suppressed: 1})
		return "", "", nil
	case h == nil:
		return "", reasonOtherOwner, nil
	}

	contact, err := l.contactOfAddress(ctx, address)
	if err != nil {
		return "", "", err
	}
	// A message from before a deletion links nothing. It goes to the id that has the tombstone, and the shard drops it.
	refs := []contactRef{{s.Visitor, s.Earliest}, {addressTombstone(l.base.Base, address), s.Earliest}, {contact, s.Earliest}}
	erased, err := l.wereErased(ctx, l.base, refs)
	if err != nil {
		return "", "", err
	}
	if i := slices.Index(erased, true); i >= 0 {
		return refs[i].contact, "", nil
	}
	switch {
	case contact == "" && unowned:
		return deviceContact, "", nil
	case contact == "":
		return "", reasonOtherOwner, nil
	case len(h.users)+len(h.leads) == 0:
		h.leads = []string{contact}
		h.newLead = true
	}
	v.linkByAddress(contact, min(s.Time, now))
	return contact, "", nil
}

// contactOfAddress returns the one user who has an address, or else its lead, which may be a new one. It is empty if several users have it.
func (l *addressLinks) contactOfAddress(ctx context.Context, address string) (string, error) {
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

// leadsOfUsers returns a link for each lead whose address the message of a user has.
func (l *addressLinks) leadLinksOfUsers(holdersOf map[string]*holders) (links []Sender) {
	for _, s := range l.senders {
		h := holdersOf[finder.Folded(s.Address)]
		if h == nil || s.User == "" || isLead(s.User) {
			continue
		}
		for _, lead := range h.leads {
			links = append(links, Sender{User: s.User, Visitor: lead, Time: s.Time, Earliest: s.Earliest})
		}
	}
	return links
}

// leadsOfRaces is called once the batch is written. It returns the links between the leads and the users that have got one address
// at the same moment, by this batch and another.
func (l *addressLinks) leadLinksAfterWrite(ctx context.Context) (links []Sender, err error) {
	// The batch may have made the attribute.
	if l.base, l.systemBase, err = l.schemasOf(l.src); err != nil {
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
		if before.newLead && len(h.users) == 1 {
			links = append(links, Sender{User: h.users[0], Visitor: before.leads[0], Time: l.Now(), Earliest: Untimed})
		}
		h.leads = slices.DeleteFunc(h.leads, before.has) // those are linked already
	}
	return append(links, l.leadLinksOfUsers(after)...), nil
}

// leadAttempts is how many people can have been the lead of one address, one after the other.
const leadAttempts = 8

// freeLeadID returns the id for a new lead, or nothing if there is none. An earlier lead of the address may have another one now,
// or be a user by now.
func (l *addressLinks) freeLeadID(ctx context.Context, address string) (string, error) {
	ids := make([]string, leadAttempts)
	for i := range ids {
		ids[i] = leadID(l.base.Base, address, i)
	}
	taken := make([]bool, len(ids))
	err := l.node.Scalars(ctx, l.systemBase, ids, []schema.AttrID{catalog.AnnexOwner}, func(i int, v []node.Scalar) { taken[i] = v[0].S != "" })
	if a, _ := l.base.Attr(l.attribute); err == nil && a.Type == textType {
		// One with this very address, or with none yet, is being made by another request.
		err = l.node.Scalars(ctx, l.base, ids, []schema.AttrID{a.ID}, func(i int, v []node.Scalar) {
			taken[i] = taken[i] || finder.Folded(cmp.Or(v[0].S, address)) != address
		})
	}
	if free := slices.Index(taken, false); free >= 0 {
		return ids[free], err
	}
	return "", err
}
