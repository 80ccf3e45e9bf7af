package node

import (
	"context"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Profile is a contact without its events. The zero Profile is nobody's.
type Profile struct {
	Attrs []eval.ContactAttr // that are not null
	Hash  uint64             // as that of eval.Contact
}

// profileAt is the profile of the id at an index of the question.
type profileAt struct {
	Index   int
	Profile Profile
}

// profilesInspection answers for the ids of its fragment.
var profilesInspection = inspection[[]string, []profileAt]{"profiles", func(_ context.Context, in inspected, ids []string) (found []profileAt, _ error) {
	byGroup := map[groupID][]int{}
	for i, id := range ids {
		home := groupOfContact([]byte(id), in.schema)
		byGroup[home] = append(byGroup[home], i)
	}
	for _, g := range in.groups {
		shard := g.sm.Shard(in.schema.Base)
		if shard == nil {
			continue
		}
		err := shard.Read(func(view *storage.View) error {
			for _, i := range byGroup[g.id] {
				c, exists, err := eval.ReadContact(view, in.schema, []byte(ids[i]), 0, 0)
				if err != nil {
					return err
				}
				for k := range c.Attrs {
					c.Attrs[k].Value = c.Attrs[k].Value.Clone()
				}
				if exists {
					found = append(found, profileAt{i, Profile{c.Attrs, c.Hash}})
				}
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return found, nil
}}

// Profiles returns that of each id, with one question to each fragment. It needs catalog.VersionOfSources.
func (n *Node) Profiles(ctx context.Context, sch *schema.Schema, ids []string) ([]Profile, error) {
	all := make([]Profile, len(ids))
	if len(ids) == 0 {
		return all, nil
	}
	fragments, err := profilesInspection.ask(ctx, n, groupsOfContacts(ids, sch), sch, ids)
	for _, fragment := range fragments {
		for _, p := range fragment {
			if p.Index >= 0 && p.Index < len(all) {
				all[p.Index] = p.Profile
			}
		}
	}
	return all, err
}
