package tabular

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strings"
	"unsafe"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// CellError is a cell that does not fit its column's type.
type CellError struct {
	Row    int               // index in the batch
	Reason string            // such as `column amount: "12,5" is not a number`
	Asks   diag.QuestionCode // if the cell has several readings
	Err    error             // of which Reason tells
}

// Convert returns the first rows cells of a column as values of a type, with OpNull for nulls and OpSkip for cells with an
// error and those that a row does not have. The result may share the column's arrays, so it is valid as long as the batch is.
// A text is read by the column's Form, or by what these cells show if no Survey has decided that; an empty one is null for
// every type but TEXT. Dates and times without a zone are of the zone. Nothing is rounded: what does not fit is an error.
func Convert(c *Column, rows int, id uint32, t schema.Type, zone *calendar.Zone) (change.Column, []CellError) {
	return (*Room)(nil).Convert(c, rows, id, t, zone)
}

// Room is memory for the converted columns of one batch after the other. The zero value is ready, and nil stands for the heap.
type Room struct {
	arrays [][]int64
	used   int
}

// Reset ends the life of all columns that were converted.
func (r *Room) Reset() { r.used = 0 }

// ints returns an empty array with room for so many.
func (r *Room) ints(n int) []int64 {
	if r == nil || n == 0 {
		return slices.Grow([]int64(nil), n)
	}
	if r.used == len(r.arrays) {
		r.arrays = append(r.arrays, nil)
	}
	array := &r.arrays[r.used]
	r.used++
	*array = slices.Grow(*array, n)
	return (*array)[:0:n]
}

// Convert is the function Convert, whose result is valid until Reset.
func (r *Room) Convert(c *Column, rows int, id uint32, t schema.Type, zone *calendar.Zone) (change.Column, []CellError) {
	cv := converter{room: r, in: c, rows: rows, form: c.Form, zone: zone, out: change.Column{ID: id, Type: t}}
	if rows > 0 && cv.shares() && !c.hasAlwaysNull(rows) {
		cv.share(rows)
		return cv.out, nil
	}
	if t.Kind == schema.KindText && c.hasOnlyStrings(rows) {
		cv.out.Texts = change.Strings{Off: slices.Clip(c.Texts.Off[:rows+1]), Bytes: slices.Clip(c.Texts.Bytes[:c.Texts.Off[rows]])}
		if len(c.Texts.Bytes) <= maxRecycledBytes { // another request may get the reader's memory
			cv.out.Texts = change.Strings{Off: slices.Clone(cv.out.Texts.Off), Bytes: slices.Clone(cv.out.Texts.Bytes)}
		}
		return cv.out, nil
	}
	if rows > 0 && cv.convertWhole() {
		return cv.out, nil
	}
	// No Survey has decided the form, so it is inferred from these rows alone.
	if c.Form == nil || !c.Form.decided {
		var e Evidence
		e.use.As(t, "")
		e.add(c, rows, nil, nil)
		cv.form = e.findingIn(',').Form
	}
	switch t.Kind {
	case schema.KindSet:
		cv.out.SetOff = append(make([]uint32, 0, rows+1), 0)
	case schema.KindFloat:
		cv.out.Floats = slices.Grow(cv.out.Floats, rows)
	case schema.KindText:
	default:
		cv.out.Ints = r.ints(rows)
	}
	if c.Unsupported != "" {
		cv.out.Ops = make([]change.Op, 0, rows)
	}
	for i := cv.addUsual(0); i < rows; i = cv.addUsual(i + 1) {
		cv.row(i)
	}
	return cv.out, cv.errs
}

// shares says whether the column already has the target representation, so that it needs no copy.
func (cv *converter) shares() bool {
	in, t := cv.in, cv.out.Type
	switch {
	case in.Unsupported != "" || in.Local || in.Kinds != nil || len(in.Absent) > 0 || len(in.own) > 0:
		return false
	case in.Untyped:
		return t.Kind == schema.KindText
	case t.Kind == schema.KindFloat:
		return in.Type == t && !slices.ContainsFunc(in.Floats, func(f float64) bool { return math.IsInf(f, 0) })
	}
	return in.Type == t
}

