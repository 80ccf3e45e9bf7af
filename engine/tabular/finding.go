package tabular

import (
	"cmp"
	"fmt"
	"math/bits"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// Finding is the result of inference for a column. The decimal mark, date order and set separator each come from the first
// source that shows them: the option, the column's cells, the file's other columns, or earlier files. If none does, there is a
// Doubt.
type Finding struct {
	Name   string
	Type   schema.Type // the narrowest that loses nothing of what the cells say; of no kind if no cell holds a value, with a Reason if some hold words for none
	Reason string      // for people: why it is a TEXT although it looks like another type, or how its cells are read
	Form   *Form       // how the cells are written

	evidence          *Evidence
	number, date, set *Doubt
	notes             string // each ends in a byte of 0; a list would keep findings from being compared
	currencies        string // the note on a mix of them
	serial            *Doubt
	daysOrNumbers     bool   // date asks whether the numbers in a column of dates are days
	guessed           bool   // Form.Mark is what programs mean, which no cell shows
	keepsDecimals     bool   // numbers such as 1.250 are read as written, with decimals, and nothing speaks for thousands
	reliesOnForm      family // some cell has its value by the form alone
}

// Doubt is a question to the person who loads a file: a column whose cells can be read in two ways.
type Doubt struct {
	Column string
	Line   int64 // of the first such cell
	Value  string
	Says   string // `may be 1 February or 2 January`
	Write  string // the options that answer it: `dates = 'DD/MM/YYYY' or dates = 'MM/DD/YYYY'`
}

// What a Doubt says of a number and of a date.
const (
	mayHaveEitherMark  = "may have decimals or thousands behind its mark"
	mayHaveEitherOrder = "may have its day or its month first"
)

// Error returns the question in one line.
func (d *Doubt) Error() string {
	return fmt.Sprintf("column %s, line %d: %q %s", d.Column, d.Line, d.Value, d.Says)
}

func (e *Evidence) doubt(at exampleCell, says, write string) *Doubt {
	return &Doubt{Column: e.name, Line: at.line, Value: at.text, Says: says, Write: write}
}

// Doubt returns what must be asked before the column is read as a type; nil if nothing must.
func (f *Finding) Doubt(t schema.Type) *Doubt {
	switch familyOf(t) {
	case asNumber:
		return cmp.Or(f.number, f.serial)
	case asDate:
		return f.date
	case asSet:
		return f.set
	}
	return nil
}

// fileConventions are the forms that the columns of a file show.
type fileConventions struct {
	marks     scalar.Mark
	orders    calendar.Order
	delimiter byte // between its fields
}

// Finding returns what the cells so far show.
func (e *Evidence) Finding() Finding { return e.findingIn(fileConventions{}) }

func (e *Evidence) findingIn(file fileConventions) Finding {
	form := e.form
	form.decided = true
	form.inferred = e.use.Inferred
	form.faithful = e.use.Faithful
	f := Finding{Name: e.name, Form: &form, evidence: e}
	f.decideMark(file)
	f.decideOrder(file)
	f.decideSeparator()
	f.decideSerial()
	// The type depends on the mark and the order, and the null words depend on the type.
	f.Type, f.Reason = f.infer()
	f.decideNulls()
	f.decideCentury()
	f.noteCurrencies()
	form.fractions = e.numbers.decimals[0] > 0 && e.numbers.fractions
	return f
}

// one finds the first non-empty set. It returns its only member, or 0 if it has several, and its index.
func one[T scalar.Mark | calendar.Order](sets ...T) (form T, from int) {
	for i, set := range sets {
		if set != 0 && set&(set-1) == 0 {
			return set, i
		} else if set != 0 {
			return 0, i
		}
	}
	return 0, len(sets)
}

// The sources of a form, in the order in which they count.
const (
	fromOption = iota
	fromCells
	fromFile
	fromBefore
	fromNowhere
)

func (f *Finding) decideMark(file fileConventions) {
	e, n := f.evidence, &f.evidence.numbers
	if e.hasPointOfPath() {
		f.Form.Mark = scalar.Point
		f.guessed = true
		return
	}
	own := n.marks
	if e.form.Canonical && own != scalar.Comma && n.opened == scalar.Point {
		own = scalar.Point
	}
	mark, from := one(e.form.Mark, own, file.marks, marksOf(e.use.Known.Marks))
	if n.open.text == "" {
		if from <= fromCells {
			f.Form.Mark = mark
		}
		return
	}
	if from >= fromBefore {
		mark, from = f.markOfSource(mark, file)
	}
	f.Form.Mark = mark
	switch {
	case mark == 0:
		f.number = e.doubt(n.open, mayHaveEitherMark, "decimal = '.' or decimal = ','")
		return
	case from == fromBefore:
		f.note("%q was read with decimal = '%s', as earlier rows were", n.open.text, e.use.Known.Marks)
	}
	f.reliesOnForm |= asNumber
	followsType := from == fromNowhere && marksOf(e.use.Known.Marks)&scalar.Comma == 0
	f.keepsDecimals = n.opened == mark && (from <= fromFile || followsType)
}

// markOfSource chooses the decimal mark when neither the column nor its file shows one. The remembered mark may come from
// another source, so it is ignored if it gives the less likely reading.
func (f *Finding) markOfSource(known scalar.Mark, file fileConventions) (mark scalar.Mark, from int) {
	e := f.evidence
	byProgram := file.delimiter == ',' || e.json || e.typed.Kind == schema.KindText
	switch decimals := e.numbers.opened == known; {
	case e.use.fine && !e.use.New && byProgram && e.numbers.opened == scalar.Point: // as Muster writes such a type
		f.guessed = true
		return scalar.Point, fromNowhere
	case e.use.fine && !decimals, !e.use.fine && decimals && (known == scalar.Comma) != (file.delimiter == ';'):
		return 0, fromNowhere
	}
	return known, fromBefore
}

func (f *Finding) decideOrder(file fileConventions) {
	e, d := f.evidence, &f.evidence.days
	order, from := one(e.form.Order, d.orders, file.orders, ordersOf(e.use.Known.OrdersOf(d.joint)))
	if from <= fromCells || d.open.text != "" {
		f.Form.Order = order
	}
	switch {
	case d.open.text == "":
		return
	case order == 0:
		f.date = e.doubt(d.open, mayHaveEitherOrder,
			fmt.Sprintf("dates = '%s' or dates = '%s'", d.pattern(calendar.DayFirst, "YYYY"), d.pattern(calendar.MonthFirst, "YYYY")))
		return
	case from == fromBefore:
		f.note("%q was read with dates = '%s', as earlier rows were", d.open.text, d.pattern(order, "YYYY"))
	}
	f.reliesOnForm |= asDate
}

// decideSerial asks about numbers that may be a spreadsheet's days before they make a TEXT of an inferred DATE or TIMESTAMP.
func (f *Finding) decideSerial() {
	e, d := f.evidence, &f.evidence.days
	readsDays := e.use.Inferred && e.use.typed&asDate != 0
	if !readsDays || d.serial.text == "" || d.others || !e.isPlainText() || e.form.Dates != nil {
		return
	}
	f.daysOrNumbers = true
	f.date = d.askSerial(e, "ALTER the type that it goes to first")
}

func (f *Finding) decideSeparator() {
	e := f.evidence
	if e.form.Sets != 0 {
		return
	}
	known := byte(0)
	if s := e.use.Known.Separators; s == "w" {
		known = wholeCell
	} else if len(s) == 1 && e.use.Known.Orders == "" {
		known = s[0]
	}
	f.Form.Sets = e.sets.separator(known)
	if f.Form.Sets == 0 {
		f.set = e.sets.doubt(e)
	} else {
		f.reliesOnForm |= asSet
	}
}

// decideCentury keeps days of birth in the past, and tells of other short years that lie ahead.
func (f *Finding) decideCentury() {
	e, d := f.evidence, &f.evidence.days
	switch {
	case namesBirth(e.name) || e.use.birth:
		f.Form.latest = e.now
	case d.future > 0 && e.use.reads&asDate != 0:
		f.note("%d of the dates, such as %q in line %d, have a year of two digits that was put into the future: 00 to 49 are 2000 to 2049", d.future, d.ahead.text, d.ahead.line)
	}
}

// Notes returns what an answer should say of how the cells were read.
func (f *Finding) Notes() []string { return TextsOf(f.Notices()) }

// Notices is Notes with their topics, and with the forms that no option has given.
func (f *Finding) Notices() []Notice {
	notices := TopicFormats.Notices(strings.FieldsFunc(f.notes, func(r rune) bool { return r == 0 })...)
	if f.currencies != "" {
		notices = append(notices, Notice{Topic: TopicCurrencies, Text: f.currencies})
	}
	if f.reliesOnForm == 0 {
		return notices
	}
	e := f.evidence
	guessed := func(doubt *Doubt, option, value string) {
		remedy := fmt.Sprintf("WITH (%s = '%s')", option, value)
		notices = append(notices, Notice{Topic: TopicFormats, Text: doubt.Error(), Remedies: []string{remedy}, Silent: true})
	}
	read := f.reliesOnForm & e.use.reads
	if read&asNumber != 0 && e.form.Mark == 0 && !e.form.Canonical && !f.keepsDecimals {
		guessed(e.doubt(e.numbers.open, mayHaveEitherMark, ""), "decimal", markLetters[f.Form.Mark])
	}
	if read&asDate != 0 && e.form.Dates == nil {
		year := "YYYY"
		if e.days.shortYears {
			year = "YY"
		}
		guessed(e.doubt(e.days.open, mayHaveEitherOrder, ""), "dates", e.days.pattern(f.Form.Order, year))
	}
	if doubt := e.sets.doubt(e); read&asSet != 0 && doubt != nil {
		spelt := map[byte]string{wholeCell: "whole", '\n': `\n`}
		guessed(doubt, "sets", cmp.Or(spelt[f.Form.Sets], string(f.Form.Sets)))
	}
	return notices
}

func (f *Finding) note(format string, args ...any) {
	if f.evidence.use.reads != 0 {
		f.notes += "column " + f.Name + ": " + fmt.Sprintf(format, args...) + "\x00"
	}
}

var textType = schema.Type{Kind: schema.KindText}

// infer returns the type that a new name gets for the column.
func (f *Finding) infer() (t schema.Type, reason string) {
	e := f.evidence
	switch {
	case e.typed.Kind != schema.KindNull:
		return e.typed, ""
	case e.arrays, e.seen == 0 && slices.Equal(e.nulls, []string{emptyArray}):
		return schema.Type{Kind: schema.KindSet}, ""
	case e.seen == 0 && len(e.nulls) == 0 && e.passed:
		return t, "only in rows that are rejected"
	case e.seen == 0 && len(e.nulls) == 0:
		return t, ""
	case e.seen == 0 && !slices.ContainsFunc(e.nulls, mayBeValue):
		return t, "only " + strings.Join(e.nulls, ", ")
	case e.objects:
		return textType, fmt.Sprintf("arrays of objects, kept as JSON; each = '%s' makes a row of each object", e.name)
	case e.seen == 0 || e.quoted:
		return textType, ""
	case e.all&asDate != 0 && !e.days.counted:
		return f.inferDates()
	case e.all&asNumber != 0:
		return f.inferNumbers()
	case e.all&asBool != 0 && (e.truth.plain() || e.truth.paired()):
		return schema.Type{Kind: schema.KindBool}, ""
	case e.all&asBool != 0 && bits.OnesCount32(e.truth.seen) > 1:
		return textType, "its words for true and false are not one pair"
	case e.all&asSet != 0 && (e.sets.json || e.sets.several || hasWord(e.name, setWords)):
		return schema.Type{Kind: schema.KindSet}, ""
	case e.numbers.phone.text != "":
		return textType, "telephone numbers"
	case e.odd.text != "":
		return textType, fmt.Sprintf("%q in line %d", e.odd.text, e.odd.line)
	}
	return textType, ""
}

func (f *Finding) inferNumbers() (t schema.Type, reason string) {
	e, n := f.evidence, &f.evidence.numbers
	switch why := n.whyText(n.whole(f.Form.Mark)); {
	case why != "":
		return textType, why
	case e.inPath && f.number != nil: // no program groups the digits of a path
		return textType, ""
	case n.marks == scalar.AnyMark || e.form.Mark != 0 && n.marks&^f.Form.Mark != 0:
		return textType, "the numbers have a decimal point and a decimal comma"
	case n.twin.text != "" && !n.negative && n.unit == "" && n.decimals[0] == 2 && !hasWord(e.name, moneyWords):
		return textType, fmt.Sprintf("%s and %[1]s0 would be one number", n.twin.text)
	}
	if e.use.reads == 0 || e.use.New {
		f.serial = e.days.serialDoubt(e)
	}
	if n.unit != "" {
		reason = "in " + n.unit
	}
	if f.Form.Mark == scalar.Comma {
		reason = joined(reason, "decimal comma")
	}
	return n.typeBy(f.Form), reason
}

func (f *Finding) inferDates() (t schema.Type, reason string) {
	d := &f.evidence.days
	switch {
	case d.orders == calendar.DayFirst|calendar.MonthFirst:
		return textType, "some dates have their day first and some their month"
	case d.unsettled(f.Form.Order):
		return textType, fmt.Sprintf("%q may be a date; if it is, say dates = '%s' or as it is written", d.vague.text, d.pattern(calendar.DayFirst, "YY"))
	case f.Form.Order == 0 || d.joint == 0 || f.Form.Dates != nil:
	case d.shortYears:
		reason = d.pattern(f.Form.Order, "YY")
	default:
		reason = d.pattern(f.Form.Order, "YYYY")
	}
	return f.dateType(), reason
}

func (f *Finding) dateType() schema.Type {
	if f.evidence.days.clock {
		return schema.Type{Kind: schema.KindTimestamp}
	}
	return schema.Type{Kind: schema.KindDate}
}

func joined(a, b string) string {
	if a == "" {
		return b
	}
	return a + ", " + b
}

// Beside returns the type that holds the column's cells and the values of a type that is stored already.
func (f *Finding) Beside(have schema.Type) schema.Type {
	e, family := f.evidence, familyOf(have)
	switch {
	case e.arrays:
		return schema.Widen(have, schema.Type{Kind: schema.KindSet})
	case e.typed.Kind != schema.KindNull && e.typed != textType:
		return schema.Widen(have, e.typed)
	case family == 0, family == asSet, family == asDate && f.daysOrNumbers:
		return have
	case e.all&family == 0, family == asNumber && e.numbers.whyText(have.Kind == schema.KindInt && e.numbers.whole(f.Form.Mark)) != "":
		return textType
	case family == asNumber:
		return schema.Widen(have, e.numbers.typeBy(f.Form))
	case family == asDate:
		return schema.Widen(have, f.dateType())
	}
	return have
}

// Shown returns what there is to remember of the column, once it is read as a type.
func (f *Finding) Shown(t schema.Type) (shown schema.Form) {
	e := f.evidence
	switch familyOf(t) {
	case 0:
		return shown
	case asNumber:
		shown.Currencies = e.numbers.currencies.lines()
		if n := &e.numbers; !f.guessed && !e.form.Canonical && (n.marks != 0 || n.open.text != "") {
			shown.Marks = markLetters[n.marks|f.Form.Mark]
		}
	case asDate:
		if e.days.joint != '.' { // dates with points have their day first everywhere, and so say nothing of others
			shown.Orders = orderLetters[(e.days.orders|f.Form.Order)&^calendar.YearFirst]
		}
		if shown.Orders != "" {
			shown.Separators = string(e.days.joint)
		}
	case asSet:
		if by := f.Form.Sets; by == wholeCell {
			shown.Separators = "w"
		} else if by != 0 {
			shown.Separators = string(by)
		}
	case asBool:
		if e.truth.paired() {
			shown.Words = e.truth.words
		}
	}
	for word := range f.Form.nulls.all() {
		if !strings.ContainsAny(word, "0123456789") || typing.MeansNoValue(word) { // -1 may be a value in the next file
			shown.Nulls += word + "\n"
		}
	}
	return schema.Form{}.With(shown)
}

// The forms as schema.Form writes them.
var (
	markLetters  = map[scalar.Mark]string{scalar.Point: ".", scalar.Comma: ",", scalar.AnyMark: ",."}
	orderLetters = map[calendar.Order]string{calendar.DayFirst: "d", calendar.MonthFirst: "m", calendar.DayFirst | calendar.MonthFirst: "dm"}
)

func marksOf(letters string) scalar.Mark     { return keyOf(markLetters, letters) }
func ordersOf(letters string) calendar.Order { return keyOf(orderLetters, letters) }

func keyOf[K comparable](m map[K]string, value string) (none K) {
	for k, v := range m {
		if v == value {
			return k
		}
	}
	return none
}

// Contradicts returns a Doubt if later rows show that an earlier finding misread some cells, and otherwise nil.
func (f *Finding) Contradicts(before *Finding) *Doubt {
	e, reliesOnForm := f.evidence, before.reliesOnForm&f.evidence.use.reads
	const says = " than the rows behind it show"
	switch {
	case reliesOnForm&asNumber != 0 && f.Form.Mark != before.Form.Mark:
		return e.doubt(e.numbers.open, "was read with another decimal mark"+says, "decimal = '.' or decimal = ','")
	case reliesOnForm&asDate != 0 && f.Form.Order != before.Form.Order:
		return e.doubt(e.days.open, "was read with another order of day and month"+says, "dates = 'DD/MM/YYYY' or dates = 'MM/DD/YYYY'")
	case reliesOnForm&asSet != 0 && f.Form.Sets != before.Form.Sets:
		return e.sets.doubt(e)
	}
	return nil
}
