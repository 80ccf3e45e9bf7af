package parse

import (
	"fmt"
	"strings"

	"github.com/musterdb/muster/query/lex"
)

// What people write by mistake in a window, and what to write instead.

// periodInstead is what to write instead of a period after WITHIN: LAST 30 DAYS is a duration, LAST MONTH a period.
func (p *parser) periodInstead() string {
	n, unit := p.ahead(1), p.ahead(2)
	if p.word == lex.Last && n.Type == tokMeasure {
		return fmt.Sprintf("write WITHIN %s, which counts back from now", shorten(n.Value, maxShown))
	}
	if p.word == lex.Last && n != nil && n.Type == tokInt && unit != nil && unit.Type == tokIdent {
		return fmt.Sprintf("write WITHIN %s %s, or DURING LAST %[1]s %[3]s for whole calendar units", shorten(n.Value, maxShown), strings.ToLower(shorten(unit.Value, maxShown)), strings.ToUpper(shorten(unit.Value, maxShown)))
	}
	return "calendar periods follow DURING: DURING " + p.periodWords()
}

// periodWords returns the words of a period that comes next: THIS QUARTER, LAST WEEK, TODAY.
func (p *parser) periodWords() string {
	word := strings.ToUpper(p.tok.Value)
	if next := p.ahead(1); (p.word == lex.This || p.word == lex.Last) && next != nil && next.Type == tokIdent {
		word += " " + strings.ToUpper(shorten(next.Value, maxShown))
	}
	return word
}

// lengthAfterDuring says how to write DURING 30d and DURING 30 DAYS, and that a year is no number.
func (p *parser) lengthAfterDuring() string {
	n, unit := shorten(p.tok.Value, maxShown), ""
	if p.tok.Type == tokInt {
		if unit = unitNamed(p.ahead(1).Value); unit == "" && len(n) == len("2026") {
			return fmt.Sprintf("write DURING '%s-01' TO '%[1]s-12' for the year", n)
		}
	} else if i := strings.IndexFunc(n, func(r rune) bool { return r != '.' && (r < '0' || r > '9') }); i > 0 {
		n, unit = n[:i], n[i:]
	}
	if u, ok := calendarUnits[unit]; ok && !strings.Contains(n, ".") {
		return fmt.Sprintf("write WITHIN %s%s, which counts back from now, or DURING LAST %[1]s %[3]sS for whole calendar units", n, unit, u)
	}
	if unit == "" {
		return "a period is written as in DURING LAST 30 DAYS or DURING '2026-04'"
	}
	return fmt.Sprintf("write WITHIN %s%s, which counts back from now", n, unit)
}

// noEachOf reports the first token of IN EACH OF LAST n that is wrong.
func (p *parser) noEachOf() error {
	const hint = "say how many, as in IN EACH OF LAST 3 CALENDAR MONTHS for whole months, or IN EACH OF LAST 3 PERIODS OF 30d"
	switch wordOf(p.prev()) {
	case lex.Each:
		return p.expected("OF LAST after IN EACH").suggest("OF").or(hint)
	case lex.Of:
		return p.expected("LAST after IN EACH OF").suggest("LAST").or(hint)
	}
	f := p.expected("a number of periods")
	if p.tok.Type == tokMeasure {
		return f.hint("say how many, as in IN EACH OF LAST 3 PERIODS OF %s", shorten(p.tok.Value, maxShown))
	}
	return f
}

// noPeriods reports what stands after IN EACH OF LAST n.
func (p *parser) noPeriods(n uint64) error {
	f := p.expected("PERIODS OF 30d or CALENDAR MONTHS")
	unit := unitNamed(p.tok.Value)
	if _, calendar := calendarUnits[unit]; p.tok.Type != tokIdent || !calendar {
		return f.suggest("PERIODS", "CALENDAR")
	}
	return f.hint("write IN EACH OF LAST %d CALENDAR %s for whole calendar units, or IN EACH OF LAST %[1]d PERIODS OF 1%[3]s for rolling ones",
		n, strings.ToUpper(shorten(p.tok.Value, maxShown)), unit)
}

// noZone reports what follows IN TIME ZONE in place of a text.
func (p *parser) noZone() error {
	f := p.expected("a zone such as 'Europe/Paris' or '-05:00'")
	if p.tok.Type == tokIdent {
		return f.hint("write the zone in single quotes: IN TIME ZONE '%s'", shorten(p.tok.Value, maxShown))
	}
	return f
}
