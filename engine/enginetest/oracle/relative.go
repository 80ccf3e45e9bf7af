package oracle

import (
	"errors"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/engine/enginetest/oracle/rank"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

// member is a contact of a population with its value.
type member struct {
	c *contact
	v val
}

// asksContact refuses what is about contacts where the rows are events or groups, or there are no rows.
func asksContact(sc scope, at diag.Span) error {
	if sc.noData || sc.event || sc.g != nil {
		return diag.New(diag.Invalid, at, "this is asked of contacts")
	}
	return nil
}

// within returns a compiler for the expressions of a relative predicate, in which there is no other.
func (c *compiler) ofPopulation(at diag.Span) (*compiler, error) {
	if c.relative {
		return nil, diag.New(diag.Invalid, at, "relative predicates do not nest")
	}
	inner := *c
	inner.relative = true
	return &inner, nil
}

// failing is a relative whose population has a value that fails. Only a row that reads it fails (rule 4.8).
func failing(t typ, err error) node {
	return node{t: t, ev: func(en *env) val { return en.fail(err) }}
}

// valueError is an error that evaluating has met, not compiling.
type valueError struct{ error }

func (e valueError) Unwrap() error { return e.error }

func isOfValue(err error) bool { return errors.As(err, &valueError{}) }

// population are the contacts for which among is true and x not null, by value and then by the bytes of their ids;
// unless ordered x may be of a type without an order.
func (c *compiler) population(x, among ast.Expr, at diag.Span, ordered bool) (node, []member, error) {
	inner, err := c.ofPopulation(at)
	if err != nil {
		return node{}, nil, err
	}
	n, err := inner.expr(x, scope{})
	if err != nil {
		return n, nil, err
	}
	if n.calendar() || ordered && (n.t.kind == kSet || n.t.kind == kKey) || n.t.kind == kindVersion || n.t.kind == kNull {
		return n, nil, diag.New(diag.Type, n.at, "%s has no order", n.t)
	}
	if inner.constant(x) {
		return n, nil, diag.New(diag.Invalid, n.at, "this is the same for every contact")
	}
	if among != nil {
		if _, err := inner.condition(among, scope{}); err != nil {
			return n, nil, err
		}
	}
	found, err := inner.match(among, inner.contacts(), c.clock)
	if err != nil {
		err = valueError{err}
		return n, nil, err
	}
	var out []member
	for _, en := range found {
		if v := n.ev(en); v.ok {
			out = append(out, member{en.c, v})
		}
		if en.err != nil {
			return n, nil, valueError{en.err}
		}
	}
	slices.SortStableFunc(out, func(a, b member) int { return compare(n.t.kind, a.v, b.v) }) // contacts come by id
	return n, out, nil
}

// descending is the same population from the largest value on; ties still go by id.
func descending(n node, ms []member) []member {
	out := slices.Clone(ms)
	slices.SortStableFunc(out, func(a, b member) int { return compare(n.t.kind, b.v, a.v) })
	return out
}

// inTop is IN TOP and IN BOTTOM: never unknown.
func (c *compiler) inTop(t *ast.InTop, sc scope) (node, error) {
	if err := asksContact(sc, t.At); err != nil {
		return node{}, err
	}
	percent, _, err := numberLiteral(t.N)
	if err != nil {
		return node{}, err
	}
	if percent.Sign() <= 0 || !t.Percent && t.N.Kind != ast.LitInt || t.Percent && percent.Cmp(big.NewRat(100, 1)) > 0 {
		return node{}, diag.New(diag.Invalid, t.N.At, "write a whole number from 1 on, or a number up to 100 with PERCENT")
	}
	n, ms, err := c.population(t.By, t.Among, t.At, true)
	if isOfValue(err) {
		return failing(typ{kind: kBool}, err), nil
	}
	if err != nil {
		return node{}, err
	}
	size := len(ms)
	if !t.Bottom {
		ms = descending(n, ms)
	}
	if t.Percent {
		size = rank.Share(size, percent)
	} else if percent.Cmp(big.NewRat(int64(size), 1)) < 0 {
		size = int(percent.Num().Int64())
	}
	in := map[string]bool{}
	for _, m := range ms[:size] {
		in[m.c.id] = true
	}
	return node{t: typ{kind: kBool}, ev: func(en *env) val { return boolean(in[en.c.id]) }}, nil
}

// ntile is null outside of the population.
func (c *compiler) ntile(t *ast.Ntile, sc scope) (node, error) {
	if err := asksContact(sc, t.At); err != nil {
		return node{}, err
	}
	if t.N == 0 {
		return node{}, diag.New(diag.Invalid, t.At, "ntile takes a number of parts from 1 on")
	}
	n, ms, err := c.population(t.X, t.Among, t.At, true)
	if isOfValue(err) {
		return failing(typ{kind: kInt}, err), nil
	}
	if err != nil {
		return node{}, err
	}
	if t.Desc {
		ms = descending(n, ms)
	}
	part := map[string]val{}
	for i, m := range ms {
		part[m.c.id] = integer(int64(rank.Part(i, len(ms), t.N)))
	}
	return node{t: typ{kind: kInt}, ev: func(en *env) val { return part[en.c.id] }}, nil
}

// overall is POPULATION(fn, x): one value for the statement.
func (c *compiler) overall(p *ast.Population, sc scope) (node, error) {
	if err := asksContact(sc, p.At); err != nil {
		return node{}, err
	}
	fn := strings.ToLower(p.Fn.Name)
	if fn == ast.SumOfEvents || fn == ast.AvgOfEvents {
		return c.ofAllEvents(p)
	}
	x, ms, failure := c.population(p.X, p.Among, p.At, fn != "count")
	if failure != nil && !isOfValue(failure) {
		return node{}, failure
	}
	var vs []val
	for _, m := range ms {
		vs = append(vs, m.v)
	}
	en := &env{db: c.db, clock: c.clock, err: failure}
	t, v, err := c.overPopulation(en, fn, x, vs, p)
	if err == nil && en.err != nil {
		return failing(t, en.err), nil
	}
	return constant(t, v, p.At), err
}

// floatsOfAllEvents compiles a subquery's sum or average of FLOATs, which is rounded once (rule 4.5). ok is false for all else.
func (c *compiler) floatsOfAllEvents(e ast.Expr, sc scope) (_ node, ok bool, _ error) {
	all := ast.OfAllEvents(e)
	if all == nil {
		return node{}, false, nil
	}
	if each, err := c.expr(all.X, scope{}); err != nil || each.t.kind != kFloat {
		return node{}, false, nil
	}
	n, err := c.overall(all, sc)
	return n, true, err
}

// ofAllEvents is the sum or the mean of the terms of all contacts' sums.
func (c *compiler) ofAllEvents(p *ast.Population) (node, error) {
	var terms []val
	collecting := *c
	collecting.onSum = func(vs []val) { terms = append(terms, vs...) }
	x, _, failure := collecting.population(p.X, p.Among, p.At, true)
	if failure != nil && !isOfValue(failure) {
		return node{}, failure
	}
	if each, ok := ast.Bare(p.X).(*ast.Aggregate); !ok || each.Fn.Name != "sum" || x.t.kind != kFloat {
		return node{}, diag.New(diag.Type, p.At, "this takes a sum of FLOATs")
	}
	t, total, err := c.summary(strings.TrimSuffix(strings.ToLower(p.Fn.Name), "_of_events"), x.t, p.At)
	if err != nil {
		return node{}, err
	}
	en := &env{db: c.db, clock: c.clock, err: failure}
	v := total(en, terms)
	if en.err != nil {
		return failing(t, en.err), nil
	}
	return constant(t, v, p.At), nil
}

// overPopulation takes values in ascending order.
func (c *compiler) overPopulation(en *env, fn string, x node, vs []val, p *ast.Population) (typ, val, error) {
	if percentile, ok := percentileOf(fn); ok {
		if len(vs) == 0 {
			return x.t, null, nil
		}
		return x.t, vs[rank.Nearest(percentile, len(vs))], nil
	}
	switch fn {
	case "count":
		return typ{kind: kInt}, integer(int64(len(vs))), nil
	case "stddev":
		return c.deviation(en, x, vs, p)
	case "sum", "avg", "min", "max":
	default:
		return x.t, null, diag.New(diag.Invalid, p.Fn.At, "there is no %s of a population", p.Fn.Name)
	}
	t, f, err := c.summary(fn, x.t, p.At)
	if err != nil {
		return t, null, err
	}
	if x.t.kind == kDuration && (fn == "sum" || fn == "avg") { // as totals: in whole milliseconds
		vs = shownOf(x.t, vs)
	}
	return t, f(en, vs), nil
}

// deviating returns what a deviation takes of some values: quotients as FLOATs.
func deviating(t typ, vs []val) []val {
	out := slices.Clone(vs)
	for i := range out {
		if nearest, isFinite := toFloat(out[i].r); t.exact && isFinite {
			out[i].r = nearest
		}
	}
	return out
}

func shownOf(t typ, vs []val) []val {
	var out []val
	for _, v := range vs {
		r, _ := new(big.Rat).SetString(shown(v.r, t.scale))
		out = append(out, number(r))
	}
	return out
}

func (c *compiler) deviation(en *env, x node, vs []val, p *ast.Population) (typ, val, error) {
	t := typ{kind: kFloat}
	switch {
	case !x.t.numeric():
		return t, null, diag.New(diag.Type, p.At, "there is no stddev of %s", x.t)
	case len(vs) == 0:
		return t, null, nil
	}
	vs = deviating(x.t, vs)
	var of []*big.Rat
	for _, v := range vs {
		of = append(of, v.r)
	}
	r := new(big.Rat).SetFloat64(rank.Deviation(of))
	if r == nil {
		return t, en.fail(diag.New(diag.Overflow, p.At, "the deviation does not fit in FLOAT")), nil
	}
	return t, number(r), nil
}

// percentileOf reads median and p1 … p99.
func percentileOf(fn string) (int, bool) {
	if fn == "median" {
		return 50, true
	}
	p, err := strconv.Atoi(strings.TrimPrefix(fn, "p"))
	return p, err == nil && fn == "p"+strconv.Itoa(p) && p >= 1 && p <= 99
}

// accountCount counts the contacts with one value of an attribute, and those of them for which a condition is true.
type accountCount struct{ all, held int64 }

// same is ANY, NONE and ALL OF SAME, which a null account makes false, and COUNT OF SAME, which it makes null.
func (c *compiler) same(s *ast.Same, sc scope) (node, error) {
	if err := asksContact(sc, s.At); err != nil {
		return node{}, err
	}
	attr, err := c.attribute(joinNames(s.Attr.Parts), s.At, scope{})
	if err != nil {
		return node{}, err
	}
	if attr.t.kind == kSet {
		return node{}, diag.New(diag.Type, s.At, "contacts do not share a SET")
	}
	cond, err := c.condition(s.Cond, scope{})
	if err != nil {
		return node{}, err
	}
	groups := map[string]accountCount{}
	for _, en := range c.contacts().rows(c.clock) {
		v := attr.ev(en)
		if !v.ok {
			continue
		}
		t := groups[cellText(attr.t, v)]
		t.all++
		t.held += int64(boolToInt(cond.ev(en).isTrue()))
		groups[cellText(attr.t, v)] = t
		if en.err != nil && s.Mode == ast.SameCount {
			return failing(typ{kind: kInt}, en.err), nil
		} else if en.err != nil {
			return failing(typ{kind: kBool}, en.err), nil
		}
	}
	of := func(en *env) (accountCount, bool) {
		v := attr.ev(en)
		if !v.ok {
			return accountCount{}, false
		}
		return groups[cellText(attr.t, v)], true
	}
	if s.Mode == ast.SameCount {
		return node{t: typ{kind: kInt}, ev: func(en *env) val {
			if t, known := of(en); known {
				return integer(t.held)
			}
			return null
		}}, nil
	}
	return node{t: typ{kind: kBool}, ev: func(en *env) val {
		t, known := of(en)
		return boolean(known && sameHolds(s.Mode, t))
	}}, nil
}

func sameHolds(mode ast.SameMode, t accountCount) bool {
	switch mode {
	case ast.SameAny:
		return t.held > 0
	case ast.SameNone:
		return t.held == 0
	}
	return t.held == t.all
}

// countOfSame says whether an expression compares COUNT OF SAME, which then is never unknown.
func countOfSame(e ast.Expr) bool {
	var x ast.Expr
	switch e := e.(type) {
	case *ast.Binary:
		if e.Op >= ast.OpAdd || e.Op <= ast.OpNot {
			return false
		}
		x = e.X
	case *ast.Between:
		x = e.X
	case *ast.In:
		x = e.X
	}
	s, ok := x.(*ast.Same)
	return ok && s.Mode == ast.SameCount
}

// certain makes false of unknown.
func certain(n node) node {
	return node{t: n.t, ev: func(en *env) val { return boolean(n.ev(en).isTrue()) }}
}
