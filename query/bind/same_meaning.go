package bind

import (
	"regexp"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/views"
	"github.com/musterdb/muster/storage/schema"
)

// A stored text is read in Muster's dialect and the base's zone. What a caller has written in the dialect postgresql is therefore put into
// ast.InPostgreSQL, which is always right. A term is left without it only if it surely means the same, since that is easier to read, and
// since campaigns, the linter and the console understand plain terms.

// Caller says how a caller in the dialect postgresql means an expression.
type Caller struct {
	On   *ast.TriggerEvent // the event that it is about, or nil for a contact
	Zone *calendar.Zone    // nil for the base's
}

// WithMeaning returns an expression of Muster's dialect that has the value of meant in a caller's query. written is nil, or the same words
// as Muster's dialect parses them, and is returned itself if it has that value. The error is that of such a query.
func WithMeaning(written, meant ast.Expr, caller Caller, sch *schema.Schema, opt Options) (ast.Expr, error) {
	c, err := newComparison(caller, sch, opt)
	if err != nil {
		return nil, err
	}
	asked := c.normaliser
	asked.opt.Dialect, asked.opt.Zone, asked.opt.OnIntegerDivision = ast.PostgreSQL, caller.Zone, opt.OnIntegerDivision
	if _, err := asked.bindUnnested(meant); err != nil {
		return nil, err
	}
	return c.term(written, meant), nil
}

// MayMislead reports whether an expression is valid in Muster's dialect, and has a part that a caller in the dialect postgresql would take
// for something else.
func MayMislead(written ast.Expr, caller Caller, sch *schema.Schema, opt Options) bool {
	c, err := newComparison(caller, sch, opt)
	if err != nil {
		return false
	}
	own, err := c.meaningOf(written, nil)
	if err != nil || own.differs || c.zone == nil {
		return err == nil && own.differs
	}
	theirs, err := c.meaningOf(written, c.zone)
	return err == nil && (own.usesZone || own.plan != theirs.plan)
}

// comparison compares the meanings of expressions.
type comparison struct {
	normaliser
	zone        *calendar.Zone // the caller's; nil if that is the base's
	clocksShift bool           // in the base's zone
}

func newComparison(caller Caller, sch *schema.Schema, opt Options) (*comparison, error) {
	base, err := Zone(sch)
	if err != nil {
		return nil, err
	}
	opt.Dialect, opt.Zone, opt.OnIntegerDivision, opt.Warn = ast.Muster, nil, nil, nil
	c := &comparison{normaliser: normaliser{on: caller.On, sch: sch, opt: opt}, clocksShift: !base.Fixed()}
	if caller.Zone != nil && caller.Zone.Name() != base.Name() {
		c.zone = caller.Zone
	}
	return c, nil
}

// term returns meant in Muster's dialect. It divides a condition at AND, OR and NOT.
func (c *comparison) term(written, meant ast.Expr) ast.Expr {
	if parts := junctionParts(meant); parts != nil {
		writtenParts := junctionParts(written)
		isWritten := len(writtenParts) == len(parts)
		forms := map[ast.Expr]ast.Expr{}
		for i, part := range parts {
			var asWritten ast.Expr
			if len(writtenParts) == len(parts) {
				asWritten = writtenParts[i]
			}
			forms[part] = c.term(asWritten, part)
			isWritten = isWritten && forms[part] == asWritten
		}
		if isWritten {
			return written
		}
		return ast.Rewrite(meant, func(x ast.Expr) ast.Expr { return forms[x] })
	}
	if call := ast.CallOf(meant, ast.InPostgreSQL); call != nil && (len(call.Args) != 1 || c.zone == nil) {
		return meant
	}
	wrapped := c.wrapped(meant)
	want, err := c.meaningOf(wrapped, nil)
	if err != nil {
		return wrapped
	}
	hasPlan := func(x ast.Expr) bool {
		got, err := c.meaningOf(x, nil)
		return err == nil && !got.differs && got.plan != "" && got.plan == want.plan
	}
	if !c.dependsOnCalendar(meant, want) {
		wrapped = Wrapped(meant, nil)
		if written != nil && hasPlan(written) {
			return written
		}
		// Names in lower case may be all that is needed. The subqueries of a tree need the spans of their own text.
		text := print.Expr(meant)
		if plain, err := parse.Condition(text); err == nil && !HasSubquery(plain) && hasPlan(plain) {
			plain, _ = parse.ConditionAt(text, meant.Span())
			return plain
		}
	}
	if open := c.withOpenSelector(meant); open != nil && !HasSubquery(open) && hasPlan(open) {
		return open
	}
	return wrapped
}

