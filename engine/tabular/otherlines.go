package tabular

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/tabular/rowtext"
)

// A table has lines that are not data: blank ones, comments, totals, repeated headers, and notes below it. What might
// have been a row is counted, for the answer to say.

// leftOut counts those lines.
type leftOut struct {
	totals, headers, footer, comments occurrences
	ends                              occurrences // comments after a value
	keptTotals                        occurrences // rows that look like totals
}

// row reads the next record that is data.
func (c *csvReader) row() (csvRow, error) {
	for apart := false; ; {
		row, err := c.next()
		if err != nil || row.bad != "" {
			return row, err
		}
		// In a file of one column an empty line is a row with a null, unless all its rows have quotes.
		if (len(c.header) != 1 || c.needless) && (c.blank() || c.comment(row.line)) {
			apart = true
			continue
		}
		if c.isTotals(row.line) || c.isHeader(&row) {
			continue
		}
		if (apart || row.apart) && !row.held && c.isAlone() {
			if err := c.skipFooter(row); err != nil {
				return row, err
			}
			continue
		}
		return row, nil
	}
}

// heldRow is a record that was read ahead, with memory of its own.
type heldRow struct {
	csvRow
	fields []field
}

// next reads the next record into fields.
func (c *csvReader) next() (csvRow, error) {
	if len(c.ahead) == 0 {
		return c.record()
	}
	h := c.ahead[0]
	c.ahead, c.fields = c.ahead[1:], append(c.fields[:0], h.fields...)
	return h.csvRow, nil
}

func (c *csvReader) hold(row csvRow) {
	row.raw, row.held = bytes.Clone(row.raw), true
	h := heldRow{row, slices.Clone(c.fields)}
	for i := range h.fields {
		h.fields[i].text = bytes.Clone(h.fields[i].text)
	}
	c.ahead = append(c.ahead, h)
}

// firstNonEmpty returns the first field that holds something, -1 if there is none.
func firstNonEmpty(fields []field) int {
	return slices.IndexFunc(fields, func(f field) bool { return len(f.text) > 0 })
}

// blank says whether the row holds no value at all.
func (c *csvReader) blank() bool { return c.areNull(c.fields) }

// areNull says whether no field holds a value, not even the empty text.
func (c *csvReader) areNull(fields []field) bool {
	return firstNonEmpty(fields) < 0 && !(slices.ContainsFunc(fields, func(f field) bool { return f.quoted }) && c.names != nil && c.emptyIsText())
}

// comment says whether the row is a line of blanks or one such as "# end of the export" in a file of several columns, or the end of a block
// that was copied from a page.
func (c *csvReader) comment(line int64) bool {
	if len(c.fields) != 1 || len(c.header) < 2 || c.fields[0].quoted {
		return false
	}
	text := bytes.TrimLeft(c.fields[0].text, " \t")
	if len(text) > 1 && text[0] == '#' && text[1] != ' ' && text[1] != '#' { // #1001 may be what is left of a row
		c.left.comments.add(line)
	}
	return len(text) == 0 || text[0] == '#' || string(text) == "```"
}

// cutComment takes away a comment after the last value of a row, which makes fields of its own. That value is a number: in a text a #
// may be a part of it, as in 12 Main St #4, Springfield.
func (c *csvReader) cutComment(line int64) bool {
	if !c.comments {
		return false
	}
	value, ok := beforeComment(c.fields, len(c.header))
	if !ok || valueKind(string(value)) != 'n' {
		return false
	}
	c.fields = c.fields[:len(c.header)]
	c.fields[len(c.header)-1].text = value
	c.left.ends.add(line)
	return true
}

// beforeComment returns what stands before a # in the last field of a row, if the row has more fields than its table.
func beforeComment(fields []field, width int) (value []byte, ok bool) {
	if len(fields) <= width || fields[width-1].quoted {
		return nil, false
	}
	value, _, ok = bytes.Cut(fields[width-1].text, []byte{'#'})
	return bytes.TrimRight(value, " "), ok
}

// misleads says whether a line's first non-empty cell could begin a line of totals or a repeated header.
func (c *csvReader) misleads(lead []byte) bool {
	return len(c.header) > 1 && rowtext.IsTotal(lead) || c.names.Has(lead)
}

