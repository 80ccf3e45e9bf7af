package tabular

import (
	"bytes"
	"strings"
	"unsafe"

	"github.com/musterdb/muster/engine/exact"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// Evidence collects what the cells of one column are, over any number of batches, of CSV texts and of JSON cells. What no
// cell may be any more is not looked at again: a column of names costs nothing after its first row. Of columns that have
// a type it has nothing to tell but the type.
type Evidence struct {
	name  string
	form  Form        // that the dialect gives
	typed schema.Type // of a file that has types
	json  bool
	known bool    // the type to read is known, so a text of JSON says as much as a field of a CSV
	may   reading // that every cell so far allows
	seen  int64   // cells that hold a value
	line  int64   // of the cell that is being read

	digits   [2]int // in front of the mark, by reading with a decimal point and a comma
	decimals [2]int // behind it; -1: none was written
	inexact  bool   // a number that only FLOAT holds
	marked   cell1  // the first number that has another value by the other mark
	unit     string // of the numbers
	clock    bool   // some date has a time of day
	unclear  cell1  // the first date that is another day by another order
	joint    byte   // the separator of the dates
	words    uint16 // that stand for true and false, a bit for each

	why  reason
	last cell1 // the cell for which it is a text

	sets setEvidence
	days dayEvidence
}

// cell1 is one cell, kept for a message.
type cell1 struct {
	line int64
	text string
}

// keep copies a cell for a message, as far as a line of it goes.
func keep(text string, line int64) cell1 {
	return cell1{line, strings.ToValidUTF8(strings.Clone(text[:min(len(text), 60)]), "")}
}

// reading is a set of ways to read a cell.
type reading uint16

const (
	asBool reading = 1 << iota
	asWord         // yes or no, and their like
	asPoint
	asComma
	asYearFirst
	asDayFirst
	asMonthFirst
	asArray

	asNumber = asPoint | asComma
	asDate   = asYearFirst | asDayFirst | asMonthFirst
	asAny    = 1<<8 - 1
)

// reason is why a column is a TEXT although its cells look like something else.
type reason uint8

const (
	whyNot reason = iota
	whyZeros
	whyPhone
	whyLong
	whyMixed
	whyUnits
	whyShortYear
)

// longest is the number of digits that an inferred INT has at most: longer ones are ids, which spreadsheets and JSON
// readers would round.
const longest = 15

// Add takes in the cells of a column of a batch.
func (e *Evidence) Add(b *Batch, c *Column) { e.add(c, b.Rows, b.Line) }

// add takes in the first rows cells of a column; lines may be nil.
func (e *Evidence) add(c *Column, rows int, lines []int64) {
	if e.name == "" {
		e.begin(c)
	}
	if !c.Untyped {
		e.typed = c.Type
		return
	}
	e.json = e.json || c.Kinds != nil
	for i := 0; i < rows && (e.may != 0 || !e.json && e.sets.open()); i++ {
		if c.Null(i) {
			continue
		}
		text := bytes.Trim(c.Texts.At(i), " ")
		if len(text) == 0 {
			continue
		}
		e.seen++
		if e.line = int64(i + 1); lines != nil {
			e.line = lines[i]
		}
		kind := CellText
		if c.Kinds != nil {
			kind = c.Kinds[i]
		}
		cell := unsafe.String(&text[0], len(text))
		if !e.json && e.sets.open() {
			e.sets.cell(cell, e.line)
		}
		if e.may != 0 {
			e.cell(cell, kind)
		}
	}
}

func (e *Evidence) begin(c *Column) {
	e.name, e.may, e.decimals = c.Name, asAny, [2]int{-1, -1}
	if c.Form != nil {
		e.form = *c.Form
	}
	e.may = e.form.restrict(e.may)
	e.days.named = namesDays(c.Name)
}

// restrict takes away the readings that a form rules out.
func (f *Form) restrict(may reading) reading {
	switch f.Mark {
	case scalar.Point:
		may &^= asComma
	case scalar.Comma:
		may &^= asPoint
	}
	switch f.Order {
	case calendar.DayFirst:
		may &^= asMonthFirst
	case calendar.MonthFirst:
		may &^= asDayFirst
	}
	return may
}

// cell takes in one cell. It keeps nothing of text but copies.
func (e *Evidence) cell(text string, kind CellKind) {
	var may reading
	switch {
	case !e.json, e.known && kind == CellText:
		may = e.text(text)
	case kind == CellBool:
		may = asBool
	case kind == CellNumber:
		may = e.jsonNumber(text)
	case kind == CellSet:
		may = asArray
	case kind == CellText:
		may = e.date(text) & asYearFirst
	}
	if e.may &= may; e.may == 0 {
		e.last = keep(text, e.line)
		if e.why == whyNot && e.seen > 1 {
			e.why = whyMixed
		}
	}
}

// text says how a field of a CSV can be read.
func (e *Evidence) text(s string) reading {
	if e.days.named && e.days.number(e, s) {
		return asDate
	}
	if n, ok := wholeNumber(s); ok && e.may&asNumber != 0 {
		e.digits[0], e.digits[1] = max(e.digits[0], n), max(e.digits[1], n)
		if n > longest {
			e.why = whyLong
			return 0
		}
		return asNumber
	}
	if e.may == asPoint && e.unit == "" && e.plainDecimal(s) {
		return asPoint
	}
	switch c := s[0]; {
	case c == '[':
		return e.set(s)
	case e.may&(asBool|asWord) != 0 && len(s) <= 5:
		if may := e.truth(s); may != 0 {
			return may
		}
	}
	var may reading
	if e.may&asNumber != 0 {
		if may = e.number(s); e.why != whyNot {
			return 0
		}
	}
	if e.may&asDate != 0 {
		may |= e.date(s)
	}
	return may
}

// wholeNumber counts the digits of the plainest numbers: digits that begin with no zero, with a minus or none.
func wholeNumber(s string) (digits int, ok bool) {
	if s[0] == '-' {
		s = s[1:]
	}
	if s == "" || s[0] == '0' && len(s) > 1 {
		return 0, false
	}
	for i := 0; i < len(s); i++ {
		if s[i]-'0' > 9 {
			return 0, false
		}
	}
	return len(s), true
}

// plainDecimal takes in a number such as -12.50 as number does, only faster, and is false of any other text. Every cell of a
// column with an inferred DECIMAL comes here, not those of the survey alone.
func (e *Evidence) plainDecimal(s string) bool {
	point := strings.IndexByte(s, '.')
	if point <= 0 {
		return false
	}
	fraction := s[point+1:]
	digits, ok := wholeNumber(s[:point])
	if !ok || digits > longest || fraction == "" || len(fraction) > longest {
		return false
	}
	for i := range len(fraction) {
		if fraction[i]-'0' > 9 {
			return false
		}
	}
	if fraction == "0" { // 12.0 is how some programs write 12
		fraction = ""
	}
	e.digits[0], e.decimals[0] = max(e.digits[0], digits), max(e.decimals[0], len(fraction))
	return true
}

// number says by which marks a text is a number. Where it is one whose spelling says more than its value, why says what.
func (e *Evidence) number(s string) reading {
	s = narrow(s)
	w, ok := scalar.TakeApart(s)
	if !ok {
		if looksLikePhone(s) {
			e.why = whyPhone
		}
		return 0
	}
	switch {
	case w.Zeros:
		e.why = whyZeros
	case w.Plus, w.Grouped && w.Decimals == [2]int{}:
		e.why = whyPhone
	case w.Digits > longest && w.Decimals == [2]int{}:
		e.why = whyLong
	case w.Unit != e.unit && e.seen > 1 && w.Unit != "" && e.unit != "", (w.Unit == "%") != (e.unit == "%") && e.seen > 1:
		e.why = whyUnits
	}
	if e.why != whyNot {
		return 0
	}
	if w.Unit != "" && e.unit == "" {
		e.unit = string([]byte(w.Unit))
	}
	var may reading
	for i, m := range []scalar.Mark{scalar.Point, scalar.Comma} {
		if w.Marks&m == 0 {
			continue
		}
		if may |= asPoint << i; w.Exponent != "" {
			continue
		}
		e.digits[i] = max(e.digits[i], w.Digits)
		e.decimals[i] = max(e.decimals[i], w.Decimals[i])
	}
	if w.Marks == scalar.AnyMark && w.Marked() && e.marked.line == 0 {
		e.marked = keep(s, e.line)
	}
	if w.Exponent != "" {
		e.exponent(&w)
	}
	return may
}

// exponent takes in a number such as 1.5e3, of whose decimals only its value tells how many it needs.
func (e *Evidence) exponent(w *scalar.Written) {
	x, err := w.Number(w.Marks & -w.Marks)
	if err != nil {
		e.inexact = true
		return
	}
	for d := uint8(0); d <= inferredScale; d++ {
		if _, fits := x.Fits(d); fits {
			e.decimals[0], e.decimals[1] = max(e.decimals[0], int(d)), max(e.decimals[1], int(d))
			return
		}
	}
	e.inexact = true
}

// looksLikePhone says whether a text is of digits with what stands between those of telephone numbers.
func looksLikePhone(s string) bool {
	digits := 0
	for i := 0; i < len(s); i++ {
		switch c := s[i]; {
		case c-'0' <= 9:
			digits++
		case c != ' ' && c != '-' && c != '(' && c != ')' && c != '/' && c != '.' && (c != '+' || i > 0):
			return false
		}
	}
	_, date := calendar.Spell(s)
	return digits >= 6 && !date
}

// date says by which orders a text is a date.
func (e *Evidence) date(s string) reading {
	if len(s) < 6 || len(s) > 40 {
		return 0
	}
	if e.form.Dates != nil {
		if _, p, err := e.form.Dates.Parse(s, calendar.UTC); err == nil {
			e.clock = e.clock || p > calendar.ToDay
			return asDate
		}
	}
	how, ok := calendar.Spell(s)
	if !ok || how.Compact || e.form.Dates != nil && how.Orders&calendar.YearFirst == 0 {
		return 0
	}
	if how.ShortYear && how.Separator != '/' && how.Separator != 0 && e.days.short.line == 0 {
		e.days.short = keep(s, e.line)
	}
	if how.Differ && e.unclear.line == 0 {
		e.unclear = keep(s, e.line)
	}
	if how.Separator != 0 && how.Orders&calendar.YearFirst == 0 {
		e.joint = how.Separator
	}
	e.clock = e.clock || how.Precision > calendar.ToDay
	return reading(how.Orders) * asYearFirst
}

// set says whether a text is an array.
func (e *Evidence) set(s string) reading {
	if s[len(s)-1] == ']' && readArray(s, func(string) {}) {
		return asArray
	}
	return 0
}

// pairs are the words that stand for true and false beside these themselves.
var pairs = [...][2]string{{"yes", "no"}, {"y", "n"}, {"on", "off"}, {"t", "f"}}

// truth says whether a word stands for true or false. A column is read by one pair of words.
func (e *Evidence) truth(s string) reading {
	if equalFold(s, "true") || equalFold(s, "false") {
		return asBool
	}
	for i, pair := range pairs {
		for j, word := range pair {
			if equalFold(s, word) {
				if e.words |= 1 << (2*i + j); e.words&^(3<<(2*i)) != 0 {
					return 0
				}
				return asWord
			}
		}
	}
	return 0
}

// equalFold compares with a word in small letters.
func equalFold(s, word string) bool {
	if len(s) != len(word) {
		return false
	}
	for i := 0; i < len(s); i++ {
		if s[i]|0x20 != word[i] {
			return false
		}
	}
	return true
}

// jsonNumber takes in a JSON number, whose mark is the point and whose zeros say nothing.
func (e *Evidence) jsonNumber(text string) reading {
	if n, ok := wholeNumber(text); ok && n < 19 {
		e.digits[0] = max(e.digits[0], n)
		return asPoint
	}
	x, err := exact.Parse(text)
	if err != nil {
		e.inexact = true
		return asPoint
	}
	if _, whole := x.Fits(0); whole && x.Scale() == 0 {
		e.digits[0] = max(e.digits[0], 18)
		return asPoint
	}
	e.decimals[0] = max(e.decimals[0], inferredScale)
	if _, fits := x.Fits(inferredScale); !fits {
		e.inexact = true
	}
	return asPoint
}
