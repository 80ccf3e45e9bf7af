package calendar

import (
	"errors"
	"fmt"
	"math/bits"
	"strings"
	"unicode/utf8"

	"github.com/musterdb/muster/query/chars"
)

// Order is a set of orders in which the numbers of a written date may stand.
type Order uint8

// The orders. Which of them a text allows, its numbers say: 19/7/2026 has no month 19.
const (
	YearFirst      Order = 1 << iota // 2026-07-19, 2026/7/19
	DayFirst                         // 19.07.2026, 19/7/26
	MonthFirst                       // 7/19/2026
	ShortYearFirst                   // 26/07/19

	AnyOrder = YearFirst | DayFirst | MonthFirst | ShortYearFirst
)

var allOrders = [...]Order{YearFirst, DayFirst, MonthFirst, ShortYearFirst}

// pivot is the last year that two digits name in this century: 49 is 2049, 50 is 1950, as spreadsheets read them.
const pivot = 49

// margins are the characters that may stand round a date.
const margins = " \t\r\n\u00a0"

// noSuchMonth is worded only if it is reported. Most dates fail so by one of their orders.
type noSuchMonth int64

func (m noSuchMonth) Error() string { return fmt.Sprintf("there is no month %d", int64(m)) }

// ErrOrder is what a text is refused with that names one day by one order and another by another.
var ErrOrder = errors.New("the day and the month cannot be told apart")

// written is a date as a person or a spreadsheet writes it. Which of a and b is the day, the order says.
type written struct {
	year      int64
	a, b      int64 // the numbers beside the year, in the order written
	orders    Order // that the form allows
	named     bool  // the month is a word: a is the month, b the day
	moment          // day is not set
	separator byte
	shared    string // the abbreviation behind the time, if several zones have it
	short     bool   // the year has two digits
	compacted bool   // nothing separates the numbers
	midnight  bool   // no time of day but 00:00 is written

	offsetAfterUTC bool // as in GMT+1
	ofFile         bool // the hour may stand alone, as in 3pm. Functions do not read that, since stored segments keep their members
}

// Spelling is how a date is written.
type Spelling struct {
	Orders    Order // by which it names a day that exists
	Precision Precision
	Differ    bool // two of the orders name different days
	Separator byte // between its numbers; 0 where the month is a word or nothing separates them
	ShortYear bool // the year has two digits
	Compact   bool // 20260115: digits alone, as numbers have
	Zoned     bool

	days [len(allOrders)]int64
}

// Day returns the day by one of the spelling's Orders.
func (s *Spelling) Day(o Order) int64 { return s.days[bits.TrailingZeros8(uint8(o))] }

// Spell says how a text is written as a date, if it is one. A date with points never has its month first;
// one whose month is a word has every order.
func Spell(s string) (Spelling, bool) {
	w, ok := readWritten(s, true)
	if !ok || w.ofDay >= Day || w.shared != "" {
		return Spelling{}, false
	}
	out := Spelling{Precision: w.precision, Separator: w.separator, ShortYear: w.short, Compact: w.compacted, Zoned: w.zoned || w.zone != nil}
	first := int64(0)
	for i, o := range allOrders {
		day, err := w.dayBy(o)
		if err != nil {
			continue
		}
		out.days[i] = day
		if out.Differ = out.Differ || out.Orders != 0 && day != first; out.Orders == 0 {
			first = day
		}
		out.Orders |= o
	}
	return out, out.Orders != 0
}

// resolve sets the day by the orders that the reader allows.
func (w *written) resolve(allowed Order) error {
	found, err := false, ErrForm
	for _, o := range allOrders {
		if allowed&o == 0 || w.orders&o == 0 {
			continue
		}
		day, wrong := w.dayBy(o)
		switch {
		case wrong != nil:
			if errors.Is(err, ErrForm) {
				err = wrong
			}
		case found && day != w.day:
			return ErrOrder
		default:
			found, err, w.day = true, nil, day
		}
	}
	if err == nil && w.ofDay >= Day {
		return errTimeOfDay
	}
	if err == nil && w.shared != "" {
		return errShared(w.shared)
	}
	return err
}

// dayBy returns the day by one order.
func (w *written) dayBy(o Order) (int64, error) {
	if w.orders&o == 0 {
		return 0, ErrForm
	}
	year, month, day := w.year, w.a, w.b
	switch {
	case w.named:
	case o == DayFirst:
		month, day = day, month
	case o == ShortYearFirst:
		year, month, day = century(w.a), w.b, w.year%100
	}
	if month < 1 || month > 12 {
		return 0, noSuchMonth(month)
	}
	if year < 1 || day < 1 || int(day) > DaysIn(year, int(month)) {
		return 0, noSuchDate(year, month, day)
	}
	return DayOfDate(year, int(month), int(day)), nil
}