// isTotals says whether the row is a line of totals: a word for them, and nothing else but numbers. Read as a row it would be a contact
// called Total.
func (c *csvReader) isTotals(line int64) bool {
	i := firstNonEmpty(c.fields)
	if last := len(c.fields) - 1; last == len(c.header) && i > 0 && rowtext.IsTotal(c.fields[last].text) {
		c.left.totals.add(line) // Google Analytics names the line in a field of its own
		return true
	}
	if len(c.header) < 2 || i < 0 || c.fields[i].marked || !rowtext.IsTotal(c.fields[i].text) || c.hasID() {
		return false
	}
	for _, f := range c.fields[i+1:] {
		if !c.dialect.isNull(f.text) && !rowtext.FitsTotals(f.text) {
			return false
		}
	}
	if c.fields[i].quoted && c.quotesMatter() {
		c.left.keptTotals.add(line)
		return false
	}
	c.left.totals.add(line)
	return true
}

// hasID says whether the row names somebody, as that of a person called Suma does.
func (c *csvReader) hasID() bool {
	ids := c.ids
	if ids == nil {
		ids = []string{"id", "contact"}
	}
	for i, f := range c.fields[:min(len(c.fields), len(c.header))] {
		if len(f.text) > 0 && !rowtext.IsTotal(f.text) && slices.ContainsFunc(ids, func(name string) bool { return strings.EqualFold(name, c.header[i]) }) {
			return true
		}
	}
	return false
}

// isHeader says whether the row repeats the header. If the names are in another order it marks the row as bad, because the rows
// below would be misread.
func (c *csvReader) isHeader(row *csvRow) bool {
	i := firstNonEmpty(c.fields)
	if c.names == nil || i < 0 || len(c.fields) < len(c.header) || !c.names.Has(c.fields[i].text) {
		return false
	}
	if len(c.header) == 1 && (len(c.header[0]) == 1 || c.fields[0].quoted && !row.begins) { // one letter is as likely a value
		return false
	}
	got, want := make([]string, len(c.fields)), make([]string, len(c.fields))
	for j, f := range c.fields {
		got[j] = strings.ToLower(c.nameOf(f))
	}
	for j, name := range c.header {
		want[j] = strings.ToLower(name)
	}
	same := slices.Equal(got, want)
	slices.Sort(got)
	slices.Sort(want)
	switch {
	case !slices.Equal(got, want), c.fields[i].quoted && !row.begins && c.quotesMatter():
		return false
	case same:
		c.left.headers.add(row.line)
	default:
		row.bad = "the line names the columns once more, in another order, as if another file began here; load that one by itself"
	}
	return same
}

// isAlone says whether only the first field of a row holds something, in a table of several columns.
func (c *csvReader) isAlone() bool {
	return (len(c.header) > 1 || c.needless) && firstNonEmpty(c.fields) == 0 && c.areNull(c.fields[1:])
}

// maxFooterLines is the most lines of notes below a table.
const maxFooterLines = 16

// skipFooter reads ahead from a lone field below a blank line. If only such lines follow, up to the end or a repeated header,
// and they are prose, it skips them as a footer like that of Salesforce reports. Otherwise they are replayed as rows.
func (c *csvReader) skipFooter(row csvRow) error {
	var lines occurrences
	prose, value := false, false
	for ended := false; !ended; {
		switch {
		case row.bad == "" && c.isAlone():
			text := strings.TrimSpace(string(c.fields[0].text))
			lines.add(row.line)
			// A line with all the separators is a whole row, and its first field may be the name of somebody.
			blanks := strings.Count(text, " ")
			prose = prose || blanks >= 2 || blanks == 1 && len(c.fields) < min(len(c.header), 2) || strings.Contains(text, ": ")
			value = value || valueKind(text) == '@'
		case row.bad != "" || !c.blank():
			ended = row.bad == "" && c.isHeader(&row)
			if ended {
				continue
			}
			c.hold(row)
			return nil
		}
		c.hold(row)
		if len(c.ahead) > maxFooterLines {
			return nil
		}
		var err error
		row, err = c.record()
		ended = errors.Is(err, io.EOF)
		if err != nil && !ended {
			return err
		}
	}
	if prose && !value {
		c.ahead = nil
		c.left.footer = occurrences{c.left.footer.n + lines.n, cmp.Or(c.left.footer.first, lines.first)}
	}
	return nil
}
