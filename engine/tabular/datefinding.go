package tabular

import (
	"cmp"
	"fmt"
	"math/bits"
	"strings"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// dateOrders are the orders between which a column may have to choose, with their letters in schema.Form.
var dateOrders = [...]struct {
	order                 calendar.Order
	letter, name, pattern string
}{
	{calendar.DayFirst, "d", "day", "DD/MM/YYYY"},
	{calendar.MonthFirst, "m", "month", "MM/DD/YYYY"},
	{calendar.ShortYearFirst, "y", "year", "YYYY/MM/DD"},
}

const (
	dayOrMonthFirst = calendar.DayFirst | calendar.MonthFirst
	localOrders     = dayOrMonthFirst | calendar.ShortYearFirst
)

func isOneOrder(orders calendar.Order) bool { return bits.OnesCount8(uint8(orders)) == 1 }

func ordersOf(letters string) (orders calendar.Order) {
	for _, o := range dateOrders {
		if strings.Contains(letters, o.letter) {
			orders |= o.order
		}
	}
	return orders
}

func lettersOf(orders calendar.Order) (letters string) {
	for _, o := range dateOrders {
		if orders&o.order != 0 {
			letters += o.letter
		}
	}
	return letters
}

// decideDates decides how the column's dates are read, or what must be asked first.
func (f *Finding) decideDates() {
	f.decideSerial()
	f.decideOrder()
	f.decideCentury()
	f.decideZone()
}

// decideOrder leaves in Form.Order all orders that are still possible, so that a cell on which they agree can be read during a doubt.
func (f *Finding) decideOrder() {
	e, d := f.evidence, &f.evidence.days
	if d.joint == 0 {
		return
	}
	f.Form.Order = cmp.Or(e.form.Order, localOrders&^d.excluded)
	candidates := cmp.Or(f.Form.Order, localOrders)
	if open := d.openAmong(candidates); open.text != "" {
		known := f.Form.Order & ordersOf(e.use.Known.OrdersOf(d.joint))
		if !isOneOrder(known) {
			f.ask(e.orderDoubt(candidates))
			return
		}
		f.Form.Order = known
		f.noteRemembered(open.text, optionDates, d.pattern(known))
	}
	if d.openAmong(localOrders).text != "" {
		f.reliesOnForm |= asDate
	}
}

// orderDoubt asks which of some orders the first date has on which they disagree.
func (e *Evidence) orderDoubt(orders calendar.Order) *Doubt {
	d := &e.days
	open := d.openAmong(orders)
	if how, ok := calendar.Spell(open.text); ok && !isOneOrder(how.Orders) {
		orders &= how.Orders
	}
	var answers []Answer
	var parts []string
	for _, o := range dateOrders {
		if orders&o.order != 0 {
			answers = append(answers, Answer{Name: o.name + "_first", Meaning: "the " + o.name + " comes first", Option: optionDates, Value: d.pattern(o.order)})
			parts = append(parts, "its "+o.name)
		}
	}
	if d.vague.text != "" && e.use.New {
		answers = append(answers, textAnswer)
	}
	return e.doubt(QuestionDateOrder, asDate, open, "may have "+strings.Join(parts, " or ")+" first", answers...)
}

// shownOrders returns the orders to remember. Several of them keep a later file from relying on any.
func (f *Finding) shownOrders() calendar.Order {
	d := &f.evidence.days
	switch {
	case d.joint == 0, d.joint == '.' && !d.shortYears: // 19.07.2026 has its day first everywhere, and so says nothing of other dates
		return 0
	case f.Form.Order == 0:
		return dayOrMonthFirst
	case isOneOrder(f.Form.Order):
		return f.Form.Order
	}
	return 0
}

// decideSerial asks about numbers that may be a spreadsheet's days in a column for an inferred DATE or TIMESTAMP.
func (f *Finding) decideSerial() {
	e, d := f.evidence, &f.evidence.days
	if e.form.Dates != nil && e.form.Dates.String() == calendar.Serial {
		f.answer(optionDates, calendar.Serial)
	}
	if e.use.typed&asDate == 0 || d.serial.text == "" || d.others || !e.isPlainText() || e.form.Dates != nil {
		return
	}
	f.daysOrNumbers = true
	switch {
	case d.joint == 0 && e.use.Known.Answer(optionDates) == calendar.Serial:
		f.Form.Dates, _ = calendar.ParsePattern(calendar.Serial)
	case e.use.Inferred:
		f.ask(d.askSerial(e, asDate, textAnswer))
	}
}

// decideCentury keeps days of birth in the past, and asks about other years of two digits that would lie far ahead.
func (f *Finding) decideCentury() {
	e, d := f.evidence, &f.evidence.days
	century := ""
	if d.shortYears {
		century = f.answer(optionShortYears, e.form.declared.shortYears)
	}
	ahead := d.aheadBy(cmp.Or(f.Form.Order, localOrders))
	switch {
	case century == yearsMayBeFuture:
	case century == yearsArePast, namesBirth(e.name), e.use.birth:
		f.Form.latest = e.now
	case ahead.text != "" && !e.use.Required: // the time of an event fits neither century
		f.Form.latest = e.now + plausibleFuture
		f.Form.century = e.doubt(QuestionCentury, asDate, ahead, "may be in the future or a century earlier",
			Answer{Name: yearsArePast, Meaning: "no date is in the future", Option: optionShortYears, Value: yearsArePast},
			Answer{Name: yearsMayBeFuture, Meaning: "00 to 49 are 2000 to 2049", Option: optionShortYears, Value: yearsMayBeFuture})
		f.ask(f.Form.century)
	}
}

// decideZone asks for the zone of a column whose name may give one, but does not say which.
func (f *Finding) decideZone() {
	e, d := f.evidence, &f.evidence.days
	if d.zones == nil {
		return
	}
	given := ""
	if e.form.Zone != nil {
		given = e.form.Zone.Name()
	}
	if name := f.answer(optionTimezone, given); name != "" {
		f.Form.Zone = cmp.Or(e.form.Zone, calendar.Find(name))
	}
	region := calendar.Find(d.zones[0])
	switch {
	case f.Form.Zone != nil, d.seasonal && e.base != nil && haveSameClocks(e.base, region, e.now):
		return
	case d.local.text == "" && d.seasonal:
		f.Form.Zone = region
		return
	case d.local.text == "":
		return
	}
	var answers []Answer
	for _, zone := range d.zones {
		answers = append(answers, Answer{Name: zone, Meaning: "the times are those of " + zone, Option: optionTimezone, Value: zone})
	}
	answers = append(answers, Answer{Name: "base", Meaning: "the times are in the zone of the base", Option: optionTimezone})
	f.Form.zone = e.doubt(QuestionTimeZone, asDate, d.local, "has no time zone, and the name of its column is ambiguous", answers...)
	f.ask(f.Form.zone)
}

// haveSameClocks says whether two zones have the same offset in each month of the year before an instant.
func haveSameClocks(a, b *calendar.Zone, before int64) bool {
	for months := range int64(12) {
		if at := before - months*30*calendar.Day; a.Offset(at) != b.Offset(at) {
			return false
		}
	}
	return true
}

func (f *Finding) inferDates() (t schema.Type, reason string) {
	d := &f.evidence.days
	switch {
	case d.excluded == localOrders:
		return textType, "some dates have their day first and some their month"
	case d.unsettled(f.Form.Order):
		return textType, fmt.Sprintf("%q may be a date; if it is, say dates = '%s' or as it is written", d.vague.text, d.pattern(calendar.DayFirst))
	case isOneOrder(f.Form.Order) && f.Form.Dates == nil:
		reason = d.pattern(f.Form.Order)
	}
	return f.dateType(), reason
}

func (f *Finding) dateType() schema.Type {
	if f.evidence.days.clock {
		return schema.Type{Kind: schema.KindTimestamp}
	}
	return schema.Type{Kind: schema.KindDate}
}
