package tabular

import (
	"fmt"
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

// markLetters are the decimal marks as options and schema.Form write them.
var markLetters = map[scalar.Mark]string{scalar.Point: ".", scalar.Comma: ",", scalar.AnyMark: ",."}

func marksOf(letters string) scalar.Mark {
	for marks, written := range markLetters {
		if written == letters {
			return marks
		}
	}
	return 0
}

// decideNumbers decides how the column's numbers are read, or what must be asked first.
func (f *Finding) decideNumbers(delimiter byte) {
	f.decideLists()
	f.decideMark(delimiter)
	f.decideZeros()
	f.decidePercent()
	f.decideCurrencies()
	if have := f.evidence.use.Keeps; have.Numeric() {
		for _, lost := range f.lossesBeside(have) {
			f.Form.numbers.refused |= lost.spelling
		}
	}
}

// decideLists asks before commas alone make a new column a number, or give an inferred INT decimals: 3,1 and 3,10 may be lists of ids.
func (f *Finding) decideLists() {
	e, n := f.evidence, &f.evidence.numbers
	mayBeLists := n.list.text != "" && !n.noLists && e.all&asNumber != 0 && len(n.losses(true)) == 0
	takesAnyType := e.use.Inferred && !e.use.Computed && !e.inPath && (e.use.New || !e.use.fractional)
	if !mayBeLists || !takesAnyType || e.form.Mark != 0 || e.use.Known.Marks != "" {
		return
	}
	var answers []Answer
	for _, mark := range []scalar.Mark{scalar.Comma, scalar.Point} {
		if n.marks&^mark == 0 {
			answers = append(answers, markAnswer(mark))
		}
	}
	answers = append(answers,
		Answer{Name: "set", Meaning: "the cells are lists of values", Option: optionSets, Value: ",", Type: schema.Type{Kind: schema.KindSet}},
		textAnswer)
	f.Form.numbers.lists = e.doubt(QuestionNumberOrList, asNumber, n.list, "may be a number or a list", answers...)
	f.ask(f.Form.numbers.lists)
}

var textAnswer = Answer{Name: "text", Meaning: "the cells are texts, to be kept as they are written", Type: textType}

func markAnswer(mark scalar.Mark) Answer {
	if mark == scalar.Comma {
		return Answer{Name: "comma", Meaning: "the numbers are written like 1.234,5", Option: optionDecimal, Value: ","}
	}
	return Answer{Name: "point", Meaning: "the numbers are written like 1,234.5", Option: optionDecimal, Value: "."}
}

func (e *Evidence) markDoubt() *Doubt {
	return e.doubt(QuestionDecimalMark, asNumber, e.numbers.open, "may have decimals or thousands behind its mark", markAnswer(scalar.Point), markAnswer(scalar.Comma))
}

// onlyMark returns the mark of a set that has just one, and otherwise 0.
func onlyMark(marks scalar.Mark) scalar.Mark {
	if marks == scalar.AnyMark {
		return 0
	}
	return marks
}

func (f *Finding) decideMark(delimiter byte) {
	e, n := f.evidence, &f.evidence.numbers
	if e.hasPointOfPath() {
		f.Form.Mark = scalar.Point
		f.guessed = true
		return
	}
	shown := n.marks
	switch {
	case e.form.Mark != 0:
		shown = e.form.Mark
	case e.form.Canonical && shown != scalar.Comma && n.opened == scalar.Point:
		shown = scalar.Point
	}
	f.Form.Mark = onlyMark(shown)
	if n.open.text == "" {
		return
	}
	if n.marks == 0 && e.form.Mark != 0 {
		f.answer(optionDecimal, markLetters[e.form.Mark])
	}
	if shown == 0 {
		f.Form.Mark = f.markOfTarget(delimiter)
	}
	if f.Form.Mark == 0 {
		f.ask(e.markDoubt())
		return
	}
	f.reliesOnForm |= asNumber
}

// markOfTarget chooses the decimal mark by the target's type and history, or returns 0. The remembered mark may come from another
// source, so it is ignored if it gives the less likely reading.
func (f *Finding) markOfTarget(delimiter byte) scalar.Mark {
	e := f.evidence
	known := onlyMark(marksOf(e.use.Known.Marks))
	byProgram := delimiter == ',' || e.json || e.typed.Kind == schema.KindText
	decimals := e.numbers.opened == known
	switch {
	case known != 0 && e.use.Known.Answer(optionDecimal) == markLetters[known]: // somebody was asked, and is not asked again
	case e.use.fine && !e.use.New && byProgram && e.numbers.opened == scalar.Point: // as Muster writes such a type
		f.guessed = true
		return scalar.Point
	case known == 0, e.use.fine && !decimals, !e.use.fine && decimals && (known == scalar.Comma) != (delimiter == ';'):
		return 0
	}
	f.noteRemembered(e.numbers.open.text, optionDecimal, e.use.Known.Marks)
	return known
}

// decideZeros asks before a declared number drops the leading zeros of what may be a postcode.
func (f *Finding) decideZeros() {
	e, n := f.evidence, &f.evidence.numbers
	if n.padded.text == "" || !e.use.DeclaredNumber {
		return
	}
	if f.answer(optionZeros, e.form.declared.zeros) == zerosArePadding {
		return
	}
	f.Form.numbers.zeros = e.doubt(QuestionLeadingZeros, asNumber, n.padded, "would lose its leading zeros",
		Answer{Name: zerosArePadding, Meaning: "the zeros only pad a number", Option: optionZeros, Value: zerosArePadding}, textAnswer)
	f.ask(f.Form.numbers.zeros)
}

// decidePercent reads 12% as 0.12. A field that exists and is filled from a column such as discount_pct may hold 12 for it, so
// that is asked.
func (f *Finding) decidePercent() {
	e, n := f.evidence, &f.evidence.numbers
	if n.percent.text == "" {
		return
	}
	scale := f.answer(optionPercent, e.form.declared.percent)
	f.Form.percentPoints = scale == percentAsPoints
	switch {
	case scale != "" || !e.use.stored || !namesPercent(e.name):
	case e.use.New:
		f.answer(optionPercent, percentAsFraction)
	default:
		f.Form.numbers.percent = e.doubt(QuestionPercentScale, asNumber, n.percent, "may be stored as a fraction of 1 or of 100",
			Answer{Name: percentAsFraction, Meaning: "12% is stored as 0.12, as a workbook has it", Option: optionPercent, Value: percentAsFraction},
			Answer{Name: percentAsPoints, Meaning: "12% is stored as 12", Option: optionPercent, Value: percentAsPoints})
		f.ask(f.Form.numbers.percent)
	}
}

// lossesBeside returns what the cells would lose in a field of a numeric type. A currency that the field has had is no code.
func (f *Finding) lossesBeside(have schema.Type) []numberLoss {
	e, n := f.evidence, &f.evidence.numbers
	return slices.DeleteFunc(n.losses(have.Kind == schema.KindInt && n.whole(f.Form.Mark)), func(lost numberLoss) bool {
		return lost.spelling == likeCode && !slices.ContainsFunc(n.currencies, func(c exampleCell) bool { return !e.knownCurrencies().has(c.text) })
	})
}

// Code names the first whole number with leading zeros, which shows that the column's digits are codes. It is empty if there is none.
func (f *Finding) Code() string {
	n := &f.evidence.numbers
	if !n.whole(f.Form.Mark) {
		return ""
	}
	return n.padded.cited("would lose its leading zeros")
}

func (f *Finding) inferNumbers() (t schema.Type, reason string) {
	e, n := f.evidence, &f.evidence.numbers
	switch losses := n.losses(n.whole(f.Form.Mark)); {
	case len(losses) > 0:
		return textType, losses[0].String()
	case e.markedDigits:
		return textType, "marked as texts for spreadsheets"
	case n.touchesLetters:
		return textType, n.code.cited(mayBeCode)
	case n.parenthesised == e.seen:
		return textType, "every number is in parentheses"
	case e.inPath && f.Asks(QuestionDecimalMark) != nil: // no program groups the digits of a path
		return textType, ""
	case n.marks == scalar.AnyMark || e.form.Mark != 0 && n.marks&^f.Form.Mark != 0:
		return textType, "the numbers have a decimal point and a decimal comma"
	case f.Asks(QuestionNumberOrList) != nil, e.use.Inferred && f.Asks(QuestionDecimalMark) != nil:
		return schema.Type{Kind: schema.KindInt}, "" // for the rows without a mark, which a batch stores meanwhile
	case n.twin.text != "" && !n.negative && n.unit == "" && n.decimals[0] == 2 && !hasWord(e.name, moneyWords):
		return textType, fmt.Sprintf("%s and %[1]s0 would be one number", n.twin.text)
	}
	if e.use.reads == 0 || e.use.New {
		f.ask(e.days.serialDoubt(e))
	}
	if n.unit != "" && len(n.currencies) < 2 {
		reason = "in " + n.unit
	}
	if f.Form.Mark == scalar.Comma {
		reason = joined(reason, "decimal comma")
	}
	return n.typeBy(f.Form), reason
}