// hasOnlyStrings says whether the first rows cells of a column are strings of JSON, each of which is a TEXT as it is.
func (c *Column) hasOnlyStrings(rows int) bool {
	if rows == 0 || c.Kinds == nil || c.Valid != nil || c.Form.hasTextNulls() {
		return false
	}
	return c.countKind(rows, CellText) == rows
}

// countKind counts among the first rows of a column of JSON.
func (c *Column) countKind(rows int, kind CellKind) int {
	return bytes.Count(memoryOf(c.Kinds[:rows]), []byte{byte(kind)})
}

// HasKind says whether some cell is of a kind of JSON.
func (c *Column) HasKind(kind CellKind) bool { return c.countKind(len(c.Kinds), kind) > 0 }

// share takes over the column as a whole. Sets keep the order and the repetitions of their elements, which say nothing.
func (cv *converter) share(rows int) {
	in, out := cv.in, &cv.out
	out.Ints = some(in.Ints)
	out.Floats = some(in.Floats)
	out.SetOff = some(in.SetOff)
	out.Texts = in.Texts
	if in.Valid == nil {
		return
	}
	out.Ops = make([]change.Op, rows)
	for i := range out.Ops {
		out.Ops[i] = change.OpSet
		if in.Null(i) {
			out.Ops[i] = change.OpNull
		}
	}
}

// some returns nil for an array without elements: a column has no arrays that its type does not use.
func some[T any](s []T) []T {
	if len(s) == 0 {
		return nil
	}
	return s[:len(s):len(s)]
}

type converter struct {
	room *Room // may be nil
	in   *Column
	rows int
	form *Form // of its texts
	zone *calendar.Zone
	out  change.Column
	errs []CellError

	values []string // memory for those of one set
	clock  clockReader
}

func (cv *converter) row(i int) {
	var op change.Op
	var err error
	switch {
	case cv.in.Unsupported != "":
		op, err = change.OpSkip, fmt.Errorf("%s cannot be read", cv.in.Unsupported)
	case cv.in.Missing(i):
		op = change.OpSkip
	case cv.in.Null(i):
		op = change.OpNull
	default:
		op, err = cv.cell(i)
	}
	if err != nil {
		op = change.OpSkip
		cv.errs = append(cv.errs, CellError{i, "column " + cv.in.Name + ": " + err.Error(), QuestionOf(err), err})
	}
	if op != change.OpSet {
		cv.empty()
		cv.setOp(i, op)
		return
	}
	if cv.out.Ops != nil {
		cv.out.Ops = append(cv.out.Ops, op)
	}
}

// setOp records an operation that is not OpSet.
func (cv *converter) setOp(i int, op change.Op) {
	if cv.out.Ops == nil {
		cv.out.Ops = make([]change.Op, i, cv.rows)
		for j := range cv.out.Ops {
			cv.out.Ops[j] = change.OpSet
		}
	}
	cv.out.Ops = append(cv.out.Ops, op)
}

// empty adds the zero cell of a row that sets nothing.
func (cv *converter) empty() {
	switch cv.out.Type.Kind {
	case schema.KindText:
		cv.out.Texts.Append(nil)
	case schema.KindSet:
		cv.endSet()
	case schema.KindFloat:
		cv.out.Floats = append(cv.out.Floats, 0)
	default:
		cv.out.Ints = append(cv.out.Ints, 0)
	}
}

func (cv *converter) endSet() {
	cv.out.SetOff = append(cv.out.SetOff, uint32(cv.out.Texts.Len()))
}

