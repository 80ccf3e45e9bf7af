package tabular

import (
	"fmt"
	"iter"
	"slices"
	"strings"
	"unsafe"

	"github.com/musterdb/muster/storage/schema"
)

// Programs write words such as NULL or n/a where there is no value. This file decides which of them are null.
//
//  1. In a column of an inferred type other than TEXT, every such word is null.
//  2. A null marker of a database that is null in one column of a CSV is null in all of them, also in texts.
//  3. Any other word is a text in a TEXT, and rejects its row in a declared type unless it was named as null.
//
// What a text is depends on the file alone and not on earlier ones, so a file that is loaded twice gives the same values.

// isNullMarker says whether a text is what the exports of databases have for null, whatever the type of the column.
func isNullMarker(text []byte) bool {
	switch string(trimBlanks(text)) {
	case "NULL", "null", `\N`, "(NULL)", "(null)", "<NULL>", "<null>":
		return true
	}
	return false
}

// nullMarkerStarts are the first bytes of the null markers.
const nullMarkerStarts = `Nn\(<`

// mayBeValue says whether a null word is a text of its own too, as NA is Namibia and none is a plan.
func mayBeValue(word string) bool {
	certain := []string{"NULL", "null", `\N`, "n/a", "N/A", "#N/A", "NaN", "NaT", "<NA>", "undefined", emptyArray}
	return !slices.Contains(certain, word) && !strings.HasPrefix(word, "00")
}

// wordList is a set of words, each between two line breaks. It is a string so that forms can be compared.
type wordList string

func (l wordList) all() iter.Seq[string] {
	return func(yield func(string) bool) {
		for rest := strings.TrimPrefix(string(l), "\n"); rest != ""; {
			var word string
			word, rest, _ = strings.Cut(rest, "\n")
			if !yield(word) {
				return
			}
		}
	}
}

// has says whether a text is one of the words, with or without blanks around it.
func (l wordList) has(text string) bool {
	text = strings.Trim(text, " ")
	for word := range l.all() {
		if word == text {
			return true
		}
	}
	return false
}

func (l wordList) with(words ...string) wordList {
	for _, word := range words {
		if word != "" && !strings.Contains(word, "\n") && !l.has(word) {
			l = wordList(strings.TrimSuffix(string(l), "\n") + "\n" + word + "\n")
		}
	}
	return l
}

// fileNulls is what the columns with a type other than TEXT show of a file's null words.
type fileNulls struct {
	words   wordList // that are null in some column
	markers wordList // those of them that are null in every column
	quoted  bool     // a marker that is null has quotes, so quotes do not make a text of one
}

// add observes the words that a column reads as null.
func (n *fileNulls) add(f *Finding) {
	e := f.evidence
	if e.use.typed == 0 && (!f.Form.nullsInText || e.form.nullsInText) { // an option for one column says nothing of the others
		return
	}
	for _, word := range e.nulls {
		if !f.Form.IsNull(word) || word == emptyArray {
			continue
		}
		n.words = n.words.with(word)
		if e.isPlainText() && isNullMarker([]byte(word)) {
			n.markers = n.markers.with(word)
			n.quoted = n.quoted || e.quotedMarkers
		}
	}
}

// shareNulls tells each column of a file what the others read as null.
func shareNulls(findings []Finding) {
	var file fileNulls
	for i := range findings {
		file.add(&findings[i])
	}
	for i := range findings {
		f := &findings[i]
		f.Form.file = file
		if !f.evidence.isPlainText() {
			f.Form.file.markers = "" // its format says that these cells are texts
		}
	}
}

// isPlainText says whether the column is of a format that cannot tell a text from a null or a number.
func (e *Evidence) isPlainText() bool { return !e.json && e.typed.Kind == schema.KindNull }

// decideNulls reads as null the words that earlier rows had for it, and those among the values of an inferred type.
func (f *Finding) decideNulls() {
	e := f.evidence
	f.Form.addNulls(e.use.Known.NullWords())
	switch {
	case len(e.nulls) == 0:
	case e.use.New, e.use.reads == 0 && !e.use.Declared && !e.use.Inferred:
		f.decideNullsOfNew()
	case e.use.Inferred:
		f.decideNullsOfExisting()
	}
}

