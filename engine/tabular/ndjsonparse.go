package tabular

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"unicode/utf8"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

// maxDepth is how deep JSON objects and arrays may nest.
const maxDepth = 64

// maxElements bounds the rows that one array of Dialect.Each makes.
const maxElements = 1 << 20

// maxUnreadKeys is the number of columns from which a key that nobody reads gets none. The first few show what a misspelt name may
// have meant. Objects that use ids as keys have any number.
const maxUnreadKeys = 256

// skipsKey says whether the key at the path is left out.
func (p *jsonParser) skipsKey() bool {
	if p.onlyElements {
		return true
	}
	columns := len(p.batch.Columns)
	if p.wanted == nil || columns < maxUnreadKeys {
		return false
	}
	_, has := p.batch.names[string(p.path)]
	return !has && !p.wanted.has(string(p.path), columns)
}

// columnAt returns the column of the key path, which it may have to add.
func (p *jsonParser) columnAt(b *Batch) (int, error) {
	if p.guess < len(b.Columns) && b.Columns[p.guess].Name == string(p.path) {
		p.guess++
		return p.guess - 1, nil
	}
	i, ok := b.names[string(p.path)]
	if !ok {
		if len(b.Columns) == maxColumns {
			return 0, faultf("the file has more than %d different keys", maxColumns)
		}
		if len(p.path) > schema.MaxTextBytes {
			return 0, rowFault("the key is too long")
		}
		i = p.addColumn(b, p.path)
	}
	p.guess = i + 1
	return i, nil
}

// addColumn gives a batch a column for a key, and returns its index. It takes the memory that a recycled batch has in that place.
func (p *jsonParser) addColumn(b *Batch, key []byte) int {
	var old Column
	if n := len(b.Columns); n < cap(b.Columns) {
		old = b.Columns[:n+1][n]
	}
	name := old.Name
	if name != string(key) {
		name = string(key)
	}
	c := Column{Name: name, Type: schema.Type{Kind: schema.KindText}, Untyped: true, Form: p.form.of(name)}
	c.Kinds = slices.Grow(old.Kinds[:0], fewRows)
	c.Texts.Off = slices.Grow(old.Texts.Off[:0], fewRows+1)
	c.Texts.Bytes = slices.Grow(old.Texts.Bytes[:0], 16*fewRows)
	return b.addColumn(c)
}

// jsonParser reads one object by the grammar of RFC 8259.
type jsonParser struct {
	text     []byte
	at       int
	whole    bool // nothing follows the text
	batch    *Batch
	column   string                 // the key at which an error stands
	each     string                 // the key of an array whose elements become rows
	form     *Form                  // how all texts are written, if that was said
	isNull   func(text []byte) bool // whether a text stands for null, if any were said to
	wanted   *wanted
	bare     string // the column of a text or a number that is a row by itself, if it may be
	anyBytes bool   // strings need not be UTF-8, because they are not read
	anyKeys  bool   // keys need not be, because no such key is read
	spread   bool   // the text may have line breaks and blanks that say nothing

	onlyElements bool // no key gets a cell

	cells    []cell
	listAt   Span      // where the array of each lies
	elements []Element // of that array
	hasList  bool      // the value has that array, or null in its place
	spare    []byte    // unescaped strings
	path     []byte
	halved   map[uint64]bool // Batch.halved, if this object has added to it
	halves   int             // of surrogate pairs, replaced so far
	guess    int             // where in the batch's columns the next key probably is
	shape    objectShape
}

// follow has an empty parser read as some options say.
func (p *jsonParser) follow(opt Options) {
	p.form = opt.Dialect.form()
	p.wanted = opt.wanted()
	p.anyKeys = p.wanted.onlyASCII()
	if len(opt.Dialect.Nulls) > 0 {
		dialect := opt.Dialect // so that only this is on the heap, and only here
		p.isNull = dialect.isNull
	}
}

// cell is one value of the row being read.
type cell struct {
	column int
	kind   CellKind
	null   bool
	text   []byte
}

var jsonNull = []byte("null")

// rowFault is why a row cannot be taken although it is JSON.
type rowFault string

func (f rowFault) Error() string { return string(f) }

func faultf(format string, args ...any) error { return rowFault(fmt.Sprintf(format, args...)) }

// begin starts with a text.
func (p *jsonParser) begin(text []byte, b *Batch) {
	p.text = text
	p.at = 0
	p.whole = false
	p.batch = b
	p.halved = nil
	p.column = ""
	p.guess = 0
	p.cells = p.cells[:0]
	p.elements = p.elements[:0]
	p.hasList = false
	p.spare = p.spare[:0]
	p.path = p.path[:0]
}

// short says whether the last error may be due to truncated input.
func (p *jsonParser) short() bool { return p.at >= len(p.text) }

