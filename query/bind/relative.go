package bind

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// relatives collects the values that depend on many contacts, such as ranks and population averages. They are computed
// before the statement, each once.
type relatives struct {
	list   []plan.Relative // in dependency order
	byText map[string]int  // by plan text and clock, the index in list
	inside ast.Expr        // the enclosing TOP, BOTTOM, ntile or POPULATION
	depth  int             // the length of the reference path when inside was entered

	// asWritten also distinguishes relatives by their text, since WITHIN 1mo and WITHIN 31d are equal only at some clocks. A
	// COUNT must have the same list at every clock, because a live segment's boundaries are computed at one and used at
	// others.
	asWritten bool
	asOf      string // the AS OF clauses of the enclosing segment references
}

// relative registers r unless an equal relative exists, and returns a reference to it.
func (b *binder) relative(x ast.Expr, r plan.Relative, t plan.Type) (plan.Expr, error) {
	if b.shardsZone != nil {
		var err error
		plan.RelativeParts(r, func(part *plan.Expr) { err = cmp.Or(err, pinZone(b, part, b.zone, x.Span())) })
		if err != nil {
			return nil, err
		}
	}
	key := plan.RelativeString(r) + strconv.FormatInt(b.clock, 36)
	if b.rels.asWritten {
		key += print.Expr(x) + b.rels.asOf
	}
	i, ok := b.rels.byText[key]
	if !ok {
		if b.rels.byText == nil {
			b.rels.byText = map[string]int{}
		}
		i = len(b.rels.list)
		if i == schema.MaxRelatives {
			return nil, diag.New(diag.Limit, x.Span(), "a statement ranks or compares all contacts in at most %d ways", i).WithHint("ask in several statements")
		}
		b.rels.list = append(b.rels.list, r)
		b.rels.byText[key] = i
	}
	return &plan.RelRef{Index: i, T: t}, nil
}

// inTop binds IN TOP and IN BOTTOM.
func (b *binder) inTop(x *ast.InTop) (plan.Expr, error) {
	if err := b.checkRelativeAllowed(x); err != nil {
		return nil, err
	}
	out := &plan.Top{Bottom: x.Bottom, Percent: x.Percent || x.N.Kind == ast.LitPercent}
	var err error
	out.N, err = topCount(x, out.Percent)
	if err != nil {
		return nil, err
	}
	out.Ranked, err = b.ranked(x, x.By, x.Among)
	if err != nil {
		return nil, err
	}
	if err := checkRankable(x.By, out.By); err != nil {
		return nil, err
	}
	return b.relative(x, out, plan.Of(schema.KindBool))
}

// topCount reads the number or percentage of IN TOP.
func topCount(x *ast.InTop, percent bool) (schema.Value, error) {
	word := "TOP"
	if x.Bottom {
		word = "BOTTOM"
	}
	l := *x.N
	if l.Kind == ast.LitPercent {
		l.Kind = ast.LitDecimal
	}
	e, err := typing.Literal(&l, "")
	if err != nil {
		return schema.Value{}, err
	}
	v := e.(*plan.Const).Value
	exact := v.Kind == schema.KindInt || v.Kind == schema.KindDecimal
	switch {
	case percent && (!exact || v.I <= 0 || above(v, 100)):
		return v, diag.New(diag.Invalid, l.At, "%s takes a part of the contacts: more than 0 PERCENT, 100 at most", word).WithHint("write IN %s 5 PERCENT BY …", word)
	case percent:
		return v, nil
	case v.Kind != schema.KindInt:
		return v, diag.New(diag.Invalid, l.At, "%s takes a whole number of contacts", word).
			WithHint("write IN %s 10 BY …, or IN %[1]s %s PERCENT BY …", word, phrase.Short(x.N.Text))
	case v.I < 1:
		return v, diag.New(diag.Invalid, l.At, "nobody is in a %s of %s", word, l.Text).WithHint("write IN %s 10 BY …", word)
	}
	return v, nil
}

// above reports whether an INT or DECIMAL that is not negative is more than n.
func above(v schema.Value, n int64) bool {
	whole := v.I
	rest := false
	for range v.Scale {
		rest = rest || whole%10 != 0
		whole /= 10
	}
	return whole > n || whole == n && rest
}

