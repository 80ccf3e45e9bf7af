package parse

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/print"
)

// What people write by mistake in a sequence, and what to write instead.

const sequenceForm = "DID SEQUENCE (view THEN cart_add THEN NOT purchase WITHIN 24h) SPANNING 7d WITHIN 30d"

// sequenceMeant reports SEQUENCE without its bracket. An event of that name may stand alone.
func (p *parser) sequenceMeant() error {
	next := p.ahead(1)
	if p.word != lex.Sequence || next.Type != tokQuoted && (next.Type != tokIdent || wordOf(next) != lex.None) {
		return nil
	}
	// The next word may also continue the statement, as REFRESH or UNION does. It is a step only if it goes on like one.
	after := p.ahead(2)
	isStep := slices.Contains([]lex.Word{lex.Then, lex.Within, lex.As}, wordOf(after)) || isPunct(after, "[") || isPunct(after, ",")
	if !isStep || p.followsValue(1) {
		return nil
	}
	p.advance()
	return p.expected("( after SEQUENCE").hint("the steps stand in brackets: DID SEQUENCE (a THEN b)")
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

// unclosedSteps reports what follows the last step in place of the closing parenthesis.
func (p *parser) unclosedSteps(open diag.Span) error {
	if p.end() {
		return p.close(")", open)
	}
	return p.expected("THEN, WITHIN, AS or )").suggest("THEN", "WITHIN").or("steps are joined by THEN: DID SEQUENCE (a THEN b)")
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