// document reads the object that is a row.
func (p *jsonParser) document() error {
	p.space()
	if p.at < len(p.text) && p.text[p.at] == '{' {
		return p.shapedObject()
	}
	kind, text, _, err := p.value(1)
	switch {
	case err != nil:
		return err
	case p.bare == "" || kind > CellNumber || len(text) > schema.MaxTextBytes:
		return rowFault("it is not a JSON object")
	case p.short() && !p.whole:
		return p.errorf("the number may go on")
	}
	p.path = append(p.path, p.bare...)
	i, err := p.columnAt(p.batch)
	p.cells = append(p.cells, cell{i, kind, false, text})
	return err
}

// notJSON is what of a text is not JSON.
type notJSON string

func (e notJSON) Error() string { return "not JSON: " + string(e) }

func (p *jsonParser) errorf(format string, args ...any) error {
	return notJSON(fmt.Sprintf("%s at byte %d", fmt.Sprintf(format, args...), p.at+1))
}

func (p *jsonParser) space() {
	for p.at < len(p.text) && (p.text[p.at] == ' ' || p.text[p.at] == '\t' || p.text[p.at] == '\r' || p.text[p.at] == '\n') {
		p.at++
	}
}

// take consumes a character if it is next, after space.
func (p *jsonParser) take(c byte) bool {
	p.space()
	if p.at < len(p.text) && p.text[p.at] == c {
		p.at++
		return true
	}
	return false
}

// object reads an object at {; its keys are dotted onto the path.
func (p *jsonParser) object(depth int) error {
	if depth > maxDepth {
		return faultf("objects and arrays nest deeper than %d levels", maxDepth)
	}
	p.at++
	if p.take('}') {
		return nil
	}
	base := len(p.path)
	for {
		p.space()
		halves := p.halves
		key, err := p.key()
		if err != nil {
			return err
		}
		if p.halves > halves {
			return errHalved
		}
		if base > 0 {
			p.path = append(p.path, '.')
		}
		p.path = append(p.path, key...)
		if !p.take(':') {
			return p.errorf("no colon after a key")
		}
		if err := p.member(depth); err != nil {
			if p.column == "" {
				p.column = string(p.path[:min(len(p.path), schema.MaxNameBytes)])
			}
			return err
		}
		p.path = p.path[:base]
		if p.take('}') {
			return nil
		}
		if !p.take(',') {
			return p.errorf("neither comma nor } after a value")
		}
	}
}

// key reads the key of a member. One in another encoding is an error only if it may be one that is read.
func (p *jsonParser) key() ([]byte, error) {
	if !p.anyKeys {
		return p.string()
	}
	from := p.at
	key, err := p.string()
	if _, misencoded := errors.AsType[rowFault](err); !misencoded {
		return key, err
	}
	p.at = from
	p.anyBytes = true
	key, err = p.string()
	p.anyBytes = false
	return fmt.Appendf(nil, "\uFFFD%x", key), err // a name that no statement has, and another for each key
}

// member reads the value of the key at the path.
func (p *jsonParser) member(depth int) error {
	p.space()
	if p.at < len(p.text) && p.text[p.at] == '{' {
		return p.object(depth + 1)
	}
	if p.each != "" && !p.hasList && string(p.path) == p.each {
		if p.at < len(p.text) && p.text[p.at] == '[' {
			p.hasList = true
			return p.list(depth + 1)
		}
		p.hasList = bytes.HasPrefix(p.text[p.at:], jsonNull)
	}
	from := p.at
	kind, text, null, err := p.value(depth)
	if err == nil && len(text) > schema.MaxTextBytes {
		err = faultf("column %s: the value has %d bytes; the longest is %d", p.path[:min(len(p.path), schema.MaxNameBytes)], len(text), schema.MaxTextBytes)
	}
	if err != nil {
		err = p.unlessUnread(from, err)
		if err != nil {
			return err
		}
		kind = CellText
		text = nil
		null = true
	}
	if p.isNull != nil && kind == CellText && !null && p.isNull(text) {
		null = true
	}
	if p.skipsKey() {
		return nil
	}
	if len(p.cells) > maxColumns {
		return rowFault("a key occurs twice")
	}
	i, err := p.columnAt(p.batch)
	p.cells = append(p.cells, cell{i, kind, null, text})
	if p.shape.isLearning {
		p.shape.values = append(p.shape.values, shapeValue{column: i, depth: depth, at: Span{from, p.at}})
	}
	return err
}

