package parse

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/print"
)

// What people write by mistake around DID and HAS, and what to write instead.

// afterVerb reports what people write after DID, DID NOT or NEVER in place of an event.
func (p *parser) afterVerb(verb keywords) error {
	next := p.ahead(1)
	switch {
	case verb == "NEVER":
		f := p.expected("DID after NEVER").suggest("DID")
		if p.nameHere() {
			return f.or("write NEVER DID " + shorten(p.tok.Value, maxShown))
		}
		return f
	case verb == "NEVER DID" && p.word == lex.Not:
		return syntax(spanOf(p.tok), "NEVER DID and NOT say the same twice").hint("write NEVER DID x or DID NOT x")
	case p.tok.Type == tokInt && next.Type == tokIdent:
		return p.expected("the name of an event").
			hint("write DID %s AT LEAST %s TIMES or EXACTLY %[2]s TIMES", shorten(next.Value, maxShown), shorten(p.tok.Value, maxShown))
	}
	return p.sequenceMeant()
}

// noBound reports what stands in place of AT LEAST and its like.
func (p *parser) noBound() *failure {
	f := p.expected("AT LEAST, AT MOST, EXACTLY, MORE THAN or FEWER THAN")
	if p.is("LESS") {
		return f.hint("write FEWER THAN")
	}
	return f
}

// noTimes reports what follows the numbers of a frequency in place of TIMES.
func (p *parser) noTimes(meant *ast.Frequency) error {
	f := p.expected("TIMES after the number")
	switch {
	case p.word != lex.Days && p.word != lex.Day:
		return f.suggest("TIMES").or("write " + print.Frequency(meant))
	case meant.Bound == ast.BoundBetween:
		return f.hint("days with an event are compared by days(x) BETWEEN %d AND %d; a window is written BETWEEN %[2]dd AND %[1]dd AGO", meant.N, meant.M)
	}
	meant.Days = true
	return f.hint("write %s to count days with an event", print.Frequency(meant))
}

// oppositeBounds lacks EXACTLY and BETWEEN, whose opposites are no frequencies.
var oppositeBounds = map[ast.Bound]ast.Bound{
	ast.BoundAtLeast: ast.BoundFewerThan, ast.BoundFewerThan: ast.BoundAtLeast,
	ast.BoundAtMost: ast.BoundMoreThan, ast.BoundMoreThan: ast.BoundAtMost,
}

// negatedFrequency reports DID NOT x AT LEAST n TIMES, which does not say what is meant.
func negatedFrequency(did *ast.Did, frequency *ast.Frequency) error {
	verb := "DID NOT"
	if did.Never {
		verb = "NEVER DID"
	}
	f := syntax(frequency.At, "%s means zero times and takes no number of times", verb)
	meant := &ast.Did{Sel: did.Sel, Window: did.Window, Freq: frequency}
	opposite, ok := oppositeBounds[frequency.Bound]
	if !ok {
		return f.hint("write FEWER THAN n TIMES, or NOT (%s)", shorten(print.Expr(meant), maxHint))
	}
	frequency.Bound = opposite
	return f.hint("write %s", shorten(print.Expr(meant), maxHint))
}

// namedForNothing refuses DID x AS name where no WITHOUT follows: nothing could use the name, and what was
// meant is the name of a column.
func (p *parser) namedForNothing(d *ast.Did) error {
	if d.As == nil {
		return nil
	}
	bare := *d
	bare.As = nil
	clause := shorten(print.Expr(&bare), maxHint)
	f := syntax(d.As.At, "AS names the event of a DID clause for the WITHOUT after it, and there is none")
	if p.inItem {
		return f.hint("in a select list a DID clause stands in brackets: (%s) AS %s", clause, print.Name(*d.As))
	}
	return f.hint("write %s", clause)
}

// afterWithout reports what belongs before WITHOUT and stands behind it.
func (p *parser) afterWithout(d *ast.Did) error {
	at := spanOf(p.tok)
	switch {
	case p.frequencyAhead():
		f, err := build[frequencyRule, *ast.Frequency](p)
		if err != nil {
			return err
		}
		right := *d
		right.Freq = f
		e := syntax(p.spanSince(at), "the number of times stands before WITHOUT: it counts the first events")
		if d.Freq != nil || d.Not || d.Never {
			return e
		}
		return e.hint("write %s", shorten(print.Expr(&right), maxHint))
	case p.windowAhead():
		return syntax(at, "the event after WITHOUT has a window already").hint("the window of the first event stands before WITHOUT")
	case p.word == lex.Without:
		return syntax(at, "there is one WITHOUT only").hint("join two clauses with AND, or write WITHOUT (a, b) for neither of them")
	}
	return p.afterEvent(d.Without.Sel, "a window")
}

