package calendar

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/chars"
)

// Pattern says how a date is written, such as DD.MM.YYYY or YYYY-MM-DD HH:mm:ss. It is immutable.
type Pattern struct {
	text  string
	parts []patternPart
	timed bool  // it names the time of day
	days  bool  // numbers of days, as spreadsheets count them
	epoch bool  // numbers of the unit that text names, since 1970
	order Order // not 0: it names day, month and year alone, each apart from the next, and is read by their order

	yearless bool // it names month and day alone, as birthdays are often written
	ofFile   bool // see OfFile
}

// PlaceholderYear is the year of dates that are written without one. It has a 29 February, and no age that follows from it can be
// mistaken for a real one.
const PlaceholderYear = 1604

// patternPart is a letter that stands for a part of the date, repeated width times, or a character that stands for itself.
type patternPart struct {
	what  partKind
	width int
	char  byte
}

type partKind uint8

const (
	partChar partKind = iota
	partYear
	partMonth
	partMonthName
	partDay
	partWeekday
	partHour
	partMinute
	partSecond
	partFraction
	partHalf // AM or PM
	partZone
)

// PatternForms says what a pattern is made of, for messages.
const PatternForms = "YYYY or YY, MM or MMM (Jan), DD, HH, mm, ss, SSS, A (AM or PM), Z (the zone), such as 'DD.MM.YYYY' or 'MM/DD/YYYY HH:mm'; numbers are read by 'seconds', 'milliseconds' or 'microseconds' since 1970, or by 'serial' as a spreadsheet's days"

const maxPattern = 64

// Serial is the pattern of days that a spreadsheet wrote as it counts them: 46024 is 2026-01-02, 46024.5 its noon.
const Serial = "serial"

// ParsePattern reads a pattern. Letters may be small or large: an M behind the hour is the minute, any other the month.
func ParsePattern(text string) (*Pattern, error) {
	if strings.EqualFold(text, Serial) {
		return &Pattern{text: Serial, days: true}, nil
	}
	for unit := range epochDecimals {
		if strings.EqualFold(text, unit) {
			return &Pattern{text: unit, epoch: true, timed: true}, nil
		}
	}
	if len(text) > maxPattern {
		return nil, fmt.Errorf("a pattern of dates has at most %d characters", maxPattern)
	}
	p := &Pattern{text: text}
	var seen [partZone + 1]bool
	hour := false // the last part was the hour
	for i := 0; i < len(text); {
		n := 1
		for i+n < len(text) && text[i+n]|0x20 == text[i]|0x20 && isLetter(text[i]) {
			n++
		}
		part, ok := patternPartOf(text[i], n, hour)
		if !ok {
			return nil, fmt.Errorf("%q in the pattern of dates %q stands for nothing; a pattern is made of %s", text[i:i+n], text, PatternForms)
		}
		if part.what != partChar {
			if seen[part.what] {
				return nil, fmt.Errorf("the pattern of dates %q names a part twice: %q", text, text[i:i+n])
			}
			seen[part.what], hour = true, part.what == partHour
			p.timed = p.timed || part.what >= partHour && part.what < partZone
		}
		p.parts = append(p.parts, part)
		i += n
	}
	p.yearless = !seen[partYear]
	if seen[partMonth] == seen[partMonthName] || !seen[partDay] || p.yearless && (p.timed || seen[partZone]) {
		return nil, fmt.Errorf("the pattern of dates %q must name year, month and day, or month and day alone; it is made of %s", text, PatternForms)
	}
	if !seen[partHour] && (seen[partMinute] || seen[partSecond] || seen[partFraction] || seen[partHalf]) {
		return nil, fmt.Errorf("the pattern of dates %q names a time of day without its hour; write HH for it", text)
	}
	p.order = p.orderOfParts()
	return p, nil
}

func isLetter(c byte) bool { return (c|0x20)-'a' < 26 }

