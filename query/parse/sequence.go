package parse

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

const sequenceForm = "DID SEQUENCE (view THEN cart_add THEN NOT purchase WITHIN 24h) SPANNING 7d WITHIN 30d"

// sequence reads SEQUENCE "(" step { THEN [ NOT | NEXT ] step } ")" [ SPANNING duration ] [ window ] after
// the DID or NEVER DID that d holds.
func (p *parser) sequence(d *ast.Did) (ast.Expr, error) {
	s := &ast.Sequence{Not: d.Not, Never: d.Never, At: d.At}
	p.advance()
	return s, p.bracketedSteps(s)
}

// bracketedSteps reads a sequence from its opening bracket on.
func (p *parser) bracketedSteps(s *ast.Sequence) (err error) {
	open := spanOf(p.advance())
	if err := p.steps(s); err != nil {
		return err
	}
	if err := p.closeSteps(open); err != nil {
		return err
	}
	if err := p.spanning(s); err != nil {
		return err
	}
	if p.windowAhead() {
		if s.Window, err = p.window(); err != nil {
			return err
		}
	}
	s.At = p.spanSince(s.At)
	return p.afterSequence(s)
}

// sequenceMeant reports SEQUENCE without its bracket. An event of that name may stand alone.
func (p *parser) sequenceMeant() error {
	next := p.ahead(1)
	if p.word != lex.Sequence || next.Type != tokQuoted && (next.Type != tokIdent || wordOf(next) != lex.None) {
		return nil
	}
	p.advance()
	return p.expected("( after SEQUENCE").hint("the steps stand in brackets: DID SEQUENCE (a THEN b)")
}

// steps reads step { THEN [ NOT | NEXT ] step }.
func (p *parser) steps(s *ast.Sequence) error {
	if err := p.firstStep(); err != nil {
		return err
	}
	for {
		step := ast.Step{At: spanOf(p.tok)}
		if len(s.Steps) > 0 {
			step.Not = p.take(lex.Not)
			step.Next = !step.Not && p.nextAhead() && p.take(lex.Next)
		}
		if err := p.step(&step); err != nil {
			return err
		}
		if step.Window != nil && len(s.Steps) == 0 {
			return syntax(step.Window.At, "the first step has no step before it to count from").
				hint("a window of the whole sequence stands behind its bracket: (…) %s", shorten(print.Window(step.Window), maxHint))
		}
		if s.Steps = append(s.Steps, step); len(s.Steps) > schema.MaxSteps {
			return fail(diag.Limit, step.At, "a sequence has more than %d steps", schema.MaxSteps).failure()
		}
		if !p.take(lex.Then) {
			return nil
		}
	}
}

// firstStep reports the words that may not begin a sequence.
func (p *parser) firstStep() error {
	next := p.ahead(1)
	named := next.Type == tokQuoted || next.Type == tokIdent && !wordOf(next).Reserved()
	switch {
	case p.punct(")"):
		return p.expected("the first step of a sequence").hint("write %s", sequenceForm)
	case p.word == lex.Then && named:
		return syntax(spanOf(p.tok), "a sequence begins with a step and not with THEN").hint("write DID SEQUENCE (a THEN b)")
	case p.word == lex.Not && (named || isPunct(next, "(")):
		return syntax(spanOf(p.tok), "the first step of a sequence cannot be NOT: there is nothing that it follows").
			hint("begin with what happened: DID SEQUENCE (a THEN NOT b)")
	case p.word == lex.Next && named:
		return syntax(spanOf(p.tok), "the first step of a sequence cannot be NEXT: there is nothing that it follows").
			hint("write DID SEQUENCE (a THEN NEXT b)")
	}
	return nil
}

// nextAhead tells THEN NEXT b from an event called next.
func (p *parser) nextAhead() bool {
	t := p.ahead(1)
	if p.word != lex.Next {
		return false
	}
	if t.Type == tokIdent {
		w := wordOf(t)
		return w != lex.Then && w != lex.As && (w != lex.Within || p.stepEnds(2))
	}
	return t.Type == tokQuoted || isPunct(t, "(")
}

// stepEnds tells whether a step ends or goes on with a clause after n more tokens: what stands before it
// is then the step's event.
func (p *parser) stepEnds(n int) bool {
	t := p.ahead(n)
	switch wordOf(t) {
	case lex.Then, lex.As, lex.Within:
		return true
	}
	return isPunct(t, ")") || isPunct(t, "[")
}

