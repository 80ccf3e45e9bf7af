package node

import (
	"context"
	"slices"

	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Which of some contacts exist, and the helpers by which inspections visit contacts by their ids.

// knownInspection answers for all ids. Those of other fragments are not known.
var knownInspection = inspection[[]string, []bool]{"known contacts", func(_ context.Context, in inspected, ids []string) ([]bool, error) {
	known := make([]bool, len(ids))
	return known, in.eachContact(ids, func(i int, _ *storage.View, _ uint32) { known[i] = true })
}}

// eachContact calls f for the index of each id that a contact of the fragment has, under the read latch of its shard.
func (in inspected) eachContact(ids []string, f func(i int, view *storage.View, row uint32)) error {
	return in.eachID(ids, func(i int, view *storage.View) {
		if row, ok := view.Lookup([]byte(ids[i])); ok {
			f(i, view, row)
		}
	})
}

// eachID calls f for the index of each id that belongs to a shard of the fragment, under the read latch of that shard.
func (in inspected) eachID(ids []string, f func(i int, view *storage.View)) error {
	// The ids are chained by group first, so that each latch is taken once. A link is an index + 1.
	var first [schema.Groups]int32
	next := make([]int32, len(ids))
	for i, id := range slices.Backward(ids) {
		home := groupOfContact([]byte(id), in.schema)
		next[i] = first[home]
		first[home] = int32(i + 1)
	}
	for _, g := range in.groups {
		shard := g.sm.Shard(in.schema.Base)
		if shard == nil {
			continue
		}
		err := shard.Read(func(view *storage.View) error {
			for link := first[g.id]; link != 0; link = next[link-1] {
				f(int(link-1), view)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// Known says of each id whether a contact has it. It reads nothing but the indexes of ids.
func (n *Node) Known(ctx context.Context, sch *schema.Schema, ids []string) ([]bool, error) {
	known := make([]bool, len(ids))
	if len(ids) == 0 {
		return known, nil
	}
	fragments, err := knownInspection.read(ctx, n, groupsOfContacts(ids, sch), sch, ids)
	// Each fragment answers for all ids, and only one of them can know a contact.
	for _, fragment := range fragments {
		for i := range min(len(fragment), len(known)) {
			known[i] = known[i] || fragment[i]
		}
	}
	return known, err
}
