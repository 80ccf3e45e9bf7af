package storage

import (
	"slices"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// The rows of change.Groups leave what they would in the order of their times: the group of the newest, with the traits that were
// written since the newest row for any other group. That takes no history, only three notes:
//
//   - The key's formerGroupColumn has the time of that row for another group. No trait from before it counts.
//   - A trait that a change of group has cleared has clearedPosition. Its write time keeps out the older values of other writers, but
//     not a late row for the present group, which shows that the change was earlier.
//   - If the value that was cleared was another writer's, the trait's formerGroupColumn has its time. No older row fills the trait.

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
	bounds bool  // it has change.JoinsWithBounds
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
			o.groupRows[i] = groupRow{role, m.former, groups.Joins[i] == change.JoinsWithBounds}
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

// FormerGroupTime returns, for the attribute that names a group, the last time in ms at which the contact in a row was in another one. For
// a trait it returns its bound.
func (v *View) FormerGroupTime(attr schema.AttrID, row uint32) (time int64, ok bool) {
	return intAt(v.AttrChunks(attr|formerGroupColumn), row)
}

// ClearedByGroup says whether an attribute of the contact in a row is null only because the contact has joined a group.
func (v *View) ClearedByGroup(attr schema.AttrID, row uint32) bool {
	position, _ := intAt(v.AttrChunks(attr|positionsColumn), row)
	return position == clearedPosition
}

// hasFormerGroup says whether the contact in a row is known to have been in another group, or has a trait with a bound.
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
// group, a late row might be older than that write. The trait then needs a bound, or else the null is an ordinary one.
func (r groupRow) positionOfClearing(last writeOrder) (position int64, needsBound bool) {
	isOfOtherWriter := last.time > r.former && last.position != clearedPosition
	if isOfOtherWriter && !r.bounds {
		return 0, false
	}
	return clearedPosition, isOfOtherWriter
}

// traitBounds reads and writes the formerGroupColumn of one trait, for the rows of one upsert.
type traitBounds struct {
	*orderedRows
	attr   schema.AttrID
	column *change.Column // nil until one is set
}

// admits says whether row i is no older than the bound of its contact.
func (b *traitBounds) admits(i int) bool {
	bound, exists := b.order.bounds[cell{b.rows[i], b.attr}]
	if !exists {
		bound, exists = b.s.FormerGroupTime(b.attr, b.rows[i])
	}
	return !exists || b.timeOf(i) >= bound
}

func (b *traitBounds) set(i int, time int64) {
	if b.column == nil {
		id := b.attr | formerGroupColumn
		b.column = &change.Column{ID: uint32(id), Type: instantType, Ops: make([]change.Op, len(b.rows)), Ints: make([]int64, len(b.rows))}
		b.hidden = append(b.hidden, upsertColumn{src: b.column, attr: id})
	}
	if b.order.bounds == nil {
		b.order.bounds = map[cell]int64{}
	}
	b.column.Ops[i] = change.OpSet
	b.column.Ints[i] = time
	b.order.bounds[cell{b.rows[i], b.attr}] = time
}

// refills says whether the row writes a trait whatever its write time is, unless its bound is later.
func (r groupRow) refills(last writeOrder) bool {
	return r.role == staysInGroup && last.position == clearedPosition
}
