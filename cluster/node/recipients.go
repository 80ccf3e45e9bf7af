package node

import (
	"context"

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

// Recipient is the address of a contact, and the two conditions of channelplan.Consent.
type Recipient struct {
	Index   int // of its id in the request
	Address scalar.Address
	Yes, No bool
}

type recipientsRequest struct {
	Address, Consent string // as schema.Segment has them
	IDs              []string
	Keys             []int64 // of addresses
}

// foundHolders has a key and an id for each contact.
type foundHolders struct {
	Keys []int64
	IDs  []string
}

var (
	recipientsInspection    = inspection[recipientsRequest, []Recipient]{"recipients", readRecipients}
	addressesInspection     = inspection[recipientsRequest, foundHolders]{"addresses", findAddresses}
	addressCountsInspection = inspection[recipientsRequest, []int32]{"address counts", countAddresses}
)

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

func readRecipients(_ context.Context, in inspected, q recipientsRequest) (found []Recipient, _ error) {
	address, consent, err := q.bind(in)
	var readers [3]*engine.AttributeReader
	for i, x := range []plan.Expr{address.Text, consent.Yes, consent.No} {
		if err == nil {
			readers[i], err = engine.NewAttributeReader(x, address.Env)
		}
	}
	if err != nil {
		return nil, err
	}
	err = in.eachContact(q.IDs, func(i int, v *storage.View, row uint32) {
		if found == nil {
			found = make([]Recipient, 0, len(q.IDs))
		}
		yes := readers[1].IsTrue(v, row)
		found = append(found, Recipient{i, readers[0].Address(v, row), yes, !yes && readers[2].IsTrue(v, row)})
	})
	return found, err
}

// ReadRecipients calls each for every id that a contact has.
func ReadRecipients(ctx context.Context, n *Node, sch *schema.Schema, ch *schema.Segment, ids []string, each func(Recipient)) error {
	fragments, err := recipientsInspection.read(ctx, n, groupsOfContacts(ids, sch), sch, recipientsRequest{Address: ch.Address, Consent: ch.Text, IDs: ids})
	for _, found := range fragments {
		for _, r := range found {
			each(r)
		}
	}
	return err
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

func findAddresses(_ context.Context, in inspected, q recipientsRequest) (found foundHolders, err error) {
	err = q.eachShard(in, func(shard *engine.Shard, address channelplan.Address) error {
		_, err := shard.FindRecipients(address.Text, address.Env, q.Keys, func(key int64, v *storage.View, row uint32) {
			found.Keys = append(found.Keys, key)
			found.IDs = append(found.IDs, string(v.ID(row)))
		})
		return err
	})
	return found, err
}

// HoldersOfAddresses returns the ids of the contacts by the keys of their addresses. Each shard keeps an index from then on, with at
// most 64 holders of an address.
func HoldersOfAddresses(ctx context.Context, n *Node, sch *schema.Schema, ch *schema.Segment, keys []int64) (map[int64][]string, error) {
	fragments, err := addressesInspection.read(ctx, n, groupsOfBase(sch), sch, recipientsRequest{Address: ch.Address, Keys: keys})
	holders := make(map[int64][]string, len(keys))
	for _, found := range fragments {
		for i, key := range found.Keys {
			holders[key] = append(holders[key], found.IDs[i])
		}
	}
	return holders, err
}

func countAddresses(_ context.Context, in inspected, q recipientsRequest) ([]int32, error) {
	counts := make([]int32, len(q.Keys))
	return counts, q.eachShard(in, func(shard *engine.Shard, address channelplan.Address) error {
		return shard.CountRecipients(address.Text, address.Env, q.Keys, counts)
	})
}

// MaybeShared returns those of the keys of some addresses for which HoldersOfAddresses may find several contacts.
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
