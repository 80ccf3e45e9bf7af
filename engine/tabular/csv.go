package tabular

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/musterdb/muster/engine/tabular/rowtext"
	"github.com/musterdb/muster/storage/schema"
)

// MaxLineBytes is the longest line of CSV and NDJSON.
const MaxLineBytes = 16 << 20

// csvReader reads RFC 4180: quoted fields may hold line breaks and doubled quotes. An unquoted empty field is null; see quoting
// for a quoted one. Names are trimmed, and so are fields if the file pads every delimiter. Unnamed columns and lines that are
// not data (otherlines.go) are skipped.
type csvReader struct {
	quoting
	lines       lineBuffer
	comma       byte
	quote       byte
	escaped     bool // a quote within a quoted field has a backslash before it, as the option escapes has said
	comments    bool // lines that begin with # are comments
	dialect     Dialect
	form        *Form // of every column
	padded      bool  // the file writes blanks between separators and fields
	headerIsRow bool  // the header looks like a row
	header      []string
	names       *rowtext.Names // of a line of the file; nil until the rows begin
	wanted      *wanted
	listed      []string // names of columns as the statement writes them
	nameless    []bool   // columns that are skipped; nil: none
	unnamed     int      // the first of them that has no name and had a value, from 1; 0: none
	left        leftOut
	joined      joinedLines
	hidden      occurrences // rows that a workbook does not show
	merged      occurrences // cells of a workbook
	keptEscapes occurrences // cells
	sheets      *Notice     // on the other sheets of a workbook; nil without any
	subheaders  [][]string  // the cells of the lines that may be labels
	answers     fileAnswers
	canAsk      bool // see Options
	readsAll    bool // the caller takes every column
	lostColumn  int  // like unnamed, but never the first column, in which pandas and R number the rows

	soughtHeader int // the line of a header that was found by its names; 0: it was not

	fields []field
	excess int       // fields of the row beyond those that are kept; see limitFields
	spare  []byte    // unescaped quoted fields of the row
	open   bool      // the data ended within a quoted field
	ahead  []heldRow // to be read before the next record

	places        []extent // of a run of plain rows
	doubled       []bool   // by column: some field of the run has doubled quotes
	quotedMarker  []bool   // by column: some field of the run is NULL or its like in quotes
	totals        totalsRule
	slowPathOnly  bool  // no rows are read as plain ones
	slowPathUntil int64 // nor those before this line

	record func() (csvRow, error) // reads the next row into fields: scan, or what a workbook has
}

// field is one field of a row; text aliases the line buffer or spare.
type field struct {
	text         []byte
	quoted       bool
	empty        bool // the empty text of a file that has \N for null
	marked       bool // as a text, for spreadsheets; the mark is gone
	number       bool // of a workbook, with a decimal point
	uncalculated bool // a workbook's formula without a result
}

func newCSV(r *bufio.Reader, opt Options) (source, error) {
	r = withLineFeeds(r)
	answers := fileAnswers{stored: schema.Form{Answers: opt.Remembered}}
	answers.settleQuoting(r, &opt)
	l, err := findLayout(r, opt)
	if err != nil {
		return nil, err
	}
	if l.singleQuoted && opt.Dialect.quote == 0 && opt.Dialect.backslash != backslashEscapes {
		return nil, askQuote()
	}
	head, _ := r.Peek(layoutBytes)
	c := &csvReader{
		lines: lineBuffer{r: r, line: int64(l.lines) + 1}, comma: l.comma, quote: l.quote, escaped: opt.Dialect.backslash == backslashBeforeQuotes, comments: l.commented, dialect: opt.Dialect, form: opt.Dialect.form(),
		quoting: newQuoting(head, l, opt), padded: l.padded, headerIsRow: l.headerIsRow, totals: opt.totalsRule(), wanted: opt.wanted(), listed: opt.listed(),
		answers: answers, readsAll: opt.Only == nil, canAsk: opt.CanAsk,
		slowPathOnly: l.comma >= utf8.RuneSelf || strings.IndexByte(" \r'=", l.comma) >= 0, // these have a meaning of their own beside a field
	}
	_, _ = r.Discard(l.above)
	if l.sought {
		c.soughtHeader = l.lines + 1
	}
	c.record = c.scan
	c.slowPathOnly = c.slowPathOnly || opt.Dialect.backslash == backslashEscapes
	if opt.Dialect.Header == HeaderNone {
		return c, c.numberColumns(r)
	}
	if err := c.readHeader(); err != nil {
		return c, err
	}
	c.findSubheaders(l.below)
	return c, nil
}

