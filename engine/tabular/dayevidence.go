package tabular

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/musterdb/muster/query/calendar"
)

// dayEvidence infers a column's date format. Some cells are ambiguous: 46024 may be a spreadsheet's serial date, and 19.07.26 a
// version. For these the column's name is the better evidence.
type dayEvidence struct {
	named       bool                         // the column is called like one of days or times
	excluded    calendar.Order               // those of localOrders by which some cell is no date
	open        [len(dateOrders)]exampleCell // for each order, the first date on which the two others disagree
	joint       byte                         // between the numbers of dates whose year is not first
	clock       bool                         // some date has a time of day
	offMidnight bool                         // one of those times is not 00:00; only known of columns that are computed with

	counted bool        // some cell is digits alone, which no option makes a date: 20260719, or seconds since 1970
	vague   exampleCell // the first date whose year has two digits, and that is no date for certain

	shortYears bool                         // some year has two digits
	ahead      [len(dateOrders)]exampleCell // for each order, the first such date that lies beyond plausibleFuture

	zones    []string    // that the column's name may stand for
	seasonal bool        // see zoneInName
	local    exampleCell // the first time that depends on which of these zones is meant

	serial   exampleCell // the first number that may be a spreadsheet's day
	noSerial bool        // some cell is no such number
	others   bool        // some cell is neither such a number nor a date
}

