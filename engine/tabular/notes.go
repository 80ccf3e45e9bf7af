package tabular

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/musterdb/muster/query/diag"
)

// Notes returns what an answer should say of the rows so far, as finished sentences: what was left out, and what the file
// may have been meant to say otherwise.
func (r *Reader) Notes() []string { return TextsOf(r.Notices()) }

// Notices is Notes as data.
func (r *Reader) Notices() (notes []Notice) {
	if c, ok := r.src.(*csvReader); ok {
		notes = c.notes()
	}
	if n := r.json.childless; n > 0 {
		notes = append(notes, Notice{Text: fmt.Sprintf("objects that gave no row, because their array %s is empty: %d", r.json.row.each, n)})
	}
	if word := r.Apart(); word != "" {
		notes = append(notes, Notice{
			Text:   fmt.Sprintf("the accents of %q and others stand behind their letters, as Macs write them, so they do not equal what is typed elsewhere", word),
			Advice: "to join them write WITH (encoding = 'utf-8-mac')", Choices: []Choice{{"encoding", macUTF8}},
		})
	}
	return notes
}

// HeaderNotice is Dialect.HeaderNotice for a file that has ended without a row. Its one line is surely a header if it names a column
// that the caller reads. The notice then has no Choices.
func (r *Reader) HeaderNotice(text string) Notice {
	c, isCSV := r.src.(*csvReader)
	namesColumns := len(r.Unfilled(slices.Concat(r.sought, []string{"id", "contact"}))) > 0
	if !isCSV || namesColumns {
		return Notice{Text: text}
	}
	return c.dialect.HeaderNotice(text)
}

// guess returns a question that a topic settles for files with this header. line is 0 if it concerns none.
func (c *csvReader) guess(code diag.QuestionCode, line int64, problem string, topic Topic, answers ...diag.Answer) *Guess {
	g := &Guess{Problem: problem, Topic: topic, Subject: c.headerText(), Question: diag.Question{Code: code, Answers: answers}}
	if line > 0 {
		g.Question.Rows = []int64{line}
	}
	return g
}

func (c *csvReader) notes() []Notice {
	notes := c.answers.notices()
	if c.sheets != nil {
		notes = append(notes, *c.sheets)
	}
	if c.soughtHeader > 0 {
		notes = append(notes, soughtHeaderNotice(c.soughtHeader))
	}
	if c.unnamed > 0 {
		n := Notice{Text: fmt.Sprintf("column %d has values and no name, so it was left out", cmp.Or(c.lostColumn, c.unnamed)), Advice: "name it in the first line to load it"}
		if c.lostColumn > 0 && c.readsAll {
			n.Guess = c.guess(QuestionUnnamedColumn, 0, fmt.Sprintf("column %d has values and no name", c.lostColumn), TopicUnusedColumns,
				TopicUnusedColumns.Answer("skip", "the column is to be left out"))
		}
		notes = append(notes, n)
	}
	// tell adds a notice whose text takes a count of things and their place. It returns nil if there are none.
	tell := func(found occurrences, thing, text, advice string, choices ...Choice) *Notice {
		if found.n == 0 {
			return nil
		}
		text = fmt.Sprintf(text, fmt.Sprintf("%d %s%s", found.n, thing, plural(found.n)), found.where())
		notes = append(notes, Notice{Text: text, Advice: advice, Choices: choices})
		return &notes[len(notes)-1]
	}
	asRow := `to load such a line as a row write its first cell as ="Total"`
	if c.comma == 0 { // a workbook
		asRow = ""
	}
	tell(c.left.totals, "line", "left out: %s of totals%s", asRow)
	tell(c.left.keptTotals, "row", "loaded: %s with a word for totals in quotes%s; without the quotes such a line is left out", "")
	tell(c.left.headers, "line", "left out: %s with the header once more%s", "")
	tell(c.left.subheaders, "line", "left out: %s of labels below the header%s", "")
	tell(c.left.footer, "line", "left out: %s of notes below the table%s", "")
	tell(c.left.comments, "line", "left out: %s of one field with a # in front%s", "")
	tell(c.left.ends, "comment", "left out: %s with a # behind the last value of a row%s", "")
	if c.foreign {
		tell(c.empty, "cell", `read as null: %s of ""%s`, "if that is the empty text say empty = 'text'", Choice{"empty", "text"})
	} else {
		tell(c.empty, "cell", `read as the empty text: %s of ""%s`, "if that stands for no value say empty = 'null'", Choice{"empty", "null"})
	}
	tell(c.keptEscapes, "cell", `kept as written: %s with \n, \t or \\%s`, "if a database has escaped them say escapes = true, and otherwise escapes = false")
	joined := tell(c.joined.doubtful, "row", "loaded: %s with a cell whose lines may be rows%s", "if a stray quote joins them say multiline = false")
	if joined != nil {
		joined.Guess = c.guess(QuestionJoinedLines, c.joined.doubtful.first, "quotes join lines that may be rows"+c.joined.doubtful.where(), TopicFormats,
			diag.Answer{Name: "cell", Meaning: "the lines are one cell", Options: "multiline = true"},
			diag.Answer{Name: "rows", Meaning: "each line is a row, and a stray quote belongs to its text", Options: "multiline = false"})
	}
	tell(c.hidden, "row", "loaded too: %s that the sheet hides%s; to leave out what a filter hides, copy the visible rows to a sheet of their own", "")
	merged := tell(c.merged, "merged cell", "read only in the first row and column, and as null in the others: %s%s",
		"to repeat the value, unmerge the cells and fill them")
	if merged != nil {
		merged.Guess = c.guess(QuestionMergedCells, c.merged.first, "the value of a merged cell may be meant for each of its rows"+c.merged.where(), TopicHiddenCells,
			TopicHiddenCells.Answer("first", "it belongs to the first row and column alone, and the others are null"))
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
