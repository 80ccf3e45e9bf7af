package tabular

import (
	"bytes"
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// A line of a CSV with more fields than its header has some cells with an unquoted delimiter, and nothing says which. It is rejected. But
// what is the same under every way to join its fields is certain, and may be an opt-out. A line with too few fields is read as cut short,
// and one with bytes of another encoding has U+FFFD in their place.

// maxSplits bounds the ways to read one line, and so the work that a rejected row causes.
const maxSplits = 1024

// unsplitLines are those lines of a batch.
type unsplitLines struct {
	header []string
	comma  byte
	lines  []unsplitLine
	fields int // of all lines
}

type unsplitLine struct {
	rejection int // its index in Batch.RowErrors
	fields    []splitField
	isShort   bool
}

type splitField struct {
	text           string
	quoted, isNull bool
}

// keepUnsplit keeps the fields of the row that was just rejected.
func (c *csvReader) keepUnsplit(b *Batch) {
	const maxFields = 1 << 18
	o := &b.unsplit
	if c.excess > 0 || o.fields+max(len(c.fields), len(c.header)) > maxFields {
		return
	}
	line := unsplitLine{len(b.RowErrors) - 1, make([]splitField, len(c.fields)), len(c.fields) < len(c.header)}
	for i, f := range c.fields {
		line.fields[i] = splitField{string(f.text), f.quoted, len(f.text) == 0 || c.dialect.Nulls != nil && c.dialect.isNull(f.text)}
	}
	for len(line.fields) < len(c.header) {
		line.fields = append(line.fields, splitField{isNull: true})
	}
	o.header, o.comma = c.header, c.comma
	o.lines = append(o.lines, line)
	o.fields += len(line.fields)
}

// Splits returns a batch with a row for each way to read the rejected lines. It has all ways of a line or none,
// and is nil if it would be empty. lines has, for each of its rows, the index of the line in b.RowErrors.
func (b *Batch) Splits() (splits *Batch, lines []int) {
	o := &b.unsplit
	splits = &Batch{First: 1}
	var places []int // of the columns in the header
	for i := 0; i < len(b.Columns) && o.lines != nil; i++ {
		c := &b.Columns[i]
		place := slices.Index(o.header, c.Name)
		if place < 0 { // its cells come from elsewhere
			return nil, nil
		}
		places = append(places, place)
		splits.addColumn(Column{Name: c.Name, Type: schema.Type{Kind: schema.KindText}, Untyped: true, Form: c.Form})
	}
	for _, line := range o.lines {
		ways := line.ways(len(o.header))
		size := len(line.fields) * cellBytes
		for _, f := range line.fields {
			size += len(f.text)
		}
		if splits.Rows+len(ways) >= BatchRows || splits.bytes+size*len(ways) >= BatchBytes {
			break
		}
		splits.bytes += size * len(ways)
		for _, starts := range ways {
			for i, place := range places {
				o.addCell(&splits.Columns[i], splits.Rows, line.fields[starts[place]:starts[place+1]])
			}
			splits.addRow(b.RowErrors[line.rejection].Line)
			lines = append(lines, line.rejection)
		}
	}
	if lines == nil {
		return nil, nil
	}
	return splits, lines
}

// IsShortLine says whether one of RowErrors is a line with too few fields.
func (b *Batch) IsShortLine(rejection int) bool {
	i, found := slices.BinarySearchFunc(b.unsplit.lines, rejection, func(l unsplitLine, n int) int { return l.rejection - n })
	return found && b.unsplit.lines[i].isShort
}

func (o *unsplitLines) addCell(c *Column, row int, fields []splitField) {
	if len(fields) == 1 && fields[0].isNull {
		c.null(row)
		return
	}
	var text []byte
	for _, f := range fields {
		text = append(append(text, f.text...), o.comma)
	}
	c.text(row, bytes.ToValidUTF8(text[:len(text)-1], []byte("\uFFFD")))
}

// ways returns each way to join the fields into so many cells, as the first field of each cell and then the number of fields. A quoted field
// is a whole cell. It returns nil if there are more than maxSplits.
func (l unsplitLine) ways(cells int) (all [][]int) {
	var joints []int // the fields that may continue the one before them
	for i := 1; i < len(l.fields); i++ {
		if !l.fields[i-1].quoted && !l.fields[i].quoted {
			joints = append(joints, i)
		}
	}
	extra := len(l.fields) - cells
	for count, i := 1, 0; i < min(extra, len(joints)-extra); i++ {
		count = count * (len(joints) - i) / (i + 1)
		if count > maxSplits {
			return nil
		}
	}
	isJoined := make([]bool, len(l.fields)+1)
	var choose func(from, left int)
	choose = func(from, left int) {
		for i := from; left > 0 && i+left <= len(joints); i++ {
			isJoined[joints[i]] = true
			choose(i+1, left-1)
			isJoined[joints[i]] = false
		}
		if left == 0 {
			starts := make([]int, 0, cells+1)
			for field, joined := range isJoined {
				if !joined {
					starts = append(starts, field)
				}
			}
			all = append(all, starts)
		}
	}
	choose(0, extra)
	return all
}
