package tabular

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"unsafe"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/zeebo/xxh3"
)

// BatchRows is the most source rows in a batch, and so in a block of a load. Rows with errors count, and the file's own blocks do not
// matter.
const BatchRows = 8192

// BatchBytes ends a batch before it has BatchRows, so that long rows need no more memory than short ones. The row that reaches it is the
// last. The same file is always cut in the same places, which a resumed load relies on.
const BatchBytes = 16 << 20

// fewRows is the capacity with which the arrays of a batch begin, so that those of a small request need not grow.
const fewRows = 16

// CellKind says what a cell of an NDJSON column was.
type CellKind uint8

// The kinds of cells. CSV has texts only.
const (
	CellText    CellKind = iota // a string
	CellNumber                  // a number, as it was written
	CellBool                    // true or false
	CellSet                     // an array of texts, as compact JSON, or of these, numbers and booleans, as it was written
	CellJSON                    // an array that holds arrays, as it was written: it fits no type but TEXT
	CellObjects                 // an array that holds objects, as it was written: rows of their own (Dialect.Each), or a TEXT
)

// Column is one column of a batch. Its arrays are as long as the batch has rows; cells of null rows are zero.
//
//	Untyped                             Texts: CSV fields, or NDJSON cells with their Kinds
//	BOOL INT DECIMAL DATE TIMESTAMP
//	DURATION KEY                        Ints, as change.Column has them
//	FLOAT                               Floats (a NaN was read as null)
//	TEXT                                Texts
//	SET                                 SetOff (rows + 1) into Texts
type Column struct {
	Name        string // a nested field is dotted: stack.languages
	Type        schema.Type
	Untyped     bool
	Local       bool     // a TIMESTAMP that was written without a zone: Ints are ms of a local clock
	Unsupported string   // not empty: what the file holds there ("maps"), of which no value can be read; all rows are null
	Valid       []uint64 // bit i: row i is not null; nil: no row is null
	Absent      []uint64 // of an NDJSON column, bit i: row i has no such key, so it says nothing and is null here
	Filled      bool     // an untyped column has had a value that a type can be made for, in this batch or before
	HasObjects  bool     // it has had an array of objects, in this batch or before; that alone leaves Filled false
	Ints        []int64
	Floats      []float64
	Texts       change.Strings
	SetOff      []uint32
	Kinds       []CellKind // of an NDJSON column; nil for CSV and typed columns
	Form        *Form      // how the texts of an untyped column are written, if that is known

	// Codes says which texts are equal, if the file does and if there are as many as Texts: text i is Dict.At(Codes[i]).
	Codes []uint32
	Dict  change.Strings

	quotedMarkers  rowSet // of a CSV column: NULL or its like in quotes
	markedDigits   bool   // of a CSV column: a cell of digits has had the mark of a text, as in '10115
	emptyIsGuessed bool   // of a CSV column: no option says what "" is
	fractions      rowSet // of a workbook: numbers with decimals, as opposed to texts that look so

	unscaled bool      // a DECIMAL whose file declares no usable scale
	own      []ownCell // by row, up to the last that has one; see OpenScale

	inFiles bool // of the head of a Chain: some file has the column
	inPath  bool // it is a Partition

	uncounted int // bytes of texts that were read for it, and that the reader's footprint does not have yet
}

// rowSet has a bit for each of some rows of a batch. It ends with its last bit.
type rowSet []uint64

func (s *rowSet) add(row int) {
	for row>>6 >= len(*s) {
		*s = append(*s, 0)
	}
	(*s)[row>>6] |= 1 << (row & 63)
}

func (s rowSet) has(row int) bool { return row>>6 < len(s) && s[row>>6]>>(row&63)&1 == 1 }

// IsNumber says whether the text of row i stands for a number of JSON or a fraction of a workbook. Its point is the decimal
// mark, whatever mark the column's other texts have.
func (c *Column) IsNumber(i int) bool {
	return c.Kinds != nil && c.Kinds[i] == CellNumber || c.fractions.has(i)
}

// Coded says whether the column's texts have a dictionary that is worth using: at most half as many texts as the column.
func (c *Column) Coded() bool {
	n, different := c.Texts.Len(), c.Dict.Len()
	return len(c.Codes) == n && different > 0 && 2*different <= n
}

// Null says whether row i is null.
func (c *Column) Null(i int) bool { return c.Valid != nil && c.Valid[i>>6]>>(i&63)&1 == 0 }