// readWritten takes a text apart. It knows the forms of spreadsheets and of the usual exports:
// 2026-1-5, 20260115, 19.07.2026 9:05, 7/19/26 2:00 PM, 15 Jan 2026, Jan 15, 2026, 20260115T140011 and
// Thu Jan 15 14:00:11 2026, each with seconds, and with a zone behind the time, with or without a blank before it.
func readWritten(s string, ofFile bool) (w written, ok bool) {
	w.ofFile = ofFile
	p := scanner{s: chars.Trim(s, margins)}
	w.precision = ToDay
	if p.s == "" {
		return w, false
	}
	if p.s[0]-'0' > 9 {
		w.namedMonthFirst(&p)
	} else {
		w.numbers(&p)
	}
	if p.failed {
		return w, false
	}
	if p.s != "" {
		if w.compacted = false; w.precision > ToDay {
			w.afterClock(&p)
		} else {
			w.clock(&p)
		}
	}
	w.midnight = w.ofDay == 0
	return w, !p.failed && p.s == ""
}

// numbers reads a date that begins with a number.
func (w *written) numbers(p *scanner) {
	first, n := p.number()
	switch n {
	case 8, 12, 14:
		w.compact(first, n)
		return
	case 4:
		w.year, w.orders = first, YearFirst
		w.separator = p.separator()
		w.a, _ = p.short()
		p.skip(w.separator)
		w.b, _ = p.short()
		return
	case 1, 2:
	default:
		p.failed = true
		return
	}
	sep := p.separator()
	w.a = first
	if m := p.monthName(); m > 0 {
		w.a, w.b, w.named, w.orders = m, first, true, AnyOrder
		if sep == ' ' {
			_ = p.take(',')
		}
	} else {
		w.b, _ = p.short()
		w.separator = sep
		if w.orders = DayFirst | MonthFirst; sep == '.' {
			w.orders = DayFirst
		}
		if sep == ' ' {
			p.failed = true
		}
	}
	p.skip(sep)
	w.yearOf(p)
	if n == 2 && w.short {
		w.orders |= ShortYearFirst
	}
}

// compact reads 20260115, 202601151400 and 20260115140011.
func (w *written) compact(v int64, n int) {
	if n == 14 {
		w.ofDay, w.precision = v%100*Second, ToSecond
		if v%100 > 59 {
			w.ofDay = Day
		}
		v, n = v/100, 12
	}
	if n == 12 {
		w.ofDay += v%100*Minute + v/100%100*Hour
		if v%100 > 59 || v/100%100 > 23 {
			w.ofDay = Day
		}
		w.precision = max(w.precision, ToMinute)
		v /= 10000
	}
	w.year, w.a, w.b, w.orders = v/10000, v/100%100, v%100, YearFirst
	w.compacted = true
}

// namedMonthFirst reads Jan 15, 2026, with or without the weekday before it.
func (w *written) namedMonthFirst(p *scanner) {
	m := p.monthName()
	if m == 0 && p.weekday() {
		if p.s != "" && p.s[0]-'0' <= 9 {
			w.numbers(p)
			return
		}
		m = p.monthName()
	}
	p.failed = p.failed || m == 0
	p.skip(' ')
	_ = p.take(' ') // C pads the day with a blank
	w.a, w.named, w.orders = m, true, AnyOrder
	w.b, _ = p.short()
	_ = p.take(',')
	p.skip(' ')
	if strings.HasPrefix(p.s[chars.LeadingDigits(p.s):], ":") {
		w.clockBeforeYear(p)
	} else {
		w.yearOf(p)
	}
}

// clockBeforeYear reads the end of Tue Mar 10 14:00:00 UTC 2026.
func (w *written) clockBeforeYear(p *scanner) {
	last := strings.LastIndexByte(p.s, ' ')
	clock := scanner{s: p.s[:max(last, 0)]}
	w.timeOfDay(&clock)
	p.s = p.s[last+1:]
	w.year = p.digits(4)
	p.failed = p.failed || clock.failed || clock.s != "" || p.s != ""
}

// yearOf reads a year of four digits or two.
func (w *written) yearOf(p *scanner) {
	v, n := p.number()
	if w.short = n == 2; w.short {
		v = century(v)
	}
	p.failed = p.failed || n != 2 && n != 4
	w.year = v
}

// century returns the year that two digits name.
func century(v int64) int64 {
	if v <= pivot {
		return 2000 + v
	}
	return 1900 + v
}

// clock reads a time of day behind a date.
func (w *written) clock(p *scanner) {
	_ = p.take(',')
	if !p.take('T') {
		p.skip(' ')
		p.blanks()
		p.s = strings.TrimPrefix(p.s, "at ")
	} else if chars.LeadingDigits(p.s) > 2 {
		w.compactClock(p)
		return
	}
	w.timeOfDay(p)
}

