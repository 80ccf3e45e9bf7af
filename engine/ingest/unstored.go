package ingest

import (
	"maps"
	"slices"
	"unicode/utf8"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Nobody stands in Unstored for the contact of a row that names none, or that finds none or several by an attribute. For an event, the
// text that was sought follows it.
const Nobody = "\x00"

// maxUnstoredText bounds the texts in Unstored, in bytes. No address and no consent is longer.
const maxUnstoredText = 1 << 10

// Unstored is what can be read of the rejected rows of contacts, events or objects. They may have opt-outs, which count all the same.
type Unstored struct {
	Part change.Part // with only the cells that fit
	Rows []int64     // the number of each of its rows in the source
}

// unstored must precede mappedBatch.part, which changes the columns.
func (t *mappedBatch) unstored(cols []change.Column) []Unstored {
	p := t.m.plan
	if len(t.bad) == 0 || p.Table != nil || p.Event == nil && (p.OnlyEmpty || p.OnlyNew) {
		return nil
	}
	var u Unstored
	var ids, objects change.Strings
	var values change.Rows
	var times, versions []int64
	for _, i := range slices.Sorted(maps.Keys(t.bad)) {
		id := t.ids.Text(i)
		isValid := hasValidID(t.ids, i)
		if !isValid && p.Event != nil && !p.Event.Object && p.ByText && hasValidID(&t.sought, i) {
			id = append([]byte(Nobody), t.sought.Text(i)...)
			isValid = len(id) <= schema.MaxIDBytes
		}
		if t.bad[i].filtered || !isValid && p.Event != nil || t.keys != nil && !hasValidID(t.keys, i) {
			continue
		}
		if t.keys != nil {
			objects.Append(t.keys.Text(i))
		}
		if !isValid {
			id = []byte(Nobody)
		}
		u.Rows = append(u.Rows, t.b.Row[i])
		ids.Append(id)
		values.Begin()
		for k := range cols {
			putReadable(&values, cols[k].ID, cols[k].Type, cols[k].Stored(i))
		}
		// Without a contact, the value that was sought is all that tells the row's address.
		if by := p.ByAttr; !isValid && by.Type.Kind == schema.KindText && by.ID != schema.AttrIDOf {
			putReadable(&values, uint32(by.ID), by.Type, t.sought.Stored(i))
		}
		time := t.m.env.Clock
		if p.Event != nil && !p.Event.Object && t.times.Op(i) == change.OpSet && t.times.Ints[i] >= 0 {
			time = min(time, t.times.Ints[i])
		}
		times = append(times, time)
		if t.versions != nil {
			versions = append(versions, t.versions[i])
		}
	}
	switch {
	case u.Rows == nil:
		return nil
	case p.Event == nil:
		u.Part = &change.Upsert{IDs: ids, Cols: values.Columns(), Messages: t.versionsOfContacts(versions)}
	case p.Event.Object:
		u.Part = &change.Objects{Event: p.Event.ID, IDs: ids, Objects: objects, Props: values.Columns(), Messages: change.Messages{Times: versions}}
	default:
		u.Part = &change.Track{Event: p.Event.ID, IDs: ids, Times: times, Props: values.Columns()}
	}
	return []Unstored{u}
}

func hasValidID(ids *change.Column, row int) bool {
	id := ids.Text(row)
	return ids.Op(row) == change.OpSet && len(id) > 0 && len(id) <= schema.MaxIDBytes && utf8.Valid(id)
}

// RejectKeepingOptOuts is Reject for suppressed rows. It adds them to Unstored.
func (r *Result) RejectKeepingOptOuts(b *tabular.Batch, reasons map[int]string) {
	if contacts, isContacts := r.Part.(*change.Upsert); isContacts && len(reasons) > 0 && !contacts.OnlyNew {
		var u Unstored
		var rows []uint32
		for row, i := range r.Kept(b) {
			if reasons[row] != "" {
				rows = append(rows, uint32(row))
				u.Rows = append(u.Rows, b.Row[i])
			}
		}
		u.Part = change.Pick(contacts, rows)
		r.Unstored = append(r.Unstored, u)
	}
	r.rejectFor(&tabular.Cause{Code: tabular.CauseSuppressed}, b, reasons)
}

// putReadable adds a value to the last row, unless it is null or unfit for a write.
func putReadable(values *change.Rows, id uint32, t schema.Type, v schema.Value) {
	size := len(v.S)
	for _, element := range v.Set {
		size += len(element) + 1
	}
	if !v.Null() && size <= maxUnstoredText && utf8.ValidString(v.S) {
		values.Put(id, t, change.OpSet, v)
	}
}