// ntile binds ntile(n, x AMONG …).
func (b *binder) ntile(x *ast.Ntile) (plan.Expr, error) {
	if err := b.checkRelativeAllowed(x); err != nil {
		return nil, err
	}
	if x.N == 0 {
		return nil, diag.New(diag.Invalid, x.At, "ntile cuts the contacts in 1 part or more, not in 0").WithHint("write ntile(10, %s)", phrase.Expr(x.X))
	}
	if x.N > schema.MaxTiles {
		return nil, diag.New(diag.Limit, x.At, "ntile makes at most %d parts, not %d", schema.MaxTiles, x.N).
			WithHint("the first n contacts by themselves are IN TOP n BY %s", phrase.Expr(x.X))
	}
	r, err := b.ranked(x, x.X, x.Among)
	if err != nil {
		return nil, err
	}
	out := &plan.Ntile{Ranked: r, N: x.N, Desc: x.Desc}
	if err := checkRankable(x.X, out.By); err != nil {
		return nil, err
	}
	e, err := b.relative(x, out, plan.Of(schema.KindInt))
	if err != nil {
		return nil, err
	}
	return b.typed(e, plan.SQLInt4), nil
}

// ranked binds the value and the AMONG condition of a population, in the scope of a contact.
func (b *binder) ranked(x, by, among ast.Expr) (r plan.Ranked, err error) {
	b.selectors++
	outer := b.rels.inside
	depth := b.rels.depth
	b.rels.inside = x
	b.rels.depth = len(b.refs.path)
	defer func() {
		b.rels.inside = outer
		b.rels.depth = depth
	}()
	err = b.withScope(b.contactScope(), func() error {
		r.By, err = b.expr(by)
		r.By = b.held(r.By)
		if err != nil || among == nil {
			return err
		}
		r.Among, err = b.condition(among)
		return err
	})
	return r, err
}

// checkRankable rejects a ranking by a constant or an unordered type.
func checkRankable(x ast.Expr, e plan.Expr) error {
	t := e.Type()
	if _, ok := plan.AsConst(e); ok {
		d := diag.New(diag.Invalid, x.Span(), "%s is the same for every contact", phrase.Expr(x))
		l, ok := ast.Bare(x).(*ast.Literal)
		if ok && l.Kind == ast.LitText && lex.IsPlain(l.Text) {
			return d.WithHint("a name stands without quotes: %s", phrase.Name(l.Text))
		}
		return d.WithHint("rank by an attribute, or by what a contact did, as in sum(purchase.amount)")
	}
	if typing.Ordered(t.Kind) {
		return nil
	}
	d := diag.New(diag.Type, x.Span(), "%s has no order; %s", t, phrase.Typed(x, t))
	if t.Kind == schema.KindSet {
		return d.WithHint("rank by how many values it has: size(%s)", phrase.Expr(x))
	}
	return d
}

// checkRelativeAllowed returns an error if the current scope cannot compare contacts.
func (b *binder) checkRelativeAllowed(x ast.Expr) error {
	if b.scope.group != nil {
		return b.relativeInGroup(x)
	}
	switch b.scope.Kind {
	case names.OfEvent:
		if b.scope.Table {
			return diag.New(diag.Invalid, x.Span(), "the rows are events of %s, and this is asked of contacts", phrase.Name(b.scope.Events[0].Name)).
				WithHint("write contact IN (%s)", b.asCondition(x))
		}
		return diag.New(diag.Invalid, x.Span(), "inside […] a condition is about one event, and this compares contacts").
			WithHint("put it outside the brackets and join it with AND")
	case names.OfFile, names.OfConstant:
		return diag.New(diag.Invalid, x.Span(), "other contacts cannot be asked for here")
	}
	if _, ok := x.(*ast.Same); !ok && b.rels.inside != nil {
		return b.nestedRelativeError(x)
	}
	return nil
}

// asCondition prints a relative as part of a condition, for hints.
func (b *binder) asCondition(x ast.Expr) string {
	switch x := x.(type) {
	case *ast.Ntile:
		return phrase.Expr(x) + " = …"
	case *ast.Population:
		return "… > " + phrase.Expr(x)
	case *ast.Same:
		if x.Mode == ast.SameCount {
			return phrase.Expr(x) + " > …"
		}
	}
	return phrase.Expr(x)
}

