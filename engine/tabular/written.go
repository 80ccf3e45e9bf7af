package tabular

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// A text that is no value as Muster writes it may be one as people, spreadsheets and shops do: 95,30 · $1,234.50 ·
// 19.07.2026 9:05. It is read by the form of its column, and without one if it has a single reading.

// Read returns a cell's text as a value of a type, null if it stands for none. A DECIMAL may have plan.AnyScale. Times
// without a zone are of the form's, else of zone. Json says that the cell is a number of JSON.
func (f *Form) Read(text string, json bool, t schema.Type, zone *calendar.Zone) (scalar.Value, error) {
	family := familyOf(t)
	if family == 0 {
		return scalar.Cast(scalar.Text(text), t, zone)
	}
	text = strings.Trim(text, " ")
	if text == "" || f.isNullIn(text, t) {
		return scalar.Value{}, nil
	}
	v := schema.Value{Kind: t.Kind, Scale: t.Scale}
	var err error
	switch {
	case family == asSet:
		values, err := f.valuesOf(nil, text)
		return scalar.NewSet(values), err
	case t.Kind == schema.KindFloat:
		v.F, err = f.float(text, json)
	case t.Scale > schema.MaxScale:
		if err := f.checkNumber(text, json); err != nil {
			return scalar.Value{}, err
		}
		x, err := f.number(text, json)
		return scalar.Number(x), err
	default:
		v.I, err = f.word(text, json, t, zone)
	}
	return scalar.Of(v), err
}

// isNullIn says whether a text stands for null in a type. For a SET an empty array is a value.
func (f *Form) isNullIn(text string, t schema.Type) bool {
	return f.nulls != "" && f.IsNull(text) && (t.Kind != schema.KindSet || text != emptyArray)
}

// word reads a value of one of the types that are stored as 64 bits.
func (f *Form) word(text string, json bool, t schema.Type, zone *calendar.Zone) (int64, error) {
	switch t.Kind {
	case schema.KindInt, schema.KindDecimal:
		return f.fixed(text, json, t.Scale)
	case schema.KindTimestamp:
		return f.instant(text, f.zoneOr(zone))
	case schema.KindDate:
		return f.day(text, f.zoneOr(zone))
	case schema.KindBool:
		if i := boolWordOf(text); i >= 0 {
			return int64(scalar.Truth(i%2 == 0)), nil
		}
		b, err := scalar.ParseBool(text)
		return int64(scalar.Truth(b)), orNull(text, err)
	}
	return 0, fmt.Errorf("no text is a %s", t)
}

func (f *Form) zoneOr(base *calendar.Zone) *calendar.Zone {
	if f != nil && f.Zone != nil {
		return f.Zone
	}
	return base
}

// orNull adds a hint about the null option to an error, if the text is a common word for null.
func orNull(text string, err error) error {
	if err == nil || !typing.MeansNoValue(text) {
		return err
	}
	word := strings.Clone(strings.TrimSpace(text))
	return advise(err, "if it stands for no value, say null = '"+word+"'", Choice{optionNull, word})
}

// byPoint says whether a text has the value that Muster's own parser gives it, if that reads it at all.
func (f *Form) byPoint(text string, json bool) bool {
	return json || f.Mark == scalar.Point || f.Mark == 0 && (f.Canonical || !mayBeThousands(text))
}

// checkNumber returns the error of a text that the form's numberGuard refuses.
func (f *Form) checkNumber(text string, json bool) error {
	if json || !f.numbers.isSet() {
		return nil
	}
	return f.numbers.check(text)
}

// fixed reads an INT or a DECIMAL.
func (f *Form) fixed(text string, json bool, scale uint8) (int64, error) {
	if scale == 0 && !json && len(text) > 5 && text[len(text)-3] == '+' && rounded(text) {
		return 0, fmt.Errorf("%s is a long number as a spreadsheet shows it, without its last digits; export the column as text", scalar.Quote(text))
	}
	if err := f.checkNumber(text, json); err != nil {
		return 0, err
	}
	if f.byPoint(text, json) {
		if v, ok := scalar.TryFixed(text, scale); ok {
			return v, nil
		}
	} else if f.Mark == scalar.Comma {
		if v, ok := scalar.ShortFixed(text, scale, scalar.Comma); ok {
			return v, nil
		}
	}
	x, err := f.number(text, json)
	if err != nil {
		return 0, err
	}
	if v, ok := x.Fits(scale); ok {
		return v, nil
	}
	if short, ok := withoutRemainder(x, scale); ok {
		return short, nil
	}
	if f.byPoint(text, json) {
		return scalar.ReadFixed(f.digits(text), scale, scalar.Point) // for its words
	}
	return scalar.ReadFixed(f.digits(text), scale, f.Mark)
}

