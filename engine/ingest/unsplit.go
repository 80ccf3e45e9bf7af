package ingest

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A line that the reader has rejected has no cells, but it may hold an opt-out. Each way to split it is mapped as a row. Those that do not
// fit cannot be meant, and what all others agree on is certain. If that is not enough to tell whose opt-out it is, or whether it is one, the
// reason of the row says so.

const uncertainOptOut = "; if it is an opt-out, that is not recorded"

// addUnsplit adds the certain cells of such lines to res.Unstored.
func (im *Import) addUnsplit(ctx context.Context, b *tabular.Batch, res *Result) {
	if len(b.RowErrors) == 0 || !im.cfg.Skips {
		return
	}
	deciding, mayOptOut := decidingFields(im.sch, im.cfg.Stmt.Target.Name)
	if !mayOptOut {
		return
	}
	isCertain := map[int64]bool{}
	for line, ways := range im.mapSplits(ctx, b) {
		number := b.RowErrors[line].Row
		row, isEnough := im.agreedRow(ways, deciding, b.IsShortLine(line))
		isCertain[number] = isEnough
		if _, isContact := row.(*change.Upsert); isContact || isEnough {
			res.Unstored = append(res.Unstored, Unstored{Part: row, Rows: []int64{number}})
		}
	}
	slices.SortStableFunc(res.Unstored, func(a, b Unstored) int { return cmp.Compare(a.Rows[0], b.Rows[0]) })
	for _, line := range b.RowErrors {
		i, isListed := slices.BinarySearchFunc(res.Rejected, line.Row, func(r tabular.RowError, row int64) int { return cmp.Compare(r.Row, row) })
		if isListed && !isCertain[line.Row] && line.Question == nil {
			res.Rejected[i].Reason += uncertainOptOut
		}
	}
}

// decidingFields returns the ids of the attributes or properties that can say whether a row of a table is an opt-out.
func decidingFields(sch *schema.Schema, table string) (ids []uint32, mayOptOut bool) {
	typ, isType := sch.Event(table)
	if !isType && table != bind.ContactsTable {
		return nil, false
	}
	var definitions []*schema.Segment
	for i := range sch.Channels {
		definitions = append(definitions, &sch.Channels[i])
	}
	for i := 0; i < len(definitions); i++ {
		d := definitions[i]
		for _, id := range d.Uses {
			if used, exists := sch.Definition(id); exists && !slices.Contains(definitions, used) {
				definitions = append(definitions, used)
			}
		}
		if isType {
			mayOptOut = mayOptOut || slices.Contains(d.Events, typ.ID)
			for _, id := range d.Props {
				ids = append(ids, uint32(id))
			}
			continue
		}
		address, _ := sch.Attr(d.Address)
		for _, id := range d.Attrs {
			if id != address.ID {
				mayOptOut = true
				ids = append(ids, uint32(id))
			}
		}
	}
	if !isType {
		return ids, mayOptOut
	}
	for _, name := range []string{typ.Meaning.RoleBy, typ.Meaning.IgnoreIf} {
		if p, exists := typ.Prop(name); exists {
			ids = append(ids, uint32(p.ID))
		}
	}
	return ids, mayOptOut || slices.ContainsFunc(typ.Meaning.ByRole(), func(r schema.RoleValues) bool { return r.Role == schema.RoleUnsubscribed })
}

// mapSplits returns the ways to split each line that fit, by its index in b.RowErrors. It leaves out the lines of which it cannot tell.
func (im *Import) mapSplits(ctx context.Context, b *tabular.Batch) map[int]change.Part {
	splits, lines := b.Splits()
	if splits == nil {
		return nil
	}
	cfg := Config{
		Stmt: im.cfg.Stmt, Dialect: im.cfg.Dialect, Delimiter: im.cfg.Delimiter, Skips: true, AnyCurrency: true, OnlyNamed: im.cfg.OnlyNamed,
		Options: im.cfg.Options, Find: im.cfg.Peek, FindIDs: im.cfg.FindIDs,
	}
	if cfg.Stmt.By != nil && cfg.Find == nil {
		return nil
	}
	// The survey of another import keeps these cells from deciding how the real rows are read.
	res, err := NewImport(cfg, im.sch).draft(ctx, splits)
	if contacts, isContacts := res.Part.(*change.Upsert); err != nil || res.Part == nil || isContacts && contacts.OnlyNew {
		return nil
	}
	rowsOf := map[int][]uint32{}
	for row, i := range res.Kept(splits) {
		rowsOf[lines[i]] = append(rowsOf[lines[i]], uint32(row))
	}
	im.preferStoredContacts(ctx, res.Part, rowsOf)
	for _, number := range res.Filtered {
		delete(rowsOf, lines[number-1])
	}
	ways := map[int]change.Part{}
	for line, rows := range rowsOf {
		ways[line] = change.Pick(res.Part, rows)
	}
	return ways
}