// unlessUnread returns the fault of the value that begins at from. If nobody reads its key it skips the value instead.
func (p *jsonParser) unlessUnread(from int, fault error) error {
	index, known := p.batch.names[string(p.path)]
	if !known {
		index = len(p.batch.Columns)
	}
	if !errors.As(fault, new(rowFault)) || p.wanted.has(string(p.path), index) {
		return fault
	}
	depth, quoted := 0, false
	for p.at = from; p.at < len(p.text); p.at++ {
		switch c := p.text[p.at]; {
		case quoted && c == '\\':
			p.at++
		case quoted, c == '"':
			quoted = quoted != (c == '"')
		case c == '[', c == '{':
			depth++
		case depth == 0 && (c == ',' || c == '}' || c == ']'):
			return nil
		case c == ']', c == '}':
			depth--
		}
	}
	p.at = len(p.text)
	return p.errorf("the value does not end")
}

// words are the values that are written as one.
var words = [][]byte{[]byte("true"), []byte("false"), []byte("null")}

// value reads a value that is not an object.
func (p *jsonParser) value(depth int) (kind CellKind, text []byte, null bool, err error) {
	if p.at == len(p.text) {
		return 0, nil, false, p.errorf("no value")
	}
	switch c := p.text[p.at]; {
	case c == '"':
		text, err = p.string()
		return CellText, text, false, err
	case c == '[':
		kind, text, err = p.array(depth + 1)
		return kind, text, false, err
	case c == '-' && !bytes.HasPrefix(p.text[p.at+1:], []byte{'I'}) || '0' <= c && c <= '9':
		text, err = p.number()
		return CellNumber, text, false, err
	}
	for _, word := range words {
		rest := p.text[p.at:]
		if bytes.HasPrefix(rest, word) {
			p.at += len(word)
			return CellBool, word, len(word) == len("null") && word[0] == 'n', nil
		}
		if bytes.HasPrefix(word, rest) {
			p.at = len(p.text)
			return 0, nil, false, p.errorf("no value")
		}
	}
	return p.foreign()
}

// foreignWords are values in the words of other languages. Python and JavaScript write some of them into what they call JSON.
var foreignWords = []string{"NaN", "Infinity", "-Infinity", "None", "True", "False", "undefined"}

// foreign says of a text that begins no value what it is instead. A word may have been said to stand for null.
func (p *jsonParser) foreign() (kind CellKind, text []byte, null bool, err error) {
	rest := p.text[p.at:]
	for _, word := range foreignWords {
		if bytes.HasPrefix(rest, []byte(word)) {
			text = rest[:len(word)]
			if p.isNull == nil || !p.isNull(text) {
				return 0, nil, false, faultf("%s is no value in JSON; write null, or say null = '%[1]s'", word)
			}
			p.at += len(word)
			return CellText, text, true, nil
		}
		if bytes.HasPrefix([]byte(word), rest) {
			p.at = len(p.text)
			return 0, nil, false, p.errorf("no value")
		}
	}
	switch rest[0] {
	case '/', '#':
		return 0, nil, false, p.errorf("a comment, which JSON has not,")
	case '`':
		return 0, nil, false, p.errorf("the fence of a text in Markdown")
	case '\'':
		return 0, nil, false, p.errorf("%s", singleQuotes)
	case '}', ']':
		return 0, nil, false, p.errorf("%s", trailingComma)
	}
	return 0, nil, false, p.errorf("%q begins no value", rest[0])
}

// What is often wrong with JSON that was written by hand or by a program's own means.
const (
	singleQuotes  = "single quotes, where JSON has double ones,"
	trailingComma = "a comma with nothing behind it"
)

// noKey is the error of an object that goes on without a text.
func (p *jsonParser) noKey() error {
	switch c := p.text[p.at]; {
	case c == '\'':
		return p.errorf("%s", singleQuotes)
	case c == '}' || c == ']':
		return p.errorf("%s", trailingComma)
	case 'a' <= c|0x20 && c|0x20 <= 'z' || c == '_':
		return p.errorf("a key without quotes")
	}
	return p.errorf("no string")
}

// number reads a number and keeps its text.
func (p *jsonParser) number() ([]byte, error) {
	start := p.at
	p.accept('-')
	switch {
	case p.accept('0'):
	case p.digits() == 0:
		return nil, p.errorf("no digit")
	}
	if p.accept('.') && p.digits() == 0 {
		return nil, p.errorf("no digit after the point")
	}
	if p.accept('e') || p.accept('E') {
		_ = p.accept('+') || p.accept('-')
		if p.digits() == 0 {
			return nil, p.errorf("no digit in the exponent")
		}
	}
	return p.text[start:p.at], nil
}

func (p *jsonParser) accept(c byte) bool {
	if p.at < len(p.text) && p.text[p.at] == c {
		p.at++
		return true
	}
	return false
}

func (p *jsonParser) digits() (n int) {
	for ; p.at < len(p.text) && p.text[p.at] >= '0' && p.text[p.at] <= '9'; n++ {
		p.at++
	}
	return n
}