// plausibleFuture is how far ahead a date with a year of two digits may lie without a question, in ms. A renewal next month is
// common, and a column with dates of 99 years ago has later ones too.
const plausibleFuture = 366 * calendar.Day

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
	if d.zones != nil && d.local.text == "" && isLocalTime(text) && (!d.seasonal || d.zonesDisagree(text)) {
		d.local.keep(text, e.line)
	}
	if yearFirst(text) && e.form.Dates == nil {
		if e.use.Declared && !e.use.Computed {
			return true // it shows no order, and no type is asked for
		}
		if _, plain := plainInstant(text, calendar.UTC); plain {
			d.clock, d.noSerial = true, true
			return true
		}
		if _, plain := plainDay(text); plain {
			d.noSerial = true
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

// zonesDisagree says whether the two zones of a seasonal name have different offsets at a local time, by any order of its date.
func (d *dayEvidence) zonesDisagree(text string) bool {
	region, offset := calendar.Find(d.zones[0]), calendar.Find(d.zones[1])
	for _, order := range []calendar.Order{calendar.YearFirst, calendar.DayFirst, calendar.MonthFirst, calendar.ShortYearFirst} {
		local, _, err := calendar.UTC.ReadInstant(text, order)
		if err == nil && region.Instant(local) != offset.Instant(local) {
			return true
		}
	}
	return false
}

// isLocalTime says whether a text is a date with a time of day and without a zone.
func isLocalTime(text string) bool {
	how, ok := calendar.Spell(text)
	return ok && how.Precision > calendar.ToDay && !how.Zoned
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
		d.excluded |= localOrders &^ cmp.Or(orderOfPattern(p.String()), localOrders)
		d.joint = max(d.joint, how.Separator)
	}
	if hasShortYear(p, text) {
		d.shortYear(e, text, localOrders, at)
	}
	return true
}

func (d *dayEvidence) spelt(e *Evidence, text string, how calendar.Spelling) {
	d.counted = d.counted || how.Compact && !how.Zoned
	d.clock = d.clock || how.Precision > calendar.ToDay
	if how.Orders&calendar.YearFirst == 0 {
		d.joint = max(d.joint, how.Separator)
		d.ordered(e, text, &how)
	}
	if !how.ShortYear {
		return
	}
	if how.Separator != '/' && how.Separator != 0 {
		d.vague.keep(text, e.line)
	}
	for _, o := range dateOrders {
		if how.Orders&o.order != 0 {
			d.shortYear(e, text, o.order, how.Day(o.order)*calendar.Day)
		}
	}
}

// ordered observes which orders a date of three numbers allows, and on which of them it depends.
func (d *dayEvidence) ordered(e *Evidence, text string, how *calendar.Spelling) {
	allowed := how.Orders
	if allowed == calendar.ShortYearFirst && text >= "01" && text < "32" {
		allowed |= calendar.DayFirst // 31/04/26 may be a typing error, which must not decide for the whole column
	}
	d.excluded |= localOrders &^ allowed
	for i, o := range dateOrders {
		pair := localOrders &^ o.order
		first := pair & -pair
		if allowed&pair == pair && how.Day(first) != how.Day(pair&^first) {
			d.open[i].keep(text, e.line)
		}
	}
}

// openAmong returns the first date on which some orders disagree.
func (d *dayEvidence) openAmong(orders calendar.Order) (first exampleCell) {
	for i, o := range dateOrders {
		if orders|o.order == localOrders {
			first = first.orEarlier(d.open[i])
		}
	}
	return first
}

// shortYear observes a date with a year of two digits, which is an instant by some orders.
func (d *dayEvidence) shortYear(e *Evidence, text string, orders calendar.Order, at int64) {
	d.shortYears = true
	for i, o := range dateOrders {
		if orders&o.order != 0 && e.now != 0 && at > e.now+plausibleFuture {
			d.ahead[i].keep(text, e.line)
		}
	}
}

// aheadBy returns the first date that one of some orders puts beyond plausibleFuture.
func (d *dayEvidence) aheadBy(orders calendar.Order) (first exampleCell) {
	for i, o := range dateOrders {
		if orders&o.order != 0 {
			first = first.orEarlier(d.ahead[i])
		}
	}
	return first
}

// orderOfPattern returns the order of a pattern that begins with a number of the date, or 0 if it is none of localOrders.
func orderOfPattern(pattern string) calendar.Order {
	pattern = strings.ToUpper(pattern)
	rest := strings.TrimLeft(pattern, "DMY")
	switch pattern[:len(pattern)-len(rest)] {
	case "D", "DD":
		return calendar.DayFirst
	case "M", "MM":
		return calendar.MonthFirst
	case "YY":
		return calendar.ShortYearFirst
	}
	return 0
}

// serialDoubt asks of a new column of numbers whether they are days, if all may be.
func (d *dayEvidence) serialDoubt(e *Evidence) *Doubt {
	if !d.named || d.serial.text == "" || d.noSerial || e.all&asDate == 0 || e.json || e.inPath || e.form.Dates != nil {
		return nil
	}
	return d.askSerial(e, asNumber, Answer{Name: "number", Meaning: "the cells are numbers", Type: e.numbers.typeBy(&e.form)})
}

// askSerial returns the question whether the first such number is a day, or what the other answer says.
func (d *dayEvidence) askSerial(e *Evidence, arises family, otherwise Answer) *Doubt {
	day, _, _ := calendar.ReadSerial(d.serial.text)
	return e.doubt(QuestionSerialDate, arises, d.serial, fmt.Sprintf("may be a number or %s as spreadsheets count days", calendar.FormatDate(day)),
		Answer{Name: calendar.Serial, Meaning: "the cells are days as spreadsheets count them", Option: optionDates, Value: calendar.Serial}, otherwise)
}

// unsettled says whether a column of dates with short years may hold something else: neither its name, nor a time of day, nor
// a number over 12 among dates with - between them says that they are dates.
func (d *dayEvidence) unsettled(orders calendar.Order) bool {
	return d.vague.text != "" && !d.named && !d.clock && (d.joint != '-' || !isOneOrder(orders&dayOrMonthFirst))
}

// pattern writes the first of some orders as the option dates has it.
func (d *dayEvidence) pattern(orders calendar.Order) string {
	pattern := dateOrders[0].pattern
	for _, o := range dateOrders {
		if o.order == orders&-orders {
			pattern = o.pattern
		}
	}
	if d.shortYears {
		pattern = strings.Replace(pattern, "YYYY", "YY", 1)
	}
	return strings.ReplaceAll(pattern, "/", string(cmp.Or(d.joint, '/')))
}