// cell converts a cell that is not null. It adds a cell only if it returns OpSet without an error.
func (cv *converter) cell(i int) (change.Op, error) {
	switch {
	case cv.in.Untyped || cv.in.Type.Kind == schema.KindText:
		return cv.fromText(i)
	case cv.in.Type == cv.out.Type && cv.in.Type.Kind == schema.KindFloat:
		return cv.putFloat(cv.in.Floats[i])
	case cv.in.hasLocalTimes() && cv.form.zone != nil:
		return change.OpSkip, cv.form.zone.of(localText(cv.in.Ints[i]))
	}
	v, err := cv.form.Cast(scalar.Of(cv.in.value(i, cv.zone)), cv.out.Type, cv.zone)
	if err != nil {
		return change.OpSkip, err
	}
	return cv.put(v)
}

// hasLocalTimes says whether Ints has times without a zone. A list of such times is Local too, but has texts.
func (c *Column) hasLocalTimes() bool { return c.Local && c.Type.Kind == schema.KindTimestamp }

// localText writes the milliseconds of a local clock.
func localText(ms int64) string { return strings.TrimSuffix(calendar.FormatTimestamp(ms), "Z") }

// Cast returns a value that is not null as one of a type, as a cell of the form's column would become it: a text is read, a
// number where a time is needed counts from 1970, and a FLOAT is the short decimal that it was meant to be.
func (f *Form) Cast(v scalar.Value, t schema.Type, zone *calendar.Zone) (scalar.Value, error) {
	switch family := familyOf(t); {
	case v.Kind == schema.KindText:
		return f.Read(v.S, false, t, zone)
	case v.IsNumber() && family == asDate:
		return f.Read(v.Num.String(), true, t, zone)
	case v.Kind == schema.KindFloat && t.Kind == schema.KindText && math.Abs(v.Num.Float64()) >= 1<<53:
		return scalar.Value{}, fmt.Errorf("%s is a FLOAT that has lost its last digits; write the column as texts or integers", v.Num)
	case v.Kind == schema.KindDate:
		zone = f.zoneOr(zone)
	}
	out, err := scalar.Cast(v, t, zone)
	if err != nil && v.Kind == schema.KindFloat && t.Numeric() {
		if short, ok := typing.Shortened(v.Num.String()); ok {
			return f.Read(short, true, t, zone)
		}
		if short, ok := withoutRemainder(v.Num, t.Scale); ok {
			return scalar.Of(schema.Value{Kind: t.Kind, Scale: t.Scale, I: short}), nil
		}
	}
	return out, err
}

// kindError returns an error if a JSON cell's kind cannot convert to the target type. Strings and numbers are judged by their
// text.
func (cv *converter) kindError(i int) error {
	if cv.in.Kinds == nil {
		return nil
	}
	k, to := cv.in.Kinds[i], cv.out.Type.Kind
	switch {
	case k == CellSet && to != schema.KindSet && (to != schema.KindText || cv.form.inferred) && string(cv.in.Texts.At(i)) == emptyArray:
		return orNull(emptyArray, fmt.Errorf("an empty array is no %s", cv.out.Type))
	case to == schema.KindText && (k != CellSet || !cv.form.inferred):
		return nil // an array as JSON
	case k == CellBool && to != schema.KindBool:
		return fmt.Errorf("a JSON boolean is no %s", cv.out.Type)
	case k == CellObjects:
		return fmt.Errorf("an array of objects is no %s; %s", cv.out.Type, WayOfObjects(cv.in.Name))
	case k == CellSet && to != schema.KindSet, k == CellJSON:
		return fmt.Errorf("a JSON array of this kind is no %s", cv.out.Type)
	}
	return nil
}

// WayOfObjects says what to do with an array of objects.
func WayOfObjects(name string) string {
	return fmt.Sprintf("make a row of each with each = %s (?each=%[1]s in a request, WITH (each = '%[1]s') in COPY), or declare %[1]s TEXT to keep it as JSON", name)
}

