package tabular

import (
	"fmt"
	"strings"

	"github.com/musterdb/muster/query/calendar"
)

// dayEvidence infers a column's date format. Some cells are ambiguous: 46024 may be a spreadsheet's serial date, and 19.07.26 a
// version. For these the column's name is the better evidence.
type dayEvidence struct {
	named       bool           // the column is called like one of days or times
	orders      calendar.Order // each of which is the only one of day first and month first by which some cell is a date
	open        exampleCell    // the first date that is another day by the other order
	joint       byte           // between the numbers of dates whose year is not first
	clock       bool           // some date has a time of day
	offMidnight bool           // one of those times is not 00:00; only known of columns that are computed with

	counted bool        // some cell is digits alone, which no option makes a date: 20260719, or seconds since 1970
	vague   exampleCell // the first date whose year has two digits, and that is no date for certain

	shortYears bool        // some year has two digits
	future     int64       // such dates that lie ahead
	ahead      exampleCell // the first of them

	serial   exampleCell // the first number that may be a spreadsheet's day
	noSerial bool        // some cell is no such number
	others   bool        // some cell is neither such a number nor a date
}

// earliestCount is the first instant that a number in a new column is taken for by the option dates, in ms: smaller numbers
// are likelier to be durations.
const earliestCount = 100_000_000 * calendar.Second

// yearFirst says whether a text begins as Muster writes dates.
func yearFirst(text string) bool { return len(text) >= 10 && text[4] == '-' && text[7] == '-' }

// cell observes a cell and says whether it is a date.
func (d *dayEvidence) cell(e *Evidence, text string) bool {
	if e.use.Computed && !d.offMidnight {
		d.offMidnight = isOffMidnight(text)
	}
	if yearFirst(text) && e.form.Dates == nil {
		if e.use.Declared && !e.use.Computed {
			return true // it shows no order, and no type is asked for
		}
		if _, plain := plainInstant(text, calendar.UTC); plain {
			d.clock, d.noSerial = true, true
			return true
		}
		if p, plain := calendar.PlainForm(text); plain {
			d.clock, d.noSerial = d.clock || p > calendar.ToDay, true
			return true
		}
	}
	if p := e.form.Dates; p != nil && d.byPattern(e, p, text) {
		return true
	}
	if _, _, ok := calendar.ReadSerial(text); ok {
		d.serial.keep(text, e.line)
		return e.use.reads&asDate == 0 && d.named && d.count(false) // it stays under watch for the question
	}
	d.noSerial = true
	if _, ok := sinceEpoch(text); ok {
		return d.count(true)
	}
	how, ok := calendar.Spell(text)
	if !ok || e.form.Dates != nil && how.Orders&calendar.YearFirst == 0 {
		d.others = true
		return false
	}
	d.spelt(e, text, how)
	return true
}

// isOffMidnight says whether the first clock in a text, such as 09:30:00, has a digit other than 0. 12:00 AM is a midnight too.
func isOffMidnight(text string) bool {
	const clockCharacters = "0123456789:"
	colon := strings.IndexByte(text, ':')
	if colon < 0 {
		return false
	}
	before := strings.TrimRight(text[:colon], clockCharacters)
	after := strings.TrimLeft(text[colon:], clockCharacters)
	clock := text[len(before) : len(text)-len(after)]
	if strings.ContainsAny(after, "aA") {
		clock = strings.TrimPrefix(clock, "12")
	}
	followsDate := strings.HasSuffix(before, " ") || strings.HasSuffix(before, "T")
	return followsDate && strings.Trim(clock, "0:") != ""
}

// HasTimesOfDay says whether a column that is computed with has a time other than midnight, as it is written.
func (f *Finding) HasTimesOfDay() bool { return f.evidence != nil && f.evidence.days.offMidnight }

func (d *dayEvidence) count(clock bool) bool {
	d.counted, d.clock = true, d.clock || clock
	return true
}

// byPattern observes a cell that the option dates reads. Of numbers it reads only those that are meant as times.
func (d *dayEvidence) byPattern(e *Evidence, p *calendar.Pattern, text string) bool {
	at, precision, err := p.Parse(text, calendar.UTC)
	if err != nil || p.Counts() && e.use.reads&asDate == 0 && (!d.named || p.Timed() && at < earliestCount) {
		return false
	}
	d.clock = d.clock || precision > calendar.ToDay
	if how, ok := calendar.Spell(text); ok && how.Orders&calendar.YearFirst == 0 {
		d.orders |= orderOfPattern(p)
		d.joint = max(d.joint, how.Separator)
	}
	if hasShortYear(p, text) {
		d.shortYear(e, text, at)
	}
	return true
}

func (d *dayEvidence) spelt(e *Evidence, text string, how calendar.Spelling) {
	d.counted = d.counted || how.Compact && !how.Zoned
	d.clock = d.clock || how.Precision > calendar.ToDay
	if how.Orders == calendar.DayFirst || how.Orders == calendar.MonthFirst {
		d.orders |= how.Orders
	}
	if how.Differ {
		d.open.keep(text, e.line)
	}
	if how.Orders&calendar.YearFirst == 0 {
		d.joint = max(d.joint, how.Separator)
	}
	if !how.ShortYear {
		return
	}
	if how.Separator != '/' && how.Separator != 0 {
		d.vague.keep(text, e.line)
	}
	at, _, _ := calendar.UTC.ReadInstant(text, how.Orders&-how.Orders)
	d.shortYear(e, text, at)
}

func (d *dayEvidence) shortYear(e *Evidence, text string, at int64) {
	d.shortYears = true
	if e.now != 0 && at > e.now {
		d.future++
		d.ahead.keep(text, e.line)
	}
}

// orderOfPattern returns which of day and month a pattern has first.
func orderOfPattern(p *calendar.Pattern) calendar.Order {
	for _, c := range []byte(p.String()) {
		switch c | 0x20 {
		case 'd':
			return calendar.DayFirst
		case 'm':
			return calendar.MonthFirst
		}
	}
	return 0
}

// serialDoubt asks of a new column of numbers whether they are days, if all may be.
func (d *dayEvidence) serialDoubt(e *Evidence) *Doubt {
	if !d.named || d.serial.text == "" || d.noSerial || e.all&asDate == 0 || e.json || e.inPath || e.form.Dates != nil {
		return nil
	}
	return d.askSerial(e, "declare "+e.name+" as one first")
}

// askSerial returns the question whether the first such number is a day. Otherwise is what to do if it is none.
func (d *dayEvidence) askSerial(e *Evidence, otherwise string) *Doubt {
	day, _, _ := calendar.ReadSerial(d.serial.text)
	return e.doubt(d.serial,
		fmt.Sprintf("may be a number or %s as spreadsheets count days; if it is a number, %s", calendar.FormatDate(day), otherwise),
		"dates = '"+calendar.Serial+"'")
}

// unsettled says whether a column of dates with short years may hold something else: neither its name, nor a time of day, nor
// a number over 12 among dates with - between them says that they are dates.
func (d *dayEvidence) unsettled(order calendar.Order) bool {
	return d.vague.text != "" && !d.named && !d.clock && (d.joint != '-' || order == 0)
}

// pattern writes an order as the option dates has it.
func (d *dayEvidence) pattern(order calendar.Order, year string) string {
	if order == calendar.MonthFirst {
		return fmt.Sprintf("MM%cDD%[1]c%s", d.joint, year)
	}
	return fmt.Sprintf("DD%cMM%[1]c%s", d.joint, year)
}