// preferStoredContacts leaves a line only the ways that name a stored contact, if it has any. An id that has swallowed the next field is
// nobody's.
func (im *Import) preferStoredContacts(ctx context.Context, ways change.Part, rowsOf map[int][]uint32) {
	if im.cfg.Peek == nil || im.cfg.Stmt.By != nil {
		return
	}
	var ids []string
	for _, id := range change.Contacts(ways) {
		ids = append(ids, string(id))
	}
	found, err := im.cfg.Peek(ctx, ids, false)
	if err != nil || len(found) != len(ids) { // the lines stay open, and their reasons say so
		return
	}
	for line, rows := range rowsOf {
		if stored := slices.DeleteFunc(slices.Clone(rows), func(row uint32) bool { return found[row].ID == "" }); len(stored) > 0 {
			rowsOf[line] = stored
		}
	}
}

// agreedRow returns a row with the cells that all rows of a part have in common, or nil if they are not about the same contact or object.
// isEnough says that these include all deciding ones. Any text fits a column of texts, so in a short line none is known to be in its place.
func (im *Import) agreedRow(ways change.Part, deciding []uint32, isShort bool) (_ change.Part, isEnough bool) {
	first := change.Pick(ways, []uint32{0})
	var contact []byte
	for row, id := range change.Contacts(ways) {
		objects, isObjects := ways.(*change.Objects)
		if row > 0 && !slices.Equal(id, contact) || bytes.ContainsRune(id, utf8.RuneError) || isObjects && !slices.Equal(objects.Objects.At(row), objects.Objects.At(0)) {
			return nil, false
		}
		contact = id
	}
	isEnough = true
	var values change.Rows
	values.Begin()
	for _, c := range change.Columns(ways) {
		v := c.Stored(0)
		agree := im.storesAs(ways, c) && !strings.ContainsRune(v.S, utf8.RuneError) && (!isShort || !v.Null() && v.Kind != schema.KindText)
		for row := range change.PartRowCount(ways) {
			other := c.Stored(row)
			agree = agree && other.Kind == v.Kind && other.I == v.I && other.F == v.F && other.S == v.S && slices.Equal(other.Set, v.Set)
		}
		if agree {
			putReadable(&values, c.ID, c.Type, v)
		}
		isEnough = isEnough && (agree || !slices.Contains(deciding, c.ID))
	}
	// Of several times the latest counts, so that no opt-out is taken for outdated.
	if times := change.MessagesOf(ways).Times; times != nil {
		change.MessagesOf(first).Times = []int64{slices.Max(times)}
	}
	switch row := first.(type) {
	case *change.Upsert:
		row.Cols = values.Columns()
	case *change.Objects:
		row.Props = values.Columns()
	case *change.Track:
		row.Props = values.Columns()
		row.Times = []int64{slices.Max(ways.(*change.Track).Times)}
		row.EventIDs = nil
	}
	return first, isEnough
}

// storesAs says whether the base has the field of a column, with its type. A draft may have made or widened it.
func (im *Import) storesAs(part change.Part, c change.Column) bool {
	if _, isContacts := part.(*change.Upsert); isContacts {
		attr, exists := im.sch.AttrByID(schema.AttrID(c.ID))
		return exists && attr.Type == c.Type
	}
	typ, _ := im.sch.Event(im.cfg.Stmt.Target.Name)
	p, exists := typ.PropByID(schema.PropID(c.ID))
	return exists && p.Type == c.Type
}
