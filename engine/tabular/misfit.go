package tabular

import (
	"fmt"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// misfits are the first cells of a column that a stored type would not hold. An answer names one when that type widens.
type misfits struct {
	noted              family      // the families that have their cell
	truth, number, day exampleCell // that is not of the family
	array              exampleCell // of JSON, with values
	typed              exampleCell // the first value of a column that has a type
}

// note keeps a cell for those of some families that have none yet.
func (m *misfits) note(families family, text string, line int64) {
	m.noted |= families
	for _, of := range []family{asBool, asNumber, asDate} {
		if families&of != 0 {
			at, _ := m.of(of)
			at.keep(text, line)
		}
	}
}

// of returns the first cell that is not of a family, and the words for that.
func (m *misfits) of(f family) (at *exampleCell, says string) {
	switch f {
	case asBool:
		return &m.truth, "is not true or false"
	case asNumber:
		return &m.number, "is no number"
	}
	return &m.day, "is no date"
}

// noteTyped keeps the first value of a column that has a type.
func (m *misfits) noteTyped(c *Column, rows int, lines []int64) {
	for i := 0; m.typed.text == "" && i < rows; i++ {
		if v := c.Value(i, calendar.UTC); !v.Null() {
			m.typed.keep(string(scalar.Of(v).Append(nil)), lineOf(lines, i))
		}
	}
}

// lineOf returns the line of a row, or its number if lines is nil.
func lineOf(lines []int64, row int) int64 {
	if lines == nil {
		return int64(row + 1)
	}
	return lines[row]
}

// cited returns a cell with its line and what is said of it; nothing if no cell was kept.
func (c exampleCell) cited(says string) string {
	if c.text == "" {
		return ""
	}
	return fmt.Sprintf("%q in line %d %s", c.text, c.line, says)
}

// Misfit names the first cell for which [Finding.Beside] makes a TEXT or a SET of a type, with its line and why. It is empty
// if there is none.
func (f *Finding) Misfit(have schema.Type) string {
	e, family := f.evidence, familyOf(have)
	switch wide := f.Beside(have); {
	case familyOf(wide) == family, f.DeclaredType().Storable():
		return ""
	case e.arrays:
		return e.misfits.array.cited("is an array")
	case e.typed.Kind != schema.KindNull && e.typed != textType:
		if e.misfits.typed.text == "" {
			return fmt.Sprintf("the file's column has the type %s", e.typed)
		}
		return fmt.Sprintf("%q in row %d has the type %s", e.misfits.typed.text, e.misfits.typed.line, e.typed)
	case e.all&family == 0:
		at, says := e.misfits.of(family)
		return at.cited(says)
	}
	lost := f.lossesBeside(have)[0]
	return lost.at.cited(lost.says)
}