// junctionParts returns the operands of AND, OR, NOT or parentheses, and nil for any other expression.
func junctionParts(x ast.Expr) []ast.Expr {
	switch x := x.(type) {
	case *ast.Paren:
		return []ast.Expr{x.X}
	case *ast.Unary:
		if x.Op == ast.OpNot {
			return []ast.Expr{x.X}
		}
	case *ast.Binary:
		if x.Op == ast.OpAnd || x.Op == ast.OpOr {
			return []ast.Expr{x.X, x.Y}
		}
	}
	return nil
}

func (c *comparison) wrapped(x ast.Expr) ast.Expr { return Wrapped(x, c.zone) }

// Wrapped returns ast.InPostgreSQL of an expression. zone may be nil.
func Wrapped(x ast.Expr, zone *calendar.Zone) ast.Expr {
	if call := ast.CallOf(x, ast.InPostgreSQL); call != nil && len(call.Args) == 1 {
		x = call.Args[0]
	}
	if zone == nil {
		return callSyntax(ast.InPostgreSQL, x.Span(), x)
	}
	return callSyntax(ast.InPostgreSQL, x.Span(), x, textSyntax(zone.Name(), x.Span()))
}

// withOpenSelector returns DID e[…] or count(e[…]) = n with only its inner expressions wrapped, and nil for any other term. A campaign
// must see such a term, to leave out the addresses of those whom it rules out.
func (c *comparison) withOpenSelector(meant ast.Expr) ast.Expr {
	clause := meant
	if _, isDid := meant.(*ast.Did); !isDid {
		compared, ok := meant.(*ast.Binary)
		if !ok || compared.Op > ast.OpGe || !isLiteral(compared.Y) {
			return nil
		}
		clause = ast.Bare(compared.X)
		if count, ok := clause.(*ast.Aggregate); !ok || count.Fn.Name != "count" || count.Sel == nil {
			return nil
		}
	}
	out := ast.Rewrite(meant, func(x ast.Expr) ast.Expr {
		if x == meant || ast.Bare(x) == clause || junctionParts(x) != nil || isPlainTest(x) {
			return nil
		}
		return c.wrapped(x)
	})
	switch x := out.(type) {
	case *ast.Did:
		x.Window = c.inCallersZone(x.Window)
	case *ast.Binary:
		if count, ok := ast.Bare(x.X).(*ast.Aggregate); ok {
			count.Window = c.inCallersZone(count.Window)
		}
	}
	return out
}

// inCallersZone returns a window, which may be nil, with the caller's zone unless it has its own.
func (c *comparison) inCallersZone(w *ast.Window) *ast.Window {
	if w == nil || w.Zone != nil || c.zone == nil {
		return w
	}
	zoned := *w
	zoned.Zone = &ast.Literal{Kind: ast.LitText, Text: c.zone.Name(), At: w.At}
	return &zoned
}

func isLiteral(x ast.Expr) bool {
	_, is := x.(*ast.Literal)
	return is
}

// isPlainTest reports whether an expression is a name, a literal, a parameter, or a comparison of these.
func isPlainTest(x ast.Expr) bool {
	switch x := x.(type) {
	case *ast.Name:
		return ast.ClockFunction(x) == ""
	case *ast.Literal, *ast.Param:
		return true
	case *ast.Binary:
		return x.Op == ast.OpEq && isPlainTest(x.X) && isPlainTest(x.Y)
	case *ast.In:
		return isPlainTest(x.X) && !slices.ContainsFunc(x.Values, func(v ast.Expr) bool { return !isPlainTest(v) })
	}
	return false
}