// Missing says whether row i does not have the column at all, as a JSON object may: it leaves what is stored as it is.
func (c *Column) Missing(i int) bool { return i>>6 < len(c.Absent) && c.Absent[i>>6]>>(i&63)&1 == 1 }

// RowError is a row that is not in its batch because it could not be read.
type RowError struct {
	Row      int64 // number of the source row, from 1
	Line     int64 // line in the file, or the row's number in formats without lines
	Column   string
	Reason   string
	Question *diag.Question // if the row has several readings, and an answer would let it in
	Cause    *Cause         // may be nil
}

// Where names the place of the row: its line where the file has lines, else its number.
func (e RowError) Where() string {
	if e.Line != e.Row {
		return fmt.Sprintf("line %d", e.Line)
	}
	return fmt.Sprintf("row %d", e.Row)
}

// Kind returns the column and the reason without the values that it quotes, so that rows rejected for the same thing count together.
func (e RowError) Kind() string {
	text := e.Reason
	if e.Column != "" {
		text = "column " + e.Column + ": " + text
	}
	for {
		before, rest, _ := strings.Cut(text, `"`)
		_, after, quoted := strings.Cut(rest, `"`)
		if !quoted {
			return text
		}
		text = before + "…" + after
	}
}

// Batch is up to BatchRows source rows. Rows with errors are in RowErrors only. A batch is valid until the
// next call of Next.
type Batch struct {
	First     int64 // number of the first source row, from 1
	Source    int   // source rows that the batch stands for: Rows + len(RowErrors)
	Rows      int
	Columns   []Column
	Row       []int64 // source row number per row
	Line      []int64 // source line per row
	RowErrors []RowError
	Hash      uint64 // of the decoded content: independent of compression, row groups and encodings
	Full      bool   // it has ended at BatchRows or BatchBytes, so more rows may follow
	// Answered is what options have declared about the lines and quotes of the file so far, as lines of schema.Form.Answers.
	Answered string

	// Each is the array whose elements the rows are (Dialect.Each), and Element has each row's position in it, from 0. Otherwise both
	// are empty.
	Each    string
	Element []int

	bytes        int // of the rows, as the source has them
	absent       int // cells of keys that rows of JSON lack, which take memory too
	names        map[string]int
	halved       map[uint64]bool // the hashes of the texts in which half of a surrogate pair was replaced
	rejectedHash xxh3.Hasher     // content of rows with errors
	buf          []byte          // for hashing
	unsplit      unsplitLines
}

// Column returns the column with that name.
func (b *Batch) Column(name string) (*Column, bool) {
	i, ok := b.names[name]
	if !ok {
		return nil, false
	}
	return &b.Columns[i], true
}

// Shape grows whenever a mapping of the columns has to be bound again: with a column that was not there before, and with
// one that has its first value or its first array of objects.
func (b *Batch) Shape() int {
	n := len(b.Columns)
	for i := range b.Columns {
		if b.Columns[i].Filled {
			n++
		}
		if b.Columns[i].HasObjects {
			n++
		}
	}
	return n
}

// reset empties the batch for reuse; columns keep their names, types and memory.
func (b *Batch) reset(first int64) {
	b.First = first
	b.Source = 0
	b.Rows = 0
	b.Hash = 0
	b.bytes = 0
	b.absent = 0
	b.Row = slices.Grow(b.Row[:0], fewRows)
	b.Line = slices.Grow(b.Line[:0], fewRows)
	b.Each = ""
	b.Element = b.Element[:0]
	b.RowErrors = nil
	b.unsplit = unsplitLines{}
	b.halved = nil
	b.rejectedHash.Reset()
	for i := range b.Columns {
		b.Columns[i].reset()
	}
}

func (c *Column) reset() {
	c.Valid, c.Absent = c.Valid[:0], c.Absent[:0]
	c.quotedMarkers = c.quotedMarkers[:0]
	c.fractions = c.fractions[:0]
	c.own = c.own[:0]
	c.Ints = c.Ints[:0]
	c.Floats = c.Floats[:0]
	c.SetOff = c.SetOff[:0]
	c.Kinds = c.Kinds[:0]
	c.Texts.Off, c.Texts.Bytes = c.Texts.Off[:0], c.Texts.Bytes[:0]
	c.Codes = c.Codes[:0]
	c.Dict.Off = c.Dict.Off[:0]
	c.Dict.Bytes = c.Dict.Bytes[:0]
}

