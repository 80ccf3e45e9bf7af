package live

import (
	"slices"

	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage"
)

// A channel's refusals change all the time, a few rows at once. So a shard evaluates only the contacts that the changed rows are about.

// rowsToRedefine returns the only contacts whose memberships other definitions can change. It returns false unless these differ in
// refusals alone, and an index can tell whose they are. Either way the same transitions follow.
func (s *Shard) rowsToRedefine(to *Definitions) (rows []uint32, known bool) {
	from := s.Definitions()
	if len(from.items) != len(to.items) {
		return nil, false
	}
	for k, it := range to.items {
		old := from.items[k]
		if old != nil && old.hash == it.hash {
			continue
		}
		if old == nil || !it.isPatched() || !old.isPatched() || !it.table.Refusals {
			return nil, false
		}
		found, complete := s.findRecipients(to, it.table.Name, it.rows.ChangedKeys(old.rows))
		if !complete {
			return nil, false
		}
		rows = append(rows, found...)
	}
	return rows, true
}

// findRecipients returns the contacts that some keys of a channel's refusals are about.
func (s *Shard) findRecipients(d *Definitions, channel string, keys []int64) (rows []uint32, complete bool) {
	sch, lookups := d.items.schema()
	ch, declared := sch.Channel(channel)
	if !declared {
		return nil, false
	}
	address, err := channelplan.BindAddress(ch, sch, bind.Options{Clock: s.Clock(), Tables: lookups})
	if err != nil || !address.IsStored {
		return nil, false
	}
	slices.Sort(keys)
	persons, _ := slices.BinarySearch(keys, 0)
	add := func(_ int64, _ *storage.View, row uint32) { rows = append(rows, row) }
	crowded, err := s.data.FindRecipients(nil, scalar.Env{}, keys[:persons], add)
	if crowded == nil && err == nil {
		crowded, err = s.data.FindRecipients(address.Text, address.Env, keys[persons:], add)
	}
	return rows, crowded == nil && err == nil
}
