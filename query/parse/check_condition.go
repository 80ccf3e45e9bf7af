package parse

import (
	"cmp"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/print"
)

// The checks of the productions in grammar_condition.go and grammar_sql.go.

func (r *conditionRule) check(c checker) error {
	if r.Rest == nil {
		return r.First.check(c)
	}
	return r.Rest.check(c, r.First.value)
}

func (r *junctionRule) check(c checker, first ast.Expr) error {
	if r.Mixed != nil {
		return r.Mixed.check(c)
	}
	if err := cmp.Or(checkTerms(c, r.And), checkTerms(c, r.Or)); err != nil {
		return err
	}
	p := c.atStop()
	if p.word == lex.And || p.word == lex.Or {
		return p.mixed(r.tree(first))
	}
	return nil
}

// checkTerms checks the last term. Only that can be wrong, because nothing is matched after a leaf with a mistake.
func checkTerms(c checker, terms []joinedTerm) error {
	if len(terms) == 0 {
		return nil
	}
	return terms[len(terms)-1].check(c)
}

func (r *sqlJunctionRule) check(c checker) error {
	if len(r.Or) == 0 {
		return checkTerms(c, r.And)
	}
	return r.Or[len(r.Or)-1].check(c)
}

func (r *sqlConjunctionRule) check(c checker) error {
	return cmp.Or(r.First.check(c), checkTerms(c, r.And))
}

func (r *termRule) check(c checker) error {
	switch {
	case r.Not != nil:
		return r.Negated.check(c)
	case r.Clause != nil:
		return r.Clause.check(c)
	case r.Comparison.Test == nil:
		return r.Comparison.Subject.check(c)
	}
	return r.Comparison.Test.check(c, r.Comparison.Subject.value)
}

func (r *clauseRule) check(c checker) error {
	if err := r.matched().check(c); err != nil {
		return err
	}
	p := c.after(r.extent)
	if p.comparisonAhead() {
		return p.expected("AND, OR or the end after this condition").
			hint("a clause such as DID … is true or false by itself; to compare a number write count(…)")
	}
	return nil
}

func (r *testRule) check(c checker, subject ast.Expr) error {
	switch {
	case r.Relation != nil:
		return r.Relation.check(c)
	case r.Window != nil:
		return r.Window.checkAsTest(c, subject)
	case r.In != nil:
		return r.In.check(c, subject, r.Not)
	case r.Between != nil:
		return r.Between.check(c)
	case r.Match != nil:
		return r.Match.check(c)
	case r.Not:
		return c.atStop().notNegatable()
	case r.Is != nil:
		return r.Is.check(c)
	case r.Has != nil:
		return r.Has.check(c)
	case r.Subset != nil:
		return r.Subset.check(c)
	case r.SQL.Value != nil:
		return r.SQL.Value.check(c)
	}
	return nil
}

func (r *relationRule) check(c checker) error {
	if r.Quantified != nil {
		return r.Quantified.check(c, relations[r.Operator.Value])
	}
	return r.Value.check(c)
}

func (r *sqlQuantifiedRule) check(c checker, op ast.Op) error {
	switch {
	case !r.isMembership(op) && r.Query == nil:
		return c.atToken(r.Quantifier).expected("a value").
			hint("= ANY (…) is IN and <> ALL (…) is NOT IN; else compare with least(…) or greatest(…)")
	case r.Query != nil:
		return r.Query.check(c)
	case r.Array != nil:
		return r.Array.check(c)
	}
	return r.Set.check(c)
}

// checkAsTest checks a window after a value, which must not be a calculation with counts of events.
func (r *windowRule) checkAsTest(c checker, subject ast.Expr) error {
	if err := r.check(c); err != nil {
		return err
	}
	if meant, ok := pushWindow(subject, r.tree()); ok {
		return syntax(r.span(), "a window belongs to the clause directly before it, not to a calculation").
			hint("write %s", shorten(print.Expr(meant), maxHint))
	}
	return nil
}

func (r *inRule) check(c checker, subject ast.Expr, not bool) error {
	p := c.atStop()
	switch {
	case r.Parameter != nil:
		return r.Parameter.check(c)
	case r.Query != nil:
		return r.Query.check(c)
	case r.Rows != nil:
		return r.Rows.check(c)
	case r.Values != nil:
		return r.Values.check(c)
	case r.IsList && r.List == nil && p.punct("("):
		return p.expected("the name of a list").hint("values stand in brackets without LIST: IN ('a', 'b')")
	case r.IsList:
		return c.name(r.List, "the name of a list")
	case p.word == lex.Segment, p.word == lex.Any && p.wordAhead(1) == lex.Segment:
		return p.valueInSegment(subject, not)
	}
	return p.noList(subject, not)
}

func (r *betweenRule) check(c checker) error {
	if err := r.Low.check(c); err != nil {
		return err
	}
	if r.High == nil {
		return c.atStop().noUpperEnd(r.Low.value)
	}
	if err := r.High.check(c); err != nil {
		return err
	}
	p := c.at(r.High.end)
	switch p.word {
	case lex.Ago:
		return p.expected("AND, OR or the end").hint("a window is written BETWEEN 90d AND 30d AGO, with two durations")
	case lex.Times:
		return p.expected("AND, OR or the end").hint("a number of times belongs to DID: DID purchase BETWEEN 2 AND 5 TIMES")
	}
	return nil
}

func (r *matchRule) check(c checker) error {
	if !r.complete() {
		return c.missing("WITH", " after "+string(r.Operator))
	}
	return cmp.Or(r.Pattern, r.Text).check(c)
}

func (r *isRule) check(c checker) error {
	switch {
	case r.Null, r.Truth != nil, r.Unknown:
		return nil
	case r.Distinct != nil:
		return r.Distinct.check(c)
	case c.stoppedAfter("DISTINCT"):
		return c.missing("FROM", " after DISTINCT")
	}
	return c.atStop().expected("NULL or DISTINCT FROM after IS").suggest("NULL", "DISTINCT").or("values are compared with =")
}

func (r *hasRule) check(c checker) error {
	switch {
	case r.Values != nil:
		return r.Values.check(c)
	case r.Set != nil:
		return r.Set.check(c)
	}
	return r.Value.check(c)
}

func (r *subsetRule) check(c checker) error {
	if r.Set == nil {
		return c.missing("OF", " after SUBSET")
	}
	return r.Set.check(c)
}
