package parse

import (
	"cmp"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// The checks of the productions in grammar_window.go.

// check passes a window that is absent.
func (r *windowRule) check(c checker) error {
	if r == nil {
		return nil
	}
	if err := r.checkRange(c); err != nil {
		return err
	}
	switch {
	case r.complete():
		return nil
	case c.stoppedAfter("TIME"):
		return c.missing("ZONE", " after IN TIME")
	}
	return c.atStop().noZone()
}

func (r *windowRule) checkRange(c checker) error {
	switch {
	case r.Within != nil:
		return r.Within.check(c)
	case r.Between != nil: // windowAhead has seen all its words, and a wrong duration is the last that was read
		return r.Between[len(r.Between)-1].check(c)
	case r.Before != nil:
		return r.Before.check(c)
	case r.Since != nil:
		if duration := literalOf(r.Since.value, ast.LitDuration); duration != nil {
			return c.at(r.Since.start).expected("an instant after SINCE").hint("write WITHIN %s", duration.Text)
		}
		return r.Since.check(c)
	case r.During != nil:
		return r.During.check(c)
	}
	return r.Each.check(c)
}

func (r *withinRule) check(c checker) error {
	const what = "a duration such as 30d after WITHIN"
	if r.Next != nil {
		return c.length(r.Next, "a duration such as 3d after WITHIN NEXT")
	}
	p := c.at(r.Length.start)
	switch p.word {
	case lex.Last, lex.This, lex.Today, lex.Yesterday:
		return p.expected(what).hint("%s", p.periodInstead())
	}
	if err := c.length(r.Length, what); err != nil {
		return err
	}
	if r.Anchor != nil {
		return r.Anchor.check(c)
	}
	p = c.at(r.Length.end)
	if p.word == lex.Ago {
		return p.expected("AND, OR or the end").hint("WITHIN %s counts back from now; AGO belongs to BEFORE %[1]s AGO", r.Length.value.Text)
	}
	return nil
}

func (r *beforeRule) check(c checker) error {
	if r.Length != nil {
		return r.Length.check(c)
	}
	if err := r.Value.check(c); err != nil {
		return err
	}
	duration := literalOf(r.Value.value, ast.LitDuration)
	p := c.at(r.Value.end)
	switch {
	case duration != nil && !r.Ago:
		return p.expected("AGO after BEFORE "+duration.Text).hint("write BEFORE %s AGO", duration.Text)
	case duration == nil && r.Ago:
		return syntax(p.spanSince(spanOf(&p.toks[r.Value.start])), "AGO needs a duration before it").hint("write BEFORE 10m AGO")
	}
	return nil
}

func (r *periodRule) check(c checker) error {
	const units = "DAY, WEEK, MONTH, QUARTER or YEAR"
	switch {
	case r.Day != "":
		return nil
	case r.This:
		return r.Unit.check(c, units+" after THIS")
	case r.From != nil:
		return r.checkInstants(c)
	case r.Count != nil:
		return cmp.Or(c.count(r.Count, "a number"), r.Unit.check(c, units))
	}
	p := c.inside(r.extent, 1)
	if p.tok.Type == tokMeasure {
		return p.expected("a number and a calendar unit after LAST").hint("%s", p.lengthAfterDuring())
	}
	return r.Unit.check(c, units)
}

func (r *periodRule) checkInstants(c checker) error {
	p := c.at(r.From.start)
	switch {
	case p.word == lex.Next && unitNamed(p.ahead(1).Value) != "":
		return p.expected("a period after DURING").hint("what is to come is asked by WITHIN NEXT 7d")
	case literalOf(r.From.value, ast.LitDuration) != nil, p.tok.Type == tokInt:
		return p.expected("a period after DURING").hint("%s", p.lengthAfterDuring())
	}
	return cmp.Or(r.To, r.From).check(c)
}

func (r *eachOfRule) check(c checker) error {
	if r.Count == nil {
		return c.atStop().noEachOf()
	}
	if err := c.count(r.Count, "a number of periods"); err != nil {
		return err
	}
	switch {
	case r.Length != nil:
		return c.length(r.Length, "the duration of one period")
	case r.Unit != nil, c.stoppedAfter("CALENDAR"):
		return r.Unit.check(c, "DAYS, WEEKS, MONTHS, QUARTERS or YEARS after CALENDAR")
	case c.stoppedAfter("PERIODS"):
		return c.missing("OF", " after PERIODS")
	}
	return c.atStop().noPeriods(countOf(r.Count))
}

// check reports a unit that is missing.
func (r *unitRule) check(c checker, what string) error {
	if r == nil {
		return c.atStop().expected(what).suggest("DAY", "WEEK", "MONTH", "QUARTER", "YEAR", "DAYS", "WEEKS", "MONTHS", "QUARTERS", "YEARS")
	}
	return nil
}
