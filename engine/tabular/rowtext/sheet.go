package rowtext

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// Sheet writes rows as CSV for people who open it in a spreadsheet, which Encoder's exact CSV is not for. The zero
// Sheet separates fields with commas. It has no state.
type Sheet struct {
	Delimiter byte // between fields; 0: a comma, or a semicolon where Decimal is a comma
	Decimal   byte // of numbers; 0: a point
	Sets      byte // between the values of a SET, before a blank; 0: a SET is an array of JSON

	// Excel writes what Excel and its kin understand as it is meant: a byte-order mark before UTF-8, instants as the
	// clock shows them in Zone, and texts that stay texts, whatever they look like.
	Excel bool
	Zone  *calendar.Zone // nil: UTC

	// Exact leaves formulas in a file as they are. Without it and without Excel, they get a mark that keeps them from running.
	Exact bool
}

// ByteOrderMark tells Excel that a file is UTF-8.
const ByteOrderMark = "\uFEFF"

// Separator returns the character between the fields.
func (s *Sheet) Separator() byte {
	switch {
	case s.Delimiter != 0:
		return s.Delimiter
	case s.Decimal == ',':
		return ';'
	}
	return ','
}

// Head returns the line of names.
func (s *Sheet) Head(of *arrow.Schema) (head []byte, err error) {
	if s.Excel {
		head = append(head, ByteOrderMark...)
	}
	for i, f := range of.Fields() {
		if _, err := TypeOf(f.Type); err != nil {
			return nil, fmt.Errorf("column %s: %w", f.Name, err)
		}
		if i > 0 {
			head = append(head, s.Separator())
		}
		from := len(head)
		head = s.appendText(head, []byte(f.Name))
		if strings.ContainsAny(f.Name, ",;\t|") { // the header shows what separates
			head = inQuotes(head, from)
		}
	}
	return s.endLine(head), nil
}

// endLine ends a line as the program that reads it does.
func (s *Sheet) endLine(dst []byte) []byte {
	if s.Excel {
		dst = append(dst, '\r')
	}
	return append(dst, '\n')
}

// Append appends the rows of a record.
func (s *Sheet) Append(dst []byte, rec arrow.Record) ([]byte, error) {
	cols, err := columns(rec)
	if err != nil {
		return dst, err
	}
	namesOf(rec.Schema()).markLookalikes(cols, int(rec.NumRows()))
	for row := range int(rec.NumRows()) {
		for i := range cols {
			if i > 0 {
				dst = append(dst, s.Separator())
			}
			if cols[i].null(row) {
				continue
			}
			from := len(dst)
			dst = s.cell(dst, &cols[i], row)
			// Nothing shows the separator of a file of one column, so it is taken for a comma.
			if cols[i].lookalikes[row] || len(cols) == 1 && bytes.IndexByte(dst[from:], ',') >= 0 {
				dst = inQuotes(dst, from)
			}
		}
		dst = s.endLine(dst)
	}
	return dst, nil
}

// inQuotes puts the last field in quotes unless it has them.
func inQuotes(dst []byte, from int) []byte {
	if dst[from] == '"' {
		return dst
	}
	return append(slices.Insert(dst, from, '"'), '"')
}

func (s *Sheet) cell(dst []byte, c *column, row int) []byte {
	switch c.kind {
	case schema.KindText:
		return s.appendText(dst, c.cell(row))
	case schema.KindSet:
		if list, ok := s.listOf(c, row); ok {
			if len(list) == 0 {
				return dst
			}
			return s.appendText(dst, list)
		}
	case schema.KindTimestamp:
		if s.Excel {
			return append(dst, s.clock(c, c.ints[row])...)
		}
	case schema.KindInt, schema.KindKey:
		// Excel keeps fifteen digits of a number.
		if text := c.appendPlain(nil, row); c.kind == schema.KindKey || len(text) > 15 {
			return s.appendText(dst, text)
		}
	case schema.KindFloat, schema.KindDecimal:
		number := c.appendPlain(nil, row)
		if s.Decimal != 0 {
			number = bytes.Replace(number, []byte{'.'}, []byte{s.Decimal}, 1)
		}
		return s.appendField(dst, number)
	}
	return s.appendField(dst, c.appendPlain(nil, row))
}

// SetSeparators are the characters that Sets may be.
const SetSeparators = ";|,"

