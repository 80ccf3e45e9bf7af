package node

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Nodes of 0.3.0 do not know the inspection of FindChannelContacts. They ask and answer these two, until the rolling upgrade is final.

// oldRecipient is the address of a contact, and the two conditions of channelplan.Consent.
type oldRecipient struct {
	Index   int // of its id in the request
	Address scalar.Address
	Yes, No bool
}

// foundHolders has a key and an id for each contact.
type foundHolders struct {
	Keys []int64
	IDs  []string
}

var (
	recipientsInspection = inspection[recipientsRequest, []oldRecipient]{"recipients", readRecipients}
	addressesInspection  = inspection[recipientsRequest, foundHolders]{"addresses", findAddresses}
)

// mayHaveOldSearchers is false for a search by the keys of persons, which 0.3.0 cannot answer in any way.
func (n *Node) mayHaveOldSearchers(search ContactSearch) bool {
	return n.cat.ClusterVersion() < catalog.VersionOfSafeDefaults && (len(search.Keys) == 0 || search.Keys[0] >= 0)
}

// findAmongOldNodes is FindChannelContacts without the crowded addresses and WrittenBy, which only the keeper needs.
func findAmongOldNodes(ctx context.Context, n *Node, sch *schema.Schema, ch *schema.Segment, search ContactSearch) (found []ChannelContact, _ error) {
	ids := search.IDs
	if len(search.Keys) > 0 {
		fragments, err := addressesInspection.read(ctx, n, groupsOfBase(sch), sch, recipientsRequest{Address: ch.Address, Keys: search.Keys})
		if err != nil {
			return nil, err
		}
		for _, holders := range fragments {
			ids = append(ids, holders.IDs...)
		}
	}
	if len(ids) == 0 {
		return nil, nil
	}
	fragments, err := recipientsInspection.read(ctx, n, groupsOfContacts(ids, sch), sch, recipientsRequest{Address: ch.Address, Consent: ch.Text, IDs: ids})
	for _, r := range slices.Concat(fragments...) {
		recipient := scalar.Recipient{Person: scalar.PersonKey([]byte(ids[r.Index])), Address: r.Address}
		found = append(found, ChannelContact{ID: ids[r.Index], Recipient: recipient, Answer: channelplan.AnswerOf(r.Yes, r.No)})
	}
	return found, err
}

func readRecipients(_ context.Context, in inspected, q recipientsRequest) (found []oldRecipient, _ error) {
	address, consent, err := q.bind(in)
	if err != nil {
		return nil, err
	}
	readers, err := newRecipientReaders(address, consent)
	if err != nil {
		return nil, err
	}
	err = in.eachContact(q.IDs, func(i int, v *storage.View, row uint32) {
		if found == nil {
			found = make([]oldRecipient, 0, len(q.IDs))
		}
		yes := readers[1].IsTrue(v, row)
		found = append(found, oldRecipient{i, readers[0].Address(v, row), yes, !yes && readers[2].IsTrue(v, row)})
	})
	return found, err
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