// nestedRelativeError reports a ranking or population inside another.
func (b *binder) nestedRelativeError(x ast.Expr) error {
	r := &b.refs
	if len(r.path) == b.rels.depth {
		return diag.New(diag.Invalid, x.Span(), "%s stands inside %s: TOP, BOTTOM, ntile and POPULATION do not nest", relativeName(x), relativeName(b.rels.inside)).
			WithHint("make a static segment of the inner one, CREATE STATIC SEGMENT … AS …, and name it here")
	}
	r.failed = true
	seg := r.path[len(r.path)-1].name()
	if r.path[len(r.path)-1].seg.Value {
		return diag.New(diag.Invalid, x.Span(), "the named value %s asks for %s, and stands inside %s: TOP, BOTTOM, ntile and POPULATION do not nest", seg, relativeName(x), relativeName(b.rels.inside)).
			WithHint("store it first: UPDATE contacts SET other_name = %s WHERE TRUE", seg)
	}
	return diag.New(diag.Invalid, x.Span(), "the segment %s asks for %s, and stands inside %s: TOP, BOTTOM, ntile and POPULATION do not nest", seg, relativeName(x), relativeName(b.rels.inside)).
		WithHint("make a static segment of it: CREATE STATIC SEGMENT … AS IN SEGMENT %s", seg)
}

// relativeName returns the keyword of a relative, for errors.
func relativeName(x ast.Expr) string {
	switch x := x.(type) {
	case *ast.InTop:
		if x.Bottom {
			return "IN BOTTOM"
		}
		return "IN TOP"
	case *ast.Ntile:
		return "ntile(…)"
	case *ast.Population:
		return "POPULATION(…)"
	}
	return "OF SAME"
}

// relativeInGroup returns the error for a relative that is neither grouped nor aggregated.
func (b *binder) relativeInGroup(x ast.Expr) error {
	e, err := b.inRow(x)
	if err != nil {
		return err
	}
	what := phrase.Expr(x)
	if _, ok := x.(*ast.Population); ok {
		return diag.New(diag.Invalid, x.Span(), "%s is a value of rows; in a grouped statement it needs an aggregate around it", what).
			WithHint("it is the same in every row: write max(%s)", what)
	}
	if e.Type().Kind == schema.KindBool {
		return diag.New(diag.Invalid, x.Span(), "%s is asked of each contact, but the statement answers groups", what).
			WithHint("write count(*) FILTER (WHERE %s) for how many contacts there are, or add (%[1]s) to GROUP BY", what)
	}
	return diag.New(diag.Invalid, x.Span(), "%s is one value of each contact; in a grouped statement it needs an aggregate around it", what).
		WithHint("write avg(%s), or add it to GROUP BY", what)
}

// overallFns are the functions of POPULATION, beside p1 … p99.
var overallFns = map[string]plan.OverallFn{
	"count": plan.OverallCount, "sum": plan.OverallSum, "avg": plan.OverallAvg, "min": plan.OverallMin, "max": plan.OverallMax,
	"median": plan.OverallPercentile, "stddev": plan.OverallStddev,
	ast.SumOfEvents: plan.OverallSumOfEvents, ast.AvgOfEvents: plan.OverallAvgOfEvents,
}

// foreignOverall maps other systems' names to these, for hints.
var foreignOverall = map[string]string{
	"mean": "avg", "average": "avg", "std": "stddev", "stdev": "stddev", "stddev_pop": "stddev", "total": "sum", "quantile": "p75", "percentile": "p75", "p50th": "median",
}

// population binds POPULATION(fn, x AMONG …).
func (b *binder) population(x *ast.Population) (plan.Expr, error) {
	if err := b.checkRelativeAllowed(x); err != nil {
		return nil, err
	}
	out := &plan.Overall{}
	if err := overallFn(out, x.Fn); err != nil {
		return nil, err
	}
	var err error
	out.Ranked, err = b.ranked(x, x.X, x.Among)
	if err != nil {
		return nil, err
	}
	written := out.By
	name := strings.ToLower(x.Fn.Name)
	if err := overallType(b, out, x); err != nil {
		return nil, err
	}
	e, err := b.relative(x, out, out.T)
	if err != nil {
		return nil, err
	}
	rule := typeRule(name, x.At, x.X)
	e = b.typedAggregate(e, rule, false, written)
	if rule != name && b.postgres() && b.isInteger(e) { // in a stored text it would be a sum of sums, which is a numeric
		b.rewrites.noteCastTo(x, "INT")
	}
	return e, nil
}

