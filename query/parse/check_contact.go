package parse

import (
	"cmp"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/print"
)

// The checks of the productions in grammar_contact.go.

func (r *inSegmentRule) check(c checker) error {
	if r.Any {
		return r.checkList(c)
	}
	p := c.inside(r.extent, 2)
	if p.punct("(") {
		return p.expected("the name of a segment").hint("write IN ANY SEGMENT (a, b), or IN SEGMENT a AND IN SEGMENT b")
	}
	switch {
	case r.AsOf != nil:
		return r.AsOf.check(c)
	case r.For != nil:
		return c.length(r.For, "a duration such as 6mo after FOR")
	}
	return r.Segment.check(c)
}

func (r *inSegmentRule) checkList(c checker) error {
	switch {
	case r.complete():
		return nil
	case r.Open == nil && c.stoppedAfter("ANY"):
		return c.missing("SEGMENT", " after IN ANY")
	case r.Open == nil:
		return c.atStop().expected("( and the names of segments")
	case r.Segments.err != nil:
		return r.Segments.check(c)
	}
	return c.unclosed(")", r.Open)
}

func (r *segmentRefRule) check(c checker) error {
	if r.complete() {
		return nil
	}
	return cmp.Or(c.name(r.Name, "the name of a segment"), c.name(r.Part, "the name of a part after the point"))
}

func (r *transitionRule) check(c checker) error {
	if err := r.Segment.check(c); err != nil {
		return err
	}
	p := c.after(r.Segment.extent)
	if !p.windowAhead() {
		return p.expected("a window such as WITHIN 7d").
			hint("%s asks when that was; who is in the segment now is IN SEGMENT %s", r.Verb, print.Name(r.Segment.tree().Name))
	}
	return r.Window.check(c)
}

func (r *knownRule) check(c checker) error {
	return c.length(&r.Length, "a duration such as 30d after KNOWN FOR")
}

func (r *reachableRule) check(c checker) error {
	return c.name(r.Channel, "the name of a channel after REACHABLE BY")
}

// openAmong refuses an AND or OR after the condition of AMONG, unless that is in parentheses.
func (p *parser) openAmong(among ast.Expr) error {
	_, isClosed := among.(*ast.Paren)
	if among == nil || isClosed || p.word != lex.And && p.word != lex.Or || p.buffer.source.isOlder {
		return nil
	}
	return syntax(spanOf(p.tok), "this %s may belong to AMONG, or end it", p.word).
		hint("write AMONG (%s %s …) to rank among both, or AMONG (%[1]s) %[2]s … to rank among the first", shorten(print.Expr(among), maxHint), p.word)
}

func (r *rankRule) check(c checker) error {
	p := c.atStop()
	switch {
	case r.Number == nil:
		return p.noRankSize()
	case r.By == nil:
		return p.noBy(r.head())
	case r.Among != nil:
		if err := r.Among.check(c); err != nil {
			return err
		}
		return c.atStop().openAmong(r.Among.value)
	case !p.inItem && (p.is("DESC") || p.is("ASC")): // in ORDER BY, the direction belongs to the order
		return p.expected("AMONG, AND, OR or the end").hint("TOP ranks from the largest value down, BOTTOM from the smallest up")
	}
	return r.By.check(c)
}

func (r *ntileArgumentsRule) check(c checker) error {
	const form = "write ntile(4, ltv DESC), with the number of parts first"
	if r.Parts == nil {
		return c.atStop().expected("the number of parts").hint(form)
	}
	if err := c.count(r.Parts, "the number of parts"); err != nil {
		return err
	}
	if r.Value == nil {
		return c.atStop().expected("a comma and what the contacts are ranked by").hint(form)
	}
	return checkValueAmong(c, r.extent, r.Value, r.Among)
}

func (r *populationArgumentsRule) check(c checker) error {
	if err := c.name(r.Function, "avg, sum, median, p75, stddev, count, min or max"); err != nil {
		return err
	}
	if r.Value != nil {
		return checkValueAmong(c, r.extent, r.Value, r.Among)
	}
	function := shorten(r.function().Name, maxShown)
	f := c.atStop().expected("a comma after " + function)
	if isPunct(f.found, "(") {
		return f.hint("write POPULATION(%s, x) with a comma", function)
	}
	return f.hint("write POPULATION(avg, ltv)")
}

// checkValueAmong checks the arguments of ntile or POPULATION from the value on.
func checkValueAmong(c checker, arguments extent, value *sumLeaf, among *nestedCondition) error {
	p := c.atStop()
	switch {
	case arguments.complete():
		return nil
	case value.err != nil:
		return value.check(c)
	case among != nil && among.err != nil:
		return among.check(c)
	case among == nil && p.word == lex.Where:
		return p.expected("AMONG or )").hint("the contacts that are compared are named by AMONG and a condition")
	}
	return c.unclosed(")", c.inside(arguments, 0).tok)
}

func (r *sameRule) check(c checker) error { return r.Group.check(c, string(r.Quantifier)) }

func (r *countOfSameRule) check(c checker) error { return r.Group.check(c, "COUNT") }

const sharedAttribute = "the attribute that the contacts share"

// check is given the word before OF.
func (r *ofSameRule) check(c checker, word string) error {
	const form = "write %s OF SAME %s (DID visit WITHIN 21d)"
	if r.Attribute == nil {
		return c.atStop().expected("SAME after "+word+" OF").hint(form, word, "account_id")
	}
	p := c.at(r.Attribute.start)
	switch {
	case r.Closed:
		return nil
	case p.punct("("):
		return p.expected(sharedAttribute).hint(form, word, "account_id")
	case r.Attribute.err != nil:
		return r.Attribute.check(c)
	case r.Open == nil:
		return c.atStop().expected("( and a condition").hint(form, word, shorten(ast.Dotted(r.Attribute.value), maxShown))
	case r.Condition.err != nil:
		return r.Condition.check(c)
	}
	return c.unclosed(")", r.Open)
}