// decideNullsOfNew decides for a column that gives a new name its type.
func (f *Finding) decideNullsOfNew() {
	e := f.evidence
	words := slices.DeleteFunc(slices.Clone(e.nulls), func(w string) bool { return e.form.IsNull(w) || w == emptyArray && f.Type.Kind == schema.KindSet })
	switch {
	case len(words) == 0, f.Type.Kind == schema.KindNull:
	case f.Type.Kind != schema.KindText:
		f.Form.addNulls(words)
		f.Reason = joined(f.Reason, "null = '"+strings.Join(words, "', null = '")+"'")
	case e.json && slices.Contains(words, emptyArray) && e.use.New:
		f.Form.addNulls([]string{emptyArray})
	case e.seen == 0:
		f.Reason = fmt.Sprintf("if %q stands for no value, say null = '%s'", words[0], words[0])
	}
}

// decideNullsOfExisting decides for a name whose type was inferred from earlier rows.
func (f *Finding) decideNullsOfExisting() {
	e := f.evidence

	// A TEXT that had another type reads a column that would have fitted that type as it did then.
	if was := e.use.former; was.Storable() && familyOf(f.Beside(was)) == familyOf(was) {
		f.Form.nullsInText = f.Form.nullsInText || e.isPlainText() || e.json && e.seen > 0 && !e.quoted
	}
	showsType := e.seen > 0 && f.Type.Kind != schema.KindText
	isSet := e.use.typed&asSet != 0 || showsType && f.Type.Kind == schema.KindSet
	for _, word := range e.nulls {
		switch {
		case word == emptyArray && isSet:
			continue
		case e.use.typed&^asSet != 0, showsType, f.Form.nullsInText:
		case e.use.typed == asSet && e.isPlainText() && !mayBeValue(word): // any text could be the one value of a set
		case e.json && word == emptyArray:
		default:
			continue
		}
		f.Form.addNulls([]string{word})
	}
}

// borrowedText returns the cell of a row without copying it.
func (c *Column) borrowedText(row int) string {
	text := c.Texts.At(row)
	return unsafe.String(unsafe.SliceData(text), len(text))
}

// hasTextNulls says whether some words are null even where the column is read as a TEXT.
func (f *Form) hasTextNulls() bool { return f != nil && (f.file.markers != "" || f.nullsInText) }

// isAlwaysNull says whether a cell is a word that is null whatever type it is read as.
func (c *Column) isAlwaysNull(row int) bool {
	f := c.Form
	switch {
	case !f.hasTextNulls():
		return false
	case f.nullsInText && f.IsNull(c.borrowedText(row)):
		return true
	}
	return isNullMarker(c.Texts.At(row)) && f.file.markers.has(c.borrowedText(row)) && (f.file.quoted || !c.quotedMarkers.has(row))
}

// hasAlwaysNull says whether one of the first rows has such a cell.
func (c *Column) hasAlwaysNull(rows int) bool {
	for row := 0; c.Form.hasTextNulls() && row < rows; row++ {
		if c.isAlwaysNull(row) {
			return true
		}
	}
	return false
}

// MeansNull says whether the text of a row is a word that an expression over the column gets as null.
func (c *Column) MeansNull(row int) bool {
	return c.Form.IsNull(c.borrowedText(row)) || c.isAlwaysNull(row)
}

// NullWordRows yields those of the first rows that have a word which is null here or in another column of the file. With
// asText it also yields the null markers of a CSV that no column has shown to be null.
func (c *Column) NullWordRows(rows int, asText bool) iter.Seq[int] {
	return func(yield func(int) bool) {
		if !c.Untyped && c.Type.Kind != schema.KindText || c.Form == nil {
			return
		}
		markers := asText && c.Untyped && c.Kinds == nil && !c.Form.nullsKnown
		words := c.Form.nulls.with(slices.Collect(c.Form.file.words.all())...)
		if words == "" && !markers {
			return
		}

		// Nearly all cells are told from the words by their first byte.
		starts := [256]bool{' ': true}
		for word := range words.all() {
			starts[word[0]] = true
		}
		for _, first := range []byte(nullMarkerStarts) {
			starts[first] = true
		}
		for row := range rows {
			text := c.Texts.At(row)
			if len(text) == 0 || !starts[text[0]] {
				continue
			}
			isWord := markers && isNullMarker(text) || words.has(c.borrowedText(row))
			if isWord && !yield(row) {
				return
			}
		}
	}
}
