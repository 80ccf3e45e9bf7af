package tabular

import (
	"bytes"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/musterdb/muster/query/typing"
)

// Survey tools write one or two lines of labels below the names of the columns. Such a line could be stored as a row, so a load that can
// be answered asks if the file gives two signs of it. A sign is a text above a column of numbers, dates or addresses, or an id that is
// unlike the others. Beside such an id, a cell that repeats the name of its column is one too. A capitalised word above ids that are all
// numbers or addresses is enough alone.

const (
	optionSubheader = "subheader"
	maxSubheaders   = 2
	enoughSigns     = 2
)

// findSubheaders keeps the lines of labels among the sampled rows below the header.
func (c *csvReader) findSubheaders(rows []sample) {
	if len(c.header) < 2 || c.dialect.NullsKnown { // a sender that has said so much writes only rows
		return
	}
	if len(rows) == 0 || isValue(rows[0]) { // as in nearly all files
		return
	}
	rows = slices.DeleteFunc(slices.Clone(rows), func(r sample) bool {
		return r.bad || len(r.fields) != len(c.header) || c.repeatsHeader(r)
	})
	candidates := 0
	for candidates < min(maxSubheaders, len(rows)) && !isValue(rows[candidates]) {
		candidates++
	}
	for i, row := range rows[:candidates] {
		labels := textsOfFields(row.fields)
		// A line that is known needs no sign, of which a night may have too few rows to give any.
		isKnown := i == 0 && c.dialect.subheader == linesAreSkipped || c.subheaderAnswer(labels, "") == linesAreSkipped
		// Files that were joined have the line again.
		below := slices.DeleteFunc(slices.Clone(rows[max(i+1, min(candidates, len(rows)-1)):]), func(r sample) bool {
			return slices.ContainsFunc(rows[:candidates], func(top sample) bool { return r.line != top.line && sameTextsIn(r, top) })
		})
		if !isKnown && (!c.canAsk || c.signsOfLabels(row, below) < enoughSigns) {
			break
		}
		c.subheaders = append(c.subheaders, labels)
	}
	c.expectSubheaders(c.lines.line)
}

// subheaderAnswer is fileAnswers.settle for one line, so that a stored answer never leaves out the first row of a file without labels.
func (c *csvReader) subheaderAnswer(labels []string, option string) string {
	// That such lines are rows loses nothing, and so holds for any line below this header.
	if option != linesAreSkipped && c.answers.settle(optionSubheader, c.headerText(), option) == linesAreRows {
		return linesAreRows
	}
	if c.answers.stored.Answer(answerName(optionSubheader, c.headerText())) == linesAreRows {
		c.answers.settle(optionSubheader, c.headerText(), option)
	}
	return c.answers.settle(optionSubheader, c.headerText()+"\n"+strings.Join(labels, "\n"), option)
}

// expectSubheaders has the lines after a header read one by one.
func (c *csvReader) expectSubheaders(line int64) {
	if len(c.subheaders) > 0 {
		c.slowPathUntil = max(c.slowPathUntil, line+layoutRows)
	}
}

func (c *csvReader) repeatsHeader(row sample) bool {
	return slices.EqualFunc(row.fields, c.header, func(f field, name string) bool { return strings.EqualFold(c.nameOf(f), name) })
}

func sameTextsIn(a, b sample) bool {
	return slices.EqualFunc(a.fields, b.fields, func(x, y field) bool { return bytes.Equal(x.text, y.text) })
}

func textsOfFields(fields []field) []string {
	texts := make([]string, len(fields))
	for i, f := range fields {
		texts[i] = string(bytes.TrimSpace(f.text))
	}
	return texts
}

// signsOfLabels counts the different cells of a row that speak for a line of labels.
func (c *csvReader) signsOfLabels(row sample, below []sample) int {
	var signs, echoes []string
	idStandsOut := false
	for i, cell := range textsOfFields(row.fields) {
		if cell == "" || typing.MeansNoValue(cell) || slices.Contains(signs, cell) {
			continue
		}
		var values []string
		for _, r := range below {
			if text := string(bytes.TrimSpace(r.fields[i].text)); text != "" && !typing.MeansNoValue(text) {
				values = append(values, text)
			}
		}
		isID := slices.ContainsFunc(c.totals.ids, func(name string) bool { return strings.EqualFold(name, c.header[i]) })
		if isID && len(values) > 0 && isLikeID(cell, values[0]) {
			return 0
		}
		isText := func(text string) bool { return valueKind(text) == 0 }
		repeatsName := func(text string) bool { return hasWordsOf(text, c.header[i]) }
		hasBlank := func(text string) bool { return strings.Contains(text, " ") }
		standsOut := func(is func(string) bool) bool {
			return is(cell) && len(values) > 0 && !slices.ContainsFunc(values, is)
		}
		if isID && len(values) > 1 && standsOut(isText) && isCapitalised(cell) && !hasDigit(cell) {
			return enoughSigns
		}
		switch {
		case standsOut(isText), isID && (standsOut(hasBlank) || standsOut(isCapitalised) || standsOut(repeatsName)):
			signs = append(signs, cell)
			idStandsOut = idStandsOut || isID
		case standsOut(repeatsName):
			echoes = append(echoes, cell)
		}
	}
	if idStandsOut { // otherwise "Basic plan" is just a plan
		return len(signs) + len(echoes)
	}
	return len(signs)
}

func hasDigit(text string) bool { return strings.ContainsFunc(text, unicode.IsDigit) }

func isCapitalised(text string) bool {
	first, _ := utf8.DecodeRuneInString(text)
	return unicode.IsUpper(first)
}

// isLikeID says whether a cell is formed like the id of another row.
func isLikeID(cell, id string) bool {
	return hasDigit(id) && shapeOf(cell) == shapeOf(id) || letterCases([]byte(cell)) == letterCases([]byte(id))
}

// hasWordsOf says whether a text has all words of a name, as "Customer ID" has those of id.
func hasWordsOf(text, name string) bool {
	words := strings.Fields(string(appendWords(nil, name)))
	return len(words) > 0 && !slices.ContainsFunc(words, func(word string) bool { return !hasWord(text, []string{word}) })
}

// isSubheader says whether the row is a line of labels that is to be left out. If nobody has said so, it marks the row as bad.
func (c *csvReader) isSubheader(row *csvRow) bool {
	if len(c.subheaders) == 0 || row.line >= c.slowPathUntil {
		return false
	}
	texts := textsOfFields(c.fields)
	if !slices.ContainsFunc(c.subheaders, func(labels []string) bool { return slices.Equal(labels, texts) }) {
		return false
	}
	switch c.subheaderAnswer(texts, c.dialect.subheader) {
	case linesAreSkipped:
		c.left.subheaders.add(row.line)
		return true
	case "":
		row.bad = subheaderOrRow
	}
	return false
}
