package tabular

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

// The text exports of MySQL, PostgreSQL and ClickHouse protect a character by a backslash instead of quotes. A path of Windows looks
// the same, so only the option escapes has them read.

// backslashMode is what that option says.
type backslashMode uint8

const (
	backslashUnknown backslashMode = iota // it is a character, and a note tells if it may be an escape
	backslashEscapes
	backslashLiteral
	backslashBeforeQuotes // it protects only a quote or another backslash, in a quoted field
)

// controlCharacters are the escapes that do not stand for their own second character.
var controlCharacters = map[byte]byte{'0': 0, 'b': '\b', 'f': '\f', 'n': '\n', 'r': '\r', 't': '\t', 'v': '\v', 'Z': 0x1a}

func (d *Dialect) setEscapes(value string) error {
	if strings.EqualFold(value, "quotes") {
		d.backslash = backslashBeforeQuotes
		return nil
	}
	on, err := scalar.ParseBool(value)
	if err != nil {
		return fmt.Errorf("escapes is true, false or 'quotes', not %q", value)
	}
	d.backslash = backslashLiteral
	if on {
		d.backslash = backslashEscapes
	}
	return nil
}

// parseEscaped is parse under backslashEscapes. Between tabs a quote is a character like any other.
func (c *csvReader) parseEscaped(data []byte, eof bool) (row csvRow, n int, ok bool) {
	c.clearFields()
	c.spare = c.spare[:0]
	start := 0
	inQuotes := false
	enclosed := false // the field that begins at start
	for ; n < len(data); n++ {
		if n == start {
			enclosed = c.isEnclosed(data[n:], eof)
		}
		switch char := data[n]; {
		case char == '\\' && n+1 < len(data):
			n++
		case char == c.quote && enclosed:
			inQuotes = !inQuotes
		case inQuotes:
		case char == c.comma:
			c.addEscaped(data[start:n], enclosed)
			start = n + 1
		case char == '\n':
			c.addEscaped(cutReturn(data[start:n]), enclosed)
			return row, n + 1, true
		}
	}
	c.open = inQuotes
	if inQuotes {
		row.bad = "a quoted field is not closed"
	}
	c.addEscaped(cutReturn(data[start:]), enclosed)
	return row, n, eof
}

// isEnclosed says whether the field with which data begins stands in quotes. MySQL may enclose fields. PostgreSQL never does, and does not
// escape a quote either, so a value of its may begin with one. In such a value, the next single quote does not end the field.
func (c *csvReader) isEnclosed(data []byte, eof bool) bool {
	if c.comma == '\t' || data[0] != c.quote {
		return false
	}
	const longest = 2 * schema.MaxTextBytes // if every byte is escaped
	for i := 1; i < min(len(data), longest); i++ {
		switch {
		case data[i] == '\\':
			i++
		case data[i] != c.quote:
		case i+1 == len(data):
			return true
		case data[i+1] == c.quote:
			i++
		default:
			return data[i+1] == c.comma || data[i+1] == '\n' || data[i+1] == '\r'
		}
	}
	// The quote may yet be closed. Between commas, where quotes are usual, one that never is marks a file that was cut off.
	return c.comma == ',' || !eof && len(data) < longest
}

// addEscaped adds a field as it is written.
func (c *csvReader) addEscaped(raw []byte, enclosed bool) {
	empty := len(raw) == 0 && c.dialect.Empty != EmptyNull
	if string(raw) == `\N` {
		raw = nil
	}
	quoted := len(raw) > 1 && enclosed && raw[len(raw)-1] == c.quote
	if quoted {
		raw = raw[1 : len(raw)-1]
	}
	kept := len(c.spare)
	for i := 0; i < len(raw); i++ {
		char := raw[i]
		if i+1 < len(raw) && (char == '\\' || quoted && char == c.quote && raw[i+1] == c.quote) {
			i++
			char = raw[i]
			if control, isControl := controlCharacters[char]; isControl {
				char = control
			}
		}
		c.spare = append(c.spare, char)
	}
	c.fields = append(c.fields, field{text: c.spare[kept:], quoted: quoted, empty: empty})
	c.limitFields()
}

var commonEscape = regexp.MustCompile(`\\[\\nt]`)

// countEscapes counts the cells of a tab-separated batch that the option would read otherwise.
func (c *csvReader) countEscapes(b *Batch) {
	if c.comma != '\t' || c.dialect.backslash != backslashUnknown {
		return
	}
	for i := range b.Columns {
		column := &b.Columns[i]
		if bytes.IndexByte(column.Texts.Bytes, '\\') < 0 || !c.wanted.has(column.Name, i) {
			continue
		}
		for row := range b.Rows {
			if commonEscape.Match(column.Texts.At(row)) {
				c.keptEscapes.add(b.Line[row])
			}
		}
	}
}
