package tabular

import (
	"fmt"
	"slices"
	"strings"
	"unsafe"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// Evidence accumulates what type inference needs from one column's cells, over any number of batches. Its conclusions do not
// depend on the order of the cells; only the examples in messages do. Once a cell rules out a type family, that family is no
// longer tested unless the column is read as it. A column of names therefore costs nothing after its first row.
type Evidence struct {
	name   string
	form   Form        // that the dialect gives
	use    Use         // that the Survey was told
	typed  schema.Type // of a file that has types
	json   bool
	base   *calendar.Zone // nil is not known
	now    int64          // ms; 0 is not known
	begun  bool
	inPath bool // its spelling says nothing of that of the files

	all    family      // that every cell so far is of, null words aside
	seen   int64       // cells that hold a value
	line   int64       // of the cell that is being read
	odd    exampleCell // the first cell that left no family, if others came before it
	passed bool        // over a value in a row that is rejected
	quoted bool        // JSON has a cell as a string, which makes no type but a date

	nulls   []string // null words that occur, sorted
	arrays  bool     // JSON has an array with values
	objects bool     // JSON has an array of objects

	quotedMarkers bool  // a CSV has a null marker in quotes
	markedDigits  bool  // see Column
	longestScale  uint8 // of a column with an open scale

	numbers numberEvidence
	days    dayEvidence
	truth   boolEvidence
	sets    setEvidence
	mixes   [2]strayEvidence // among numbers, and among dates
	ids     idEvidence
}

// exampleCell is one cell, kept for a message.
type exampleCell struct {
	line int64
	text string
}

// keep copies a cell for a message, as far as a line of it goes, unless one is kept already.
func (c *exampleCell) keep(text string, line int64) {
	if c.text == "" {
		*c = exampleCell{line, strings.ToValidUTF8(strings.Clone(text[:min(len(text), 60)]), "")}
	}
}

// cited returns a cell with its line and what is said of it; nothing if no cell was kept.
func (c exampleCell) cited(says string) string {
	if c.text == "" {
		return ""
	}
	return fmt.Sprintf("%q in line %d %s", c.text, c.line, says)
}

// lineOf returns the line of a row, or its number if lines is nil.
func lineOf(lines []int64, row int) int64 {
	if lines == nil {
		return int64(row + 1)
	}
	return lines[row]
}

// orEarlier returns the one of two cells that comes first in the file, of those that were kept.
func (c exampleCell) orEarlier(other exampleCell) exampleCell {
	if other.text != "" && (c.text == "" || other.line < c.line) {
		return other
	}
	return c
}

// family is a set of kinds of values that texts may stand for.
type family uint8

const (
	asBool family = 1 << iota
	asNumber
	asDate
	asSet

	asAny = 1<<iota - 1
)

func familyOf(t schema.Type) family {
	switch t.Kind {
	case schema.KindBool:
		return asBool
	case schema.KindInt, schema.KindDecimal, schema.KindFloat:
		return asNumber
	case schema.KindDate, schema.KindTimestamp:
		return asDate
	case schema.KindSet:
		return asSet
	}
	return 0
}

// Add observes the cells of a column of a batch.
func (e *Evidence) Add(b *Batch, c *Column) { e.add(c, b.Rows, b.Line, nil) }

// add observes the first rows cells of a column, skipping rejected rows. A required column may mark further rows as rejected.
// lines and rejected may be nil.
func (e *Evidence) add(c *Column, rows int, lines []int64, rejected []bool) {
	if !e.begun {
		e.begin(c)
	}
	if e.use.Identifies {
		e.ids.add(c, rows, lines, e.use.JoinsIntegers)
	}
	for i := 0; e.use.Required && c.Valid != nil && i < len(rejected); i++ {
		rejected[i] = rejected[i] || c.Null(i)
	}
	if !c.Untyped && c.Type.Kind != schema.KindText {
		for i := 0; c.hasLocalTimes() && e.days.zones != nil && e.days.local.text == "" && i < rows; i++ {
			if !c.Null(i) {
				e.days.local.keep(localText(c.Ints[i]), lineOf(lines, i))
			}
		}
		if c.OpenScale() {
			e.addScales(c, rows)
		}
		return
	}
	e.markedDigits = e.markedDigits || c.markedDigits
	e.quotedMarkers = e.quotedMarkers || len(c.quotedMarkers) > 0
	for i := 0; i < rows && (e.use.reads != 0 || e.wanted() != 0); i = e.addUsual(c, i+1, rows, lines, rejected) {
		text := trimBlanks(c.Texts.At(i))
		if c.Null(i) || len(text) == 0 {
			continue
		}
		if rejected != nil && rejected[i] {
			e.passed = true
			continue
		}
		e.line = lineOf(lines, i)
		kind := CellText
		if c.Kinds != nil {
			kind = c.Kinds[i]
		} else if c.fractions.has(i) {
			kind = cellFraction
		}
		is := e.cell(unsafe.String(&text[0], len(text)), kind)
		if e.use.Required && rejected != nil && e.use.reads&^is&asDate != 0 {
			rejected[i] = true
		}
	}
	if !c.HasKind(CellObjects) && !c.HasKind(CellSet) {
		return
	}
	for i, kind := range c.Kinds {
		if rejected != nil && rejected[i] {
			continue
		}
		e.objects = e.objects || kind == CellObjects
		if kind == CellSet && string(c.Texts.At(i)) == emptyArray {
			e.noteNull(emptyArray)
		} else if kind == CellSet {
			e.arrays = true
		}
	}
}

// addUsual observes a run of plain numbers or of times with the year first, once nothing else is asked of the column's cells. It returns
// the first row that is left. Evidence.cell would give the same for all of them.
func (e *Evidence) addUsual(c *Column, row, rows int, lines []int64, rejected []bool) int {
	wanted := e.wanted()
	showsNothing := e.use.Declared && !e.use.Computed && e.days.zones == nil && e.form.Dates == nil // see dayEvidence.cell
	if wanted != asNumber && (wanted != asDate || !showsNothing) || e.use.GivesType || e.form.nulls != "" || len(c.fractions) > 0 {
		return row
	}
	if e.all&^wanted != 0 { // a typed column of texts has had only null words so far
		return row
	}
	first := row
	for ; row < rows; row++ {
		raw := c.Texts.At(row)
		if len(raw) == 0 || raw[len(raw)-1] == ' ' || rejected != nil && rejected[row] {
			break
		}
		text := unsafe.String(&raw[0], len(raw))
		if wanted == asDate {
			if text[0]-'1' > 8 || !yearFirst(text) || c.Kinds != nil && c.Kinds[row] != CellText {
				break
			}
			continue
		}
		digits, decimals, isPlain := plainNumber(text)
		if !isPlain || digits+decimals > longest || c.Kinds != nil && c.Kinds[row] != CellNumber {
			break
		}
		e.numbers.plain(text, digits, decimals, c.Kinds != nil, lineOf(lines, row))
	}
	e.seen += int64(row - first)
	return row
}

func trimBlanks(text []byte) []byte {
	for len(text) > 0 && text[0] == ' ' {
		text = text[1:]
	}
	for len(text) > 0 && text[len(text)-1] == ' ' {
		text = text[:len(text)-1]
	}
	return text
}

func (e *Evidence) begin(c *Column) {
	e.begun = true
	e.name = c.Name
	e.json = c.Kinds != nil
	e.all = asAny
	e.inPath = c.inPath
	if !c.Untyped {
		e.typed = c.Type
	}
	if c.Form != nil {
		e.form = *c.Form
	}
	e.form = *e.form.of(c.Name)
	_, e.days.zones, e.days.seasonal = zoneInName(c.Name)
	e.days.named = namesDays(c.Name)
	e.watchStrays()
}

// wanted returns the families that are still looked for.
func (e *Evidence) wanted() family {
	if e.typed.Kind != schema.KindNull {
		return e.use.reads
	}
	return e.all | e.watched() | e.mixes[0].among | e.mixes[1].among
}

// watched returns the families that the column may be read as, whatever its type is. Where nobody has said its use, that is a
// SET: numbers and dates show themselves.
func (e *Evidence) watched() family {
	if u := &e.use; u.reads == 0 && !u.Declared && !u.Inferred || e.form.declared.types != "" {
		return asSet | u.reads
	}
	return e.use.reads
}

// cell observes one cell, and returns the wanted families that it belongs to. It does not retain text.
func (e *Evidence) cell(text string, kind CellKind) family {
	if (text[0]-'1' > 8 || e.form.nulls != "") && (typing.MeansNoValue(text) && !e.isWordOfPath(text) || e.form.IsNull(text)) {
		e.noteNull(text)
		return 0
	}
	is := e.families(text, kind, e.wanted())
	isString := e.json && kind == CellText && (is&asDate == 0 || !yearFirst(text))
	e.quoted = e.quoted || isString
	if e.use.GivesType {
		shown := is
		if isString {
			shown = 0
		}
		e.mixes[0].cell(text, shown, e.line)
		e.mixes[1].cell(text, shown, e.line)
	}
	if e.all != 0 && e.all&is == 0 && e.seen > 0 {
		e.odd.keep(text, e.line)
	}
	e.all &= is
	e.seen++
	return is
}

// families says which of some families a cell is of.
func (e *Evidence) families(text string, kind CellKind, wanted family) (is family) {
	switch kind {
	case CellBool:
		wanted &= asBool
	case CellNumber:
		wanted &^= asSet
	case CellSet:
		return asSet
	case CellJSON, CellObjects:
		return 0
	}
	if wanted&asNumber != 0 && e.number(text, kind) {
		is |= asNumber
	}
	if wanted&asDate != 0 && e.days.cell(e, text) {
		is |= asDate
	}
	if wanted&asBool != 0 && e.truth.cell(text) {
		is |= asBool
	}
	if wanted&asSet != 0 && e.sets.cell(text, e.watched()&asSet != 0, e.use.Declared, e.line) {
		is |= asSet
	}
	return is
}

// cellFraction is the kind of a workbook's number with decimals. No column has it among its Kinds.
const cellFraction = ^CellKind(0)

// number observes a cell and says whether it is a number.
func (e *Evidence) number(text string, kind CellKind) bool {
	if kind == cellFraction {
		return e.numbers.fraction(text, e.line)
	}
	return e.numbers.cell(text, kind == CellNumber, e.line)
}

func (e *Evidence) noteNull(word string) {
	if i, known := slices.BinarySearch(e.nulls, word); !known && i < schema.MaxNullWords {
		e.nulls = slices.Insert(e.nulls, i, strings.Clone(word))
		e.nulls = e.nulls[:min(len(e.nulls), schema.MaxNullWords)]
	}
}
