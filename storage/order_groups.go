package storage

import (
	"slices"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// The rows of change.Groups leave what they would in the order of their times: the group of the newest, with the traits that were
// written since the newest row for any other group. That takes no history, only two notes:
//
//   - The key's formerGroupColumn has the time of that row for another group. No trait from before it counts.
//   - A trait that a change of group has cleared has clearedPosition. Its write time keeps out the older values of other writers, but
//     not a late row for the present group, which shows that the change was earlier.

// clearedPosition is in no stream, since change.Position never returns it. Logs and images hold it.
const clearedPosition = 1

// membership is what a shard knows of the groups of one contact.
type membership struct {
	group   schema.Value
	written int64 // when group was last written, in ms, or never
	former  int64 // the last time at which the contact is known to have been in another group, in ms, or never
}

// groupRole says what a row does to the traits of a group.
type groupRole uint8

const (
	ordinaryRow  groupRole = iota
	staysInGroup           // it writes its own traits
	changesGroup           // it also clears the others
	leftItsGroup           // the contact has been in another group since; it clears all traits that are not newer
)

// groupRow is the decision on one row of an upsert.
type groupRow struct {
	role   groupRole
	former int64 // as in membership, after the row
}

// join returns the role of a row that joins a group at a time, and advances m.former.
func (m *membership) join(group schema.Value, time int64, isNewest, isResent bool) groupRole {
	isSame := change.OpSet.Expects(m.group, group)
	switch {
	case isSame && (isNewest || time >= m.former):
		return staysInGroup
	case isSame && isResent: // it is backdated, so its time does not show that the contact has left since
		return ordinaryRow
	case isNewest:
		m.former = m.written
		return changesGroup
	}
	m.former = max(m.former, time)
	return leftItsGroup
}

// decideGroups gives each row its role. It must precede decide, which overwrites the write times that it reads.
func (o *orderedRows) decideGroups(groups *change.Groups) {
	key := o.groupKey(groups)
	if key == nil {
		return
	}
	o.groupTraits = make(map[schema.AttrID]bool, len(groups.Traits))
	for _, trait := range groups.Traits {
		o.groupTraits[o.convertedAttr(trait)] = true
	}
	if o.order.memberships == nil {
		o.order.memberships = map[cell]membership{}
	}
	attr := schema.AttrID(key.ID)
	former := &change.Column{ID: uint32(attr | formerGroupColumn), Type: instantType}
	former.Ops = make([]change.Op, len(o.rows))
	former.Ints = make([]int64, len(o.rows))
	o.groupRows = make([]groupRow, len(o.rows))
	for i, row := range o.rows {
		if key.Op(i) != change.OpSet && key.Op(i) != change.OpNull || o.isRepeated(i) {
			continue
		}
		m := o.membershipOf(cell{row, attr})
		group := key.Stored(i)
		time := o.timeOf(i)
		isNewest := o.outdated == nil || time >= m.written
		if groups.Joins[i] != 0 {
			role := m.join(group, time, isNewest, o.part.Messages.Resent)
			o.groupRows[i] = groupRow{role, m.former}
			if role != staysInGroup && m.former != never {
				former.Ops[i] = change.OpSet
				former.Ints[i] = m.former
			}
		}
		if isNewest {
			m.group = group
			m.written = time
		}
		o.order.memberships[cell{row, attr}] = m
	}
	if slices.Contains(former.Ops, change.OpSet) {
		o.hidden = append(o.hidden, upsertColumn{src: former, attr: attr | formerGroupColumn})
	}
}

// groupKey returns the part's column of the key. It is nil if there is none, if its attribute was dropped, or if upsertColumn will refuse it.
func (o *orderedRows) groupKey(groups *change.Groups) *change.Column {
	attr, exists := o.schema.AttrByID(o.convertedAttr(groups.Key))
	for i := range o.part.Cols {
		if c := &o.part.Cols[i]; exists && c.ID == uint32(attr.ID) && c.Type == attr.Type && c.Check(len(o.rows)) == nil {
			return c
		}
	}
	return nil
}

// convertedAttr returns the id that an attribute has after the changes of type that have overtaken the part.
func (o *orderedRows) convertedAttr(id uint32) schema.AttrID {
	for c, ok := o.schema.Conversion(0, id); ok; c, ok = o.schema.Conversion(0, id) {
		id = c.To
	}
	return schema.AttrID(id)
}

func (o *orderedRows) membershipOf(key cell) membership {
	if m, pending := o.order.memberships[key]; pending {
		return m
	}
	values := o.s.AttrChunks(key.attr)
	m := membership{written: o.lastWrite(key, values, o.s.AttrChunks(key.attr|hiddenColumn)), former: never}
	if c, place := column.CellAt(values, key.row); c != nil {
		m.group = c.Value(place)
	}
	if time, ok := intAt(o.s.AttrChunks(key.attr|formerGroupColumn), key.row); ok {
		m.former = time
	}
	return m
}

// hasFormerGroup says whether the contact in a row is known to have been in another group.
func (v *View) hasFormerGroup(row uint32) bool {
	for _, attr := range v.Schema().Attrs {
		if hasValue(v.AttrChunks(attr.ID|formerGroupColumn), row) {
			return true
		}
	}
	return false
}

// clears says whether the row clears a trait, in place of its own operation.
func (r groupRow) clears(op change.Op) bool {
	return r.role == leftItsGroup || r.role == changesGroup && op == change.OpSkip
}

// positionOfClearing returns the position with which the row clears a trait. If another writer has written that since the former
// group, the null is an ordinary one, because a late row might be older than that write.
func (r groupRow) positionOfClearing(last writeOrder) int64 {
	if last.time > r.former && last.position != clearedPosition {
		return 0
	}
	return clearedPosition
}

// refills says whether the row writes a trait whatever its write time is.
func (r groupRow) refills(last writeOrder) bool {
	return r.role == staysInGroup && last.position == clearedPosition
}
