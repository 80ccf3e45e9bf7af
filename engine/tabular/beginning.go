package tabular

import (
	"bytes"
	"cmp"
	"regexp"
	"slices"

	"github.com/musterdb/muster/engine/tabular/rowtext"
)

// sample is a row of the beginning of a file.
type sample struct {
	at, line int
	fields   []field // copied
	filled   int     // fields that hold something
	title    bool    // a row of nothing follows
	bad      bool    // its quotes are wrong
}

// beginning is the prefix of a file from which its layout is detected.
type beginning struct {
	text    []byte
	whole   bool // there is no more of it
	quote   byte
	escaped bool // see csvReader
}

func (d *Dialect) beginning(text []byte, whole bool) beginning {
	return beginning{text: text, whole: whole, quote: cmp.Or(d.quote, '"'), escaped: d.backslash == backslashBeforeQuotes}
}

// rows parses the first rows with the given delimiter, and skips blank ones.
func (b beginning) rows(comma byte) []sample {
	c := csvReader{comma: comma, quote: b.quote, escaped: b.escaped}
	head := b.text
	var rows []sample
	for at, line := 0, 0; at < len(head) && len(rows) < layoutRows; {
		row, n, ok := c.parse(head[at:], b.whole)
		if !ok || n == 0 {
			break
		}
		if row.bad != "" && len(firstLine(head[at:])) < n { // a stray quote must not hide the rows below it
			n, _ = c.parseLine(head[at:], true)
		}
		s := sample{at: at, line: line, bad: row.bad != ""}
		for _, f := range c.fields {
			if len(bytes.TrimSpace(f.text)) > 0 {
				s.filled++
			}
			s.fields = append(s.fields, field{text: bytes.Clone(f.text), quoted: f.quoted})
		}
		line += bytes.Count(head[at:at+n], []byte{'\n'})
		at += n
		if s.filled > 0 {
			rows = append(rows, s)
		} else if len(rows) > 0 {
			rows[len(rows)-1].title = true
		}
	}
	return withoutFooter(rows)
}

// rowCount matches the line with which psql and sqlcmd end a table.
var rowCount = regexp.MustCompile(`^\(\d+ rows?( affected)?\)$`)

// withoutFooter leaves out the lines of one field that follow a table and a blank line: they may be more than its rows.
func withoutFooter(rows []sample) []sample {
	if last := len(rows) - 1; last > 0 && len(rows[last].fields) == 1 && rowCount.Match(rows[last].fields[0].text) {
		rows = rows[:last]
	}
	end := len(rows)
	for end > 0 && len(rows[end-1].fields) == 1 && (rows[end-1].fields[0].quoted || !bytes.ContainsAny(rows[end-1].fields[0].text, ",;\t|")) {
		end--
	}
	if end >= 2 && rows[end-1].title && len(rows[end-1].fields) > 1 && len(rows[end-2].fields) == len(rows[end-1].fields) {
		return rows[:end]
	}
	return rows
}

// separator tells what separates the fields: the one of comma, semicolon and tab that the header holds most often
// outside of quotes. Where it has none of them, another separates if all rows have as many.
func (b beginning) separator(named byte) byte {
	line, _, _ := bytes.Cut(b.text, []byte{'\n'})
	var count [256]int
	quoted := false
	for _, c := range line {
		if c == b.quote {
			quoted = !quoted
		} else if !quoted {
			count[c]++
		}
	}
	if named != 0 && count[named] > 0 {
		return named
	}
	best := byte(0)
	for _, c := range []byte{',', ';', '\t'} {
		if count[c] > 0 && (best == 0 || count[c] > count[best]) {
			best = c
		}
	}
	if best != 0 && b.splitsEvenly(best) {
		return best
	}
	if best == 0 && count['|'] > 0 && b.splitsEvenly('|') { // whatever commas the cells have
		return '|'
	}
	// The first line is a title, or of a column whose name holds a comma.
	for _, c := range []byte{',', ';', '\t', '|', '^', ':'} {
		if c != best && b.splitsEvenly(c) {
			return c
		}
	}
	switch {
	case best != 0:
		return best
	case named != 0:
		return named
	}
	return ','
}

// splitsEvenly says whether a delimiter gives all rows the same number of fields, at least two. Notes above the table may have fewer.
func (b beginning) splitsEvenly(comma byte) bool {
	rows := b.rows(comma)
	w, first := widthOf(rows), headerOf(rows)
	table := withoutComments(rows[first:])
	if w < 2 || comma == ':' && (first > 0 || len(rows) < 2) {
		return false
	}
	noted := slices.ContainsFunc(rows[:first], func(r sample) bool { return !isComment(r) })
	if comma != ',' && first > 0 && !typedBelow(table) && (noted || !looksLikeRow(table)) {
		return false
	}
	commented := slices.ContainsFunc(rows, isComment)
	for _, r := range table {
		if _, cut := beforeComment(r.fields, w); len(r.fields) != w && (!commented || !cut) && !rowtext.IsTotal(r.fields[0].text) {
			return false
		}
	}
	return true
}
