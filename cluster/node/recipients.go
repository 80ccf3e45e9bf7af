package node

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Reading contacts as a channel sees them, by their ids or their addresses. The address must be channelplan.Address.IsStored.

type recipientsRequest struct {
	Address, Consent string // as schema.Segment has them
	IDs              []string
	Keys             []int64 // of addresses
}

var addressCountsInspection = inspection[recipientsRequest, []int32]{"address counts", countAddresses}

func (q *recipientsRequest) bind(in inspected) (address channelplan.Address, consent channelplan.Consent, err error) {
	sch := in.n.newest(in.schema)
	ch := &schema.Segment{Address: q.Address, Text: q.Consent}
	opt := bind.Options{Clock: in.n.Clock(sch), Tables: in.n.Tables(sch)}
	address, err = channelplan.BindAddress(ch, sch, opt)
	switch {
	case err != nil:
	case !address.IsStored:
		err = catalog.ErrStale
	case q.Consent != "":
		consent, err = channelplan.BindConsent(ch, address, sch, opt)
	}
	return address, consent, err
}

func (q *recipientsRequest) eachShard(in inspected, f func(*engine.Shard, channelplan.Address) error) error {
	address, _, err := q.bind(in)
	for _, g := range in.groups {
		if shard := g.sm.Shard(in.schema.Base); shard != nil && err == nil {
			err = f(shard, address)
		}
	}
	return err
}

func countAddresses(_ context.Context, in inspected, q recipientsRequest) ([]int32, error) {
	counts := make([]int32, len(q.Keys))
	return counts, q.eachShard(in, func(shard *engine.Shard, address channelplan.Address) error {
		return shard.CountRecipients(address.Text, address.Env, q.Keys, counts)
	})
}

// MaybeShared returns those of the keys of some addresses for which FindChannelContacts may find several contacts.
func MaybeShared(ctx context.Context, n *Node, sch *schema.Schema, ch *schema.Segment, keys []int64) (shared []int64, _ error) {
	fragments, err := addressCountsInspection.read(ctx, n, groupsOfBase(sch), sch, recipientsRequest{Address: ch.Address, Keys: keys})
	for i, key := range keys {
		var holders int32
		for _, counts := range fragments {
			holders += counts[i]
		}
		if holders > 1 {
			shared = append(shared, key)
		}
	}
	return shared, err
}

// ChannelContact is a contact with what the attributes of a consent say.
type ChannelContact struct {
	ID string // only if it was asked for
	scalar.Recipient
	Answer channelplan.Answer
	// WrittenBy is, for a no, the latest time at which it or the address may have been written, in ms. It is 0 if that is not known.
	WrittenBy int64
}

// ContactSearch names contacts in one of two ways.
type ContactSearch struct {
	IDs []string
	// Keys are all those of addresses, or all those of persons.
	Keys    []int64
	WithIDs bool
}

type channelContactsRequest struct {
	Address, Consent string // as schema.Segment has them
	Search           ContactSearch
}

type channelContacts struct {
	Found []ChannelContact
	// Crowded has the addresses with more holders than an index has. Found has only some of them.
	Crowded []int64
}

var channelContactsInspection = inspection[channelContactsRequest, channelContacts]{"contacts of a channel", readChannelContacts}

// FindChannelContacts returns some contacts as a channel sees them. A search by keys makes each shard keep an index, with at most 64 holders
// of an address. Of the crowded addresses, which have more, it returns only some.
func FindChannelContacts(ctx context.Context, n *Node, sch *schema.Schema, ch *schema.Segment, search ContactSearch) (found []ChannelContact, crowded []int64, _ error) {
	if n.mayHaveOldSearchers(search) {
		found, err := findAmongOldNodes(ctx, n, sch, ch, search)
		return found, nil, err
	}
	groups := groupsOfBase(sch)
	if len(search.Keys) == 0 {
		groups = groupsOfContacts(search.IDs, sch)
	}
	if len(groups) == 0 {
		return nil, nil, nil
	}
	fragments, err := channelContactsInspection.read(ctx, n, groups, sch, channelContactsRequest{ch.Address, ch.Text, search})
	for _, some := range fragments {
		found = append(found, some.Found...)
		crowded = append(crowded, some.Crowded...)
	}
	return found, crowded, err
}

func (h host) IDsOfPersons(ctx context.Context, sch *schema.Schema, persons []int64) (ids []string, _ error) {
	search := ContactSearch{Keys: slices.Sorted(slices.Values(persons)), WithIDs: true}
	found, _, err := FindChannelContacts(ctx, h.n, sch, &schema.Segment{Address: "id", Text: "TRUE"}, search)
	for _, c := range found {
		ids = append(ids, c.ID)
	}
	return ids, err
}

func readChannelContacts(_ context.Context, in inspected, q channelContactsRequest) (a channelContacts, _ error) {
	address, consent, err := (&recipientsRequest{Address: q.Address, Consent: q.Consent}).bind(in)
	if err != nil {
		return a, err
	}
	readers, err := newRecipientReaders(address, consent)
	if err != nil {
		return a, err
	}
	attrs := append(channelplan.Attributes(address.Text), channelplan.Attributes(consent.No)...)
	var id []byte
	add := func(v *storage.View, row uint32) {
		id = v.AppendID(id[:0], row)
		isYes := readers[1].IsTrue(v, row)
		c := ChannelContact{Answer: channelplan.AnswerOf(isYes, !isYes && readers[2].IsTrue(v, row))}
		c.Person, c.Address = scalar.PersonKey(id), readers[0].Address(v, row)
		if q.Search.WithIDs {
			c.ID = string(id)
		}
		for i := 0; i < len(attrs) && c.Answer == channelplan.No; i++ {
			written, isNoted := v.WriteTime(attrs[i].ID, row)
			if !isNoted {
				written = v.OrderedSince()
			}
			c.WrittenBy = max(c.WrittenBy, written)
		}
		a.Found = append(a.Found, c)
	}
	keys := q.Search.Keys
	if len(keys) == 0 {
		return a, in.eachContact(q.Search.IDs, func(_ int, v *storage.View, row uint32) { add(v, row) })
	}
	indexed := address.Text
	if keys[0] < 0 {
		indexed = nil
	}
	for _, g := range in.groups {
		if shard := g.sm.Shard(in.schema.Base); shard != nil {
			crowded, err := shard.FindRecipients(indexed, address.Env, keys, func(_ int64, v *storage.View, row uint32) { add(v, row) })
			if err != nil {
				return a, err
			}
			a.Crowded = append(a.Crowded, crowded...)
		}
	}
	return a, nil
}

// newRecipientReaders returns those of the address, the yes and the no.
func newRecipientReaders(address channelplan.Address, consent channelplan.Consent) (readers [3]*engine.AttributeReader, err error) {
	for i, x := range []plan.Expr{address.Text, consent.Yes, consent.No} {
		if readers[i], err = engine.NewAttributeReader(x, address.Env); err != nil {
			return readers, err
		}
	}
	return readers, nil
}
