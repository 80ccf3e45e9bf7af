package tabular

import (
	"bytes"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/tabular/rowtext"
)

// Spreadsheets are told that 00501 is a text by an apostrophe before it or a formula around it: '00501 and ="00501". The
// mark is none of the text, unless it is in quotes that matter: so Muster writes a text that only looks like a marked one.

func mayBeMarked(text []byte) bool { return len(text) > 1 && (text[0] == '\'' || text[0] == '=') }

// unmark takes the marks away from the fields of a row.
func (c *csvReader) unmark() {
	for i := range c.fields {
		f := &c.fields[i]
		if !mayBeMarked(f.text) {
			continue
		}
		switch formula, isGuarded := withoutApostrophe(f); {
		case isGuarded:
			f.text, f.marked = formula, true
		case f.text[0] == '=':
			if text, ok := inFormula(f.text); ok && (!f.quoted || c.ofSheets || !c.quotesMatter()) {
				f.text, f.marked = text, true
			}
		case c.ofSheets && rowtext.IsLongMarked(f.text),
			(isMistaken(f.text[1:]) || i < len(c.header) && holdsCodes(c.header[i])) && (!f.quoted || !c.quotesMatter()):
			f.text, f.marked = f.text[1:], true
		}
	}
}

// inFormula returns the text that a formula consists of, if it is nothing else.
func inFormula(field []byte) (text []byte, ok bool) {
	n := len(field)
	if n <= len(`=""`) || field[1] != '"' || field[n-1] != '"' {
		return nil, false
	}
	text = field[2 : n-1]
	quotes := bytes.Count(text, []byte(`"`))
	if quotes == 0 {
		return text, true
	}
	return bytes.ReplaceAll(text, []byte(`""`), []byte(`"`)), quotes == 2*bytes.Count(text, []byte(`""`))
}

// isMistaken says whether a text needs an apostrophe: it begins as a formula does, or is a number, a date, a telephone number or a code
// such as EC1A 1BB. Before a word the apostrophe belongs to it: 't Hooft, '90s.
func isMistaken(text []byte) bool {
	if strings.IndexByte("=+-@", text[0]) >= 0 {
		return true
	}
	digits := 0
	for _, c := range text {
		if c-'0' <= 9 {
			digits++
		} else if c-'A' >= 26 && strings.IndexByte(" .,:/()-+", c) < 0 {
			return false
		}
	}
	return digits > 0
}

// holdsCodes says whether a column is named as those are in which Shopify marks every cell, whatever was typed there.
func holdsCodes(name string) bool {
	name = strings.ToLower(name)
	return slices.ContainsFunc([]string{"zip", "postcode", "postal code", "phone"}, func(end string) bool { return strings.HasSuffix(name, end) })
}