// These match the text of each expression that moves a time by the calendar, and that of a few others. Muster's own months mean the same in
// both dialects, but not in two zones.
var (
	anyInterval = regexp.MustCompile(`(?i)interval`)
	ownMonths   = regexp.MustCompile(`\d(mo|y)\b`)
)

// farZones never have the same date.
var farZones = []string{"Pacific/Kiritimati", "Pacific/Pago_Pago"}

// dependsOnCalendar reports whether the plans of a term may be equal only today. The binder folds the clock into constants, so two zones or
// two ways to add a month can give one plan until the date or the clocks change.
func (c *comparison) dependsOnCalendar(meant ast.Expr, asked meaning) bool {
	text := print.Expr(meant)
	if (c.zone != nil || c.clocksShift) && anyInterval.MatchString(text) || c.zone != nil && ownMonths.MatchString(text) {
		return true
	}
	switch x := meant.(type) {
	case *ast.Reachable:
		return false
	case *ast.InSegment: // it has its own zone
		if x.AsOf == nil {
			return false
		}
	}
	return c.zone != nil && (asked.hasTimes || slices.ContainsFunc(farZones, func(name string) bool {
		far, err := c.meaningOf(Wrapped(meant, calendar.Find(name)), nil)
		return err != nil || far.plan != asked.plan
	}))
}

// meaning is what binding tells of an expression.
type meaning struct {
	plan     string // empty if its constants are too long to print
	differs  bool   // the binder knows that PostgreSQL would compute something else
	hasTimes bool   // a part of it is a DATE or a TIMESTAMP
	usesZone bool
}

// meaningOf binds an expression in Muster's dialect, and in a zone or with nil in the base's.
func (c *comparison) meaningOf(x ast.Expr, zone *calendar.Zone) (m meaning, _ error) {
	s := c.normaliser
	s.opt.Zone = zone
	s.types = map[ast.Span]plan.Type{}
	s.differs = func(diag.Warning) { m.differs = true }
	bound, err := s.bindUnnested(x)
	if err != nil {
		return m, err
	}
	for _, t := range s.types {
		m.hasTimes = m.hasTimes || isTimeType(t.Type)
	}
	bytes := 0
	plan.Visit(&plan.Query{Where: bound.expr, Relatives: bound.relatives}, func(e plan.Expr) {
		bytes += constantBytes(e)
		m.usesZone = m.usesZone || plan.UsesZone(e)
	})
	if bytes <= schema.MaxStatementBytes {
		m.plan = bound.expr.Type().String() + bound.planText()
	}
	return m, nil
}

// bindUnnested is bind for an expression that may have subqueries.
func (s normaliser) bindUnnested(x ast.Expr) (notedPlan, error) {
	if s.on == nil {
		count, err := views.ExpandAsOwn(&ast.Count{Where: x}, s.sch) // what is compared is the meaning of the text around them
		if err != nil {
			return notedPlan{}, err
		}
		flat, err := Flatten(count, s.sch, ast.Muster)
		if err != nil {
			return notedPlan{}, err
		}
		x = flat.(*ast.Count).Where
	}
	x, err := Durations(x, s.opt.Params)
	if err != nil {
		return notedPlan{}, err
	}
	return s.bind(x)
}

// constantBytes estimates the printed length of the constants in one node.
func constantBytes(e plan.Expr) (bytes int) {
	var values []schema.Value
	switch e := e.(type) {
	case *plan.Match:
		return len(e.Pattern)
	case *plan.Const:
		values = []schema.Value{e.Value}
	case *plan.SetHas:
		values = []schema.Value{{Set: e.Values}}
	case *plan.In:
		if e.List == 0 {
			values = e.Values
		}
	}
	for _, v := range values {
		bytes += 1 + len(v.S)
		for _, element := range v.Set {
			bytes += 1 + len(element)
		}
	}
	return bytes
}