// array reads an array at [: what it holds decides what it can become.
func (p *jsonParser) array(depth int) (CellKind, []byte, error) {
	start := p.at
	kind, texts, from := CellSet, true, len(p.spare)
	out := []byte{'['}
	if depth > maxDepth {
		return 0, nil, faultf("objects and arrays nest deeper than %d levels", maxDepth)
	}
	p.at++
	for first := true; !p.take(']'); first = false {
		if !first && !p.take(',') {
			return 0, nil, p.errorf("neither comma nor ] in an array")
		}
		p.space()
		of, text, null, err := p.element(depth)
		switch {
		case err != nil:
			return 0, nil, err
		case of == CellObjects:
			kind = CellObjects
		case of >= CellSet && kind == CellSet:
			kind = CellJSON
		}
		texts = texts && of == CellText && !null
		if texts {
			if !first {
				out = append(out, ',')
			}
			out = scalar.AppendJSONText(out, text)
		}
		p.spare = p.spare[:from] // the text is copied
	}
	if texts {
		return CellSet, append(out, ']'), nil
	}
	return kind, p.compact(p.text[start:p.at]), nil
}

// compact returns JSON as it would stand in a line.
func (p *jsonParser) compact(text []byte) []byte {
	if !p.spread {
		return text
	}
	var out bytes.Buffer
	if json.Compact(&out, text) != nil {
		return text
	}
	return out.Bytes()
}

// list notes where the elements of the array are that become rows.
func (p *jsonParser) list(depth int) error {
	p.listAt.From = p.at
	p.at++
	for position := 0; !p.take(']'); position++ {
		if position > 0 && !p.take(',') {
			return p.errorf("neither comma nor ] in an array")
		}
		p.space()
		from, spare := p.at, len(p.spare)
		// The texts of an element are checked when it becomes a row, as far as they are read then.
		p.anyBytes = p.wanted != nil
		_, _, isNull, err := p.element(depth)
		p.anyBytes = false
		if err != nil {
			return err
		}
		if position == maxElements {
			return faultf("%s has more than %d elements", p.each, maxElements)
		}
		p.spare = p.spare[:spare]
		if !isNull {
			p.elements = append(p.elements, Element{Span{from, p.at}, position})
		}
	}
	p.listAt.To = p.at
	return nil
}

// element reads a value within an array. An object counts as CellObjects.
func (p *jsonParser) element(depth int) (kind CellKind, text []byte, null bool, err error) {
	if p.at < len(p.text) && p.text[p.at] == '{' {
		return CellObjects, nil, false, p.skipObject(depth + 1)
	}
	return p.value(depth)
}

// skipObject skips an object within an array, whose keys are no columns.
func (p *jsonParser) skipObject(depth int) error {
	if depth > maxDepth {
		return faultf("objects and arrays nest deeper than %d levels", maxDepth)
	}
	p.at++
	for first := true; !p.take('}'); first = false {
		if !first && !p.take(',') {
			return p.errorf("neither comma nor } after a value")
		}
		p.space()
		if _, err := p.string(); err != nil {
			return err
		}
		if !p.take(':') {
			return p.errorf("no colon after a key")
		}
		p.space()
		if _, _, _, err := p.element(depth); err != nil {
			return err
		}
	}
	return nil
}

// plainASCII returns how many bytes a text begins with that stand for themselves in a string, and are ASCII. It looks at eight at a
// time, and so may leave out some of the last seven.
func plainASCII(text []byte) (n int) {
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	for ; n+8 <= len(text); n += 8 {
		w := binary.LittleEndian.Uint64(text[n:])
		// A byte that is too small borrows, and so gets its high bit. That can only mislead about the bytes after it.
		if others := (w | (w - ' '*ones) | ((w ^ '"'*ones) - ones) | ((w ^ '\\'*ones) - ones)) & highs; others != 0 {
			return n + bits.TrailingZeros64(others)/8
		}
	}
	return n
}

// string reads a string. The result aliases the line, or spare where something was escaped.
func (p *jsonParser) string() ([]byte, error) {
	if !p.accept('"') {
		if p.at < len(p.text) {
			return nil, p.noKey()
		}
		return nil, p.errorf("no string")
	}
	start := p.at
	p.at += plainASCII(p.text[start:])
	ascii := p.at
	for ; p.at < len(p.text); p.at++ {
		switch c := p.text[p.at]; {
		case c == '"':
			s := p.text[start:p.at]
			p.at++
			if ascii < p.at-1 && !utf8.Valid(s) && !p.anyBytes {
				return nil, rowFault(misencoded(s))
			}
			return s, nil
		case c == '\\':
			return p.escaped(start)
		case c < ' ':
			return nil, p.errorf("a control character in a string")
		}
	}
	return nil, p.errorf("a string is not closed")
}
