package tabular

import (
	"fmt"
	"slices"

	"github.com/musterdb/muster/query/phrase"
)

// Notes returns what an answer should say of the rows so far, as finished sentences: what was left out, and what the file
// may have been meant to say otherwise.
func (r *Reader) Notes() []string { return TextsOf(r.Notices()) }

// Notices is Notes with their topics.
func (r *Reader) Notices() (notes []Notice) {
	if c, ok := r.src.(*csvReader); ok {
		notes = c.notes()
	}
	if n := r.json.childless; n > 0 {
		notes = append(notes, Notice{Topic: Outcome, Text: fmt.Sprintf("objects that gave no row, because their array %s is empty: %d", r.json.row.each, n)})
	}
	if word := r.Apart(); word != "" {
		text := fmt.Sprintf("the accents of %q and others stand behind their letters, as Macs write them, so they do not equal what is typed elsewhere; to join them write WITH (encoding = 'utf-8-mac')", word)
		notes = append(notes, Notice{Topic: Outcome, Text: text})
	}
	return notes
}

// HeaderNotice is Dialect.HeaderNotice for a file that has ended without a row. Its one line is surely a header if it names a column
// that the caller reads.
func (r *Reader) HeaderNotice(text string) Notice {
	c, isCSV := r.src.(*csvReader)
	namesColumns := len(r.Unfilled(slices.Concat(r.sought, []string{"id", "contact"}))) > 0
	if !isCSV || namesColumns {
		return Notice{Topic: Outcome, Text: text}
	}
	return c.dialect.HeaderNotice(text)
}

func (c *csvReader) notes() (notes []Notice) {
	if c.note != "" {
		notes = append(notes, Notice{Text: c.note, Remedies: []string{"WITH (sheet = " + phrase.Text(c.sheet) + ")"}})
	}
	if c.soughtHeader > 0 {
		notes = append(notes, soughtHeaderNotice(c.soughtHeader))
	}
	if c.unnamed > 0 {
		text := fmt.Sprintf("column %d has values and no name, so it was left out; name it in the first line to load it", c.unnamed)
		notes = append(notes, Notice{Topic: TopicUnusedColumns, Text: text})
	}
	asRow := `; to load such a line as a row write its first cell as ="Total"`
	if c.comma == 0 { // a workbook
		asRow = ""
	}
	empty := `read as the empty text: %s of ""%s; if that stands for no value say empty = 'null'`
	emptyTopic := Outcome
	if c.foreign {
		emptyTopic = TopicNulls
		empty = `read as null: %s of ""%s; if that is the empty text say empty = 'text'`
	}
	for _, told := range []struct {
		occurrences
		topic           Topic
		thing, sentence string
	}{
		{c.left.totals, TopicSkippedLines, "line", "left out: %s of totals%s" + asRow},
		{c.left.keptTotals, TopicSkippedLines, "row", "loaded: %s with a word for totals in quotes%s; without the quotes such a line is left out"},
		{c.left.headers, TopicSkippedLines, "line", "left out: %s with the header once more%s"},
		{c.left.footer, TopicSkippedLines, "line", "left out: %s of notes below the table%s"},
		{c.left.comments, TopicSkippedLines, "line", "left out: %s of one field with a # in front%s"},
		{c.left.ends, TopicSkippedLines, "comment", "left out: %s with a # behind the last value of a row%s"},
		{c.empty, emptyTopic, "cell", empty},
		{c.keptEscapes, Undeclared, "cell", `kept as written: %s with \n, \t or \\%s; if a database has escaped them say escapes = true, and otherwise escapes = false`},
		{c.joined.doubtful, TopicFormats, "row", "loaded: %s with a cell whose lines may be rows%s; if a stray quote joins them say multiline = false"},
		{c.hidden, TopicHiddenCells, "row", "loaded too: %s that the sheet hides%s; to leave out what a filter hides, copy the visible rows to a sheet of their own"},
		{c.merged, TopicHiddenCells, "merged cell", "read only in the first row and column, and as null in the others: %s%s; to repeat the value, unmerge the cells and fill them"},
	} {
		if told.n > 0 {
			text := fmt.Sprintf(told.sentence, fmt.Sprintf("%d %s%s", told.n, told.thing, plural(told.n)), told.where())
			notes = append(notes, Notice{Topic: told.topic, Text: text})
		}
	}
	return notes
}

// occurrences counts the places in a file that one note tells of.
type occurrences struct {
	n     int
	first int64 // line
}

func (t *occurrences) add(line int64) {
	t.n++
	if t.n == 1 {
		t.first = line
	}
}

func (t occurrences) where() string {
	if t.n == 1 {
		return fmt.Sprintf(" (line %d)", t.first)
	}
	return fmt.Sprintf(" (the first in line %d)", t.first)
}
