package parse

import (
	"cmp"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// The checks of the productions in grammar_event.go. An optional production that is absent passes.

func (r *didRule) check(c checker) error {
	if r.Sequence != nil {
		return r.Sequence.check(c)
	}
	if err := c.inside(r.extent, r.Verb.count()).afterVerb(r.Verb); err != nil {
		return err
	}
	if err := r.Events.check(c); err != nil {
		return err
	}
	// Hints show the clause as far as it is right, so it is built along the way.
	did := r.head()
	if r.LastOf != nil {
		return r.LastOf.check(c, did)
	}
	for i, modifier := range r.Modifiers {
		if err := modifier.check(c, did, r.Modifiers[i+1:]); err != nil {
			return err
		}
		modifier.addTo(did)
	}
	if r.Without != nil {
		return r.Without.check(c, did)
	}
	p := c.after(r.extent)
	if err := p.afterSelector(did); err != nil {
		return err
	}
	return p.namedForNothing(did)
}

// check is given the clause with the modifiers before this one, and the modifiers after it.
func (r *modifierRule) check(c checker, did *ast.Did, later []modifierRule) error {
	if r.Alias != nil && did.As != nil {
		return syntax(spanOf(r.Alias.As), "this event has a name already").hint("write one AS only: AS %s", print.Name(*did.As))
	}
	if err := cmp.Or(r.Window.check(c), r.Frequency.check(c), r.Alias.check(c)); err != nil {
		return err
	}
	switch {
	case r.Window != nil && did.Window != nil:
		return syntax(spanOf(&r.Window.Tokens[0]), "this clause has a window already").hint("join two clauses with AND")
	case r.Frequency != nil && did.Freq != nil:
		return syntax(spanOf(&r.Frequency.Tokens[0]), "this clause has a number of times already").
			hint("write BETWEEN 2 AND 5 TIMES, or join two clauses with AND")
	case r.Frequency != nil && (did.Not || did.Never):
		// The hint includes a window that follows.
		if did.Window == nil && len(later) > 0 {
			if err := later[0].Window.check(c); err != nil {
				return err
			}
			did.Window = later[0].Window.tree()
		}
		return negatedFrequency(did, r.Frequency.tree())
	}
	return nil
}

func (r *aliasRule) check(c checker) error {
	if r == nil {
		return nil
	}
	return c.name(r.Name, "a name after AS")
}

func (r *withoutRule) check(c checker, did *ast.Did) error {
	p := c.inside(r.extent, 1)
	if p.word == lex.Did || p.word == lex.Not {
		return p.expected("the name of an event after WITHOUT").hint("write the event alone: WITHOUT open[message_id = sent.message_id]")
	}
	if err := r.Events.check(c); err != nil {
		return err
	}
	if err := r.Window.check(c); err != nil {
		return err
	}
	did.Without = r.tree()
	return c.after(r.extent).afterWithout(did)
}

func (r *frequencyRule) check(c checker) error {
	switch {
	case r == nil, r.Exactly != "", r.Word != "":
		return nil
	case r.Between:
		return r.checkBetween(c)
	case r.OnDays:
		return r.checkDays(c)
	}
	if err := cmp.Or(r.Bound.check(c), c.count(r.Times, "a number of times")); err != nil {
		return err
	}
	if !r.complete() {
		return c.atStop().noTimes(r.meaning())
	}
	return nil
}

func (r *frequencyRule) checkBetween(c checker) error {
	p := c.inside(r.extent, 1)
	switch p.tok.Type {
	case tokMeasure:
		return p.expected("a number of times").hint("a window is written BETWEEN 90d AND 30d AGO")
	case tokText:
		return p.expected("a number of times").hint("dates are written DURING '2026-04-01' TO '2026-04-30'")
	}
	if err := c.count(r.Low, "a number of times"); err != nil {
		return err
	}
	if r.High == nil && !c.stoppedAfter("AND") {
		return c.missing("AND", " and the upper end of BETWEEN")
	}
	if err := c.count(r.High, "the upper number of times"); err != nil {
		return err
	}
	if !r.complete() {
		return c.atStop().noTimes(r.meaning())
	}
	return nil
}

func (r *frequencyRule) checkDays(c checker) error {
	p := c.inside(r.extent, 1)
	if p.tok.Type == tokInt {
		return p.noBound().hint("write ON AT LEAST %s DAYS or ON EXACTLY %[1]s DAYS", shorten(p.tok.Value, maxShown))
	}
	if err := cmp.Or(r.DaysBound.check(c), c.count(r.Days, "a number of days")); err != nil {
		return err
	}
	if !r.complete() {
		return c.missing("DAYS", " after the number")
	}
	return nil
}

func (r *boundRule) check(c checker) error {
	switch r.Words {
	case "":
		return c.atStop().noBound()
	case "AT":
		return c.atStop().expected("LEAST or MOST after AT").suggest("LEAST", "MOST")
	case "MORE", "FEWER":
		return c.atStop().expected("THAN after " + string(r.Words))
	}
	return nil
}

func (r *lastOfRule) check(c checker, did *ast.Did) error {
	if err := r.checkQuantifier(c, did); err != nil {
		return err
	}
	if r.Last == nil {
		return c.atStop().noOfLast(countOf(r.AtLeast))
	}
	if err := c.count(r.Last, "a number of events after LAST"); err != nil {
		return err
	}
	if err := r.Events.check(c); err != nil {
		return err
	}
	p := c.after(r.Events.extent)
	if p.word != lex.On {
		return p.noOn(&ast.LastOf{Last: countOf(r.Last), Of: r.Events.tree()})
	}
	if err := c.name(r.On, "the property by which the events belong together"); err != nil {
		return err
	}
	return c.atStop().afterLastOf(r.tree(did))
}

func (r *lastOfRule) checkQuantifier(c checker, did *ast.Did) error {
	switch r.Quantifier {
	case "":
		return c.atStop().noQuantifier(did.Sel)
	case "AT":
		f := c.missing("LEAST", " after AT")
		if wordOf(f.found) == lex.Most {
			return f.hint("write NOT (… FOR AT LEAST 3 OF LAST …) for at most 2")
		}
		return f
	case "AT LEAST":
		return c.count(r.AtLeast, "a number of events after AT LEAST")
	}
	return nil
}

func (r *stepsRule) check(c checker) error {
	if err := r.checkFirst(c); err != nil {
		return err
	}
	for i := range r.Later {
		if err := r.Later[i].check(c); err != nil {
			return err
		}
	}
	if len(r.Later) >= schema.MaxSteps {
		return fail(diag.Limit, r.Later[schema.MaxSteps-1].tree().At, "a sequence has more than %d steps", schema.MaxSteps).failure()
	}
	if !r.Closed {
		open := spanOf(c.inside(r.extent, 0).tok)
		return c.atStop().unclosedSteps(open)
	}
	if err := r.checkSpanning(c); err != nil {
		return err
	}
	if err := r.Window.check(c); err != nil {
		return err
	}
	return c.after(r.extent).afterSequence(r.tree())
}

func (r *stepsRule) checkFirst(c checker) error {
	p := c.inside(r.extent, 1)
	if err := cmp.Or(p.firstStep(), p.stepEvent()); err != nil {
		return err
	}
	if err := r.First.check(c); err != nil {
		return err
	}
	if window := r.First.tree().Window; window != nil {
		return syntax(window.At, "the first step has no step before it to count from").
			hint("a window of the whole sequence stands behind its bracket: (…) %s", shorten(print.Window(window), maxHint))
	}
	return nil
}

func (r *stepsRule) checkSpanning(c checker) error {
	const what = "a duration such as 7d after SPANNING"
	if r.Spanning == nil {
		return nil
	}
	p := c.at(r.Spanning.start)
	if p.word == lex.Within {
		return p.expected(what).hint("write SPANNING and the duration alone: SPANNING 7d")
	}
	return c.length(r.Spanning, what)
}

func (r *laterStepRule) check(c checker) error {
	wordsBeforeEvent := 1
	if r.Not || r.Next {
		wordsBeforeEvent = 2
	}
	if err := c.inside(r.extent, wordsBeforeEvent).stepEvent(); err != nil {
		return err
	}
	return r.Step.check(c)
}

func (r *stepRule) check(c checker) error {
	if err := r.Events.check(c); err != nil {
		return err
	}
	window := cmp.Or(r.Window, r.WindowAfterAlias)
	if err := window.check(c); err != nil {
		return err
	}
	if window != nil && window.tree().Kind != ast.WinWithin {
		return syntax(window.span(), "the window of a step counts from the step before it and is written WITHIN and a duration").
			hint("write THEN x WITHIN 1h; a window of the whole sequence stands behind its bracket")
	}
	if err := r.Alias.check(c); err != nil {
		return err
	}
	return c.after(r.extent).afterStep(new(r.tree()))
}

func (r *nthRule) check(c checker) error {
	if _, meant, _ := ordinal(r.Which.Value); meant != "" {
		return syntax(spanOf(r.Which), "%s is no ordinal", r.Which.Value).hint("write %s", meant)
	}
	if err := r.Events.check(c); err != nil {
		return err
	}
	p := c.after(r.Events.extent)
	if !p.windowAhead() {
		return p.expected("a window such as WITHIN 30d").
			hint("FIRST, LAST and 2ND ask when the event was; to test its property write first(x).property = …")
	}
	return r.Window.check(c)
}

func (r *objectRule) check(c checker) error {
	if err := c.inside(r.extent, 1).beforeObject(); err != nil {
		return err
	}
	if err := r.Objects.check(c); err != nil {
		return err
	}
	return c.after(r.extent).afterObject(r.Objects.tree())
}

func (r *selectorRule) check(c checker) error {
	if err := r.checkNames(c); err != nil {
		return err
	}
	if err := r.Filter.check(c); err != nil {
		return err
	}
	return r.Per.check(c)
}

func (r *selectorRule) checkNames(c checker) error {
	switch {
	case r.Any, r.Closed:
		return nil
	case r.Names == nil:
		return c.name(r.Name, "the name of an event")
	case r.Names.err != nil:
		return r.Names.check(c)
	}
	return c.unclosed(")", c.inside(r.extent, 0).tok)
}

func (r *perRule) check(c checker) error {
	if r == nil {
		return nil
	}
	if err := r.Filter.check(c); err != nil {
		return err
	}
	p := c.after(r.extent)
	if p.perAhead(0) {
		return syntax(spanOf(p.tok), "PER takes one property").hint("choose the other by a condition before it: line[sku = 'a'] PER invoice")
	}
	return nil
}

func (r *eventFilterRule) check(c checker) error {
	if r == nil || r.Closed {
		return nil
	}
	if err := r.Condition.check(c); err != nil {
		return err
	}
	return c.unclosed("]", r.Open)
}