// numberColumns names the columns of a file without a header by the first row, which stays to be read.
func (c *csvReader) numberColumns(r *bufio.Reader) error {
	head, err := r.Peek(layoutBytes)
	rows := withoutComments(c.dialect.beginning(head, err != nil).rows(c.comma))
	if len(rows) == 0 && errors.Is(err, io.EOF) { // it has only separators or comments
		return errEmpty
	}
	if len(rows) == 0 {
		return fmt.Errorf("the file has no row in its first %d bytes", layoutBytes)
	}
	if c.dialect.backslash == backslashEscapes { // the sample has split at escaped separators too
		c.parseEscaped(head[rows[0].at:], true)
		rows[0].fields = c.fields
	}
	if len(rows[0].fields) > maxColumns {
		return fmt.Errorf("line 1: more than %d columns, which is the most", maxColumns)
	}
	c.number(len(rows[0].fields))
	return nil
}

func (c *csvReader) number(columns int) {
	for i := range columns {
		c.header = append(c.header, fmt.Sprintf("column%d", i+1))
	}
	c.names = rowtext.NewNames(nil)
}

func (c *csvReader) readHeader() error {
	row, err := c.row()
	if errors.Is(err, io.EOF) {
		return errEmptyOfHeader
	}
	if err != nil {
		return err
	}
	if row.bad != "" {
		return &Problem{fmt.Sprintf("line %d, the header: %s", row.line, row.bad), "fix the line"}
	}
	if len(c.fields) > maxColumns {
		return fmt.Errorf("line %d, the header: %d columns; the most is %d", row.line, len(c.fields)+c.excess, maxColumns)
	}
	if err := c.nameColumns(row.line); err != nil {
		return err
	}
	c.names, c.foreign = rowtext.NewNames(c.header), c.foreign || allCapitals(c.header)
	return nil
}

// nameColumns takes the fields for the names. What is wrong with the name of a column that nobody reads does not matter.
func (c *csvReader) nameColumns(line int64) error {
	for _, f := range c.fields {
		c.wanted.see(c.nameOf(f))
	}
	seen, allFound := map[string]bool{}, c.wanted.among(c.fields)
	for i, f := range c.fields {
		name := c.nameOf(f)
		switch {
		case name == "", (seen[name] || allFound && !utf8.ValidString(name)) && !c.wanted.has(name, i):
			if c.nameless == nil {
				c.nameless = make([]bool, len(c.fields))
			}
			c.nameless[i] = true
		case seen[name]:
			return advise(&Problem{
				fmt.Sprintf("line %d, the header: two columns are called %q", line, name),
				"give one of them another name there; if the line is a row and names nothing say header = false",
			}, "", noHeader)
		case !utf8.ValidString(name):
			return advise(fmt.Errorf("line %d, the header: %s", line, misencoded(f.text)), "", commonEncoding)
		}
		seen[name] = true
		c.header = append(c.header, name)
	}
	if len(seen) == 1 && seen[""] {
		return advise(&Problem{fmt.Sprintf("line %d, the header: no column has a name", line), "name the columns in that line, or say header = false"}, "", noHeader)
	}
	return nil
}

// breakInName matches the line breaks and tabs with which a header is laid out. A carriage return alone is none of them: it may
// end a row that was not told from the header.
var breakInName = regexp.MustCompile(` *((\r*\n|\t) *)+`)

// nameOf returns the name that a cell of the header gives its column: on one line, unless it is asked for as it is written.
func (c *csvReader) nameOf(f field) string {
	name := strings.TrimSpace(string(f.text))
	if !strings.ContainsFunc(name, unicode.IsControl) || slices.Contains(c.listed, name) {
		return name
	}
	return breakInName.ReplaceAllString(name, " ")
}