// addColumn adds a column whose earlier rows are null and returns its index.
func (b *Batch) addColumn(c Column) int {
	if b.names == nil {
		b.names = map[string]int{}
		b.Columns = slices.Grow(b.Columns, 4)
	}
	i := len(b.Columns)
	b.names[c.Name] = i
	b.Columns = append(b.Columns, c)
	b.absent += b.Rows
	for row := range b.Rows {
		b.Columns[i].absent(row)
	}
	return i
}

// addRow ends a row for which every column got its cell.
func (b *Batch) addRow(line int64) {
	b.Row = append(b.Row, b.First+int64(b.Source))
	b.Line = append(b.Line, line)
	b.Rows++
	b.Source++
}

// addError records a rejected row. raw goes into the batch's hash.
func (b *Batch) addError(line int64, column, reason string, raw []byte) {
	b.RowErrors = append(b.RowErrors, RowError{Row: b.First + int64(b.Source), Line: line, Column: column, Reason: reason, Cause: causeOfFault(reason)})
	_, _ = b.rejectedHash.Write(raw)
	b.Source++
}

// full says whether the batch has all the source rows it may have.
func (b *Batch) full() bool {
	return b.Source >= BatchRows || b.Source > 0 && b.bytes+cellBytes*b.absent >= BatchBytes
}

// The appenders below add row's cell; rows come in order, one cell each.

func (c *Column) mark(row int, valid bool) {
	if row>>6 == len(c.Valid) {
		c.Valid = append(c.Valid, 0)
	}
	if valid {
		c.Valid[row>>6] |= 1 << (row & 63)
	}
}

// markAll marks n rows as not null.
func (c *Column) markAll(row, n int) {
	for end := row + n; row < end; {
		k := min(64-row&63, end-row)
		if row>>6 == len(c.Valid) {
			c.Valid = append(c.Valid, 0)
		}
		c.Valid[row>>6] |= (1<<k - 1) << (row & 63)
		row += k
	}
}

// removeRows removes bad rows from the last n, which begin at from.
func (b *Batch) removeRows(from, n int, bad badRows) {
	for i := range b.Columns {
		c := &b.Columns[i]
		old := *c
		old.Valid, old.Ints, old.Floats, old.SetOff = slices.Clone(c.Valid), slices.Clone(c.Ints), slices.Clone(c.Floats), slices.Clone(c.SetOff)
		old.Texts = change.Strings{Off: slices.Clone(c.Texts.Off), Bytes: slices.Clone(c.Texts.Bytes)}
		old.own = slices.Clone(c.own)
		c.Codes = c.Codes[:0]
		for row := from + n - 1; row >= from; row-- {
			c.pop(row)
		}
		to := from
		for row := from; row < from+n; row++ {
			if _, gone := bad[row]; !gone {
				c.copyCell(to, &old, row)
				to++
			}
		}
	}
}

// copyCell adds a cell of another column of the same type.
func (c *Column) copyCell(row int, from *Column, i int) {
	switch {
	case from.Null(i):
		c.null(row)
	case c.Type.Kind == schema.KindText:
		c.text(row, from.Texts.At(i))
		if from.quotedMarkers.has(i) {
			c.quotedMarkers.add(row)
		}
	case c.Type.Kind == schema.KindSet:
		for j := from.SetOff[i]; j < from.SetOff[i+1]; j++ {
			c.Texts.Append(from.Texts.At(int(j)))
		}
		c.mark(row, true)
		c.endSet()
	case c.Type.Kind == schema.KindFloat:
		c.float(row, from.Floats[i])
	case from.hasOwn(i):
		c.addOwn(row, from.own[i].value())
	default:
		c.int(row, from.Ints[i])
	}
}

// null adds a cell that is not known.
func (c *Column) null(row int) {
	c.mark(row, false)
	switch {
	case c.Untyped || c.Type.Kind == schema.KindText:
		c.Texts.Append(nil)
		if c.Untyped && c.Kinds != nil {
			c.Kinds = append(c.Kinds, CellText)
		}
	case c.Type.Kind == schema.KindSet:
		c.endSet()
	case c.Type.Kind == schema.KindFloat:
		c.Floats = append(c.Floats, 0)
	default:
		c.Ints = append(c.Ints, 0)
	}
}

// absent adds a cell of a row that does not have the column.
func (c *Column) absent(row int) {
	c.null(row)
	if c.Kinds == nil {
		return
	}
	for row>>6 >= len(c.Absent) {
		c.Absent = append(c.Absent, 0)
	}
	c.Absent[row>>6] |= 1 << (row & 63)
}

