package change

import (
	"iter"
	"slices"
)

// Reassign gives each row of an Upsert, a Track, an Objects or a DeleteEvents the contact that a function returns for it.
// Afterwards the part has one id for each row, and no dictionary of them.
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
	case *DeleteEvents:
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

// Contacts yields each row of a part with its contact. The part must be one with rows.
func Contacts(p Part) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		who, _ := contactsOf(p)
		for row := range who.rows() {
			if !yield(row, contact(who.ids, who.codes, row)) {
				return
			}
		}
	}
}

// AddsData says whether a part stores values, and may create contacts.
func AddsData(p Part) bool {
	switch p := p.(type) {
	case *Upsert, *Track:
		return true
	case *Objects:
		return !p.Delete
	}
	return false
}

// NeedsExisting says whether the rows of a part do nothing unless their contacts exist.
func NeedsExisting(p Part) bool {
	switch p := p.(type) {
	case *Upsert:
		return p.Existing
	case *Track:
		return p.Existing
	case *Objects:
		return p.If == MustExist
	}
	return false
}
