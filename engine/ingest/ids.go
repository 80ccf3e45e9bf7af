package ingest

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"unicode/utf8"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// normaliseIDs normalises the contact ids that are not stored as they are written. It rejects rows in which a spreadsheet has rounded
// any kind of id, because distinct ids would collide.
func (t *mappedBatch) normaliseIDs() {
	t.checkUnrounded(t.m.key)
	t.checkUnrounded(t.m.event)
	if t.m.plan.Event != nil {
		t.countUnmended(t.m.key, unmendedIDs)
		t.countUnmended(t.m.textOfEventID(), unmendedIDs)
	}
	if t.m.undecidedKeys {
		t.countUnmended(t.m.key, unmendedKeys)
	}
	if t.m.integerKeys {
		t.normaliseKeys()
	}
	if t.m.joinsIntegers {
		t.settlePaddedKeys()
	}
	if t.ids == nil || t.m.plan.ByText || !tabular.MayMendSome(&t.ids.Texts) {
		return
	}
	var plain change.Strings
	fractions := t.hasFractions()
	isStored := t.otherContacts()
	for i := range t.b.Rows {
		cell := t.ids.Text(i)
		if isStored != nil && isStored[i] {
			plain.Append(cell)
			continue
		}
		id, mend, err := tabular.PlainID(cell)
		if err != nil {
			t.rejectFor(new(tabular.CauseOf(err)), i, t.columnOf(t.m.id), err.Error())
		}
		// If the column has real fractions, 12.0 may be a different id from 12.
		if mend&tabular.MendDecimals != 0 && fractions {
			id = bytes.TrimSpace(cell)
			mend = 0
		}
		plain.Append(id)
		if len(id) > 0 && mend&tabular.MendBlanks != 0 {
			t.mended[blankIDs].add(cell)
		}
		if mend&tabular.MendDecimals != 0 {
			t.mended[decimalIDs].add(cell)
		}
		if mend&tabular.MendNothing != 0 {
			t.mended[groupedIDs].add(cell)
		}
	}
	t.ids.Texts = plain
}

// hasFractions says whether the column of the contacts has an id such as 1.5.
func (t *mappedBatch) hasFractions() bool {
	return slices.ContainsFunc(columnsUnder(t.m.plan.Contact), func(i int) bool { return i < len(t.m.forms) && t.m.forms[i].HasFractions() })
}

// textOfEventID returns the type's ID if that is a TEXT property, and otherwise the event id.
func (m *Mapper) textOfEventID() *projection {
	for i := range m.projections {
		if c := &m.projections[i]; c.id != 0 && c.id == uint32(m.plan.Event.IDProp) && c.typ.Kind == schema.KindText {
			return c
		}
	}
	return m.event
}

// countUnmended counts the ids or keys that would be normalised if they were those of contacts. They stay as written here,
// because earlier loads have stored them so, and those rows would be doubled.
func (t *mappedBatch) countUnmended(c *projection, note int) {
	if c == nil || c.column < 0 || c.column >= len(t.b.Columns) {
		return
	}
	from := &t.b.Columns[c.column]
	for i := 0; from.Untyped && i < t.b.Rows; i++ {
		cell := from.Texts.At(i)
		if !tabular.MayMend(cell) {
			continue
		}
		id, _, _ := tabular.PlainID(cell)
		if len(id) > 0 && len(id) < len(cell) && (note != unmendedKeys || !plan.IsDecimalKey(string(cell))) {
			t.mended[note].add(cell)
		}
	}
}

// spelledInteger matches numbers such as 123.0 and 1,001. One with leading zeros is a code.
var spelledInteger = regexp.MustCompile(`^ *-?(0|[1-9]\d*)([., ]\d+)* *$`)

// paddedInteger matches such a code. It stays a text, because texts may point to it.
var paddedInteger = regexp.MustCompile(`^0\d+$`)

// settlePaddedKeys takes the zeros away if they are declared to be padding, and otherwise counts these keys.
func (t *mappedBatch) settlePaddedKeys() {
	isPadding := t.b.Columns[t.m.key.column].Form.HasPadding()
	var plain change.Strings
	for i := range t.b.Rows {
		key := t.keys.Text(i)
		switch isPadded := bytes.HasPrefix(key, []byte("0")) && paddedInteger.Match(key); {
		case isPadded && isPadding:
			key = key[min(len(key)-len(bytes.TrimLeft(key, "0")), len(key)-1):]
		case isPadded:
			t.mended[paddedKeys].add(key)
		}
		if isPadding {
			plain.Append(key)
		}
	}
	if isPadding {
		t.keys.Texts = plain
	}
}

// normaliseKeys rewrites whole-number look-up keys as canonical digits, so that INT properties join with them.
func (t *mappedBatch) normaliseKeys() {
	var plain change.Strings
	for i := range t.b.Rows {
		key := t.keys.Text(i)
		if bytes.ContainsAny(key, "., ") && spelledInteger.Match(key) {
			key = t.integerKey(i, key)
		}
		plain.Append(key)
	}
	t.keys.Texts = plain
}