// step reads selector { window | AS name }.
func (p *parser) step(s *ast.Step) (err error) {
	if err = p.stepEvent(); err != nil {
		return err
	}
	if s.Sel, err = p.selector(); err != nil {
		return err
	}
	for {
		switch {
		case p.windowAhead() && s.Window == nil:
			s.Window, err = p.stepWindow()
		case p.word == lex.As && s.As == nil:
			s.As, err = p.alias()
		default:
			s.At = p.spanSince(s.At)
			return p.afterStep(s)
		}
		if err != nil {
			return err
		}
	}
}

// stepEvent reports what people write where the event of a step should stand.
func (p *parser) stepEvent() error {
	next := p.ahead(1)
	named := next.Type == tokQuoted || next.Type == tokIdent && !wordOf(next).Reserved()
	switch {
	case p.punct(")"):
		return p.expected("the event of a step").hint("an event stands behind THEN: DID SEQUENCE (a THEN b)")
	case p.word == lex.Did && wordOf(next) == lex.Not:
		return p.expected("the event of a step").hint("steps are events without DID: THEN NOT x")
	case p.word == lex.Within && next.Type == tokMeasure:
		return p.expected("the event of a step").hint("the window of a step stands behind its event: THEN x WITHIN %s", shorten(next.Value, maxShown))
	case p.word == lex.Did && named:
		return p.expected("the event of a step").hint("steps are events without DID: DID SEQUENCE (a THEN b)")
	case p.word == lex.Not && named:
		return p.expected("the event of a step").hint("write THEN NOT x, or THEN NEXT x; not both")
	case p.word == lex.Sequence && isPunct(next, "("):
		return p.expected("the event of a step").hint("sequences do not nest: write the steps one after the other, or join two clauses with AND")
	}
	return nil
}

// stepWindow reads the window of a step, which counts from the previous positive step.
func (p *parser) stepWindow() (*ast.Window, error) {
	w, err := p.window()
	if err != nil || w.Kind == ast.WinWithin {
		return w, err
	}
	return nil, syntax(w.At, "the window of a step counts from the step before it and is written WITHIN and a duration").
		hint("write THEN x WITHIN 1h; a window of the whole sequence stands behind its bracket")
}

// afterStep reports what people write behind a step.
func (p *parser) afterStep(s *ast.Step) error {
	const what = "THEN, WITHIN, AS or )"
	name := shownEvent(s.Sel)
	switch {
	case p.word == lex.Then, p.punct(")"), p.end():
		return nil
	case p.punct(","):
		return p.expected(what).hint("steps are joined by THEN: DID SEQUENCE (%s THEN …)", name)
	case p.word == lex.And, p.word == lex.Or:
		return p.expected(what).hint("steps are joined by THEN; one of several events is written (a, b), a condition on the event %s[…]", name)
	case p.windowAhead():
		return p.expected(what).hint("a step has one window only")
	case p.frequencyAhead():
		return p.expected(what).hint("a step is one event and takes no number of times: write the step twice, %s THEN %[1]s", name)
	case p.word == lex.Without:
		return p.expected(what).hint("write THEN NOT x for an event that must not follow")
	case p.word == lex.Spanning:
		return p.expected(what).hint("SPANNING stands behind the bracket of the sequence: (…) SPANNING 7d")
	}
	return p.afterEvent(s.Sel, what)
}

// closeSteps passes over the bracket at the end of the steps.
func (p *parser) closeSteps(open diag.Span) error {
	if p.end() || p.punct(")") {
		return p.close(")", open)
	}
	f := p.expected("THEN, WITHIN, AS or )")
	if _ = f.suggest("THEN", "WITHIN"); f.err.Hint == "" {
		f = f.hint("steps are joined by THEN: DID SEQUENCE (a THEN b)")
	}
	return f
}

// spanning reads [ SPANNING duration ].
func (p *parser) spanning(s *ast.Sequence) (err error) {
	if p.word != lex.Spanning {
		return nil
	}
	p.advance()
	if p.word == lex.Within {
		return p.expected("a duration such as 7d after SPANNING").hint("write SPANNING and the duration alone: SPANNING 7d")
	}
	s.Spanning, err = p.durationOrParam("a duration such as 7d after SPANNING")
	return err
}

// afterSequence reports what people write behind a sequence.
func (p *parser) afterSequence(s *ast.Sequence) error {
	const what = "AND, OR or the end after this condition"
	switch {
	case p.word == lex.Spanning && s.Spanning == nil:
		return p.expected(what).hint("SPANNING stands before the window: (…) SPANNING 7d %s", shorten(print.Window(s.Window), maxHint))
	case p.frequencyAhead():
		return p.expected(what).hint("a sequence is there or not: it takes no number of times")
	case p.windowAhead():
		return p.expected(what).hint("a sequence has one window only")
	case p.word == lex.Without:
		return p.expected(what).hint("write THEN NOT x as the last step")
	}
	return nil
}