// afterSelector reports the words that people write after a selector and that mean something else.
func (p *parser) afterSelector(d *ast.Did) error {
	name := shownEvent(d.Sel)
	const what = "a number of times or a window"
	switch {
	case p.is("LESS"):
		return p.noBound()
	case p.word == lex.For:
		return p.expected("a window").hint("write DID %s FOR ANY OF LAST 5 sent ON property, without a number of times, window or name before FOR", name)
	case p.tok.Type == tokInt && p.wordAhead(1) == lex.Times, p.tok.Type == tokInt && p.wordAhead(1) == lex.Time:
		return p.noBound().hint("write AT LEAST %s TIMES or EXACTLY %[1]s TIMES", shorten(p.tok.Value, maxShown))
	case p.tok.Type == tokPunct && p.comparesCount():
		return p.expected(what).hint("%s", p.countMeant(d))
	case p.word == lex.In && (p.ahead(1).Type == tokMeasure || p.ahead(1).Type == tokInt && p.ahead(2).Type == tokIdent && unitNamed(p.ahead(2).Value) != ""):
		return p.expected(what).hint("write %s", p.withinMeant())
	case p.word == lex.In && p.wordAhead(1) == lex.Time:
		return p.expected(what).hint("IN TIME ZONE stands directly after a window: DURING TODAY IN TIME ZONE 'Europe/Paris'")
	}
	return p.afterEvent(d.Sel, what)
}

// afterEvent reports the words that people write after any selector; what says what could have come.
func (p *parser) afterEvent(s *ast.Selector, what string) error {
	switch {
	case p.word == lex.Where && s.Filter == nil, p.punct("("):
		return p.expected(what).hint("conditions on the event stand in square brackets: %s[amount > 50]", shownEvent(s))
	case p.word == lex.Of && p.wordAhead(1) == lex.Last:
		return p.expected(what).hint("write DID %s FOR ANY OF LAST 5 sent ON property", shownEvent(s))
	case p.is("EVERY"), p.word == lex.In && isWord(p.ahead(1), "EVERY"):
		return p.expected(what).hint("write IN EACH OF LAST 3 CALENDAR MONTHS")
	case p.word == lex.This, p.word == lex.Today, p.word == lex.Yesterday:
		return p.expected(what).hint("write DURING %s", p.periodWords())
	case p.word == lex.Last, p.word == lex.In && p.wordAhead(1) == lex.Last:
		f := p.expected(what)
		if p.word == lex.In {
			p.advance()
		}
		return f.hint("%s", p.periodInstead())
	}
	return nil
}

// comparesCount tells whether a comparison comes next, as in DID purchase > 3.
func (p *parser) comparesCount() bool {
	_, ok := p.relation()
	return ok
}

// timesOf is the frequency that compares as an operator does.
var timesOf = map[ast.Op]ast.Bound{ast.OpGt: ast.BoundMoreThan, ast.OpGe: ast.BoundAtLeast, ast.OpLt: ast.BoundFewerThan, ast.OpLe: ast.BoundAtMost, ast.OpEq: ast.BoundExactly}

// countMeant says how to write DID purchase > 3 with the number and the comparison that stand there.
func (p *parser) countMeant(d *ast.Did) string {
	op, _ := p.relation()
	n, err := strconv.ParseUint(p.ahead(1).Value, 10, 64)
	bound, ok := timesOf[op]
	if err != nil || p.ahead(1).Type != tokInt || !ok || d.Not || d.Never || d.Freq != nil {
		count := &ast.Aggregate{Fn: ast.Ident{Name: "count"}, Sel: d.Sel, Window: d.Window}
		return fmt.Sprintf("a number of events is compared by %s %s …", shorten(print.Expr(count), maxHint), p.tok.Value)
	}
	return "write " + shorten(print.Expr(&ast.Did{Sel: d.Sel, Window: d.Window, Freq: &ast.Frequency{Bound: bound, N: n}}), maxHint)
}

// withinMeant returns the window that IN 30d stands for.
func (p *parser) withinMeant() string {
	if n := p.ahead(1); n.Type == tokInt {
		return fmt.Sprintf("WITHIN %s %s", shorten(n.Value, maxShown), strings.ToLower(shorten(p.ahead(2).Value, maxShown)))
	}
	return "WITHIN " + shorten(p.ahead(1).Value, maxShown)
}

// shownEvent returns the first event of a selector as a hint shows it.
func shownEvent(s *ast.Selector) string {
	if len(s.Events) == 0 {
		return "x"
	}
	return print.Name(s.Events[0])
}

// noQuantifier reports what follows DID x FOR in place of ANY and its like.
func (p *parser) noQuantifier(events *ast.Selector) error {
	f := p.expected("ANY, NONE, ALL or AT LEAST after FOR")
	switch {
	case p.word == lex.Last:
		return f.hint("write DID %s FOR ANY OF LAST %s", shownEvent(events), p.lastWords())
	case p.tok.Type == tokInt && p.wordAhead(1) == lex.Of:
		return f.hint("write FOR AT LEAST %s OF LAST …", shorten(p.tok.Value, maxShown))
	case p.tok.Type == tokMeasure:
		return f.hint("a window is written WITHIN %s", shorten(p.tok.Value, maxShown))
	}
	return f.suggest("ANY", "NONE", "ALL")
}

