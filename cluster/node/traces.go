package node

import (
	"slices"

	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A small write must follow merges and erasures, but cannot afford to ask the leaders about every id. It asks this node's replicas first,
// which rule out nearly all ids. That is safe although a replica may lag:
//
//   - What a replica has not seen lies after the write's horizon, so the shard catches it (overtaken.go).
//   - A merge that it has seen has left a mark. By the time the mark expires, the replica of the system base has long had the alias.
//   - An erasure leaves a lasting tombstone.

// MayHavePasts is false if no id of a base was merged away or erased before a horizon.
func MayHavePasts(n *Node, sch *schema.Schema, h Horizon) bool {
	if n.cat.Annex(sch.Base) != nil {
		return true
	}
	for _, group := range groupsOfBase(sch) {
		hasWatermarks := false
		if !n.readOwnReplica(group, sch, h[group], func(view *storage.View) { hasWatermarks = view.HasWatermarks() }) || hasWatermarks {
			return true
		}
	}
	return false
}

// IDsWithTraces returns those of some ids that may have been merged away or erased before a horizon.
func IDsWithTraces(n *Node, sch *schema.Schema, h Horizon, ids *change.Strings) (traced []string) {
	hasTrace := make([]bool, ids.Len())
	look := func(in *schema.Schema, h Horizon, has func(view *storage.View, id []byte) bool) {
		places := placesByGroup(ids, in)
		for _, group := range groupsOfBase(in) {
			isRead := places[group] == nil || n.readOwnReplica(group, in, h[group], func(view *storage.View) {
				for _, i := range places[group] {
					hasTrace[i] = hasTrace[i] || has(view, ids.At(i))
				}
			})
			for k := 0; !isRead && k < len(places[group]); k++ {
				hasTrace[places[group][k]] = true
			}
		}
	}
	look(sch, h, func(view *storage.View, id []byte) bool {
		return view.HasWatermarks() && (view.WasErased(id) || view.MarksSince(0, id, change.Departed) != 0)
	})
	if system := n.cat.Annex(sch.Base); system != nil {
		look(system, Horizon{}, func(view *storage.View, id []byte) bool {
			_, hasRow := view.Lookup(id)
			return hasRow
		})
	}
	for i := range hasTrace {
		if hasTrace[i] {
			traced = append(traced, string(ids.At(i)))
		}
	}
	return traced
}

// MayHoldAny is false if, as far as this node's replicas know, no contact's shard has the text beside it in a property.
func MayHoldAny(n *Node, sch *schema.Schema, event schema.EventID, prop schema.PropID, contacts, texts *change.Strings) (mayHold bool) {
	places := placesByGroup(contacts, sch)
	for _, group := range groupsOfBase(sch) {
		isRead := places[group] == nil || n.readOwnReplica(group, sch, 0, func(view *storage.View) {
			dict := view.Events.Texts(event, prop)
			mayHold = dict != nil && slices.ContainsFunc(places[group], func(i int) bool {
				_, has := dict.Code(texts.At(i))
				return has
			})
		})
		if mayHold || !isRead {
			return true
		}
	}
	return false
}

// placesByGroup returns the indexes of some ids by the group of their contact.
func placesByGroup(ids *change.Strings, sch *schema.Schema) (places [schema.Groups][]int) {
	for i := range ids.Len() {
		group := groupOfContact(ids.At(i), sch)
		places[group] = append(places[group], i)
	}
	return places
}

// readOwnReplica calls read with this node's shard of a base, if that exists. It returns false if the node has no replica that can be
// trusted to have reached a horizon.
func (n *Node) readOwnReplica(group groupID, sch *schema.Schema, horizon int64, read func(*storage.View)) bool {
	g := n.local(group)
	if g == nil || n.network != nil && !isHealthyVoter(g.Group) || g.horizonOf(sch.Base) < horizon {
		return false
	}
	shard := g.sm.Shard(sch.Base)
	return shard == nil || shard.Read(func(view *storage.View) error {
		read(view)
		return nil
	}) == nil
}
