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
// have been a row is counted, for the answer to say. No list of words tells the company Total from a line of totals, so a line that
// could be stored is left out only if an option says so.

// The option for such lines, and its values.
const (
	optionTotals    = "totals"
	linesAreSkipped = "skip"
	linesAreRows    = "load"
)

// totalsRule has what decides about a line that looks like totals or a note.
type totalsRule struct {
	ids, times []string // see Options
}

func (o *Options) totalsRule() totalsRule {
	rule := totalsRule{ids: o.IDs, times: o.Times}
	if rule.ids == nil {
		rule.ids = []string{"id", "contact"}
	}
	return rule
}

// totalsAnswer returns what the option or an earlier load has said of such lines, or "".
func (c *csvReader) totalsAnswer() string {
	return c.answers.settle(optionTotals, c.headerText(), c.dialect.totals)
}

// couldBeRow says whether a line has a field for each column, and a value in some column of its id and of its time, if there is any.
func (c *csvReader) couldBeRow(fields []field) bool {
	if len(fields) < len(c.header) || firstNonEmpty(fields[len(c.header):]) >= 0 {
		return false
	}
	hasColumn, hasValue := c.cellsOf(c.totals.ids, fields, func([]byte) bool { return true })
	if hasColumn && !hasValue {
		return false
	}
	hasColumn, hasValue = c.cellsOf(c.totals.times, fields, func(text []byte) bool { return valueKind(string(text)) != 0 })
	return !hasColumn || hasValue
}

// cellsOf says whether the header has one of some columns, and whether a line has a value there that counts.
func (c *csvReader) cellsOf(names []string, fields []field, counts func(text []byte) bool) (hasColumn, hasValue bool) {
	for i, f := range fields[:min(len(fields), len(c.header))] {
		if slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, c.header[i]) }) {
			hasColumn = true
			hasValue = hasValue || len(f.text) > 0 && counts(f.text)
		}
	}
	return hasColumn, hasValue
}

// leftOut counts those lines.
type leftOut struct {
	totals, headers, subheaders, footer, comments occurrences
	ends                                          occurrences // comments after a value
	keptTotals                                    occurrences // rows that look like totals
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
		if c.isSubheader(&row) || c.isTotals(&row) || c.isHeader(&row) {
			continue
		}
		if (apart || row.apart) && !row.held && row.bad == "" && c.isAlone() {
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
func (c *csvReader) blank() bool {
	return c.areNull(c.fields) && !slices.ContainsFunc(c.fields, func(f field) bool { return f.uncalculated })
}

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
	if rowCount.Match(text) {
		c.left.footer.add(line)
		return true
	}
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

// isTotals says whether the row is a line of totals: a word for them, and nothing else but numbers. If it may as well be a contact
// called Total, and nobody has said which, it marks the row as bad.
func (c *csvReader) isTotals(row *csvRow) bool {
	line := row.line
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
	if c.fields[i].quoted && c.quotesMatter() && c.dialect.totals != linesAreSkipped {
		c.left.keptTotals.add(line)
		return false
	}
	answer := linesAreSkipped
	if c.couldBeRow(c.fields) {
		answer = c.totalsAnswer()
	}
	switch answer {
	case linesAreSkipped:
		c.left.totals.add(line)
	case "":
		row.bad = totalsOrRow
	}
	return answer == linesAreSkipped
}

// hasID says whether the row names somebody, as that of a person called Suma does.
func (c *csvReader) hasID() bool {
	_, has := c.cellsOf(c.totals.ids, c.fields, func(text []byte) bool { return !rowtext.IsTotal(text) })
	return has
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
		c.expectSubheaders(row.line)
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
// and they are prose, they are a footer like that of Salesforce reports. Otherwise they are replayed as rows.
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
	if !prose || value {
		return nil
	}
	answer := linesAreSkipped
	if slices.ContainsFunc(c.ahead, func(h heldRow) bool { return firstNonEmpty(h.fields) == 0 && c.couldBeRow(h.fields) }) {
		answer = c.totalsAnswer()
	}
	if answer == linesAreSkipped {
		c.ahead = nil
		c.left.footer = occurrences{c.left.footer.n + lines.n, cmp.Or(c.left.footer.first, lines.first)}
	}
	for i := 0; answer == "" && i < len(c.ahead); i++ {
		if h := &c.ahead[i]; firstNonEmpty(h.fields) == 0 {
			h.bad = totalsOrRow
		}
	}
	return nil
}