// patternPartOf says what n letters stand for.
func patternPartOf(c byte, n int, afterHour bool) (patternPart, bool) {
	part := patternPart{width: n}
	switch letter := c | 0x20; {
	case !isLetter(c), c == 'T' && n == 1:
		return patternPart{char: c, width: 1}, c < 0x80
	case letter == 'y' && (n == 2 || n == 4):
		part.what = partYear
	case letter == 'm' && n <= 2 && afterHour:
		part.what = partMinute
	case letter == 'm' && n <= 2:
		part.what = partMonth
	case letter == 'm' && n <= 4:
		part.what = partMonthName
	case letter == 'd' && n <= 2:
		part.what = partDay
	case letter == 'd' && n <= 4, letter == 'e' && n >= 3 && n <= 4:
		part.what = partWeekday
	case letter == 'h' && n <= 2:
		part.what = partHour
	case letter == 's' && n <= 2 && c != 'S':
		part.what = partSecond
	case c == 'S' && n == 2: // HH:MM:SS
		part.what = partSecond
	case letter == 's' && n <= 9, letter == 'f' && n <= 9:
		part.what = partFraction
	case letter == 'a' && n <= 2:
		part.what = partHalf
	case letter == 'z' || letter == 'x':
		part.what = partZone
	default:
		return part, false
	}
	return part, true
}

// orderOfParts returns the order of a pattern that is read by it alone, so that 5.7.2026, 05/07/2026 and a time of day
// behind them are read too; 0 of any other.
func (p *Pattern) orderOfParts() Order {
	if len(p.parts) != 5 || p.parts[1].what != partChar || p.parts[3] != p.parts[1] || !strings.ContainsRune("-/.", rune(p.parts[1].char)) {
		return 0
	}
	switch [3]partKind{p.parts[0].what, p.parts[2].what, p.parts[4].what} {
	case [3]partKind{partDay, partMonth, partYear}:
		return DayFirst
	case [3]partKind{partMonth, partDay, partYear}:
		return MonthFirst
	case [3]partKind{partYear, partMonth, partDay}:
		if p.parts[0].width == 4 {
			return YearFirst
		}
	}
	return 0
}

// OfFile returns the pattern for the cells of a file, in which the time after a date may also be an hour alone, as in 3pm.
func (p *Pattern) OfFile() *Pattern {
	lenient := *p
	lenient.ofFile = true
	return &lenient
}

// String returns the pattern as it was written.
func (p *Pattern) String() string { return p.text }

// Counts says whether the pattern reads numbers: of days, or of seconds or their parts since 1970.
func (p *Pattern) Counts() bool { return p.days || p.epoch }

// Timed says whether the pattern names a time of day.
func (p *Pattern) Timed() bool { return p.timed }

// Yearless says whether the pattern names only month and day. Its dates are in the year 1604.
func (p *Pattern) Yearless() bool { return p.yearless }

// Parse returns the instant that a text names by the pattern: with a zone of its own that one, else by the local clock of
// zone; a day is its first midnight. A pattern with a year and without a time of day reads one that stands behind the date.
func (p *Pattern) Parse(text string, zone *Zone) (ms int64, precision Precision, err error) {
	w, err := p.read(text)
	if err != nil {
		return 0, 0, err
	}
	return zone.at(w.moment), w.precision, nil
}

// Day returns the day that a text names by the pattern. A time of day other than midnight is an error.
func (p *Pattern) Day(text string) (int64, error) {
	w, err := p.read(text)
	if err == nil && w.ofDay != 0 {
		err = errors.New("it has a time of day, which a DATE does not")
	}
	return w.day, err
}

