package ingest

import (
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// maxCountedColumns is how many columns one note names.
const maxCountedColumns = 12

// wordCount counts a column's null markers, such as NULL or n/a.
type wordCount struct {
	column string
	cells  uint64
	word   string // of the first cell
	line   int64  // of the first cell
}

// wordCounts has the columns in the order in which they were first counted.
type wordCounts []wordCount

func (w wordCounts) index(column string) int {
	return slices.IndexFunc(w, func(c wordCount) bool { return c.column == column })
}

// add adds the counts of a later batch.
func (w *wordCounts) add(more wordCounts) {
	for _, c := range more {
		if i := w.index(c.column); i >= 0 {
			(*w)[i].cells += c.cells
		} else {
			*w = append(*w, c)
		}
	}
}

// addOnce adds the count of a column unless another target of the same batch has done so.
func (w *wordCounts) addOnce(c wordCount) {
	if c.cells > 0 && w.index(c.column) < 0 {
		*w = append(*w, c)
	}
}

func (w wordCounts) String() string {
	var parts []string
	for _, c := range w[:min(len(w), maxCountedColumns)] {
		parts = append(parts, fmt.Sprintf(`%s of %s ("%s" in line %d)`, phrase.Counted(c.cells, "cell"), phrase.Name(c.column), c.word, c.line))
	}
	if len(w) > maxCountedColumns {
		parts = append(parts, "and those of "+phrase.Counted(uint64(len(w)-maxCountedColumns), "more column"))
	}
	return strings.Join(parts, ", ")
}

// nullWords records how null markers were interpreted.
type nullWords struct {
	nulled wordCounts
	kept   wordCounts // as texts, though the word is null in another column or is a database's marker of null
}

func (n *nullWords) add(more nullWords) {
	n.nulled.add(more.nulled)
	n.kept.add(more.kept)
}

func (n *nullWords) notices() (notes []tabular.Notice) {
	if len(n.nulled) > 0 {
		notes = append(notes, tabular.Notice{Text: "read as null: " + n.nulled.String()})
	}
	if len(n.kept) > 0 {
		word := n.kept[0].word
		notes = append(notes, tabular.Notice{
			Text: "taken as texts: " + n.kept.String(), Advice: "if that stands for no value, say null = " + phrase.Text(word),
			Choices: []tabular.Choice{{Name: "null", Value: word}},
		})
	}
	return notes
}

// countNullWords counts the null markers in a target's source columns, given its output values. Rejected rows do not count.
func (t *mappedBatch) countNullWords(target *projection, values *change.Column) {
	if target == nil {
		return
	}
	asText := target.typ.Kind == schema.KindText || target.typ.Kind == schema.KindKey
	for _, column := range target.sources {
		if column >= len(t.b.Columns) {
			continue
		}
		from := &t.b.Columns[column]
		var nulled, kept wordCount
		for row := range from.NullWordRows(t.b.Rows, asText) {
			if _, rejected := t.bad[row]; rejected {
				continue
			}
			hasValue := values.Op(row) == change.OpSet
			switch {
			case target.expr == nil && !hasValue, target.expr != nil && from.MeansNull(row):
				nulled.count(from, row, t.b.Line[row])
			case asText && hasValue:
				kept.count(from, row, t.b.Line[row])
			}
		}
		t.nullWords.nulled.addOnce(nulled)
		t.nullWords.kept.addOnce(kept)
	}
}

func (c *wordCount) count(from *tabular.Column, row int, line int64) {
	word := strings.Trim(string(from.Texts.At(row)), " ")
	if c.cells == 0 {
		c.column = from.Name
		c.word = strings.Clone(word)
		c.line = line
	}
	c.cells++
}