func (t *mappedBatch) integerKey(row int, cell []byte) []byte {
	from := &t.b.Columns[t.m.key.column]
	number, err := from.Form.Read(string(cell), from.IsNumber(row) || from.Type.Numeric(), schema.Type{Kind: schema.KindInt}, t.m.env.Zone)
	if errors.Is(err, tabular.ErrTwoReadings) {
		t.reject(row, from.Name, err.Error())
	}
	if err != nil || number.Null() {
		return cell
	}
	t.mended[integerKeys].add(cell)
	return number.Append(nil)
}

// checkUnrounded rejects rows in which a source column of an id holds a number that a spreadsheet has rounded.
func (t *mappedBatch) checkUnrounded(c *projection) {
	if c == nil {
		return
	}
	for _, column := range t.m.idColumns(c) {
		if column >= len(t.b.Columns) {
			continue
		}
		from := &t.b.Columns[column]
		for i := 0; (from.Untyped || from.Type.Kind == schema.KindText) && i < t.b.Rows; i++ {
			if err := tabular.CheckUnrounded(from.Texts.At(i)); err != nil {
				t.rejectFor(new(tabular.CauseOf(err)), i, from.Name, err.Error())
			}
		}
	}
}

// checkWhole rejects rows in which a source column of an id had half of a surrogate pair.
func (t *mappedBatch) checkWhole(c *projection) {
	if c == nil || !t.b.HasHalvedTexts() {
		return
	}
	for _, column := range t.m.idColumns(c) {
		if column >= len(t.b.Columns) {
			continue
		}
		from := &t.b.Columns[column]
		for i := 0; from.Untyped && i < t.b.Rows; i++ {
			if err := t.b.CheckWhole(from.Texts.At(i)); err != nil {
				t.reject(i, from.Name, err.Error())
			}
		}
	}
}

func (m *Mapper) idColumns(c *projection) []int {
	if c == m.id {
		return slices.Compact(columnsUnder(m.plan.Contact))
	}
	if c == m.key {
		return slices.Compact(columnsUnder(m.plan.Key))
	}
	return slices.Compact(columnsUnder(m.plan.EventID))
}

// checkIDs rejects rows whose contact id, object key or look-up key is empty, too long or invalid UTF-8.
func (t *mappedBatch) checkIDs(c *projection, ids *change.Column) {
	if c == nil {
		return
	}
	t.checkWhole(c)
	if allValidIDs(ids) {
		return
	}
	column, what := t.columnOf(c), t.keyLabel(c)
	var ofEmpty *tabular.Cause
	if c == t.m.id {
		ofEmpty = &tabular.Cause{Code: tabular.CauseNoID}
	}
	for i := range t.b.Rows {
		switch {
		case ids.Op(i) != change.OpSet || len(ids.Text(i)) == 0:
			t.rejectFor(ofEmpty, i, column, what+" is empty")
		case len(ids.Text(i)) > schema.MaxIDBytes:
			t.reject(i, column, fmt.Sprintf("%s is longer than the %d bytes allowed", what, schema.MaxIDBytes))
		case !utf8.Valid(ids.Text(i)):
			t.reject(i, column, what+" is not valid UTF-8")
		}
	}
}

// allValidIDs is the fast path of checkIDs. True means that all ids are valid; false means that each must be checked.
func allValidIDs(ids *change.Column) bool {
	if ids.Ops != nil || ids.Codes != nil || !ids.Texts.Valid() {
		return false
	}
	off := ids.Texts.Off
	for i := 1; i < len(off); i++ {
		if n := off[i] - off[i-1]; n == 0 || n > schema.MaxIDBytes {
			return false
		}
	}
	return true
}

// IDColumn returns the column whose cells are the event ids as they are, once NeedsSurvey has seen a batch. isInteger says that they are
// read as numbers on the way.
func (im *Import) IDColumn() (column int, isInteger, ok bool) {
	if im.outline == nil {
		return 0, false, false
	}
	for x := im.outline.EventID; ; {
		switch at := x.(type) {
		case *plan.Prop:
			return ColumnOf(at), isInteger, true
		case *plan.Cast:
			if kind := at.T.Kind; kind != schema.KindInt && kind != schema.KindText && kind != schema.KindKey {
				return 0, false, false
			}
			isInteger = isInteger || at.T.Kind == schema.KindInt
			x = at.X
		default:
			return 0, false, false
		}
	}
}

// MomentColumns returns the columns that give an event its contact and time, once NeedsSurvey has seen a batch.
func (im *Import) MomentColumns() []int {
	if im.outline == nil {
		return nil
	}
	return slices.Concat(columnsUnder(im.outline.Contact), columnsUnder(im.outline.Time))
}
