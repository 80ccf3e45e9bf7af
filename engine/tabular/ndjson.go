package tabular

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
)

// maxColumns bounds the columns of a file: names that differ from row to row would make a batch of
// rows × columns cells.
const maxColumns = 4096

// jsonReader reads JSON objects as rows: one per line, concatenated, or in an array. Each key is a column, and nested keys are
// dotted. A column appears in the batch in which its key first occurs, even if only with null.
//
// With one object per line, any error rejects just that row. Otherwise a syntax error ends the file, because the start of the
// next value cannot be found.
type jsonReader struct {
	lines lineBuffer
	form  jsonForm
	row   jsonParser
	rows  int64 // values that were read, of those that are not lines

	listed string // the column of values that stand in the array by themselves, if they may
	keys   namedKeys

	left   []Element // elements of the last value that are still to become rows (Dialect.Each)
	at     int64     // the line of that value
	shared shared

	childless uint64 // values whose array was empty or null
}

// NoArray is why a record is rejected that lacks the array of the option each.
func NoArray(each string) string {
	return fmt.Sprintf("the record has no array %s, which the option each names", each)
}

// shared is what the elements of a value have in common: so many of the parser's cells and unescaped bytes.
type shared struct {
	cells, spare int
	size         int // bytes that every element repeats
	repeated     int // by the rows of the batch so far
}

// jsonForm is how values follow each other.
type jsonForm uint8

const (
	jsonUnknown jsonForm = iota
	jsonLines
	jsonValues // one after the other
	jsonArray  // in an array, of which the bracket has been read
	jsonEnded  // the array was closed
)

// begin has an empty reader read NDJSON, or JSON that need not be lines.
func (r *jsonReader) begin(stream *bufio.Reader, opt Options) error {
	r.lines.r = stream
	r.lines.line = 1
	// A short request has arrived whole. One byte more tells its end from a full buffer.
	r.lines.buf = slices.Grow(r.lines.buf, stream.Buffered()+1)
	r.keys = opt.namedKeys()
	r.row.follow(opt)
	r.row.each = opt.Dialect.Each
	if opt.OnlyAndFirst && len(opt.Only) > 0 {
		r.listed = opt.Only[0]
	}
	if opt.Format == JSON {
		r.form = jsonValues
		switch c, err := r.lines.peek(); {
		case errors.Is(err, io.EOF):
			return errEmptyJSON
		case err != nil:
			return err
		case c == '[':
			r.open()
		}
	}
	return nil
}

// open skips the bracket of the array that holds the rows.
func (r *jsonReader) open() {
	r.lines.take(1)
	r.form, r.row.bare = jsonArray, r.listed
}

func (r *jsonReader) fill(b *Batch) error {
	if r.form == jsonUnknown {
		if err := r.recognise(b); err != nil {
			return err
		}
	}
	r.shared.repeated = 0
	for !b.full() {
		if len(r.left) > 0 {
			r.element(b)
			continue
		}
		read := r.value
		if r.form == jsonLines {
			read = r.line
		}
		if err := read(b); err != nil {
			if errors.Is(err, io.EOF) {
				r.addKeys(b, true)
			}
			return err
		}
	}
	r.addKeys(b, false)
	return nil
}

func (r *jsonReader) addKeys(b *Batch, isLast bool) {
	for _, name := range r.keys.toAdd(b, isLast) {
		r.row.addColumn(b, []byte(name))
	}
}

// recognise tells lines from other JSON: an array, an object that goes on after its first line, and objects one after the
// other in one line, as streams are archived and old Macs end lines. What is none of these is taken for lines, so that its
// errors are those of rows.
func (r *jsonReader) recognise(b *Batch) error {
	c, err := r.lines.peek()
	if err != nil {
		return err
	}
	r.form = jsonLines
	if c == '[' {
		r.open()
		return nil
	}
	for bytes.IndexByte(r.lines.data(), '\n') < 0 && !r.lines.eof && len(r.lines.data()) <= MaxLineBytes {
		if _, err := r.lines.more(); err != nil {
			return err
		}
	}
	line, _, more := bytes.Cut(r.lines.data(), []byte{'\n'})
	r.row.begin(line, b)
	if err := r.row.document(); err == nil {
		if r.row.take('{') {
			r.form = jsonValues
		}
		return nil
	}
	if !more || !r.row.short() {
		return nil
	}
	if _, err := r.parse(b); err == nil || errors.As(err, new(rowFault)) {
		r.form = jsonValues
	}
	return nil
}

