package source

import (
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/storage/change"
)

// Whether a group message clears, keeps or loses traits depends on the messages that were stored before it. Only its shard can decide
// that in one step with the write, so this file just attaches change.Groups.

// groupKeyOf returns the attribute in which a row names the group that it joins. It is 0 for other rows, and if the group's id cannot be
// stored. Such a row writes all its nulls, since its group may be a new one.
func (p *rowPlanner) groupKeyOf(r *Row) uint32 {
	if !r.JoinsGroup {
		return 0
	}
	key := &r.Cells[len(r.Cells)-1]
	if key.field.id == 0 {
		return 0
	}
	if _, fits := p.exactValue(key); !fits {
		return 0
	}
	return key.field.id
}

// findGroupKey sets p.groupKey, if any row joins a group.
func (p *rowPlanner) findGroupKey(rows []Row) {
	for i := 0; i < len(rows) && p.groupKey == 0; i++ {
		p.groupKey = p.groupKeyOf(&rows[i])
	}
}

// groupsOf describes the rows of one part. If any part of a batch has groups, all do, because an ordinary row may write the key too.
func (p *rowPlanner) groupsOf(rows []*Row) *change.Groups {
	if p.groupKey == 0 {
		return nil
	}
	joins := int64(change.Joins)
	if p.node.Catalog().ClusterVersion() >= catalog.VersionOfSafeDefaults {
		joins = change.JoinsWithBounds
	}
	groups := &change.Groups{Key: p.groupKey, Joins: make([]int64, len(rows))}
	for i, r := range rows {
		if p.groupKeyOf(r) == 0 {
			continue
		}
		groups.Joins[i] = joins
		for k := range r.Cells {
			c := &r.Cells[k]
			isTrait := k < r.KnownTraits || c.Kind != CellNull // a sender's null alone makes no trait of an attribute
			if isTrait && c.field.id != 0 && c.field.id != p.groupKey {
				groups.Traits = append(groups.Traits, c.field.id)
			}
		}
	}
	slices.Sort(groups.Traits)
	groups.Traits = slices.Compact(groups.Traits)
	return groups
}
