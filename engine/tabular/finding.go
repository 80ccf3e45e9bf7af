package tabular

import (
	"fmt"
	"math/bits"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// Finding is the result of inference for a column. Its notation comes from the first source that shows it: the option, the column's
// cells, or earlier loads into its target. If none does, there is a Doubt. Other columns never count, since one file may mix notations.
type Finding struct {
	Name   string
	Type   schema.Type // the narrowest that loses nothing of what the cells say; of no kind if no cell holds a value, with a Reason if some hold words for none
	Reason string      // for people: why it is a TEXT although it looks like another type, or how its cells are read
	Form   *Form       // how the cells are written

	evidence      *Evidence
	doubts        []*Doubt // in the order in which they are asked
	notes         []Notice
	currencies    string // the note on a mix of them
	answered      string // the lines of schema.Form.Answers that are to be remembered
	daysOrNumbers bool   // the numbers in a column of dates are days, or that is asked
	guessed       bool   // Form.Mark is what programs mean, which no cell shows
	reliesOnForm  family // some cell has its value by the form alone
}

// Finding returns what the cells so far show.
func (e *Evidence) Finding() Finding { return e.findingIn(0) }

// findingIn is Finding for a column of a CSV with a delimiter.
func (e *Evidence) findingIn(delimiter byte) Finding {
	if f, hasStrays := e.findingWithoutStrays(delimiter); hasStrays {
		return f
	}
	form := e.form
	form.decided = true
	form.inferred = e.use.Inferred
	f := Finding{Name: e.name, Form: &form, evidence: e}
	f.decideNumbers(delimiter)
	f.decideDates()
	f.decideSeparator()
	// The type depends on the mark and the order, and the null words depend on the type.
	f.Type, f.Reason = f.infer()
	f.decideNulls()
	form.fractions = e.numbers.decimals[0] > 0 && e.numbers.fractions
	return f
}

// answer returns what an option or else an earlier load has declared. It is remembered from now on.
func (f *Finding) answer(option, given string) string {
	if given == "" {
		return f.evidence.use.Known.Answer(option)
	}
	f.answered += option + "=" + given + "\n"
	return given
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
		f.ask(e.sets.doubt(e))
	} else {
		f.reliesOnForm |= asSet
	}
}

// Opposes says whether an answer about another column would misread this one, if its option were given for the whole file.
func (f *Finding) Opposes(a Answer) bool {
	e := f.evidence
	is := e.all | e.use.reads
	switch a.Option {
	case optionDecimal:
		return is&asNumber != 0 && f.Form.Mark != 0 && markLetters[f.Form.Mark] != a.Value
	case optionDates:
		if is&asDate == 0 || e.days.joint == 0 {
			return false
		}
		order := orderOfPattern(a.Value)
		return f.Form.Order&order == 0 || order == calendar.ShortYearFirst && f.Asks(QuestionDateOrder) == nil
	case optionSets:
		return e.use.reads&asSet != 0 && f.Form.Sets != 0 && setsValue(f.Form.Sets) != a.Value
	}
	return false
}

// Notices returns what an answer should say of how the cells were read.
func (f *Finding) Notices() []Notice {
	notices := slices.Clone(f.notes)
	if f.currencies != "" {
		notices = append(notices, Notice{Text: f.currencies})
	}
	return notices
}

// noteRemembered reports that a cell was read by the option that earlier loads have shown.
func (f *Finding) noteRemembered(cell, option, value string) {
	if f.evidence.use.reads != 0 {
		text := fmt.Sprintf("column %s: %q was read with %s = '%s', as earlier rows were", f.Name, cell, option, value)
		f.notes = append(f.notes, Notice{Text: text, Choices: []Choice{{option, value}}})
	}
}

var textType = schema.Type{Kind: schema.KindText}

// infer returns the type that a new name gets for the column.
func (f *Finding) infer() (t schema.Type, reason string) {
	e := f.evidence
	switch {
	case f.DeclaredType().Storable():
		return f.DeclaredType(), ""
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
	case f.DeclaredType().Storable():
		return schema.Widen(have, f.DeclaredType())
	case e.arrays:
		return schema.Widen(have, schema.Type{Kind: schema.KindSet})
	case e.typed.Kind != schema.KindNull && e.typed != textType:
		return schema.Widen(have, e.typed)
	case family == 0, family == asSet, family == asDate && f.daysOrNumbers:
		return have
	case e.all&family == 0, family == asNumber && len(f.lossesBeside(have)) > 0:
		return textType
	case family == asNumber:
		return schema.Widen(have, e.numbers.typeBy(f.Form))
	case family == asDate:
		return schema.Widen(have, f.dateType())
	}
	return have
}

// Shown returns what there is to remember of the column, once it is read as a type. A notation that is in doubt is not remembered.
func (f *Finding) Shown(t schema.Type) (shown schema.Form) {
	e := f.evidence
	shown.Answers = f.answered
	switch familyOf(t) {
	case 0:
		return schema.Form{}
	case asNumber:
		// A cell that is refused as a code would pass once its letters are remembered as a currency.
		hasCodes := e.use.Inferred && slices.ContainsFunc(f.lossesBeside(t), func(lost numberLoss) bool { return lost.spelling == likeCode })
		if f.Asks(QuestionCurrencies) == nil && !hasCodes {
			shown.Currencies = e.numbers.currencies.lines()
		}
		if n := &e.numbers; !f.guessed && !e.form.Canonical && (n.marks != 0 || n.open.text != "") && f.Asks(QuestionNumberOrList) == nil {
			shown.Marks = markLetters[n.marks|f.Form.Mark]
		}
	case asDate:
		shown.Orders = lettersOf(f.shownOrders())
		if shown.Orders != "" {
			shown.Separators = string(e.days.joint)
		}
	case asSet:
		if by := f.Form.Sets; by == wholeCell {
			shown.Separators = "w"
		} else if by != 0 && by != longSeparator {
			shown.Separators = string(by)
		}
	}
	for word := range f.Form.nulls.all() {
		if !strings.ContainsAny(word, "0123456789") || typing.MeansNoValue(word) { // -1 may be a value in the next file
			shown.Nulls += word + "\n"
		}
	}
	return schema.Form{}.With(shown)
}

// Contradicts returns a Doubt if later rows show that an earlier finding misread some cells, and otherwise nil.
func (f *Finding) Contradicts(before *Finding) *Doubt {
	e, reliesOnForm := f.evidence, before.reliesOnForm&f.evidence.use.reads
	var doubt *Doubt
	switch {
	case reliesOnForm&asNumber != 0 && f.Form.Mark != before.Form.Mark:
		doubt = e.markDoubt()
		doubt.Says = "was read with another decimal mark than the rows behind it show"
	case reliesOnForm&asDate != 0 && f.Form.Order&before.Form.Order == 0:
		doubt = e.orderDoubt(localOrders)
		doubt.Says = "was read with another order of day and month than the rows behind it show"
	case reliesOnForm&asSet != 0 && f.Form.Sets != before.Form.Sets:
		doubt = e.sets.doubt(e)
	}
	return doubt
}