// line reads the next line.
func (r *jsonReader) line(b *Batch) error {
	text, line, long, err := r.lines.next()
	if err != nil {
		return err
	}
	text = trimLine(text)
	switch {
	case long > 0:
		b.addError(line, "", fmt.Sprintf("the line has %d bytes; the longest is %d", long, MaxLineBytes), nil)
	case len(text) > 0:
		p := &r.row
		p.begin(text, b)
		p.whole, p.spread = true, false
		err := p.document()
		if err == nil {
			p.space()
			if p.at != len(p.text) {
				err = p.errorf("text after the object")
			}
		}
		if err != nil {
			b.addError(line, p.column, err.Error(), text)
			return nil
		}
		r.add(b, line)
	}
	return nil
}

// trimLine returns a line without the blanks around it. Most lines have none.
func trimLine(text []byte) []byte {
	if len(text) > 0 && text[0] > ' ' && text[len(text)-1] > ' ' {
		return text
	}
	return bytes.Trim(text, " \t\r")
}

// value reads the next value of those that may stretch over lines.
func (r *jsonReader) value(b *Batch) error {
	c, err := r.lines.peek()
	switch {
	case errors.Is(err, io.EOF) && r.form == jsonArray:
		return r.malformed("the text ends before it does")
	case err != nil:
		return err
	case r.form == jsonEnded:
		return fmt.Errorf("there is text after the end of the array, at line %d", r.lines.line)
	case r.form == jsonArray && c == ']':
		r.lines.take(1)
		r.form = jsonEnded
		return nil
	case r.form == jsonArray && r.rows > 0:
		if c != ',' {
			return r.malformed(fmt.Sprintf("%q stands where a comma or ] must", c))
		}
		r.lines.take(1)
		next, err := r.lines.peek()
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		if err == nil && next == ']' {
			return r.malformed(trailingComma)
		}
	}
	long, err := r.parse(b)
	var fault rowFault
	switch {
	case long:
		return r.skip(b, fmt.Sprintf("the row has more than %d bytes, the most there may be", MaxLineBytes))
	case err == nil:
		r.rows++
		r.lines.take(r.row.at)
		// Where rows have lines of their own they are told by them; here by their number.
		r.add(b, b.First+int64(b.Source))
		return nil
	case errors.As(err, &fault):
		return r.skip(b, fault.Error())
	case r.lines.err != nil:
		return r.lines.err
	}
	if known := notJSON(""); errors.As(err, &known) {
		return r.malformed(string(known))
	}
	return err
}

// parse parses the next value, buffering as much as it needs, but does not consume it.
func (r *jsonReader) parse(b *Batch) (long bool, err error) {
	for {
		p := &r.row
		p.begin(r.lines.data(), b)
		p.whole, p.spread = r.lines.eof, true
		err = p.document()
		if err == nil || !p.short() {
			return false, err
		}
		if r.lines.eof {
			return false, notJSON("the text ends before it does")
		}
		// Twice as much each time, or a long value would be read over and over.
		for most := 2 * len(p.text); len(r.lines.data()) <= most && !r.lines.eof; {
			if long, err := r.lines.more(); long || err != nil {
				return long, err
			}
		}
	}
}

// skip discards the next value, and rejects its row.
func (r *jsonReader) skip(b *Batch, reason string) error {
	depth, quoted, escaped := 0, false, false
	for {
		data := r.lines.data()
		for i, c := range data {
			switch {
			case escaped:
				escaped = false
			case quoted:
				quoted, escaped = c != '"', c == '\\'
			case c == '"':
				quoted = true
			case c == '{', c == '[':
				depth++
			case c == '}', c == ']':
				depth--
			}
			// A value that is neither object nor array ends before what follows it.
			bare := depth < 0 || depth == 0 && !quoted && bytes.IndexByte([]byte(", \t\r\n"), c) >= 0
			if bare || depth == 0 && !quoted && (c == '}' || c == ']' || c == '"') {
				if !bare {
					i++
				}
				r.rows++
				b.addError(b.First+int64(b.Source), r.row.column, reason, r.lines.take(i))
				return nil
			}
		}
		_, _ = b.rejectedHash.Write(r.lines.take(len(data)))
		if r.lines.eof {
			if r.form == jsonValues && depth == 0 && !quoted {
				r.rows++
				b.addError(b.First+int64(b.Source), r.row.column, reason, nil)
				return nil
			}
			return r.malformed(reason) // it may be why no end was found
		}
		if _, err := r.lines.more(); err != nil {
			return err
		}
	}
}

