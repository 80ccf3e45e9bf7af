package change

import "slices"

// Reassign gives each row of an Upsert, a Track or an Objects the contact that a function returns for it. Afterwards the part has one id
// for each row, and no dictionary of them.
func Reassign(part Part, contactOf func(row int, id []byte) []byte) {
	before := ContactIDs(part)
	codes := ContactCodes(part)
	var ids Strings
	for row := range PartRowCount(part) {
		ids.Append(contactOf(row, contact(before, codes, row)))
	}
	switch p := part.(type) {
	case *Upsert:
		p.IDs = ids
		p.IntegerIDs = nil
	case *Track:
		p.IDs = ids
		p.Codes = nil
	case *Objects:
		p.IDs = ids
		p.Codes = nil
	}
}

// SetOp changes what the column at an index does to a row.
func (u *Upsert) SetOp(column, row int, op Op) {
	c := &u.Cols[column]
	if c.Ops == nil {
		c.Ops = slices.Repeat([]Op{OpSet}, u.Rows())
	}
	c.Ops[row] = op
}
