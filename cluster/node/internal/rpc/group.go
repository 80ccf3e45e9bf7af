package rpc

import (
	"sync"

	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// GroupID names a Raft group, wherever its replicas are.
type GroupID int

// MetaGroup holds the catalog. The data groups are the numbers below it.
const MetaGroup GroupID = placement.Meta

// String returns the group's name.
func (id GroupID) String() string { return placement.GroupName(int(id)) }

// AllGroups lists the data groups and then MetaGroup. It must not be changed.
var AllGroups = func() (all [placement.Groups]GroupID) {
	for i := range all {
		all[i] = GroupID(i)
	}
	return all
}()

// GroupsOfBase returns the groups that hold a base. The slice must not be changed.
func GroupsOfBase(sch *schema.Schema) []GroupID {
	return AllGroups[sch.Options.First:][:sch.Options.Spread:sch.Options.Spread]
}

// ForGroups calls f for several groups at once, waits for all, and returns the FirstError.
func ForGroups(ids []GroupID, f func(i int, id GroupID) error) error {
	errs := make([]error, len(ids))
	var wg sync.WaitGroup
	for i, id := range ids {
		wg.Go(func() { errs[i] = f(i, id) })
	}
	wg.Wait()
	return FirstError(errs)
}

// GroupOfContact returns the group that holds a contact.
func GroupOfContact(id []byte, sch *schema.Schema) GroupID {
	return GroupID(sch.Options.First + change.GroupOf(id, sch.Options.Spread))
}