// withoutRemainder returns typing.WithoutRemainder of a number in units of a scale, unless the scale is fine enough for 1e-10 to matter.
func withoutRemainder(x exact.Number, scale uint8) (int64, bool) {
	const finestScale = 9
	text, ok := typing.WithoutRemainder(x.Float64())
	if !ok || scale > finestScale {
		return 0, false
	}
	short, err := exact.Parse(text)
	if err != nil {
		return 0, false
	}
	return short.Fits(scale)
}

// rounded says whether a text such as 6.20123E+12 has fewer digits than its number: spreadsheets write so from 12 digits on.
func rounded(text string) bool {
	exponent, err := strconv.Atoi(text[len(text)-2:])
	return err == nil && exponent >= 11 && text[len(text)-4] == 'E' && len(text)-len("1.E+12") < exponent
}

// number reads a number exactly.
func (f *Form) number(text string, json bool) (exact.Number, error) {
	mark := f.Mark
	if f.byPoint(text, json) {
		if short, ok := typing.Shortened(text); ok {
			text = short
		}
		if x, err := exact.Parse(text); err == nil {
			return x, nil
		}
	}
	if mark == 0 {
		mark = scalar.AnyMark
	}
	x, err := scalar.ReadNumber(f.digits(text), mark)
	if err == nil {
		return x, nil
	}
	_, says := scalar.ReadFloat(f.digits(text), mark)
	if errors.Is(err, scalar.ErrMark) {
		return x, twoReadings{QuestionDecimalMark, says.Error()}
	}
	return x, orNull(text, says)
}

// float reads a FLOAT, with all digits that were written.
func (f *Form) float(text string, json bool) (float64, error) {
	if err := f.checkNumber(text, json); err != nil {
		return 0, err
	}
	if f.byPoint(text, json) {
		if x, err := scalar.ParseFloat(text); err == nil {
			return x, nil
		}
	}
	x, err := f.number(text, json)
	return x.Float64(), err
}

// narrow converts full-width digits, letters and punctuation to ASCII.
func narrow(text string) string {
	if !strings.Contains(text, "\uff10"[:2]) {
		return text
	}
	return strings.Map(func(r rune) rune {
		if r > '\uff00' && r <= '\uff5e' {
			return r - '\uff01' + '!'
		}
		return r
	}, text)
}

// lakhs matches digits that are grouped as in India: 1,25,000.
var lakhs = regexp.MustCompile(`^[^\d,]*\d\d?(,\d\d)+,\d\d\d([^\d,]|$)`)

// usualDigits returns a number in ASCII, with groups of three digits if it has any.
func usualDigits(text string) string {
	const longestNumber = 64 // bytes
	text = narrow(text)
	if len(text) > longestNumber || strings.Count(text, ",") < 2 || !lakhs.MatchString(text) {
		return text
	}
	from, to := strings.IndexAny(text, "0123456789"), strings.LastIndexByte(text, ',')+len(",000")
	digits := strings.ReplaceAll(text[from:to], ",", "")
	for at := len(digits) - 3; at > 0; at -= 3 {
		digits = digits[:at] + "," + digits[at:]
	}
	return text[:from] + digits + text[to:]
}

// digits returns the text of a number for package scalar, which reads 12% as 0.12.
func (f *Form) digits(text string) string {
	text = usualDigits(text)
	if cut, ok := strings.CutSuffix(strings.TrimSpace(text), "%"); ok && f.percentPoints {
		return cut
	}
	return text
}

// day reads a DATE.
func (f *Form) day(text string, zone *calendar.Zone) (int64, error) {
	if f.Dates != nil {
		if day, err := f.Dates.Day(text); err == nil {
			return f.past(text, day)
		}
	}
	if day, ok := plainDay(text); ok {
		return day, nil
	}
	if day, ok := scalar.TryDay(text); ok {
		return day, nil
	}
	if at, ok := sinceEpoch(text); ok && f.Dates == nil {
		if at%calendar.Day == 0 {
			return at / calendar.Day, nil
		}
		return 0, fmt.Errorf("%s is %s: it has a time of day, which a DATE does not", scalar.Quote(text), calendar.FormatTimestamp(at))
	}
	day, written := calendar.ReadDay(text, f.order())
	if written != nil {
		_, err := scalar.ParseDay(text, zone)
		return 0, f.dateError(text, err, written)
	}
	return f.past(text, day)
}