func (cv *converter) fromText(i int) (change.Op, error) {
	raw, t := cv.in.Texts.At(i), cv.out.Type
	if cv.in.isAlwaysNull(i) {
		return change.OpNull, nil
	}
	if cv.in.Kinds != nil {
		if cv.in.Kinds[i] == CellSet && cv.form.isNullIn(string(raw), t) {
			return change.OpNull, nil
		}
		if err := cv.kindError(i); err != nil {
			return change.OpSkip, err
		}
	}
	if t.Kind == schema.KindText {
		cv.out.Texts.Append(raw)
		return change.OpSet, nil
	}
	if t.Kind != schema.KindKey { // blanks say nothing around what is not a text
		raw = trimBlanks(raw)
	}
	if len(raw) == 0 {
		return change.OpNull, nil
	}
	text := unsafe.String(&raw[0], len(raw)) // the readers keep nothing of it
	if t.Kind == schema.KindKey {
		cv.out.Ints = append(cv.out.Ints, int64(scalar.HashKey(raw)))
		return change.OpSet, nil
	}
	if cv.form.isNullIn(text, t) {
		return change.OpNull, nil
	}
	return change.OpSet, cv.read(text, cv.in.IsNumber(i))
}

// read adds the value of a text, unless it has none.
func (cv *converter) read(text string, json bool) error {
	switch cv.out.Type.Kind {
	case schema.KindSet:
		var err error
		cv.values, err = cv.form.valuesOf(cv.values[:0], text)
		if err == nil {
			cv.putSet(cv.values)
		}
		return err
	case schema.KindFloat:
		f, err := cv.form.float(text, json)
		if err == nil {
			_, err = cv.putFloat(f)
		}
		return err
	}
	v, err := cv.form.word(text, json, cv.out.Type, cv.zone)
	if err == nil {
		cv.out.Ints = append(cv.out.Ints, v)
	}
	return err
}

func (cv *converter) putSet(elems []string) {
	for _, e := range elems {
		cv.out.Texts.AppendString(e)
	}
	cv.endSet()
}

func (cv *converter) putFloat(f float64) (change.Op, error) {
	if math.IsInf(f, 0) {
		return change.OpSkip, fmt.Errorf("%v is not a finite number", f)
	}
	cv.out.Floats = append(cv.out.Floats, f)
	return change.OpSet, nil
}

// put adds a value that was cast to the type.
func (cv *converter) put(v scalar.Value) (change.Op, error) {
	if v.Null() {
		return change.OpNull, nil
	}
	t := cv.out.Type
	switch t.Kind {
	case schema.KindText:
		if err := scalar.CheckText(v.S); err != nil {
			return change.OpSkip, err
		}
		cv.out.Texts.AppendString(v.S)
	case schema.KindSet:
		cv.putSet(v.Set)
	case schema.KindFloat:
		return cv.putFloat(v.Num.Float64())
	case schema.KindInt, schema.KindDecimal:
		u, err := v.Num.Unscaled(t.Scale)
		if err != nil {
			return change.OpSkip, err
		}
		cv.out.Ints = append(cv.out.Ints, u)
	default:
		cv.out.Ints = append(cv.out.Ints, v.I)
	}
	return change.OpSet, nil
}

// Value returns the cell of row i, null if it is. A cell of an untyped column is a TEXT.
func (c *Column) Value(i int, zone *calendar.Zone) schema.Value {
	if c.Unsupported != "" || c.Null(i) {
		return schema.Value{}
	}
	return c.value(i, zone)
}

func (c *Column) value(i int, zone *calendar.Zone) schema.Value {
	v := schema.Value{Kind: c.Type.Kind, Scale: c.Type.Scale}
	switch {
	case c.Untyped || v.Kind == schema.KindText:
		v.Kind, v.S = schema.KindText, string(c.Texts.At(i))
	case v.Kind == schema.KindSet:
		for j := c.SetOff[i]; j < c.SetOff[i+1]; j++ {
			v.Set = append(v.Set, string(c.Texts.At(int(j))))
		}
		return scalar.NewSet(v.Set).Value
	case v.Kind == schema.KindFloat:
		v.F = c.Floats[i]
	case c.hasOwn(i):
		return c.own[i].value()
	case c.Local:
		v.I = c.Form.zoneOr(zone).Instant(c.Ints[i])
	default:
		v.I = c.Ints[i]
	}
	return v
}
