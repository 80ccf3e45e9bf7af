package scalar

import (
	"errors"
	"fmt"
	"slices"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Row is what an expression is asked of: a contact, or an event with its contact.
type Row interface {
	// Attr returns an attribute of the contact (of the event's contact in a statement over events).
	Attr(id schema.AttrID) schema.Value
	// Prop returns a property of the event at hand; it is not asked of a contact.
	Prop(p *plan.Prop) schema.Value
	// ID returns the contact's id.
	ID() []byte
	// Agg, Did and Nth look at the contact's events.
	Agg(a *plan.Agg) (Value, error)
	Did(d *plan.Did) (bool, error)
	Nth(n *plan.Nth) (bool, error)
}

// GroupRow is a Row of a grouped statement: its expressions are of groups.
type GroupRow interface {
	Row
	// Group returns the value of plan.Query.Group[i], Total that of plan.Query.Totals[i].
	Group(i int) Value
	Total(i int) Value
}

// HistoryRow is a Row that answers for the order of the contact's events.
type HistoryRow interface {
	Row
	Sequence(s *plan.Sequence) (bool, error)
	LastOf(l *plan.LastOf) (bool, error)
}

// FunnelRow is a Row that knows how far its contact came in a funnel.
type FunnelRow interface {
	Row
	FunnelStep(s *plan.FunnelStep) (Value, error)
}

// StepRow is the Row of an event that is held against events chosen before it.
type StepRow interface {
	Row
	// Step returns a property of the event that was chosen for a step.
	Step(p *plan.StepProp) schema.Value
}

// OperandRow is a Row that has the values of the operands of CompileOver.
type OperandRow interface {
	Row
	Operand(i int) Value
}

// Env is what a statement's expressions depend on besides the row.
type Env struct {
	Clock int64          // ms: the statement's clock
	Zone  *calendar.Zone // the base's zone; nil is UTC
	// Overall are the values that some of plan.Query.Relatives have for all rows, by index; nil: the row knows
	// (RelativeRow).
	Overall []*Value
	// File says how the texts of a file are read where an expression is over its columns; else it is nil.
	File File
}

// Expr is a compiled expression. It is immutable and may be used by several goroutines.
type Expr struct {
	value eval
	test  test
}

// Value returns the expression's value for a row. Errors are exact.ErrOverflow and, where a cast must
// fit, *CastError; both concern this row's values only.
func (e *Expr) Value(r Row) (Value, error) { return e.value(r) }

// Test returns the truth value of a condition for a row.
func (e *Expr) Test(r Row) (Tri, error) { return e.test(r) }

type (
	eval func(Row) (Value, error)
	test func(Row) (Tri, error)
)

// maxDepth bounds how deep an expression may nest: a chain of a million additions is a tree that deep,
// and a goroutine's stack is not.
const maxDepth = 10_000

// compiler holds what the compilation of one expression needs.
type compiler struct {
	env      Env
	operands []plan.Expr
	depth    int
	nodes    int // compiled so far
}

// Compile prepares an expression. The error names what can be wrong in a bound expression: a pattern or
// regular expression that is too long or malformed, and nesting deeper than 10,000.
func Compile(x plan.Expr, env Env) (*Expr, error) { return CompileOver(x, nil, env) }

// CompileOver is Compile of an expression some of whose parts were evaluated before. It must be asked of an OperandRow.
func CompileOver(x plan.Expr, operands []plan.Expr, env Env) (*Expr, error) {
	if env.Zone == nil {
		env.Zone = calendar.UTC
	}
	c := &compiler{env: env, operands: operands}
	v, t, err := c.compile(x)
	if err != nil {
		return nil, err
	}
	return &Expr{v, t}, nil
}

// compile returns both readings of an expression: as a value and as a condition.
func (c *compiler) compile(x plan.Expr) (eval, test, error) {
	if c.depth++; c.depth > maxDepth {
		return nil, nil, fmt.Errorf("the expression nests deeper than %d levels; write it with fewer operators in a row", maxDepth)
	}
	defer func() { c.depth-- }()
	if i := slices.Index(c.operands, x); i >= 0 {
		v := func(r Row) (Value, error) { return r.(OperandRow).Operand(i), nil }
		return v, testOf(v), nil
	}
	t, err := c.condition(x)
	if err != nil {
		return nil, nil, err
	}
	if t != nil {
		if c.checkIsDue() {
			t = checked(t)
		}
		return valueOf(t), t, nil
	}
	v, err := c.expression(x)
	if err != nil {
		return nil, nil, err
	}
	if c.checkIsDue() {
		v = checked(v)
	}
	return v, testOf(v), nil
}

// checkIsDue counts a node, and says whether it is to ask if the statement has ended.
func (c *compiler) checkIsDue() bool {
	c.nodes++
	return c.nodes%nodesPerCheck == 0
}

func (c *compiler) value(x plan.Expr) (eval, error) {
	v, _, err := c.compile(x)
	return v, err
}

func (c *compiler) values(xs []plan.Expr) ([]eval, error) {
	out := make([]eval, len(xs))
	for i, x := range xs {
		var err error
		if out[i], err = c.value(x); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func (c *compiler) test(x plan.Expr) (test, error) {
	_, t, err := c.compile(x)
	return t, err
}

func valueOf(t test) eval {
	return func(r Row) (Value, error) {
		truth, err := t(r)
		return Bool(truth), err
	}
}

func testOf(v eval) test {
	return func(r Row) (Tri, error) {
		x, err := v(r)
		return x.Tri(), err
	}
}

// condition compiles what is a condition by its form; nil for every other expression.
func (c *compiler) condition(x plan.Expr) (test, error) {
	switch x := x.(type) {
	case *plan.And:
		return c.junction(x.Terms, False)
	case *plan.Or:
		return c.junction(x.Terms, True)
	case *plan.Not:
		return c.not(x)
	case *plan.Cmp:
		return c.compare(x)
	case *plan.In:
		return c.in(x)
	case *plan.IsNull:
		return c.isNull(x)
	case *plan.IsDistinct:
		return c.isDistinct(x)
	case *plan.Match:
		return c.match(x)
	case *plan.SetHas:
		return c.setHas(x)
	case *plan.SetCmp:
		return c.setCmp(x)
	case *plan.SetHolds:
		return c.setHolds(x)
	case *plan.Did:
		return func(r Row) (Tri, error) { return known(r.Did(x)) }, nil
	case *plan.Nth:
		return func(r Row) (Tri, error) { return known(r.Nth(x)) }, nil
	case *plan.Sequence:
		return history(func(r HistoryRow) (bool, error) { return r.Sequence(x) }), nil
	case *plan.LastOf:
		return history(func(r HistoryRow) (bool, error) { return r.LastOf(x) }), nil
	case *plan.IsTrue:
		return c.isTrue(x)
	case *plan.Member:
		return func(r Row) (Tri, error) {
			added := r.Attr(x.Attr)
			return Truth(!added.Null() && (x.Until == 0 || added.I <= x.Until)), nil
		}, nil
	}
	return nil, nil
}

var errNoHistory = errors.New("sequences and FOR … OF LAST are asked of contacts only")

func funnelStep(x *plan.FunnelStep) eval {
	return func(r Row) (Value, error) {
		if f, ok := r.(FunnelRow); ok {
			return f.FunnelStep(x)
		}
		return Value{}, errNoHistory
	}
}

// history asks for the order of events, which no row but a contact's has.
func history(ask func(HistoryRow) (bool, error)) test {
	return func(r Row) (Tri, error) {
		h, ok := r.(HistoryRow)
		if !ok {
			return Unknown, errNoHistory
		}
		return known(ask(h))
	}
}

// ofStep reads a property of an event that was chosen before. A row that knows of none has no such value.
func ofStep(x *plan.StepProp) eval {
	return func(r Row) (Value, error) {
		if s, ok := r.(StepRow); ok {
			return Of(s.Step(x)), nil
		}
		return Value{}, nil
	}
}

// ofGroup reads a value of a group. A row that is none has no such value.
func ofGroup(value func(GroupRow) Value) eval {
	return func(r Row) (Value, error) {
		if g, ok := r.(GroupRow); ok {
			return value(g), nil
		}
		return Value{}, nil
	}
}

func known(b bool, err error) (Tri, error) { return Truth(b), err }

// expression compiles everything else.
func (c *compiler) expression(x plan.Expr) (eval, error) {
	switch x := x.(type) {
	case *plan.Const:
		v := Of(x.Value)
		return func(Row) (Value, error) { return v, nil }, nil
	case *plan.Attr:
		return func(r Row) (Value, error) { return Of(r.Attr(x.ID)), nil }, nil
	case *plan.Prop:
		return func(r Row) (Value, error) { return Of(r.Prop(x)), nil }, nil
	case *plan.Agg:
		return func(r Row) (Value, error) { return r.Agg(x) }, nil
	case *plan.FunnelStep:
		return funnelStep(x), nil
	case *plan.Related:
		return related(x), nil
	case *plan.StepProp:
		return ofStep(x), nil
	case *plan.Look:
		return c.look(x)
	case *plan.RelRef:
		return c.relative(x), nil
	case *plan.GroupRef:
		return ofGroup(func(r GroupRow) Value { return r.Group(x.Index) }), nil
	case *plan.TotalRef:
		return ofGroup(func(r GroupRow) Value { return r.Total(x.Index) }), nil
	case *plan.Statistic:
		return ofFinished(func(r FinishedRow) (Value, error) { return statistic(x, r) }), nil
	case *plan.Arith:
		return c.arith(x)
	case *plan.AddCalendar:
		return c.addCalendar(x)
	case *plan.Neg:
		return c.neg(x)
	case *plan.Call:
		return c.call(x)
	case *plan.Case:
		e, err := c.cases(x)
		return floating(x.T, e), err
	case *plan.Cast:
		return c.cast(x)
	}
	// A plan is made by the binder, never by a user: a node that is not known is a programmer's error,
	// but a plan also travels between nodes, so it is reported and not a panic.
	return nil, fmt.Errorf("this node cannot evaluate %T; are all nodes of one version?", x)
}