// listOf returns the values of a SET as people write a list. It refuses one whose values could not be told apart in it.
func (s *Sheet) listOf(c *column, row int) (list []byte, ok bool) {
	if s.Sets == 0 {
		return nil, false
	}
	for i := c.ends[row]; i < c.ends[row+1]; i++ {
		value := c.elems.at(i)
		if len(value) == 0 || bytes.IndexByte(value, s.Sets) >= 0 || len(bytes.TrimSpace(value)) < len(value) {
			return nil, false
		}
		if len(list) > 0 {
			list = append(list, s.Sets, ' ')
		}
		list = append(list, value...)
	}
	return list, true
}

// clock formats an instant for Excel, as local time in whole seconds. Only the repeated hour at the end of daylight saving time
// gets an offset, since it would otherwise be read as the first occurrence.
func (s *Sheet) clock(c *column, ms int64) string {
	local, offset := ms, ""
	if s.Zone != nil && !c.isWallClock {
		local = s.Zone.Local(ms)
		if s.Zone.Instant(local) != ms {
			offset = time.UnixMilli(ms).In(time.FixedZone("", int(local-ms)/1000)).Format("-07:00")
		}
	}
	text, _, _ := strings.Cut(strings.TrimSuffix(calendar.FormatTimestamp(local), "Z"), ".")
	return strings.Replace(text, "T", " ", 1) + offset
}

// longFormula is the most bytes of a text in a formula of Excel: it takes 255 characters.
const longFormula = 255

// appendText appends a text. One that Excel would evaluate, or parse as a number or date, is wrapped as ="…". If it is too long
// for a formula, it gets a leading apostrophe instead.
func (s *Sheet) appendText(dst, text []byte) []byte {
	switch {
	case s.Excel && needsLongMark(text):
		return quoted(dst, append([]byte{'\''}, text...)) // bare, a text that also ends with one would seem to be in single quotes
	case !s.Excel || !mistaken(text):
		if beginsWithApostrophe(text) { // without quotes it would be the mark of a text, and not a part of this one
			return quoted(dst, text)
		}
	default:
		text = slices.Concat([]byte(`="`), bytes.ReplaceAll(text, []byte{'"'}, []byte(`""`)), []byte{'"'})
	}
	if len(text) == 0 {
		return append(dst, `""`...) // null is an empty field
	}
	return s.appendField(dst, text)
}

// needsLongMark says whether a text gets an apostrophe. One that begins with its own gets another, so that the first is always the mark.
func needsLongMark(text []byte) bool {
	return len(text) > longFormula && (text[0] == '\'' || mistaken(text))
}

// IsLongMarked says whether a field is a text that is too long for a formula, after the apostrophe that a Sheet gives it for Excel.
func IsLongMarked(field []byte) bool {
	return len(field) > 0 && field[0] == '\'' && needsLongMark(field[1:])
}

// mistaken says whether a spreadsheet takes a text for something else: a formula, a number, which loses zeros and the digits
// after the fifteenth, or a day, as 1/2 and MAR1 are.
func mistaken(text []byte) bool {
	text = bytes.TrimLeft(text, " \t\r\n")
	if len(text) == 0 {
		return false
	}
	if c := text[0]; bytes.IndexByte([]byte("=+-@.,("), c) >= 0 || c >= '0' && c <= '9' {
		return true
	}
	word := text[:len(text)-len(bytes.TrimLeft(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"))]
	if len(word) < 3 || !bytes.ContainsAny(text, "0123456789") {
		return false
	}
	const months = " january february march april may june july august september october november december"
	return strings.Contains(months, " "+strings.ToLower(string(word)))
}

// appendField appends a field, in quotes where it needs them.
func (s *Sheet) appendField(dst, text []byte) []byte {
	if bytes.IndexByte(text, s.Separator()) < 0 && !bytes.ContainsAny(text, "\"\r\n") && (len(text) == 0 || text[0] != ' ' && text[len(text)-1] != ' ') {
		return append(dst, text...)
	}
	return quoted(dst, text)
}

// quoted appends a field in quotes.
func quoted(dst, text []byte) []byte {
	dst = append(dst, '"')
	dst = append(dst, bytes.ReplaceAll(text, []byte{'"'}, []byte(`""`))...)
	return append(dst, '"')
}