func (c *Column) text(row int, text []byte) {
	c.mark(row, true)
	c.Texts.Append(text)
}

func (c *Column) int(row int, v int64) {
	c.mark(row, true)
	c.Ints = append(c.Ints, v)
}

func (c *Column) float(row int, v float64) {
	if v != v {
		c.null(row)
		return
	}
	c.mark(row, true)
	c.Floats = append(c.Floats, v)
}

// endSet ends a SET whose elements were appended to Texts.
func (c *Column) endSet() {
	if len(c.SetOff) == 0 {
		c.SetOff = append(c.SetOff, 0)
	}
	c.SetOff = append(c.SetOff, uint32(c.Texts.Len()))
}

// said returns word w of the bitmap of an NDJSON column's explicit nulls, as opposed to missing keys.
func (c *Column) said(w int) uint64 {
	nulls := ^c.Valid[w]
	if left := len(c.Kinds) - w*64; left < 64 {
		nulls &= 1<<left - 1
	}
	if w < len(c.Absent) {
		nulls &^= c.Absent[w]
	}
	return nulls
}

// propagateNulls propagates an object's explicit null to its nested columns: {"address": null} clears address.city.
func (b *Batch) propagateNulls() {
	for i := range b.Columns {
		c := &b.Columns[i]
		for at, letter := range []byte(c.Name) {
			if letter != '.' || len(c.Absent) == 0 {
				continue
			}
			if outer, ok := b.Column(c.Name[:at]); ok && outer.Kinds != nil {
				for w := range c.Absent {
					c.Absent[w] &^= outer.said(w)
				}
			}
		}
	}
}

// seal finishes a batch. It computes the hash if requested, and drops the validity bitmaps of columns without nulls.
func (b *Batch) seal(hashed bool) {
	b.propagateNulls()
	if hashed {
		b.Hash = b.hash()
	}
	for i := range b.Columns {
		c := &b.Columns[i]
		if c.Untyped && c.Kinds == nil && !c.Filled {
			c.Filled = slices.ContainsFunc(c.Valid, func(w uint64) bool { return w != 0 })
		}
		c.dropValid(b.Rows)
	}
}

// hash must stay as it is from release to release: a load that was cut off compares it.
func (b *Batch) hash() uint64 {
	var h xxh3.Hasher
	var word [8]byte
	num := func(v int) {
		binary.LittleEndian.PutUint64(word[:], uint64(v))
		_, _ = h.Write(word[:])
	}
	num(b.Source)
	num(b.Rows)
	for i := range b.Columns {
		b.buf = b.Columns[i].hash(&h, num, b.buf[:0])
	}
	for _, e := range b.RowErrors {
		num(int(e.Row))
		_, _ = h.WriteString(e.Reason)
	}
	num(int(b.rejectedHash.Sum64()))
	return h.Sum64()
}

// hash adds a column to the hash; buf is memory for it, which is returned.
func (c *Column) hash(h *xxh3.Hasher, num func(int), buf []byte) []byte {
	num(len(c.Name))
	_, _ = h.WriteString(c.Name)
	num(int(c.Type.Kind)<<8 | int(c.Type.Scale))
	for _, array := range [][]byte{memoryOf(c.Valid), memoryOf(c.Ints), memoryOf(c.Texts.Off), memoryOf(c.SetOff), memoryOf(c.Kinds)} {
		_, _ = h.Write(array)
	}
	if c.Kinds != nil {
		for w := range c.Valid {
			if nulls := c.said(w); nulls != 0 {
				buf = binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(buf, uint64(w)), nulls)
			}
		}
	}
	_, _ = h.Write(buf)
	_, _ = h.Write(memoryOf(c.Floats))
	_, _ = h.Write(c.Texts.Bytes)
	return buf
}

// memoryOf returns the bytes of an array. All processors that Muster runs on are little-endian.
func memoryOf[T CellKind | uint32 | uint64 | int64 | float64](array []T) []byte {
	var one T
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(array))), len(array)*int(unsafe.Sizeof(one)))
}

func (c *Column) dropValid(rows int) {
	for i, w := range c.Valid {
		all := ^uint64(0)
		if left := rows - i*64; left < 64 {
			all = 1<<left - 1
		}
		if w != all {
			return
		}
	}
	c.Valid = nil
}