// instant reads a TIMESTAMP.
func (f *Form) instant(text string, zone *calendar.Zone) (int64, error) {
	if f.zone != nil && isLocalTime(text) {
		return 0, f.zone.of(text)
	}
	if at, ok := plainInstant(text, zone); ok && f.Dates == nil {
		return at, nil
	}
	if f.Dates != nil {
		at, _, err := f.Dates.Parse(text, zone)
		if err == nil && f.Dates.Yearless() { // an event would happen in the placeholder year
			return 0, fmt.Errorf("%s has no year, which only a DATE can do without", scalar.Quote(text))
		}
		if err == nil {
			return f.pastInstant(text, at, zone)
		}
	}
	if !yearFirst(text) && (f.Dates == nil || !f.Dates.Counts()) {
		if at, ok := sinceEpoch(text); ok {
			return at, nil
		}
	}
	if at, ok := scalar.TryInstant(text, zone); ok {
		return at, nil
	}
	at, _, written := zone.ReadInstant(text, f.order())
	if written != nil {
		_, err := scalar.ParseInstant(text, zone)
		return 0, f.dateError(text, err, written)
	}
	return f.pastInstant(text, at, zone)
}

// sinceEpoch reads a number of seconds or their parts since 1970, unless it may as well be a day with an hour: 2026071909.
func sinceEpoch(text string) (ms int64, ok bool) {
	ms, ok = calendar.ReadEpoch(text)
	if ok && len(text) == 10 && (text[:2] == "19" || text[:2] == "20") {
		_, isDate := calendar.Spell(text + "00")
		return ms, !isDate
	}
	return ms, ok
}

const monthsOfCentury = 1200

// past returns a day, or the one a hundred years before if its year has two digits and it must not lie ahead.
func (f *Form) past(text string, day int64) (int64, error) {
	switch {
	case f.latest == 0 || day*calendar.Day <= f.latest || !hasShortYear(f.Dates, text):
		return day, nil
	case f.century != nil:
		return 0, f.century.of(text)
	}
	return calendar.AddMonthsToDay(day, -monthsOfCentury), nil
}

func (f *Form) pastInstant(text string, at int64, zone *calendar.Zone) (int64, error) {
	switch {
	case f.latest == 0 || at <= f.latest || !hasShortYear(f.Dates, text):
		return at, nil
	case f.century != nil:
		return 0, f.century.of(text)
	}
	return zone.AddMonths(at, -monthsOfCentury), nil
}

// hasShortYear says whether the year of a date, which a pattern or none has read, has two digits.
func hasShortYear(p *calendar.Pattern, text string) bool {
	if how, ok := calendar.Spell(text); ok {
		return how.ShortYear
	}
	return p != nil && strings.Count(strings.ToUpper(p.String()), "Y") == 2
}

// order returns the orders of day and month by which a date may be read. A pattern that was given is the only one for
// dates whose year is not first.
func (f *Form) order() calendar.Order {
	switch {
	case f.Dates != nil:
		return calendar.YearFirst
	case f.Order != 0:
		return f.Order | calendar.YearFirst
	}
	return calendar.AnyOrder
}

// dateError chooses the message for an invalid date. strict is the error of the canonical parser, and written that of the
// lenient one.
func (f *Form) dateError(text string, strict, written error) error {
	switch {
	case errors.Is(written, calendar.ErrOrder):
		var e Evidence
		e.days.cell(&e, text)
		return e.orderDoubt(f.order() & localOrders).of(text)
	case typing.MeansNoValue(text):
		return orNull(text, strict)
	case f.Dates != nil:
		return fmt.Errorf("%s is not a date written like %s", scalar.Quote(text), f.Dates)
	}
	if day, _, ok := calendar.ReadSerial(text); ok {
		return advise(fmt.Errorf("%s is no date", scalar.Quote(text)),
			"if it is a spreadsheet's number of a day, "+calendar.FormatDate(day)+", say dates = 'serial'", Choice{optionDates, calendar.Serial})
	}
	if _, _, number := plainNumber(text); number {
		return advise(fmt.Errorf("%s is no date", scalar.Quote(text)),
			"if it counts from 1970, say dates = 'seconds' or dates = 'milliseconds'", Choice{optionDates, "seconds"}, Choice{optionDates, "milliseconds"})
	}
	if _, plain := calendar.PlainForm(text); plain || errors.Is(written, calendar.ErrForm) {
		return strict
	}
	return fmt.Errorf("%s: %w", scalar.Quote(text), written)
}

// Beside returns the narrowest type that holds a number or a time, and the values of a type of its family. It is that type
// for any other text.
func (f *Form) Beside(text string, json bool, have schema.Type) schema.Type {
	column := Column{Untyped: true, Form: f}
	column.Texts.AppendString(text)
	if json {
		column.Kinds = []CellKind{CellNumber}
	}
	var e Evidence
	e.use.As(have, "")
	e.add(&column, 1, nil, nil)
	if f.percentPoints {
		e.form.declared.percent = percentAsPoints
	}
	found := e.Finding()
	if wide := found.Beside(have); familyOf(wide) == familyOf(have) && found.Doubt(have) == nil {
		return wide
	}
	return have
}
