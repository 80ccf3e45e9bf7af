package storage

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
)

// A null for an attribute that does not exist has no column for its write time. So each contact has a list of such nulls in nullsColumn,
// which keeps older values out once the attribute is created. An entry is a key and a time, each written as the id of a message is.

// DatedNull says when a message has cleared an attribute that did not exist, or an object of such attributes.
type DatedNull struct {
	Key  uint64 // change.NullKey
	Time int64  // ms
}

const datedNullBytes = 2 * messageIDBytes

// Nulls returns those of the contact in a row. It remembers the latest change.MaxNulls.
func (v *View) Nulls(row uint32) []DatedNull {
	var buf column.TextBuffer
	return nullsIn(textAt(v.AttrChunks(nullsColumn), &buf, row))
}

func nullsIn(text []byte) (nulls []DatedNull) {
	for ; len(text) >= datedNullBytes; text = text[datedNullBytes:] {
		nulls = append(nulls, DatedNull{messageIDIn(text[:messageIDBytes]), int64(messageIDIn(text[messageIDBytes:datedNullBytes]))})
	}
	return nulls
}

// nullsOf returns the nulls of the contact of row i, with those of the earlier rows of the change.
func (o *orderedRows) nullsOf(i int) []DatedNull {
	if text, pending := o.order.nulls[o.rows[i]]; pending {
		return nullsIn(text)
	}
	var buf column.TextBuffer
	return nullsIn(textAt(o.s.AttrChunks(nullsColumn), &buf, o.rows[i]))
}

// dateNulls makes the column that adds the rows' change.Messages.Nulls to their contacts.
func (o *orderedRows) dateNulls() {
	if o.order.nulls == nil {
		o.order.nulls = map[uint32][]byte{}
	}
	col := &change.Column{ID: uint32(nullsColumn), Type: textType, Ops: make([]change.Op, len(o.rows))}
	for i, row := range o.rows {
		if o.isRepeated(i) || len(o.part.Messages.Nulls.At(i)) == 0 {
			col.Texts.Append(nil)
			continue
		}
		nulls := o.nullsOf(i)
		for key := range o.part.Messages.NullsAt(i) {
			nulls = append(nulls, DatedNull{key & messageIDMask, max(o.timeOf(i), 0)})
		}
		o.order.nulls[row] = textOfLatest(nulls)
		col.Ops[i] = change.OpSet
		col.Texts.Append(o.order.nulls[row])
	}
	dict := o.dictOf(nullsColumn)
	codes := textCodes(col, dict, len(o.rows), o.s.plain(nullsColumn, o.rows))
	o.hidden = append(o.hidden, upsertColumn{src: col, attr: nullsColumn, dict: dict, codes: codes})
}

// textOfLatest returns the entries of the latest null of each key. It reorders nulls.
func textOfLatest(nulls []DatedNull) (text []byte) {
	slices.SortFunc(nulls, func(a, b DatedNull) int { return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(b.Time, a.Time)) })
	nulls = slices.CompactFunc(nulls, func(a, b DatedNull) bool { return a.Key == b.Key })
	slices.SortStableFunc(nulls, func(a, b DatedNull) int { return cmp.Compare(b.Time, a.Time) })
	for _, n := range nulls[:min(len(nulls), change.MaxNulls)] {
		key, time := messageIDText(n.Key), messageIDText(uint64(n.Time))
		text = append(append(text, key[:]...), time[:]...)
	}
	return text
}

// lastNull returns the time of the latest null that the contact of row i has under one of some keys, or never.
func (o *orderedRows) lastNull(i int, keys []uint64) int64 {
	last := int64(never)
	for _, n := range o.nullsOf(i) {
		if slices.Contains(keys, n.Key) {
			last = max(last, n.Time)
		}
	}
	return last
}