// timeOfDay reads 9:05, 14:00:11.5 or 2:00 PM, and its zone.
func (w *written) timeOfDay(p *scanner) {
	var t clockParts
	t.hour, _ = p.short()
	hourAlone := w.ofFile && !strings.HasPrefix(p.s, ":")
	if !hourAlone {
		p.skip(':')
		t.minute = p.digits(2)
	}
	if w.precision = ToMinute; p.take(':') {
		w.seconds(p, &t)
	}
	p.blanks()
	t.half = p.half()
	p.failed = p.failed || hourAlone && t.half == 0
	w.ofDay = t.ofDay()
	w.afterClock(p)
}

// compactClock reads the 1400, 140011 or 140011.5 behind the T of 20260115T140011.
func (w *written) compactClock(p *scanner) {
	t := clockParts{hour: p.digits(2), minute: p.digits(2)}
	if w.precision = ToMinute; chars.LeadingDigits(p.s) > 0 {
		w.seconds(p, &t)
	}
	w.ofDay = t.ofDay()
	w.afterClock(p)
}

func (w *written) seconds(p *scanner, t *clockParts) {
	t.second, w.precision = p.digits(2), ToSecond
	if p.take('.') || p.take(',') {
		t.milli, w.precision = p.fraction(), ToMilli
	}
}

// afterClock reads all that may stand behind a time of day.
func (w *written) afterClock(p *scanner) {
	p.blanks()
	numeric := beginsWithSign(p.s)
	if w.zoneBehind(p); !w.zoned || p.failed || p.s == "" {
		return
	}
	if numeric {
		p.goZone(w.offset)
	}
	p.remarks()
}

// number reads up to 14 digits and says how many.
func (p *scanner) number() (v int64, n int) {
	for n < len(p.s) && p.s[n]-'0' <= 9 && n < 15 {
		v = v*10 + int64(p.s[n]-'0')
		n++
	}
	p.s = p.s[n:]
	return v, n
}

// short reads one digit or two.
func (p *scanner) short() (v int64, n int) {
	if v, n = p.number(); n == 0 || n > 2 {
		p.failed = true
	}
	return v, n
}

// separator reads what stands between the numbers of a date.
func (p *scanner) separator() byte {
	for _, c := range []byte("-/. ") {
		if p.take(c) {
			return c
		}
	}
	p.failed = true
	return 0
}

// blanks passes over blanks. Newer spreadsheets put a narrow no-break space before AM and PM.
func (p *scanner) blanks() {
	if p.s != "" && (p.s[0] == ' ' || p.s[0] >= utf8.RuneSelf) {
		p.s = strings.TrimLeft(p.s, " \u202f\u00a0")
	}
}

// half reads AM or PM and returns 'a', 'p' or 0.
func (p *scanner) half() byte {
	if leadingLetters(p.s) != 2 || p.s[1]|0x20 != 'm' { // America/Lima begins alike
		return 0
	}
	c := p.s[0] | 0x20
	if c != 'a' && c != 'p' {
		return 0
	}
	p.s = p.s[2:]
	return c
}

var monthNames = [...]string{
	"january", "february", "march", "april", "may", "june", "july", "august", "september", "october", "november", "december",
}

var weekdayNames = [...]string{"monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"}

// monthName reads the English name of a month, whole or its first three letters; 0 if there is none.
func (p *scanner) monthName() int64 { return int64(p.word(monthNames[:])) }

// weekday passes over the name of a day of the week, which says nothing that the date does not.
func (p *scanner) weekday() bool {
	if p.word(weekdayNames[:]) == 0 {
		return false
	}
	_ = p.take(',')
	p.skip(' ')
	return true
}

// word reads one of some names, whole or its first three letters, and returns its number from 1 on.
func (p *scanner) word(names []string) int {
	n := 0
	for n < len(p.s) && (p.s[n]|0x20)-'a' < 26 {
		n++
	}
	if n < 3 {
		return 0
	}
	for i, name := range names {
		if n == 3 && strings.EqualFold(p.s[:3], name[:3]) || strings.EqualFold(p.s[:n], name) {
			p.s = p.s[n:]
			return i + 1
		}
	}
	return 0
}

// ReadDay returns the day that a text names as people write it, by one of the orders allowed. ErrOrder means that two of
// them name different days. A time of day other than midnight is an error.
func ReadDay(s string, allowed Order) (int64, error) {
	w, ok := readWritten(s, true)
	if !ok {
		return 0, ErrForm
	}
	if err := w.resolve(allowed); err != nil {
		return 0, err
	}
	if !w.midnight {
		return 0, errors.New("it has a time of day, which a DATE does not")
	}
	return w.day, nil
}

// ReadInstant returns the instant that a text names as people write it, by one of the orders allowed: with a zone
// of its own that one, else by the zone's local clock; a day is its first midnight.
func (z *Zone) ReadInstant(s string, allowed Order) (ms int64, p Precision, err error) {
	w, ok := readWritten(s, true)
	if !ok {
		return 0, 0, ErrForm
	}
	if err := w.resolve(allowed); err != nil {
		return 0, 0, err
	}
	return z.at(w.moment), w.precision, nil
}

var errTimeOfDay = errors.New("there is no such time of day: hours are 00 to 23, minutes and seconds 00 to 59")