func (c *csvReader) fill(b *Batch) error {
	if len(b.Columns) == 0 {
		for i, name := range c.header {
			if c.nameless != nil && c.nameless[i] {
				continue
			}
			b.addColumn(Column{Name: name, Type: schema.Type{Kind: schema.KindText}, Untyped: true, Form: c.form.of(name), emptyIsGuessed: c.dialect.Empty == EmptyByFile})
		}
	}
	defer c.countEscapes(b)
	defer func() { b.Answered = strings.Join(c.answers.given, "\n") }()
	for !b.full() {
		if c.addPlain(b) {
			continue
		}
		row, err := c.row()
		if err != nil {
			return err
		}
		c.add(b, row)
	}
	return nil
}

func (c *csvReader) add(b *Batch, row csvRow) {
	b.bytes += len(row.raw)
	column, reason := "", row.bad
	if reason == "" {
		column, reason = c.check(row.line)
	}
	if reason != "" {
		b.addError(row.line, column, reason, row.raw)
		if row.bad == "" {
			c.keepUnsplit(b)
		}
		switch rejected := &b.RowErrors[len(b.RowErrors)-1]; reason {
		case totalsOrRow:
			rejected.Question = askTotals(row.line)
		case subheaderOrRow:
			rejected.Question = askSubheader(row.line)
		case backslashBeforeQuote:
			rejected.Question = askQuoteEscape(row.line)
		}
		return
	}
	at := 0
	for i, f := range c.fields {
		if c.nameless != nil && c.nameless[i] {
			c.noteSkipped(i, f.text)
			continue
		}
		col := &b.Columns[at]
		at++
		switch {
		case c.dialect.Nulls != nil && c.dialect.isNull(f.text), len(f.text) == 0 && !f.quoted && !f.empty:
			col.null(b.Rows)
		case f.empty:
			col.text(b.Rows, nil)
		case len(f.text) > 0:
			col.text(b.Rows, f.text)
			if (f.quoted || f.marked) && isNullMarker(f.text) {
				col.quotedMarkers.add(b.Rows)
			}
			col.markedDigits = col.markedDigits || f.marked && isDigits(string(f.text))
			if f.number {
				col.fractions.add(b.Rows)
			}
		default:
			c.countEmpty(row.line)
			if c.emptyIsText() {
				col.text(b.Rows, nil)
			} else {
				col.null(b.Rows)
			}
		}
	}
	if row.hidden {
		c.hidden.add(row.line)
	}
	b.addRow(row.line)
}

// noteSkipped notes a value of a column that is left out.
func (c *csvReader) noteSkipped(column int, text []byte) {
	if c.header[column] != "" || len(bytes.TrimSpace(text)) == 0 {
		return
	}
	if c.unnamed == 0 || column+1 < c.unnamed {
		c.unnamed = column + 1
	}
	if column > 0 && (c.lostColumn == 0 || column+1 < c.lostColumn) {
		c.lostColumn = column + 1
	}
}

// check validates a row's fields. An invalid field in an unused column is emptied instead of rejecting the row.
func (c *csvReader) check(line int64) (column, reason string) {
	if n := len(c.fields) + c.excess; len(c.fields) != len(c.header) && !c.cutEmpty() && !c.cutComment(line) {
		return "", fmt.Sprintf("the row has %d field%s, the header has %d", n, plural(n), len(c.header))
	}
	lead := slices.Index(c.nameless, false) // the column that is the batch's first
	for i, f := range c.fields {
		switch long := len(f.text) > schema.MaxTextBytes; {
		case !long && !f.uncalculated && utf8.Valid(f.text), c.nameless != nil && c.nameless[i]:
		case !c.wanted.has(c.header[i], i-max(lead, 0)):
			c.fields[i] = field{}
		case f.uncalculated:
			return c.header[i], fmt.Sprintf("column %s: the formula has no stored result; open the workbook in a spreadsheet and save it", c.header[i])
		case long:
			return c.header[i], fmt.Sprintf("column %s: the field has %d bytes; the longest is %d", c.header[i], len(f.text), schema.MaxTextBytes)
		default:
			return c.header[i], fmt.Sprintf("column %s: %s", c.header[i], misencoded(f.text))
		}
	}
	return "", ""
}

// cutEmpty takes away the empty fields that a row has more than the header.
func (c *csvReader) cutEmpty() bool {
	if len(c.fields) < len(c.header) {
		return false
	}
	for _, f := range c.fields[len(c.header):] {
		if len(f.text) > 0 {
			return false
		}
	}
	c.fields = c.fields[:len(c.header)]
	return true
}

func plural(n int) string {
	if n == 1 {
		return ""
	}
	return "s"
}

