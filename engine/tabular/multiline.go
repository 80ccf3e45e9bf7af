package tabular

import (
	"bytes"
	"fmt"
)

// A quoted field may hold line breaks, so a stray quote joins the rows up to the next quote into one record. This file tells
// such a record from a row with a cell of several lines, and sees to it that each of its lines is read or rejected.

// Multiline says whether a quoted field of a CSV may hold line breaks.
type Multiline uint8

// Whether a field may go on in the next line.
const (
	MultilineByFile Multiline = iota // it may, but lines that are also rows by themselves are rejected
	MultilineAlways                  // it may, whatever its lines look like
	MultilineNever                   // each line is a row, and a quote that it does not close belongs to the text
)

// minRowWeight is the threshold of weight × columns from which a cell's lines resemble rows too much to be a coincidence.
const minRowWeight = 3

// joinedLines is what a csvReader remembers of records that have several lines.
type joinedLines struct {
	rejectTo     int64 // the last of the lines that are being rejected one by one
	rejectReason string
	rereadTo     int64       // the last of the lines that are being read a second time
	doubtful     occurrences // rows with a cell whose lines may have been rows
}

// lineEvidence is what the lines of a record are if each is read by itself.
type lineEvidence struct {
	firstIsRow bool
	later      int // lines below the first that are not blank
	rows       int // those of them with as many fields as the table
	weight     int // 1 for each row that resembles the first line, and 1 for each with tabs, which texts seldom have
}

func (e lineEvidence) mostlyRows() bool { return e.rows > 0 && 2*e.rows >= e.later }

// firstLine returns a text up to and with its first line break.
func firstLine(text []byte) []byte {
	if i := bytes.IndexByte(text, '\n'); i >= 0 {
		return text[:i+1]
	}
	return text
}

// parseLine is parse for a record that ends with its line. A field whose quotes are wrong is a text with these quotes.
func (c *csvReader) parseLine(data []byte, eof bool) (n int, ok bool) {
	line := firstLine(data)
	c.clearFields()
	c.spare = c.spare[:0]
	c.open = false
	if !eof && !bytes.HasSuffix(line, []byte{'\n'}) {
		return 0, false
	}
	for end := len(line) == 0; !end; c.limitFields() {
		if at := c.beforeQuote(line, n); at < len(line) && line[at] == c.quote {
			next, last, _, bad := c.quoted(line, at, true)
			if bad == "" {
				n, end = next, last
				continue
			}
			c.fields = c.fields[:len(c.fields)-1]
		}
		n, end, _ = c.plain(line, n, true)
	}
	return n, true
}

// checkJoined checks a multi-line record for stray quotes. It returns how many of its bytes to consume as this row.
func (c *csvReader) checkJoined(row *csvRow, record []byte) (n int, err error) {
	width := len(c.header)
	if width == 0 { // the record is the header
		width = len(c.fields)
	}
	misshapen := len(c.fields) < width || firstNonEmpty(c.fields[width:]) >= 0
	quotesEveryValue := width == 1 && c.needless
	if row.bad == "" && !misshapen && (c.dialect.Multiline == MultilineAlways || quotesEveryValue) {
		return len(record), nil
	}
	last := row.line + int64(bytes.Count(record[:len(record)-1], []byte{'\n'}))
	lines := c.readApart(record, width)
	mayBeRows := lines.firstIsRow && lines.mostlyRows()
	switch {
	case row.bad != "" && lines.mostlyRows():
		// No line is read more than twice, whatever the file is.
		if row.line < c.joined.rereadTo {
			return 0, &Problem{fmt.Sprintf("line %d: several quotes are not closed, so the rows cannot be told apart", row.line), "close them, or say multiline = false if each line is a row"}
		}
		c.joined.rereadTo = last
		row.bad = "a quoted field is not closed; if the quote belongs to the text say multiline = false"
		return len(firstLine(record)), nil
	case row.bad != "":
		row.bad = fmt.Sprintf("in lines %d to %d, %s", row.line, last, row.bad)
	case misshapen && lines.rows > 0:
		row.bad = fmt.Sprintf("quotes join lines %d to %d into a row of %d field%s, the header has %d", row.line, last, len(c.fields), plural(len(c.fields)), width)
	case mayBeRows && (lines.weight*width >= minRowWeight || width > 1 && c.header == nil):
		// The record is valid, so its lines are never loaded as rows unless the statement says so: anybody may have typed them.
		row.bad = fmt.Sprintf("quotes join lines %d to %d, which look like rows; say multiline = false if they are, or multiline = true if they are one row", row.line, last)
	default:
		if mayBeRows && c.header != nil {
			c.joined.doubtful.add(row.line)
		}
		return len(record), nil
	}
	c.joined.rejectTo, c.joined.rejectReason = last, row.bad
	return len(firstLine(record)), nil
}

// rejectLine returns the next line of a record that checkJoined has rejected. The buffer still holds all of that record.
func (c *csvReader) rejectLine() csvRow {
	row := csvRow{line: c.lines.line, bad: c.joined.rejectReason}
	row.raw = c.lines.take(len(firstLine(c.lines.data())))
	c.fields = c.fields[:0]
	if row.line == c.joined.rejectTo { // the file's last line may have no line break, and then the number stays
		c.joined.rejectTo = 0
	}
	return row
}

// readApart reads each line of a record by itself.
func (c *csvReader) readApart(record []byte, width int) (e lineEvidence) {
	top := csvReader{comma: c.comma, quote: c.quote, escaped: c.escaped, padded: c.padded}
	other := top
	n, _ := top.parseLine(record, true)
	e.firstIsRow = len(top.fields) == width
	for line := range bytes.Lines(record[n:]) {
		if len(bytes.TrimSpace(line)) == 0 {
			continue
		}
		e.later++
		other.parseLine(line, true)
		if len(other.fields) != width || c.comma != '\t' && blankBeside(other.fields[1:], bytes.HasPrefix) { // as in a sentence
			continue
		}
		e.rows++
		if e.firstIsRow && c.resemble(top.fields, other.fields) {
			e.weight++
		}
		if c.comma == '\t' && width > 1 && len(other.fields[0].text) > 0 {
			e.weight++
		}
	}
	return e
}

// resemble says whether two rows have values of one kind in some column: numbers, dates, addresses, or codes such as c1 and c17.
func (c *csvReader) resemble(a, b []field) bool {
	const longestValue = 256 // bytes; the first row is compared with every other
	quote := string(c.quote)
	for i := range a {
		if len(a[i].text) > longestValue || !bytes.ContainsAny(a[i].text, "0123456789@") {
			continue
		}
		x, y := string(bytes.Trim(a[i].text, quote)), string(bytes.Trim(b[i].text, quote))
		if kind := valueKind(x); kind != 0 && kind == valueKind(y) || shapeOf(x) == shapeOf(y) {
			return true
		}
	}
	return false
}