func overallFn(out *plan.Overall, n ast.Ident) error {
	name := strings.ToLower(n.Name)
	if fn, ok := overallFns[name]; ok {
		out.Fn = fn
		if fn == plan.OverallPercentile {
			out.P = 50
		}
		return nil
	}
	if digits, ok := strings.CutPrefix(name, "p"); ok && isDigits(digits) {
		p, err := strconv.Atoi(digits)
		if err != nil || p < 1 || p > 99 {
			return diag.New(diag.Invalid, n.At, "there is no %s; the percentiles are p1 to p99", phrase.Short(name)).WithHint("the least is min, the largest max")
		}
		out.Fn = plan.OverallPercentile
		out.P = uint8(p)
		return nil
	}
	e := diag.New(diag.Name, n.At, "POPULATION has no %s", phrase.Name(name))
	if other, ok := foreignOverall[name]; ok {
		return e.WithHint("write %s", other)
	}
	if near, ok := diag.Suggest(name, []string{"count", "sum", "avg", "min", "max", "median", "stddev"}); ok {
		return e.WithHint("did you mean %s?", near)
	}
	return e.WithHint("it takes avg, sum, median, p1 to p99, stddev, count, min and max")
}

func isDigits(s string) bool { return s != "" && strings.Trim(s, "0123456789") == "" }

// overallType sets the type of a value over a population, and what it takes of each contact.
func overallType(b *binder, out *plan.Overall, x *ast.Population) error {
	t := out.By.Type()
	if plan.Nothing(out.By) {
		return diag.New(diag.Type, x.X.Span(), "NULL has no type, so there is no %s of it", x.Fn.Name)
	}
	sums := t.Numeric() || t.Kind == schema.KindDuration && out.Fn != plan.OverallStddev
	switch out.Fn {
	case plan.OverallCount:
		out.By = counted(out.By)
		out.T = plan.Of(schema.KindInt)
		return nil
	case plan.OverallSumOfEvents, plan.OverallAvgOfEvents:
		out.T = plan.Of(schema.KindFloat)
		return checkSumOfFloats(b, x, out.By)
	case plan.OverallMin, plan.OverallMax, plan.OverallPercentile:
		out.T = t
		if !typing.Ordered(t.Kind) {
			return populationTypeError(x, t)
		}
		return nil
	}
	if !sums {
		return populationTypeError(x, t)
	}
	out.By = addend(b, out.By)
	out.T = typing.Aggregated(out.By.Type())
	switch {
	case out.Fn == plan.OverallStddev:
		out.By = sampleValue(b, out.By)
		out.T = plan.Of(schema.KindFloat)
	case out.Fn == plan.OverallAvg && (out.T.Kind == schema.KindInt || out.T.Kind == schema.KindDecimal):
		out.T = typing.Quotient(typing.Decimals(t) + typing.QuotientDecimals)
	}
	return nil
}

// counted replaces a value of an unordered type by 1, keeping its nulls, so that it can be counted.
func counted(e plan.Expr) plan.Expr {
	if typing.Ordered(e.Type().Kind) {
		return e
	}
	one := plan.When{Cond: &plan.Not{X: &plan.IsNull{X: e}}, Then: plan.IntConst(schema.KindInt, 1)}
	return &plan.Case{Whens: []plan.When{one}, Else: &plan.Const{}, T: plan.Of(schema.KindInt)}
}

func populationTypeError(x *ast.Population, t plan.Type) error {
	what := phrase.Expr(x.X)
	e := diag.New(diag.Type, x.X.Span(), "there is no %s of %s, which is %s", x.Fn.Name, what, phrase.Type(t))
	switch t.Kind {
	case schema.KindBool:
		return e.WithHint("for the part for which it is true write POPULATION(%s, CASE WHEN %s THEN 1 ELSE 0 END)", x.Fn.Name, what)
	case schema.KindSet:
		return e.WithHint("write POPULATION(%s, size(%s))", x.Fn.Name, what)
	case schema.KindDate, schema.KindTimestamp:
		return e.WithHint("write POPULATION(median, %s), or POPULATION(%s, now() - %[1]s)", what, x.Fn.Name)
	case schema.KindText:
		return e.WithHint("if it holds numbers, write POPULATION(%s, TRY_CAST(%s AS DECIMAL(2)))", x.Fn.Name, what)
	}
	return e
}