// csvRow is a row whose fields are in csvReader.fields.
type csvRow struct {
	line int64
	raw  []byte
	bad  string // why the fields could not be told apart

	begins bool // a byte-order mark stood before it, as it does before a file
	apart  bool // blank lines before it were left out
	held   bool // it was read ahead, and is not a note below the table
	hidden bool // the workbook does not show it
}

// scan reads one record. It parses what is in the buffer and starts again with more if that ends early.
func (c *csvReader) scan() (csvRow, error) {
	if c.joined.rejectTo > 0 {
		return c.rejectLine(), nil
	}
	for {
		data, begins := bytes.CutPrefix(c.lines.data(), []byte(rowtext.ByteOrderMark))
		row, n, ok := c.parseAny(data, c.lines.eof)
		if ok {
			if n == 0 {
				return row, io.EOF
			}
			row.line, row.begins = c.lines.line, begins
			if c.dialect.backslash == backslashEscapes && row.bad == "" { // a database writes no stray quotes, and no marks for spreadsheets
				row.raw = c.lines.take(len(c.lines.data()) - len(data) + n)
				return row, nil
			}
			var err error
			if len(firstLine(data[:n])) < n {
				n, err = c.checkJoined(&row, data[:n])
				if err != nil {
					return row, err
				}
			}
			row.raw = c.lines.take(len(c.lines.data()) - len(data) + n)
			if !c.needless && row.bad == "" {
				err = c.watchQuotes(row.line)
			}
			c.unmark()
			return row, err
		}
		long, err := c.lines.more()
		if err != nil {
			return row, err
		}
		if long {
			return c.skipLong()
		}
	}
}

// skipLong skips a row that is longer than a line may be.
func (c *csvReader) skipLong() (csvRow, error) {
	at := c.lines.line
	if c.open {
		return csvRow{}, fmt.Errorf("line %d: the row is longer than %d bytes, in a quoted field; is a quote not closed?", at, MaxLineBytes)
	}
	n, err := c.lines.skipLine()
	if err != nil && !errors.Is(err, io.EOF) {
		return csvRow{}, err
	}
	c.fields = c.fields[:0]
	return csvRow{line: at, bad: fmt.Sprintf("the line has %d bytes; the longest is %d", n, MaxLineBytes)}, nil
}

// parseAny splits a record as the options escapes and multiline say.
func (c *csvReader) parseAny(data []byte, eof bool) (row csvRow, n int, ok bool) {
	if c.dialect.backslash == backslashEscapes {
		return c.parseEscaped(data, eof)
	}
	if c.dialect.Multiline == MultilineNever {
		n, ok = c.parseLine(data, eof)
		return row, n, ok
	}
	return c.parse(data, eof)
}

func (c *csvReader) clearFields() { c.fields, c.excess = c.fields[:0], 0 }

// limitFields keeps a line of separators from taking many times its size. Of the fields beyond the most that a table has, one stays,
// which holds something if any of them does. The others are only counted.
func (c *csvReader) limitFields() {
	if len(c.fields) <= maxColumns+1 {
		return
	}
	if last := c.fields[maxColumns+1]; len(last.text) > 0 {
		c.fields[maxColumns] = last
	}
	c.fields = c.fields[:maxColumns+1]
	c.excess++
}

// parse splits the record at the beginning of data into fields. n is its length with its line break; ok is
// false if data ends within it and there may be more.
func (c *csvReader) parse(data []byte, eof bool) (row csvRow, n int, ok bool) {
	c.clearFields()
	c.spare = c.spare[:0]
	c.open = false
	if len(data) == 0 {
		return row, 0, eof
	}
	for {
		var end bool
		if n < len(data) && data[n] == ' ' {
			n = c.beforeQuote(data, n)
		}
		if n < len(data) && data[n] == c.quote {
			n, end, ok, row.bad = c.quoted(data, n, eof)
			c.open = !ok
		} else {
			n, end, ok = c.plain(data, n, eof)
		}
		c.limitFields()
		if !ok || end || row.bad != "" {
			return row, n, ok
		}
	}
}

// beforeQuote skips the blanks before a quoted field: c1, "Smith, J". Before any other they belong to the text.
func (c *csvReader) beforeQuote(data []byte, n int) int {
	for i := n; i < len(data); i++ {
		if data[i] == c.quote {
			return i
		}
		if data[i] != ' ' {
			break
		}
	}
	return n
}