// noOfLast reports the first token of OF LAST n that is wrong.
func (p *parser) noOfLast(atLeast uint64) error {
	previous := wordOf(p.prev())
	found := shorten(p.tok.Value, maxShown)
	switch {
	case previous == lex.Last && p.tok.Type == tokMeasure:
		return p.expected("a number of events after LAST").hint("LAST 5 sent are the latest five; a window is DID x WITHIN %s", found)
	case previous == lex.Last:
		return p.expected("a number of events after LAST").hint("write OF LAST 5 %s", found)
	case previous == lex.Of:
		return p.expected("LAST after OF").suggest("LAST")
	case p.word == lex.Times, p.word == lex.Time:
		return p.expected("OF after the number").hint("write AT LEAST %d OF LAST 5 sent", atLeast)
	case p.word == lex.Last:
		return p.expected("OF LAST and a number of events").hint("write OF LAST %s", p.lastWords())
	}
	return p.expected("OF LAST and a number of events").suggest("OF")
}

// lastWords returns what follows LAST as a hint shows it.
func (p *parser) lastWords() string {
	if n := p.ahead(1); n.Type == tokInt {
		return shorten(n.Value, maxShown) + " sent ON property"
	}
	return "5 sent ON property"
}

// noOn reports what stands where ON should.
func (p *parser) noOn(x *ast.LastOf) error {
	f := p.expected("ON and the property by which the events belong together")
	if p.windowAhead() {
		return f.hint("LAST %d %s are the latest of all; put a condition on their time into brackets: %[2]s[time > now() - 30d]", x.Last, shownEvent(x.Of))
	}
	if _ = f.suggest("ON"); f.err.Hint != "" {
		return f
	}
	return f.hint("write for example %s ON message_id", shorten(print.Selector(x.Of), maxHint))
}

// afterLastOf reports what people write behind it.
func (p *parser) afterLastOf(x *ast.LastOf) error {
	const what = "AND, OR or the end after this condition"
	switch {
	case p.windowAhead():
		return p.expected(what).hint("LAST %d looks at the latest events whenever they were; put a condition on their time into brackets: %s[time > now() - 30d]", x.Last, shownEvent(x.Of))
	case p.punct("."):
		return p.expected(what).hint("ON takes one name; a dotted one stands in double quotes")
	case p.punct("="):
		return p.expected(what).hint("ON names one property that both events have")
	}
	return nil
}

// beforeObject reports what people write where the name of an object should stand.
func (p *parser) beforeObject() error {
	const what = "the name of an object after HAS"
	switch {
	case p.tok.Type == tokText, p.punct("(") && p.ahead(1).Type == tokText:
		return p.expected(what).hint("a set stands before HAS: tags HAS 'vip', tags HAS ANY ('a', 'b')")
	case (p.is("A") || p.is("AN")) && p.ahead(1).Type == tokIdent && wordOf(p.ahead(1)) == lex.None && !p.conditionEndsAhead():
		return p.expected(what).hint("write HAS %s", shorten(p.ahead(1).Value, maxShown))
	case p.word == lex.Not:
		return p.expected(what).hint("write HAS NO pet")
	case p.word == lex.Any && p.wordAhead(1) == lex.Event:
		return p.expected(what).hint("events are asked by DID: DID ANY EVENT")
	case p.tok.Type == tokInt, p.word == lex.At && p.wordAhead(1) == lex.Least:
		return p.expected(what).hint("objects are counted and compared, as in count(pet[species = 'cat']) >= 2")
	}
	return nil
}

// conditionEndsAhead tells ORDER BY HAS a DESC, of an object called a, from HAS a pet.
func (p *parser) conditionEndsAhead() bool {
	return contains([]string{"ASC", "DESC", "NULLS", "RETURNING", "NOW"}, strings.ToUpper(p.ahead(1).Value)) || endsTable(p.ahead(1)) || p.sendClauseAhead()
}

// afterObject reports what people write behind HAS object.
func (p *parser) afterObject(s *ast.Selector) error {
	const what = "AND, OR or the end after this condition"
	name := shorten(print.Selector(s), maxHint)
	switch {
	case p.word == lex.Where && s.Filter == nil, p.punct("("):
		return p.expected(what).hint("conditions on the object stand in square brackets: %s[species = 'cat']", name)
	case p.punct("="), p.word == lex.Like, p.word == lex.In:
		return p.expected(what).hint("a property of the object is tested in square brackets: HAS %s[species = 'cat']", shownEvent(s))
	case p.frequencyAhead():
		return p.expected(what).hint("objects are counted and compared: count(%s) >= …", name)
	case p.windowAhead():
		return p.expected(what).hint("an object has no time; test a date of it in brackets: %s[born WITHIN 1y]", shownEvent(s))
	}
	return nil
}