// malformed is the error of a text that is not JSON.
func (r *jsonReader) malformed(reason string) error {
	do := "fix it there and load all of it again"
	if strings.Contains(reason, " encoding = ") {
		do = "say in which encoding it is"
	}
	return &Problem{fmt.Sprintf("row %d, at line %d, is not JSON: %s", r.rows+1, r.lines.line, reason), do}
}

// add makes a row of the value that was read, or begins with those of its elements.
func (r *jsonReader) add(b *Batch, line int64) {
	p := &r.row
	b.bytes += p.at
	switch {
	case p.each == "":
		b.addCells(p, line)
		return
	case !p.hasList:
		b.addError(line, "", NoArray(p.each), p.text[:p.at])
		return
	case len(p.elements) == 0:
		r.childless++
		return
	}
	r.left, r.at = p.elements, line
	r.shared.cells = len(p.cells)
	r.shared.spare = len(p.spare)
	r.shared.size = 0
	for _, c := range p.cells {
		r.shared.size += len(c.text)
	}
}

// maxRepeated bounds what the elements of arrays may repeat in one batch: a long text beside a long array would be as
// many long texts.
const maxRepeated = 64 << 20

// element makes a row of the next element: what it holds, dotted onto the array's name, beside what all share.
func (r *jsonReader) element(b *Batch) {
	next := r.left[0]
	r.left = r.left[1:]
	r.shared.repeated += r.shared.size
	if r.shared.repeated > maxRepeated {
		b.addError(r.at, r.row.each, fmt.Sprintf("the elements of %s repeat more than %d MiB of what stands beside them", r.row.each, maxRepeated>>20), nil)
		return
	}
	p := &r.row
	p.cells, p.spare = p.cells[:r.shared.cells], p.spare[:r.shared.spare]
	p.at = next.From
	p.batch = b
	if b.halved == nil { // the cells that the elements share may have been read for an earlier batch
		b.halved = maps.Clone(p.halved)
	}
	p.guess = 0
	p.path = append(p.path[:0], p.each...)
	if err := p.member(1); err != nil {
		b.addError(r.at, p.column, err.Error(), p.text[next.From:next.To])
		return
	}
	b.addCells(p, r.at)
	if len(b.Element) < b.Rows {
		b.Each = p.each
		b.Element = append(b.Element, next.Position)
	}
}

// addCells adds a row of the cells that were read.
func (b *Batch) addCells(p *jsonParser, line int64) {
	for i := range p.cells {
		c := &p.cells[i]
		col := &b.Columns[c.column]
		if len(col.Kinds) > b.Rows {
			b.undo()
			b.addError(line, col.Name, fmt.Sprintf("column %s: the key occurs twice", col.Name), p.text)
			return
		}
		col.addCell(b.Rows, c)
	}
	for i := 0; len(p.cells) < len(b.Columns) && i < len(b.Columns); i++ {
		if col := &b.Columns[i]; len(col.Kinds) == b.Rows {
			col.absent(b.Rows)
		}
	}
	b.absent += len(b.Columns) - len(p.cells)
	b.addRow(line)
}

func (c *Column) addCell(row int, v *cell) {
	if v.null {
		c.null(row)
		return
	}
	c.Filled = c.Filled || v.kind != CellObjects
	c.HasObjects = c.HasObjects || v.kind == CellObjects
	c.Kinds = append(c.Kinds, v.kind)
	end := len(c.Texts.Bytes)
	if len(v.text) > copyBytes || cap(v.text) < copyBytes || cap(c.Texts.Bytes)-end < copyBytes || row&63 == 0 {
		c.text(row, v.text)
		return
	}
	*(*[copyBytes]byte)(c.Texts.Bytes[end : end+copyBytes]) = [copyBytes]byte(v.text[:copyBytes]) // the next text overwrites what is too much
	c.Texts.Bytes = c.Texts.Bytes[:end+len(v.text)]
	c.Texts.Off = append(c.Texts.Off, uint32(end+len(v.text)))
	c.Valid[row>>6] |= 1 << (row & 63)
}

// undo takes the cells of the row that is being added back.
func (b *Batch) undo() {
	for i := range b.Columns {
		c := &b.Columns[i]
		if len(c.Kinds) <= b.Rows {
			continue
		}
		c.Kinds = c.Kinds[:b.Rows]
		c.Texts.Off = c.Texts.Off[:b.Rows+1]
		c.Texts.Bytes = c.Texts.Bytes[:c.Texts.Off[b.Rows]]
		c.Valid[b.Rows>>6] &^= 1 << (b.Rows & 63)
	}
}