func (p *Pattern) read(text string) (w written, err error) {
	if p.epoch {
		return readCount(text, p.text)
	}
	if p.days {
		day, ofDay, ok := ReadSerial(text)
		if !ok {
			return w, errors.New("it is not a spreadsheet's number of a day")
		}
		w.day, w.ofDay, w.precision = day, ofDay, ToDay
		if ofDay != 0 {
			w.precision = ToSecond
		}
		return w, nil
	}
	if p.order != 0 {
		w, ok := readWritten(text, p.ofFile)
		if !ok {
			return w, p.mismatch()
		}
		// A pattern with slashes may be said of dates with points, and the other way round.
		if !w.named && w.orders&(DayFirst|MonthFirst) != 0 {
			w.orders |= DayFirst | MonthFirst
		}
		err := w.resolve(p.order)
		if errors.Is(err, ErrForm) {
			err = p.mismatch()
		}
		return w, err
	}
	s := scanner{s: chars.Trim(text, margins)}
	w.precision, w.orders, w.ofFile = ToDay, MonthFirst, p.ofFile
	var clock clockParts
	for i := range p.parts {
		tight := i+1 < len(p.parts) && p.parts[i+1].what != partChar // the next number follows at once
		w.part(&s, p.parts[i], tight, &clock)
	}
	switch {
	case p.yearless:
		w.year = PlaceholderYear
	case p.timed:
		w.ofDay = clock.ofDay()
	case !w.zoned && s.s != "" && !s.failed:
		w.clock(&s)
	}
	if s.failed || s.s != "" {
		return w, p.mismatch()
	}
	return w, w.resolve(MonthFirst)
}

// serialEpoch is 1970-01-01 as spreadsheets count days. They begin with 1900, for which 1900-02-29 counts too, so that
// their numbers are right from March 1900 on.
const serialEpoch = 25569

// ReadSerial reads a spreadsheet's number of a day from 1927 to 2118, and the time of day behind its mark to the second.
// Smaller and larger numbers are likelier to be something else.
func ReadSerial(text string) (day, ofDay int64, ok bool) {
	p := scanner{s: strings.TrimSpace(text)}
	number, n := p.number()
	if n != 5 || number < 10_000 || number >= 80_000 {
		return 0, 0, false
	}
	if p.s != "" {
		part, err := strconv.ParseFloat("0."+p.s[1:], 64)
		if p.s[0] != '.' && p.s[0] != ',' || err != nil || strings.Trim(p.s[1:], "0123456789") != "" {
			return 0, 0, false
		}
		ofDay = int64(math.Round(part*float64(Day/Second))) * Second
	}
	return number - serialEpoch + ofDay/Day, ofDay % Day, true
}

func (p *Pattern) mismatch() error { return fmt.Errorf("it is not written like %s", p.text) }

// clockParts is a time of day in parts.
type clockParts struct {
	hour, minute, second, milli int64
	half                        byte // 'a', 'p' or 0
}

func (c clockParts) ofDay() int64 {
	if c.half != 0 {
		if c.hour < 1 || c.hour > 12 {
			return Day // no such time
		}
		c.hour %= 12
		if c.half == 'p' {
			c.hour += 12
		}
	}
	if c.hour > 23 || c.minute > 59 || c.second > 59 {
		return Day
	}
	return c.hour*Hour + c.minute*Minute + c.second*Second + c.milli
}

// part reads what one part of a pattern stands for. Numbers that have a character behind them may have one digit less.
func (w *written) part(s *scanner, part patternPart, tight bool, clock *clockParts) {
	number := func() int64 {
		if tight {
			return s.digits(part.width)
		}
		v, _ := s.short()
		return v
	}
	switch part.what {
	case partChar:
		s.skip(part.char)
	case partYear:
		if part.width == 4 {
			w.year = s.digits(4)
		} else {
			w.year = century(s.digits(2))
		}
	case partMonth:
		w.a = number()
	case partMonthName:
		w.a = s.monthName()
	case partDay:
		w.b = number()
	case partWeekday:
		s.failed = s.failed || s.word(weekdayNames[:]) == 0
	case partHour:
		clock.hour, w.precision = number(), max(w.precision, ToMinute)
	case partMinute:
		clock.minute = number()
	case partSecond:
		clock.second, w.precision = number(), max(w.precision, ToSecond)
	case partFraction:
		clock.milli, w.precision = s.fraction(), ToMilli
	case partHalf:
		clock.half = s.half()
		s.failed = s.failed || clock.half == 0
	case partZone:
		w.zoneBehind(s)
	}
}
