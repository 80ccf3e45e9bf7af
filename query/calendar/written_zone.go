package calendar

import (
	"fmt"
	"strings"
)

// abbreviations has the offsets of the abbreviations that exports use with one meaning. Each is an offset and no zone:
// CET is +01:00 in July too.
var abbreviations = map[string]int64{
	"HST": -10 * Hour, "HDT": -9 * Hour, "AKST": -9 * Hour, "AKDT": -8 * Hour, "PST": -8 * Hour, "PDT": -7 * Hour,
	"MST": -7 * Hour, "MDT": -6 * Hour, "EST": -5 * Hour, "EDT": -4 * Hour, "NST": -3*Hour - 30*Minute, "NDT": -2*Hour - 30*Minute,
	"BRT": -3 * Hour, "WET": 0, "WEST": Hour, "CET": Hour, "CEST": 2 * Hour, "MEZ": Hour, "MESZ": 2 * Hour,
	"EET": 2 * Hour, "EEST": 3 * Hour, "MSK": 3 * Hour, "WAT": Hour, "CAT": 2 * Hour, "SAST": 2 * Hour, "EAT": 3 * Hour,
	"PKT": 5 * Hour, "WIB": 7 * Hour, "HKT": 8 * Hour, "SGT": 8 * Hour, "JST": 9 * Hour, "KST": 9 * Hour,
	"AWST": 8 * Hour, "ACST": 9*Hour + 30*Minute, "ACDT": 10*Hour + 30*Minute, "AEST": 10 * Hour, "AEDT": 11 * Hour,
	"NZST": 12 * Hour, "NZDT": 13 * Hour,
}

// sharedAbbreviations has the zones that call their times alike.
var sharedAbbreviations = map[string]string{
	"IST": "Asia/Kolkata, Europe/Dublin and Asia/Jerusalem",
	"CST": "America/Chicago, Asia/Shanghai and America/Havana",
	"CDT": "America/Chicago and America/Havana",
	"BST": "Europe/London and Asia/Dhaka",
	"AST": "America/Halifax and Asia/Riyadh",
	"ADT": "America/Halifax and Asia/Baghdad",
	"GST": "Asia/Dubai and Atlantic/South_Georgia",
	"SST": "Pacific/Pago_Pago and Asia/Singapore",
	"AMT": "America/Manaus and Asia/Yerevan",
}

// ZoneAbbreviated returns the offset that an abbreviation in capitals, such as PST, gives a time. If several zones share it, it returns
// their names instead. Both are nil for any other word.
func ZoneAbbreviated(word string) (zone *Zone, sharedBy []string) {
	if offset, known := abbreviations[word]; known {
		sign := '+'
		if offset < 0 {
			sign, offset = '-', -offset
		}
		return Find(fmt.Sprintf("%c%02d:%02d", sign, offset/Hour, offset%Hour/Minute)), nil
	}
	if names := sharedAbbreviations[word]; names != "" {
		return nil, strings.Split(strings.Replace(names, " and ", ", ", 1), ", ")
	}
	return nil, nil
}

// zoneBehind reads what says of a time where it is: Z, UTC, -0500, -05:00, +02, GMT+1, PST, Europe/Paris or [Europe/Paris].
func (w *written) zoneBehind(p *scanner) {
	if p.failed || p.s == "" {
		return
	}
	if p.take('[') {
		w.zoneNamed(p, p.zoneName())
		p.skip(']')
		return
	}
	word := p.s[:leadingLetters(p.s)]
	switch offset, known := abbreviations[word]; {
	case word == "":
		w.offset, w.zoned = p.offset(false), true
	case strings.HasPrefix(p.s[len(word):], "/"):
		w.zoneNamed(p, p.zoneName())
	case word == "UTC", word == "GMT", word == "UT", word == "Z", word == "z":
		p.s, w.zoned = p.s[len(word):], true
		if rest := strings.TrimPrefix(p.s, " "); beginsWithSign(rest) {
			p.s = rest
			w.offset = p.offset(true)
			w.offsetAfterUTC = true
		}
	case known:
		p.s, w.offset, w.zoned = p.s[len(word):], offset, true
	case sharedAbbreviations[word] != "":
		p.s, w.shared = p.s[len(word):], word
	default:
		p.failed = true
	}
}

func (w *written) zoneNamed(p *scanner, name string) {
	w.zone = Find(name)
	p.failed = p.failed || w.zone == nil
}

// errShared is what a time is refused with whose abbreviation several zones have.
func errShared(abbreviation string) error {
	return fmt.Errorf("%s stands for different times in %s; put the zone's name or its offset, such as +02:00, in its place",
		abbreviation, sharedAbbreviations[abbreviation])
}

// remarks passes over what programs put behind an offset, and which cannot change the instant: the zone as Java writes it,
// [Europe/Paris], or as JavaScript and mail do, (Central European Time).
func (p *scanner) remarks() {
	p.blanks()
	switch {
	case p.take('['):
		p.failed = Find(p.zoneName()) == nil
		p.skip(']')
	case strings.HasPrefix(p.s, "(") && strings.IndexByte(p.s, ')') == len(p.s)-1:
		p.s = ""
	case p.s != "":
		name := p.zoneName()
		p.failed = !strings.Contains(name, "/") || Find(name) == nil
	}
}

// goZone passes over what Go writes behind an offset: an abbreviation, or the offset once more for a zone that has none,
// and then the reading of its monotonic clock, as in +0300 +03 m=+0.01.
func (p *scanner) goZone(offset int64) {
	next := scanner{s: p.s}
	next.skip(' ')
	if n := leadingLetters(next.s); n >= 3 && n <= 5 && strings.ToUpper(next.s[:n]) == next.s[:n] {
		next.s = next.s[n:]
	} else if next.offset(false) != offset {
		return
	}
	if rest, ok := strings.CutPrefix(next.s, " m="); ok && strings.Trim(rest, "+-.0123456789") == "" {
		next.s = ""
	}
	if !next.failed {
		p.s = next.s
	}
}

// offset reads +02:00, +0200 or +02, and where it is loose also +2, +5:30 and +530.
func (p *scanner) offset(loose bool) int64 {
	sign := int64(1)
	if rest, ok := strings.CutPrefix(p.s, minusSign); ok {
		p.s, sign = rest, -1
	} else if !p.take('+') {
		p.skip('-')
		sign = -1
	}
	hours, n := p.number()
	minutes := int64(0)
	if n > 2 {
		hours, minutes = hours/100, hours%100
	} else if p.take(':') {
		minutes = p.digits(2)
	}
	p.failed = p.failed || n == 0 || n > 4 || n%2 == 1 && !loose || hours > 18 || minutes > 59
	return sign * (hours*Hour + minutes*Minute)
}

// minusSign is the minus of typesetters, which some locales put in offsets.
const minusSign = "\u2212"

func beginsWithSign(s string) bool {
	return s != "" && (s[0] == '+' || s[0] == '-') || strings.HasPrefix(s, minusSign)
}

// zoneName reads the characters that names of zones are made of.
func (p *scanner) zoneName() string {
	n := 0
	for n < len(p.s) && (isLetter(p.s[n]) || strings.IndexByte("/_+-0123456789", p.s[n]) >= 0) {
		n++
	}
	name := p.s[:n]
	p.s = p.s[n:]
	return name
}

func leadingLetters(s string) (n int) {
	for n < len(s) && isLetter(s[n]) {
		n++
	}
	return n
}
