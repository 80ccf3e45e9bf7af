package calendar

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// Precision is how much of an instant a text gives.
type Precision uint8

// The precisions.
const (
	ToMonth  Precision = iota // 2026-04
	ToDay                     // 2026-04-01
	ToMinute                  // 2026-04-01 10:00
	ToSecond                  // 2026-04-01 10:00:00
	ToMilli                   // 2026-04-01 10:00:00.000
)

// Forms says which texts are dates, for messages.
const Forms = "'2026-04-01', '2026-04-01 10:00', '2026-04-01 10:00:00.000' or with Z or +02:00 at the end"

// ErrForm is what a text that is no date is refused with.
var ErrForm = errors.New("not a date")

// moment is what a text says: a local clock time, or an instant where the text has a zone.
type moment struct {
	day       int64
	ofDay     int64 // ms since midnight
	offset    int64
	zoned     bool
	zone      *Zone // whose clock it is, where the text names one and has no offset
	precision Precision
}

// ParseDate returns the day that a text without a time of day names; 2026-04 is the month's first day.
// The error says what is wrong: ErrForm, or a date that does not exist.
func ParseDate(s string) (day int64, p Precision, err error) {
	m, err := parse(s)
	if err == nil && m.precision > ToDay {
		err = errors.New("a DATE is a day without a time")
	}
	return m.day, m.precision, err
}

// ParseInstant returns the instant that a text names: with Z or an offset that one, else by the zone's
// local clock; a day or a month is its first midnight. Digits after the milliseconds are cut off.
func (z *Zone) ParseInstant(s string) (ms int64, p Precision, err error) {
	m, err := parse(s)
	if err != nil {
		return 0, m.precision, err
	}
	return z.at(m), m.precision, nil
}

// ParseLaterInstant is ParseInstant as PostgreSQL has it: a local time that the clocks show twice is the later instant.
func (z *Zone) ParseLaterInstant(s string) (ms int64, err error) {
	m, err := parse(s)
	if err != nil {
		return 0, err
	}
	ms = z.at(m)
	if !m.zoned {
		clock := cmp.Or(m.zone, z)
		ms, _ = clock.LaterInstant(clock.Local(ms))
	}
	return ms, nil
}

// ParseWallClock returns the day and the ms since midnight as a text writes them, whatever its zone is.
func ParseWallClock(s string) (day, ofDay int64, p Precision, err error) {
	m, err := parse(s)
	return m.day, m.ofDay, m.precision, err
}

// NamesZone says whether a text is a time with Z, an offset or the name of a zone.
func NamesZone(s string) bool {
	m, err := parse(s)
	return err == nil && (m.zoned || m.zone != nil)
}

var dayWithOffset = regexp.MustCompile(`^(\d{4}-\d\d-\d\d) [+-][\d:]+$`)

// TrimOffsetOfDay returns the day of 2026-04-01 +02, which is how JDBC sends a date, and any other text as it is.
func TrimOffsetOfDay(s string) string { return dayWithOffset.ReplaceAllString(s, "$1") }

// PlainForm says whether a text is a date in one of the Forms, perhaps with a T. Only those make an untyped text a DATE or a
// TIMESTAMP: 20260401 is as likely an id.
func PlainForm(s string) (_ Precision, ok bool) {
	m, err := parse(s)
	if err != nil || s[len("2026")] != '-' {
		return 0, false
	}
	if m.precision <= ToDay {
		return m.precision, true
	}
	clock := strings.TrimSuffix(s[len("2026-04-01T"):], "Z")
	return m.precision, clock[len("10")] == ':' && strings.Trim(clock, "0123456789:.+-") == ""
}

// at returns the instant of a moment.
func (z *Zone) at(m moment) int64 {
	switch {
	case m.zoned:
		return m.day*Day + m.ofDay - m.offset
	case m.zone != nil:
		return m.zone.Instant(m.day*Day + m.ofDay)
	case m.precision <= ToDay:
		return z.Midnight(m.day)
	}
	return z.Instant(m.day*Day + m.ofDay)
}

// scanner reads digits and separators; after a mistake it reads nothing.
type scanner struct {
	s      string
	failed bool
}

