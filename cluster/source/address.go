package source

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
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
//  2. A lead is linked to a user as a visitor is: when the user's message has the lead's address, or comes from a device of the lead.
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

// isAddress says whether a folded text may be an e-mail address or a telephone number. A placeholder such as n/a would make one
// contact of many people.
func isAddress(text string) bool {
	const leastDigits = 6
	if local, domain, found := strings.Cut(text, "@"); found {
		return local != "" && strings.Contains(domain, ".")
	}
	digits := strings.Map(func(r rune) rune {
		if r < '0' || r > '9' {
			return -1
		}
		return r
	}, text)
	return len(digits) >= leastDigits && strings.Trim(digits, digits[:1]) != ""
}

// holders are the contacts that have an address, visitors apart.
type holders struct{ users, leads []string }

// addressLinks makes the links of one batch.
type addressLinks struct {
	*Writer
	base, annex *schema.Schema
	attribute   string
	senders     []Sender
	ownerOf     map[string]string // of each visitor, as the annex and the links of the batch have it
	holdersOf   map[string]*holders
}

// withAddressLinks returns the senders of a batch with the users that their addresses give to visitors, and behind them a sender for
// each lead that is to be linked to a user.
func (w *Writer) withAddressLinks(ctx context.Context, src *catalog.Source, senders []Sender) ([]Sender, error) {
	base, annex, err := w.bases(src)
	if err != nil {
		return nil, err
	}
	l := &addressLinks{Writer: w, base: base, annex: annex, attribute: src.Options[OptionAddress], senders: slices.Clone(senders)}
	if err := l.readOwners(ctx); err != nil {
		return nil, err
	}
	if err := l.readHolders(ctx); err != nil {
		return nil, err
	}
	// Logins come first: a device that logs in within the batch needs no lead, and a user's address is there for the visitors.
	for i := range senders {
		l.linkLeadOfDevice(i)
	}
	for i := range senders {
		if err := l.linkVisitor(ctx, i); err != nil {
			return nil, err
		}
	}
	for i := range senders {
		l.linkLeadsOfAddress(senders[i], l.senders[i].Address)
	}
	return l.senders, nil
}

func (l *addressLinks) readOwners(ctx context.Context) error {
	l.ownerOf = map[string]string{}
	var visitors []string
	for _, s := range l.senders {
		if s.Visitor != "" && (s.User != "" || s.Address != "") {
			visitors = append(visitors, s.Visitor)
		}
	}
	return l.node.Scalars(ctx, l.annex, visitors, []schema.AttrID{catalog.AnnexOwner}, func(i int, v []node.Scalar) {
		l.ownerOf[visitors[i]] = v[0].S
	})
}

// readHolders folds the addresses of the senders, takes away those that name nobody, and finds who has the others.
func (l *addressLinks) readHolders(ctx context.Context) error {
	l.holdersOf = map[string]*holders{}
	suppressions := l.node.Catalog().Suppressions(l.base.Base)
	var addresses []string
	for i := range l.senders {
		address := finder.Folded(l.senders[i].Address)
		if !isAddress(address) || suppressions.Has(l.attribute, []byte(address)) {
			address = ""
		}
		l.senders[i].Address = address
		if address != "" && l.holdersOf[address] == nil {
			l.holdersOf[address] = &holders{}
			addresses = append(addresses, address)
		}
	}
	if a, _ := l.base.Attr(l.attribute); a.Type != textType || len(addresses) == 0 {
		return nil
	}
	return finder.New(l.node).EachHolder(ctx, l.base.Name, l.attribute, addresses, func(address, id string) { l.holdersOf[address].add(id) })
}

func (h *holders) add(id string) {
	switch {
	case catalog.IsVisitor(id) || slices.Contains(h.users, id) || slices.Contains(h.leads, id):
	case isLead(id):
		h.leads = append(h.leads, id)
	case len(h.users) < 2: // more tell nothing more
		h.users = append(h.users, id)
	}
}

// linkLeadOfDevice follows the message of a user, which may be the login of a device that belongs to a lead.
func (l *addressLinks) linkLeadOfDevice(i int) {
	s := l.senders[i]
	if s.User == "" {
		return
	}
	if s.Address != "" {
		l.holdersOf[s.Address].add(s.User)
	}
	if s.Visitor == "" {
		return
	}
	if owner := l.ownerOf[s.Visitor]; isLead(owner) {
		l.linkLead(owner, s)
	}
	l.ownerOf[s.Visitor] = s.User
}

func (l *addressLinks) linkLeadsOfAddress(s Sender, address string) {
	if s.User == "" || address == "" {
		return
	}
	for _, lead := range l.holdersOf[address].leads {
		l.linkLead(lead, s)
	}
}

func (l *addressLinks) linkLead(lead string, to Sender) {
	if !isLead(to.User) {
		l.senders = append(l.senders, Sender{User: to.User, Visitor: lead, Time: to.Time, Earliest: to.Earliest})
	}
}

// linkVisitor gives a visitor who leaves an address the user or the lead of that address.
func (l *addressLinks) linkVisitor(ctx context.Context, i int) error {
	s := &l.senders[i]
	if s.User != "" || s.Address == "" || l.ownerOf[s.Visitor] != "" {
		return nil
	}
	// The visitors of an erased contact have tombstones. Their old messages stay theirs, and are dropped.
	erased, err := l.erased(ctx, l.base, []mention{{s.Visitor, s.Earliest}})
	if err != nil || erased[0] {
		return err
	}
	h := l.holdersOf[s.Address]
	if len(h.users)+len(h.leads) == 0 {
		lead, err := l.freeLeadID(ctx, s.Address)
		if err != nil || lead == "" {
			return err
		}
		h.leads = []string{lead}
	}
	switch len(h.users) {
	case 0:
		s.User = slices.Min(h.leads)
	case 1:
		s.User = h.users[0]
	}
	l.ownerOf[s.Visitor] = s.User
	return nil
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
	err := l.node.Scalars(ctx, l.annex, ids, []schema.AttrID{catalog.AnnexOwner}, func(i int, v []node.Scalar) { taken[i] = v[0].S != "" })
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
