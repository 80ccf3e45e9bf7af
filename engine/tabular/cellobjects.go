package tabular

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

// cellObjects wraps a source, and flattens the JSON objects in the columns of Dialect.JSON into a dotted column per key. A null
// cell has no keys, so it leaves the stored values unchanged.
type cellObjects struct {
	src   source
	names []string // of those columns
	keys  namedKeys
	in    Batch // of the source
	to    []int // for each of its columns the one in the batch that is made; -1: it holds objects
	cell  jsonParser
	given []int64 // for each column that is made, the last row that had a cell for it
}

func newCellObjects(src source, opt Options) *cellObjects {
	o := &cellObjects{src: src, names: opt.Dialect.JSON, keys: opt.namedKeys()}
	o.cell.follow(opt)
	return o
}

func (o *cellObjects) fill(b *Batch) error {
	o.in.reset(b.First)
	end := o.src.fill(&o.in)
	if end != nil && o.in.Source == 0 && len(o.in.Columns) == 0 {
		return end
	}
	if err := o.addColumns(b); err != nil {
		return err
	}
	b.halved, b.bytes, b.absent, b.Answered = o.in.halved, o.in.bytes, o.in.absent, o.in.Answered
	_, _ = b.rejectedHash.Write(o.in.rejectedHash.Sum(nil))
	// Rows and errors are replayed in source order, so that both keep their row numbers.
	for row, bad := 0, o.in.RowErrors; b.Source < o.in.Source; {
		if len(bad) > 0 && bad[0].Row == b.First+int64(b.Source) {
			b.addError(bad[0].Line, bad[0].Column, bad[0].Reason, nil)
			b.RowErrors[len(b.RowErrors)-1].Question = bad[0].Question
			bad = bad[1:]
			continue
		}
		o.add(b, row)
		row++
	}
	for _, name := range o.keys.toAdd(b, end != nil) {
		if slices.ContainsFunc(o.names, func(of string) bool { return isWithin(name, of) }) {
			o.cell.addColumn(b, []byte(name))
		}
	}
	return end
}

// isWithin says whether a column's name is dotted onto another.
func isWithin(name, outer string) bool {
	return len(name) > len(outer) && name[len(outer)] == '.' && strings.EqualFold(name[:len(outer)], outer)
}

// addColumns takes over the columns that the source has newly.
func (o *cellObjects) addColumns(b *Batch) error {
	if _, keyed := o.src.(*jsonReader); !keyed && len(o.to) == 0 {
		if err := o.checkNames(); err != nil {
			return err
		}
	}
	for i := len(o.to); i < len(o.in.Columns); i++ {
		c := &o.in.Columns[i]
		at, known := b.names[c.Name]
		switch holds := slices.ContainsFunc(o.names, func(name string) bool { return strings.EqualFold(name, c.Name) }); {
		case holds && c.Type.Kind != schema.KindText && (c.Type.Kind != schema.KindNull || c.Unsupported != ""):
			return &Problem{fmt.Sprintf("the column %s holds no texts, so it has no JSON", c.Name), "name a column of texts as json, or leave the option out"}
		case holds:
			at = -1
		case !known:
			like := Column{Name: c.Name, Type: c.Type, Untyped: c.Untyped, Local: c.Local, Unsupported: c.Unsupported, Form: c.Form, unscaled: c.unscaled}
			if c.Kinds != nil {
				like.Kinds = []CellKind{}
			}
			at = b.addColumn(like)
		}
		o.to = append(o.to, at)
	}
	return nil
}

// checkNames refuses a name that the header lacks. The name of a struct is accepted: it is already flattened.
func (o *cellObjects) checkNames() error {
	var columns []string
	for i := range o.in.Columns {
		columns = append(columns, o.in.Columns[i].Name)
	}
	for _, name := range o.names {
		if !slices.ContainsFunc(columns, func(c string) bool { return strings.EqualFold(c, name) || isWithin(c, name) }) {
			return &Problem{fmt.Sprintf("there is no column %q to read as JSON", name), fmt.Sprintf("name one of these: %.400s", strings.Join(columns, ", "))}
		}
	}
	return nil
}

// add adds a row of the source, or its error.
func (o *cellObjects) add(b *Batch, row int) {
	p, line := &o.cell, o.in.Line[row]
	if column, reason := o.parse(b, row); reason != "" {
		b.addError(line, column, reason, p.text)
		return
	}
	for i, at := range o.to {
		if from := &o.in.Columns[i]; at >= 0 && !from.Missing(row) {
			to := &b.Columns[at]
			to.copyCell(b.Rows, from, row)
			if from.Kinds != nil && !from.Null(row) {
				to.Kinds = append(to.Kinds, from.Kinds[row])
				to.Filled = to.Filled || from.Filled
				to.HasObjects = to.HasObjects || from.HasObjects
			}
		}
	}
	for _, c := range p.cells {
		b.Columns[c.column].addCell(b.Rows, &c)
	}
	for i := range b.Columns {
		if c := &b.Columns[i]; c.Kinds != nil && len(c.Kinds) == b.Rows {
			c.absent(b.Rows)
		}
	}
	b.addRow(line)
}

// parse reads the objects of a row into the parser's cells, or says why it cannot.
func (o *cellObjects) parse(b *Batch, row int) (column, reason string) {
	p := &o.cell
	p.begin(nil, b)
	for i, at := range o.to {
		if c := &o.in.Columns[i]; at < 0 && !c.Null(row) {
			if err := p.objectIn(c.Name, c.Texts.At(row)); err != nil {
				return c.Name, fmt.Sprintf("column %s: %v", c.Name, err)
			}
		}
	}
	o.given = append(o.given, make([]int64, len(b.Columns)-len(o.given))...)
	number := o.in.Row[row]
	for i, at := range o.to {
		if at >= 0 && !o.in.Columns[i].Missing(row) {
			o.given[at] = number
		}
	}
	for _, c := range p.cells {
		if name := b.Columns[c.column].Name; o.given[c.column] == number {
			return name, fmt.Sprintf("column %s: the key occurs twice", name)
		}
		o.given[c.column] = number
	}
	return "", ""
}

// objectIn reads the text of a cell as the object of a key, beside the cells that were read before.
func (p *jsonParser) objectIn(key string, text []byte) error {
	p.text, p.at, p.path = bytes.TrimSpace(text), 0, append(p.path[:0], key...)
	p.whole, p.spread = true, true
	switch {
	case len(p.text) == 0 || string(p.text) == "null":
		return nil
	case p.text[0] != '{':
		return faultf("%s is not a JSON object", scalar.Quote(string(p.text)))
	}
	if err := p.object(1); err != nil {
		return err
	}
	if p.at < len(p.text) {
		return p.errorf("text after the object")
	}
	return nil
}
