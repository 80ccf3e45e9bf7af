package tabular

import (
	"bytes"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
)

// What the fields of the first rows are tells names from values, and how texts are quoted.

// typedBelow says whether a column has a name above values that are none. Without it, what looks like a table below a note
// may be one column of texts such as shoes;hats.
func typedBelow(rows []sample) bool {
	for i, name := range rows[0].fields {
		if len(bytes.TrimSpace(name.text)) == 0 {
			continue
		}
		typed := 0
		for _, r := range rows[1:] {
			if i < len(r.fields) && valueKind(string(r.fields[i].text)) != 0 {
				typed++
			}
		}
		if typed > 0 && typed == len(rows)-1 && valueKind(string(name.text)) == 0 {
			return true
		}
	}
	return false
}

// isValue says whether a row holds a value that is not a name: a number, a date or an address.
func isValue(r sample) bool {
	for _, f := range r.fields {
		if text := string(bytes.TrimSpace(f.text)); text != "" && valueKind(text) != 0 {
			return true
		}
	}
	return false
}

func valueKind(text string) byte {
	if w, ok := scalar.TakeApart(text); ok && w.Marks != 0 {
		return 'n'
	}
	if _, ok := calendar.Spell(text); ok {
		return 'd'
	}
	if i := strings.IndexByte(text, '@'); i > 0 && strings.Contains(text[i:], ".") && !strings.Contains(text, " ") {
		return '@'
	}
	return 0
}

// looksLikeRow says whether the first row is of the same kind as those below it: numbers above numbers, addresses above
// addresses, c1 above c2.
func looksLikeRow(rows []sample) bool {
	if len(rows) < 2 {
		return len(rows) == 1 && isValue(rows[0])
	}
	if typedBelow(rows) {
		return false
	}
	for i, name := range rows[0].fields {
		text := string(bytes.TrimSpace(name.text))
		alike := text != ""
		for _, r := range rows[1:] {
			if !alike || i >= len(r.fields) {
				alike = false
				break
			}
			below := string(bytes.TrimSpace(r.fields[i].text))
			kind := valueKind(text)
			alike = below != "" && (kind != 0 && kind == valueKind(below) || strings.ContainsAny(text, "0123456789") && !strings.Contains(text, " ") && shapeOf(text) == shapeOf(below))
		}
		if alike {
			return true
		}
	}
	return false
}

// shapeOf reduces each run of digits to 9 and each run of letters to a, so c17 and c2 have the same shape.
func shapeOf(text string) string {
	var out []byte
	for i := 0; i < len(text); i++ {
		c := text[i]
		switch {
		case c-'0' <= 9:
			c = '9'
		case (c|0x20)-'a' < 26:
			c = 'a'
		}
		if n := len(out); n == 0 || out[n-1] != c || c != '9' && c != 'a' {
			out = append(out, c)
		}
	}
	return string(out)
}

// padded says whether the first row, which names the columns, has a blank after every separator or before every one. The
// blanks of a single field say nothing of it: they may belong to the text.
func padded(rows []sample) bool {
	if len(rows) == 0 {
		return false
	}
	names := rows[0].fields
	return blankBeside(names[1:], bytes.HasPrefix) || blankBeside(names[:len(names)-1], bytes.HasSuffix)
}

// blankBeside says whether there are names without quotes, each with a blank at one end.
func blankBeside(names []field, has func(text, blank []byte) bool) bool {
	found := false
	for _, f := range names {
		if !f.quoted && !has(f.text, []byte{' '}) {
			return false
		}
		found = found || !f.quoted
	}
	return found
}

// singleQuoted says whether a table without double quotes has a name in single ones, or a column in which every value begins with one
// and some value ends with one too.
func singleQuoted(rows []sample) bool {
	if len(rows) == 0 || slices.ContainsFunc(rows, func(r sample) bool { return slices.ContainsFunc(r.fields, func(f field) bool { return f.quoted }) }) {
		return false
	}
	for i, name := range rows[0].fields {
		allBegin, someEnd := true, false
		for _, r := range rows[1:] {
			if i < len(r.fields) {
				text := bytes.TrimSpace(r.fields[i].text)
				allBegin = allBegin && (len(text) == 0 || text[0] == '\'' || isNullMarker(text))
				someEnd = someEnd || inApostrophes(text)
			}
		}
		if allBegin && someEnd || inApostrophes(bytes.TrimSpace(name.text)) {
			return true
		}
	}
	return false
}

func inApostrophes(text []byte) bool {
	return len(text) > 1 && text[0] == '\'' && text[len(text)-1] == '\'' && !isFormula(text[1:])
}
