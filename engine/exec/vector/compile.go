package vector

import (
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/lookup"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// maxNodes bounds the nodes of an expression that are evaluated together, and with them the scratch of a batch and the depth of the
// recursion. It also bounds the inputs.
const maxNodes = 2048

// IsInput says whether a part of an expression is read from the rows, and not computed from other parts: a column, an
// aggregate of a contact, a condition over events or segments, and a function that looks into a stored SET, into values(…) or at the id.
func IsInput(x plan.Expr) bool {
	switch x := x.(type) {
	case *plan.Attr, *plan.Prop, *plan.StepProp, *plan.RelRef, *plan.Agg, *plan.GroupRef, *plan.TotalRef, *plan.InSets,
		*plan.Did, *plan.Nth, *plan.Sequence, *plan.LastOf, *plan.FunnelStep, *plan.IsTrue, *plan.Member, *plan.Related, *plan.Leads:
		return true
	case *plan.SetHolds:
		_, ofEvents := x.Set.(*plan.Agg)
		return ofEvents || isStoredSet(x.Set) || hasElements(x.Set)
	case *plan.SetHas:
		return isStoredSet(x.X) || hasElements(x.X)
	case *plan.IsNull:
		return isStoredSet(x.X)
	case *plan.Call:
		return x.Fn == plan.FnBucket || x.Fn == plan.FnSize && isStoredSet(x.Args[0])
	}
	return false
}

// ElementsOf takes coalesce(values(…), set()) apart, which is what HAS asks of values(…). It returns the aggregate, and the value that
// one event adds to the set. Both are nil for another set.
func ElementsOf(set plan.Expr) (*plan.Agg, plan.Expr) {
	call, ok := set.(*plan.Call)
	if !ok || call.Fn != plan.FnCoalesce || len(call.Args) != 2 {
		return nil, nil
	}
	other, fixed := plan.AsConst(call.Args[1])
	if !fixed || other.Value.Kind != schema.KindSet || len(other.Value.Set) > 0 {
		return nil, nil
	}
	return elementsOfValues(call.Args[0])
}

func elementsOfValues(set plan.Expr) (*plan.Agg, plan.Expr) {
	switch x := set.(type) {
	case *plan.Agg:
		if x.Fn == plan.AggValues {
			return x, x.Value()
		}
	case *plan.Look: // of a SET of keys
		values, key := elementsOfValues(x.Key)
		if table := lookup.Of(x.Rows); values != nil && table != nil {
			if key.Type().Kind == schema.KindInt && plan.DecimalKeysOf(x.Rows) != nil { // a SET has texts, which find no 1.0
				key = &plan.Cast{X: key, T: plan.Of(schema.KindText)}
			}
			return values, &plan.Look{Key: key, Lookup: x.Lookup, Column: x.Column, Rows: x.Rows, T: plan.Type{Type: table.Type(x.Column)}}
		}
	}
	return nil, nil
}

func hasElements(set plan.Expr) bool {
	values, _ := ElementsOf(set)
	return values != nil
}

func isStoredSet(x plan.Expr) bool {
	switch x.(type) {
	case *plan.Attr, *plan.Prop:
		return x.Type().Kind == schema.KindSet
	}
	return false
}

// Compile prepares an expression; nil if it has no vector path. That is so for a SET, for a very large expression, and for
// one that engine/scalar refuses.
func Compile(x plan.Expr, env scalar.Env) *Expr { return CompileWithout(x, env, nil) }

// CompileWithout is Compile that leaves the patterns for which isTested is true to the caller, as inputs.
func CompileWithout(x plan.Expr, env scalar.Env, isTested func(*plan.Match) bool) *Expr {
	c := newCompiler(x.Type(), env)
	c.isTested = isTested
	e := c.whole(x)
	// Callers rely on the vector of a stored property, so that one has no switch.
	_, isProperty := x.(*plan.Prop)
	if e == nil || !isProperty && !fastpath.On(fastpath.Vectors) {
		return nil
	}
	return e
}

func newCompiler(t plan.Type, env scalar.Env) *compiler {
	c := &compiler{env: env, expr: &Expr{typ: t}, reads: map[plan.Expr]int{}, derived: map[plan.Expr]plan.Expr{}}
	c.constants.others.lasting = true
	return c
}

func (c *compiler) whole(x plan.Expr) *Expr {
	c.findInputs(x)
	if c.failed || x.Type().Kind == schema.KindSet {
		return nil
	}
	c.expr.root = c.compile(x)
	if c.failed {
		return nil
	}
	return c.expr
}

type compiler struct {
	env       scalar.Env
	expr      *Expr
	reads     map[plan.Expr]int       // of each part: the one input that it depends on, noInput or manyInputs
	derived   map[plan.Expr]plan.Expr // of aggregates: what they are computed as
	constants interner                // all constant texts, so that a CASE of them has one dictionary
	nodes     int
	table     *tabulated // that the current part lies in
	day       plan.Expr  // the part that stands in for the input of table, if that is a function of a day
	failed    bool
	isTested  func(*plan.Match) bool // may be nil

	lookups map[plan.Expr][]*plan.Look // of each part that depends on one row of a look-up alone: what it reads of that row
	columns []*plan.Look               // the inputs, if the rows are those of a look-up
}

func (c *compiler) isInput(x plan.Expr) bool {
	if x == c.day {
		return true
	}
	if look, ok := x.(*plan.Look); ok {
		return slices.Contains(c.columns, look)
	}
	if match, ok := x.(*plan.Match); ok {
		return c.isTested != nil && c.isTested(match)
	}
	return IsInput(x)
}

const (
	noInput    = -1
	manyInputs = -2
)

// findInputs collects the inputs of x, and sets and returns c.reads[x].
func (c *compiler) findInputs(x plan.Expr) int {
	c.nodes++
	if c.nodes > maxNodes || len(c.expr.Inputs) > maxNodes {
		c.failed = true
		return manyInputs
	}
	read := noInput
	if ref, ok := x.(*plan.RelRef); ok && ref.Index < len(c.env.Overall) && c.env.Overall[ref.Index] != nil {
		c.reads[x] = read
		return read
	}
	if a, ok := x.(*plan.Agg); ok && c.derived[x] == nil {
		c.derived[x] = derive(a, c.env.Clock)
	}
	switch {
	case c.derived[x] != nil:
		read = c.findInputs(c.derived[x])
	case c.isInput(x):
		c.failed = c.failed || x.Type().Kind == schema.KindSet
		read = slices.IndexFunc(c.expr.Inputs, func(y plan.Expr) bool { return sameInput(x, y) })
		if read < 0 {
			read, c.expr.Inputs = len(c.expr.Inputs), append(c.expr.Inputs, x)
		}
	default:
		before, most := c.nodes, c.nodes
		plan.Parts(x, func(part *plan.Expr) {
			if releasesParts(x) && !c.failed {
				c.nodes = before
			}
			if r := c.findInputs(*part); read == noInput {
				read = r
			} else if r != noInput && r != read {
				read = manyInputs
			}
			most = max(most, c.nodes)
		})
		c.nodes = most
		c.noteLookup(x)
	}
	c.reads[x] = read
	return read
}

// releasesParts says whether an expression frees the scratch of each of its branches before it evaluates the next.
func releasesParts(x plan.Expr) bool {
	switch x.(type) {
	case *plan.Case, *plan.And, *plan.Or:
		return true
	}
	return false
}

// derive returns an aggregate as arithmetic over simpler ones, or nil if it is one of those.
func derive(a *plan.Agg, clock int64) plan.Expr {
	count := func(sel *plan.Selector) plan.Expr {
		return &plan.Agg{Fn: plan.AggCount, Sel: sel, Window: a.Window, T: plan.Of(schema.KindInt)}
	}
	duration := plan.Of(schema.KindDuration)
	switch a.Fn {
	case plan.AggRecency:
		return &plan.Arith{Op: plan.Sub, X: plan.IntConst(schema.KindTimestamp, clock), Y: a.LastTime(), T: duration}
	case plan.AggShare:
		return &plan.Arith{Op: plan.Div, X: count(a.Sel), Y: count(&plan.Selector{Events: a.Sel.Events, Keep: a.Sel.Keep}), T: a.T}
	case plan.AggGap:
		first := a.LastTime()
		first.Fn = plan.AggFirst
		steps := &plan.Arith{Op: plan.Sub, X: count(a.Sel), Y: plan.IntConst(schema.KindInt, 1), T: plan.Of(schema.KindInt)}
		return &plan.Arith{Op: plan.Div, X: &plan.Arith{Op: plan.Sub, X: a.LastTime(), Y: first, T: duration}, Y: steps, T: a.T}
	}
	return nil
}

func (c *compiler) compile(x plan.Expr) operation {
	read := c.reads[x]
	switch {
	case read == noInput:
		return c.constant(c.value(x))
	case c.derived[x] != nil:
		return c.compile(c.derived[x])
	case c.isInput(x):
		if c.table != nil {
			c.table.needsText = true
		}
		return input(read)
	case read == manyInputs || c.table != nil || c.lookups != nil && ReadsLargeLookup(x):
		return c.operation(x)
	}
	// x is a maximal subexpression of a single input, so it may be worth evaluating once per distinct value.
	kind := c.expr.Inputs[read].Type().Kind
	if kind == schema.KindTimestamp && x.Type().Kind == schema.KindText && c.lookups == nil {
		if day := c.dayIn(x); day != nil {
			return c.textOfDay(x, day)
		}
	}
	if kind != schema.KindText && kind != schema.KindInt && kind != schema.KindDate {
		return c.operation(x)
	}
	t, boxes := &tabulated{input: input(read), typ: x.Type()}, len(c.expr.ByText)
	c.table = t
	t.inner = c.operation(x)
	c.table = nil
	if kind != schema.KindText && len(c.expr.ByText) == boxes { // loops over integers are as fast as a table
		return t.inner
	}
	return t
}

// value evaluates an expression that depends on no row.
func (c *compiler) value(x plan.Expr) scalar.Value {
	if k, ok := x.(*plan.Const); ok {
		return scalar.Of(k.Value)
	}
	e, err := scalar.Compile(x, c.env)
	if err != nil {
		c.failed = true
		return scalar.Value{}
	}
	v, err := e.Value(scalar.NoRow{})
	c.failed = c.failed || err != nil
	return v
}

func (c *compiler) constant(v scalar.Value) operation {
	k := Vector{Kind: v.Kind, base: v.I}
	switch {
	case v.Kind == schema.KindSet:
		c.failed = true
	case v.Kind == schema.KindText:
		k.base, k.Dict = c.constants.code(text.Bytes(v.S)), &c.constants.others
	case v.Kind == schema.KindFloat:
		k.base = int64(math.Float64bits(v.Num.Float64()))
	case v.Num.Quotient():
		num, den, ok := fractionOf(&v)
		k.base = num
		if ok {
			k.Den = &Vector{Kind: schema.KindInt, base: den, Lo: den, Hi: den}
		} else {
			k.wide = []exact.Number{v.Num}
		}
	case v.IsNumber():
		digits, ok := v.Num.Fits(uint8(v.Num.Scale()))
		k.base = digits
		if ok && v.Num.Scale() <= schema.MaxScale {
			k.Scale = uint8(v.Num.Scale())
		} else {
			k.wide = []exact.Number{v.Num}
		}
	}
	k.Lo, k.Hi = k.base, k.base
	if k.wide != nil {
		k.base = 0
		k.Lo, k.Hi = math.MinInt64, math.MaxInt64
	}
	return &constant{k}
}

func (c *compiler) all(xs []plan.Expr) []operation {
	ops := make([]operation, len(xs))
	for i, x := range xs {
		ops[i] = c.compile(x)
	}
	return ops
}

// operation compiles an expression that is neither constant nor an input.
func (c *compiler) operation(x plan.Expr) operation {
	if reads := c.lookups[x]; reads != nil {
		return c.lookedUp(x, reads)
	}
	overSets := false
	plan.Parts(x, func(part *plan.Expr) { overSets = overSets || (*part).Type().Kind == schema.KindSet })
	if !overSets {
		if op := c.loop(x); op != nil {
			return op
		}
	}
	// No kernel applies, so engine/scalar evaluates x one row at a time.
	var operands []plan.Expr
	c.eachOperand(x, func(y plan.Expr) { operands = append(operands, y) })
	e, err := scalar.CompileOver(x, operands, c.env)
	c.failed = c.failed || err != nil
	c.noteCostly()
	return &boxed{expr: e, operands: c.all(operands), typ: x.Type()}
}

// noteCostly notes that the current part may take long for each value that it is evaluated for.
func (c *compiler) noteCostly() {
	if c.table != nil {
		c.expr.ByText = append(c.expr.ByText, int(c.table.input))
	} else {
		c.expr.ByRow = true
	}
}

// eachOperand calls f with the inputs and the columns of look-ups in x as they are written.
func (c *compiler) eachOperand(x plan.Expr, f func(plan.Expr)) {
	_, isLook := x.(*plan.Look)
	switch {
	case c.reads[x] == noInput:
	case c.isInput(x), isLook && c.lookups[x] != nil && x.Type().Kind != schema.KindSet:
		f(x)
	default:
		plan.Parts(x, func(part *plan.Expr) { c.eachOperand(*part, f) })
	}
}

// loop returns the vectorised operation for x, or nil if there is none.
func (c *compiler) loop(x plan.Expr) operation {
	switch x := x.(type) {
	case *plan.And:
		return c.and(x)
	case *plan.Or:
		return &junction{c.all(x.Terms), true}
	case *plan.Not:
		return &unary{c.compile(x.X), not}
	case *plan.IsNull:
		return isNull{c.compile(x.X)}
	case *plan.IsDistinct:
		return &isDistinct{c.comparable(x.X, x.Y.Type().Kind), c.comparable(x.Y, x.X.Type().Kind)}
	case *plan.Cmp:
		return c.compare(x)
	case *plan.In:
		return c.in(x)
	case *plan.Match:
		return c.match(x)
	case *plan.Case:
		return c.cases(x)
	case *plan.Neg:
		return &unary{c.compile(x.X), negative}
	case *plan.Arith:
		return c.arith(x)
	case *plan.AddCalendar:
		return c.addCalendar(x)
	case *plan.Cast:
		return c.cast(x)
	case *plan.Call:
		return c.call(x)
	case *plan.Look:
		return c.refused(x)
	}
	return nil
}
