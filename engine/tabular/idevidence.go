package tabular

import (
	"strings"

	"github.com/musterdb/muster/query/diag"
)

// The word NULL, "" and a decomposed accent are stored as they are written, which loses nothing in an ordinary column. But where a column
// says which contact or event is meant, all rows with NULL would be one, and another spelling of a name would be a second.

// idEvidence has the first such cells of a column.
type idEvidence struct {
	null, decomposed exampleCell
	padded           exampleCell // a key such as 007, which no INT finds
	emptyLine        int64       // of a "" that was read as the empty text, although no option says so; 0: none
}

func (d *idEvidence) add(c *Column, rows int, lines []int64, joinsIntegers bool) {
	for row := 0; joinsIntegers && d.padded.text == "" && row < min(rows, c.Texts.Len()); row++ {
		if key := c.borrowedText(row); len(key) > 1 && key[0] == '0' && isDigits(key) {
			d.padded.keep(key, lineOf(lines, row))
		}
	}
	if d.decomposed.text == "" && c.Apart() != "" {
		for row := 0; row < min(rows, c.Texts.Len()) && d.decomposed.text == ""; row++ {
			d.decomposed.keep(decomposedWord(c.Texts.At(row)), lineOf(lines, row))
		}
	}
	if !c.Untyped || c.Kinds != nil || c.inPath {
		return
	}
	for row := range rows {
		switch text := c.Texts.At(row); {
		case len(text) == 0:
			if d.emptyLine == 0 && c.emptyIsGuessed && !c.Null(row) {
				d.emptyLine = lineOf(lines, row)
			}
		case len(text) <= len("(null)") && isNullMarker(text) && !c.quotedMarkers.has(row):
			d.null.keep(strings.Trim(string(text), " "), lineOf(lines, row))
		}
	}
}

// HasDoubtfulIDs says whether an identifying column has had a cell that SettleIDs may ask about.
func (s *Survey) HasDoubtfulIDs() bool {
	for _, e := range s.columns {
		if e.ids != (idEvidence{}) {
			return true
		}
	}
	return false
}

// SettleAccents stores that a table's files have their accents joined, or gives that to a dialect without an encoding. It precedes
// the reading, since the names of the columns are joined too.
func (a *Acceptance) SettleAccents(d *Dialect) {
	switch {
	case d.joinsAccents():
		a.Give(QuestionAccents, "", macUTF8)
	case d.encoding == "" && !a.Has(TopicFormats) && a.Stored(QuestionAccents, "") == macUTF8:
		d.encoding = macUTF8
	}
}

// SettleIDs applies the answers about the cells of an identifying column. It returns the first doubt that has none, or nil.
func (f *Finding) SettleIDs(accepted *Acceptance) *Doubt {
	e, d := f.evidence, &f.evidence.ids
	if e.use.typed != 0 { // such cells are no numbers or dates
		return nil
	}
	accept := func(name, meaning string, topic Topic) Answer {
		return Answer{Name: name, Meaning: meaning, Option: "accept", Value: string(topic), isOfFile: true}
	}
	ask := func(code diag.QuestionCode, at exampleCell, says string, answers ...Answer) *Doubt {
		return e.doubt(code, 0, at, says+", and the column says which contact, event or row is meant", answers...)
	}
	switch word := d.null.text; {
	case word == "", e.form.nullsKnown, f.Form.file.markers.has(word):
	case e.form.nullsInText && e.form.IsNull(word):
		accepted.Give(QuestionNullID, f.Name+"\n"+word, optionNull)
	case f.Form.nullsInText && f.Form.IsNull(word):
	case accepted.Settles(QuestionNullID, f.Name+"\n"+word, TopicNulls):
	case accepted.Stored(QuestionNullID, f.Name+"\n"+word) == optionNull:
		f.Form.readAsNull(word)
	default:
		return ask(QuestionNullID, d.null, "may stand for no value",
			Answer{Name: optionNull, Meaning: "it stands for no value", Option: optionNull, Value: word}, accept("text", "it is a text like any other", TopicNulls))
	}
	// A row without a contact or a key is rejected under either reading, and an expression may tell the two apart itself.
	if d.emptyLine > 0 && !e.use.Required && !e.use.Computed && !accepted.Has(TopicNulls) {
		return ask(QuestionEmptyID, exampleCell{line: d.emptyLine}, "may be the empty text or no value",
			Answer{Name: optionNull, Meaning: `"" stands for no value`, Option: "empty", Value: "null", isOfFile: true},
			Answer{Name: "text", Meaning: `"" is the empty text`, Option: "empty", Value: "text", isOfFile: true})
	}
	areAccentsClear := d.decomposed.text == "" || accepted.Settles(QuestionAccents, f.Name, TopicFormats)
	if !areAccentsClear {
		return ask(QuestionAccents, d.decomposed, "has its accent behind its letter, as Macs write it, so it does not equal what is typed elsewhere",
			Answer{Name: "join", Meaning: "the accents are to be joined with their letters", Option: "encoding", Value: macUTF8, isOfFile: true},
			accept("keep", "the texts are to stay as they are written", TopicFormats))
	}
	switch {
	case d.padded.text == "":
	case e.form.declared.zeros == zerosArePadding:
		accepted.Give(QuestionLeadingZeros, f.Name, zerosArePadding)
	case accepted.Settles(QuestionLeadingZeros, f.Name, TopicIDs):
	case accepted.Stored(QuestionLeadingZeros, f.Name) == zerosArePadding:
		f.Form.declared.zeros = zerosArePadding
	default:
		return e.doubt(QuestionLeadingZeros, 0, d.padded, "has leading zeros, so the INT that points to this key would not find its row",
			Answer{Name: zerosArePadding, Meaning: "the zeros only pad a number", Option: optionZeros, Value: zerosArePadding},
			accept("text", "the keys are codes, to be kept as they are written", TopicIDs))
	}
	return nil
}