func (p *scanner) digits(n int) (v int64) {
	if p.failed || len(p.s) < n {
		p.failed = true
		return 0
	}
	for i := range n {
		c := p.s[i] - '0'
		if c > 9 {
			p.failed = true
			return 0
		}
		v = v*10 + int64(c)
	}
	p.s = p.s[n:]
	return v
}

func (p *scanner) skip(c byte) {
	if !p.take(c) {
		p.failed = true
	}
}

func (p *scanner) take(c byte) bool {
	if p.failed || p.s == "" || p.s[0] != c {
		return false
	}
	p.s = p.s[1:]
	return true
}

// parse reads an ISO 8601 date, with hyphens or without, and perhaps a time. That is read as in files, by written.clock.
func parse(s string) (moment, error) {
	p := scanner{s: s}
	var w written
	year := p.digits(4)
	hyphens := p.take('-')
	month := p.digits(2)
	day := int64(1)
	if !hyphens || p.take('-') {
		day = p.digits(2)
		w.precision = ToDay
	}
	if !p.failed && p.s != "" && w.precision == ToDay {
		w.clock(&p)
	}
	switch {
	case p.failed || p.s != "":
		return w.moment, ErrForm
	case year < 1 || month < 1 || month > 12 || day < 1 || int(day) > DaysIn(year, int(month)):
		return w.moment, noSuchDate(year, month, day)
	case w.ofDay >= Day:
		return w.moment, errTimeOfDay
	case w.shared != "":
		return w.moment, errShared(w.shared)
	case w.offsetAfterUTC && w.offset != 0:
		return w.moment, errOffsetAfterUTC
	}
	w.day = DayOfDate(year, int(month), int(day))
	return w.moment, nil
}

var errOffsetAfterUTC = errors.New("an offset after GMT or UTC counts to the west in SQL and to the east elsewhere; write it alone, as in +02:00")

func noSuchDate(year, month, day int64) error {
	if year < 1 {
		return fmt.Errorf("there is no year %d", year)
	}
	if month < 1 || month > 12 {
		return fmt.Errorf("there is no month %d; a date is year-month-day", month)
	}
	return fmt.Errorf("%04d-%02d has %d days, not %d", year, month, DaysIn(year, int(month)), day)
}

// fraction reads one to nine digits and returns the milliseconds.
func (p *scanner) fraction() (ms int64) {
	n, scale := 0, int64(100)
	for ; n < 9 && n < len(p.s) && p.s[n]-'0' <= 9; n++ {
		ms += int64(p.s[n]-'0') * scale
		scale /= 10
	}
	if n == 0 {
		p.failed = true
		return 0
	}
	p.s = p.s[n:]
	return ms
}

// AppendDate appends a day as 2026-04-01.
func AppendDate(dst []byte, day int64) []byte {
	y, m, d := DateOfDay(day)
	dst = appendYear(dst, y)
	dst = append2(append(dst, '-'), m)
	return append2(append(dst, '-'), d)
}

// AppendTimestamp appends an instant in RFC 3339, in UTC, with milliseconds only where they are not
// zero: 2026-04-01T10:00:00Z.
func AppendTimestamp(dst []byte, ms int64) []byte {
	day := FloorDiv(ms, Day)
	of := int(ms - day*Day)
	dst = append(AppendDate(dst, day), 'T')
	dst = append2(dst, of/Hour)
	dst = append2(append(dst, ':'), of/Minute%60)
	dst = append2(append(dst, ':'), of/Second%60)
	if milli := of % Second; milli != 0 {
		dst = append(dst, '.', byte('0'+milli/100))
		dst = append2(dst, milli%100)
	}
	return append(dst, 'Z')
}

func appendYear(dst []byte, y int64) []byte {
	if y < 0 || y > 9999 { // such values can be stored but not written in a statement
		return strconv.AppendInt(dst, y, 10)
	}
	return append2(append2(dst, int(y/100)), int(y%100))
}

func append2(dst []byte, v int) []byte { return append(dst, byte('0'+v/10), byte('0'+v%10)) }

// FormatDate returns a day as 2026-04-01.
func FormatDate(day int64) string { return string(AppendDate(nil, day)) }

// FormatTimestamp returns an instant as AppendTimestamp writes it.
func FormatTimestamp(ms int64) string { return string(AppendTimestamp(nil, ms)) }