// plain reads a field without quotes from n on; end says whether it is the record's last.
func (c *csvReader) plain(data []byte, n int, eof bool) (next int, end, ok bool) {
	start, comma := n, c.comma
	for ; n < len(data); n++ {
		switch data[n] {
		case comma:
			c.fields = append(c.fields, field{text: c.bare(data[start:n])})
			return n + 1, false, true
		case '\n':
			c.fields = append(c.fields, field{text: c.bare(cutReturn(data[start:n]))})
			return n + 1, true, true
		}
	}
	if !eof {
		return n, false, false
	}
	c.fields = append(c.fields, field{text: c.bare(cutReturn(data[start:n]))})
	return n, true, true
}

// bare returns a field without quotes: without the blanks around it if the file writes them around every field.
func (c *csvReader) bare(b []byte) []byte {
	if c.padded {
		return bytes.Trim(b, " ")
	}
	return b
}

func cutReturn(b []byte) []byte {
	if len(b) > 0 && b[len(b)-1] == '\r' {
		return b[:len(b)-1]
	}
	return b
}

// quoted reads a quoted field whose quote is at n.
func (c *csvReader) quoted(data []byte, n int, eof bool) (next int, end, ok bool, bad string) {
	n++
	start, kept := n, len(c.spare)
	c.fields = append(c.fields, field{quoted: true})
	f := &c.fields[len(c.fields)-1]
	for {
		i := bytes.IndexByte(data[n:], c.quote)
		switch {
		case i < 0 && eof:
			return len(data), true, true, "a quoted field is not closed"
		case i < 0 || n+i+1 == len(data) && !eof:
			return n, false, false, ""
		}
		n += i + 1
		if c.escaped && backslashes(data[start:n-1])%2 == 1 {
			continue
		}
		if n < len(data) && data[n] == c.quote { // a doubled quote stands for one
			c.spare = append(c.spare, data[start:n]...)
			n++
			start = n
			continue
		}
		f.text = data[start : n-1]
		if len(c.spare) > kept {
			c.spare = append(c.spare, f.text...)
			f.text = c.spare[kept:]
		}
		if c.escaped {
			f.text = c.unescaped(f.text)
		}
		break
	}
	next, end, ok, bad = c.afterQuote(data, n, eof)
	if bad != "" && data[n-2] == '\\' && c.dialect.backslash == backslashUnknown {
		bad = backslashBeforeQuote
	}
	return next, end, ok, bad
}

// unescaped returns a quoted text without the backslashes before quotes and other backslashes.
func (c *csvReader) unescaped(text []byte) []byte {
	if bytes.IndexByte(text, '\\') < 0 {
		return text
	}
	kept := len(c.spare)
	for i := 0; i < len(text); i++ {
		if text[i] == '\\' && i+1 < len(text) && (text[i+1] == c.quote || text[i+1] == '\\') {
			i++
		}
		c.spare = append(c.spare, text[i])
	}
	return c.spare[kept:]
}

// backslashes counts those at the end of a text.
func backslashes(b []byte) int { return len(b) - len(bytes.TrimRight(b, `\`)) }

// afterQuote reads what may follow a closing quote.
func (c *csvReader) afterQuote(data []byte, n int, eof bool) (next int, end, ok bool, bad string) {
	for n < len(data) && data[n] == ' ' {
		n++
	}
	rest := data[n:]
	switch {
	case len(rest) == 0:
		return n, true, eof, ""
	case rest[0] == c.comma:
		return n + 1, false, true, ""
	case rest[0] == '\n':
		return n + 1, true, true, ""
	case rest[0] == '\r' && len(rest) == 1 && !eof:
		return n, false, false, ""
	case rest[0] == '\r' && (len(rest) == 1 || rest[1] == '\n'):
		return min(n+2, len(data)), true, true, ""
	}
	i := bytes.IndexByte(rest, '\n')
	if i < 0 && !eof {
		return n, false, false, ""
	}
	if i < 0 {
		i = len(rest) - 1
	}
	if rest[0] == '\r' {
		return n + i + 1, true, true, "the line ends in a carriage return alone and others in a line feed; save the file with one kind of line ends"
	}
	return n + i + 1, true, true, "text follows a closing quote; a quote within a quoted field is written twice"
}
