package eval

import (
	"slices"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/eval/internal/rewrite"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// compiler turns the conditions of a plan into trees of nodes for one shard.
type compiler struct {
	view         *storage.View
	env          scalar.Env
	known        Known
	cache        *cacheFinder
	shared       *commonSubexprs // nil if no subexpression occurs twice
	memos        int             // the number of memo slots allocated
	slow         bool            // evaluation may take long
	viewSpecific bool            // a node depends on this view, so other shards cannot reuse the program
	notes        nodeOrigins     // nil except for EXPLAIN

	rowByRowTerms  int                // terms so far that are evaluated row by row
	aggregates     []*aggregate       // those that repeated occurrences share
	distinctCounts []*aggregate       // of stored texts; they are slow only in a shard with many events
	filters        map[plan.Expr]node // compiled selector filters, shared by the vector and row-by-row paths
	windows        map[endsKey]node
	reaches        map[*plan.Ends]*windowPruner
	funnel         *funnel // a statement has one at most

	relations       map[*plan.Related]*related
	relationsByText map[string]*related
	leading         map[string]node // by the text of a plan.Leads
}

// scope reports whether the rows of a condition are contacts or events.
type scope uint8

const (
	contactScope scope = iota
	eventScope
)

// condition compiles x, or NOT x if negated.
func (c *compiler) condition(x plan.Expr, in scope, negated bool) (node, error) {
	n, err := c.compileCondition(x, in, negated)
	if c.notes != nil && err == nil {
		c.notes.add(n, x, negated)
	}
	return n, err
}

// compileCondition pushes NOT down to the leaves. A leaf gets a node that scans the stored form if there is one, and
// otherwise the general path.
func (c *compiler) compileCondition(x plan.Expr, in scope, negated bool) (node, error) {
	if in == eventScope {
		if n, err := c.contactOnlyCondition(x, negated); n != nil || err != nil {
			return n, err
		}
	}
	// A condition on one row of a large look-up is compiled whole, so that the row is found once. EXPLAIN needs a node for
	// each term, to count its rows.
	if c.notes == nil && vector.LargeLookupRow(x) != nil {
		return c.general(x, in, negated)
	}
	switch x := x.(type) {
	case *plan.And:
		return c.junction(x.Terms, in, negated, negated)
	case *plan.Or:
		return c.junction(x.Terms, in, negated, !negated)
	case *plan.Not:
		return c.condition(x.X, in, !negated)
	}
	n, err := c.leaf(x, in, negated)
	if n != nil && in == contactScope {
		n = c.cachedLeaf(c.shareNode(n, x, negated), x, negated)
	}
	if n != nil || err != nil {
		return n, err
	}
	return c.general(x, in, negated)
}

// contactOnlyCondition compiles a condition on events that reads only their contact, so that it is evaluated once for each
// contact. It returns nil for other conditions.
func (c *compiler) contactOnlyCondition(x plan.Expr, negated bool) (node, error) {
	u := dependenciesOf(x)
	if u.prop || !u.contact {
		return nil, nil
	}
	inner, err := c.condition(x, contactScope, negated)
	if err != nil {
		return nil, err
	}
	return c.gather(inner), nil
}

// gather adapts a condition on contacts to events: each event gets its contact's result.
func (c *compiler) gather(inner node) node {
	return &gatherNode{inner: inner, memo: c.newMemoSlot()}
}

// newMemoSlot allocates a slot in which each worker memoises a result for the current chunk.
func (c *compiler) newMemoSlot() int {
	c.memos++
	return c.memos - 1
}

// junction compiles AND, or OR if isOr. The caller has already applied De Morgan's law to isOr.
func (c *compiler) junction(terms []plan.Expr, in scope, negated, isOr bool) (node, error) {
	if in == eventScope && c.notes == nil && len(terms) > 2 {
		terms = joinLookupTerms(terms, isOr != negated)
	}
	nodes := make([]node, 0, len(terms))
	for i := 0; i < len(terms); i++ {
		var n node
		var err error
		if isOr == negated && i+1 < len(terms) && vector.IsRange(terms[i], terms[i+1]) {
			n, err = c.computedRange(terms[i:i+2], in, negated)
			i++
		} else {
			n, err = c.condition(terms[i], in, negated)
		}
		if err != nil {
			return nil, err
		}
		nodes = append(nodes, n)
	}
	combine := andOf
	if isOr {
		combine = orOf
	}
	n := combine(nodes)
	if c.notes != nil {
		c.notes.addJunction(n, nodes)
	}
	return n, nil
}

// joinLookupTerms makes one term of those that test the same row of a large look-up, so that each event finds that row once.
func joinLookupTerms(terms []plan.Expr, isOr bool) []plan.Expr {
	var row *plan.Look
	var ofRow, others []plan.Expr
	for _, x := range terms {
		look := vector.LargeLookupRow(x)
		if look != nil && (row == nil || vector.SameLookupRow(row, look)) {
			row = look
			ofRow = append(ofRow, x)
		} else {
			others = append(others, x)
		}
	}
	switch {
	case len(ofRow) < 2 || len(others) == 0: // all of them together were too large
		return terms
	case isOr:
		return append(others, &plan.Or{Terms: ofRow})
	}
	return append(others, &plan.And{Terms: ofRow})
}

// computedRange compiles the two bounds of a range as one term, so that the operand is computed once.
func (c *compiler) computedRange(halves []plan.Expr, in scope, negated bool) (node, error) {
	n, err := c.general(&plan.And{Terms: halves}, in, negated)
	if c.notes != nil && err == nil {
		c.notes[n] = []Part{{X: halves[0], Not: negated}, {X: halves[1], Not: negated}}
	}
	return n, err
}

// andOf builds a flat conjunction. It folds constants, and merges ranges of the same attribute.
func andOf(terms []node) node {
	var flat []node
	for _, t := range terms {
		switch t := t.(type) {
		case *andNode:
			flat = append(flat, t.terms...)
			continue
		case constNode:
			if !t {
				return t
			}
			continue
		case *spanLeaf:
			if !t.negated && mergeSpan(flat, t) {
				continue
			}
		}
		flat = append(flat, t)
	}
	switch len(flat) {
	case 0:
		return constNode(true)
	case 1:
		return flat[0]
	}
	return newAnd(flat)
}

// mergeSpan intersects l into a range of the same attribute among terms, and reports whether there was one.
func mergeSpan(terms []node, l *spanLeaf) bool {
	for i, t := range terms {
		o, ok := t.(*spanLeaf)
		if ok && !o.negated && o.Props == nil && l.Props == nil && o.Attr == l.Attr {
			terms[i] = &spanLeaf{Column: o.Column, Span: o.And(l.Span)}
			return true
		}
	}
	return false
}

// orOf builds a flat disjunction, and folds constants.
func orOf(terms []node) node {
	var flat []node
	for _, t := range terms {
		switch t := t.(type) {
		case *orNode:
			flat = append(flat, t.terms...)
			continue
		case constNode:
			if t {
				return t
			}
			continue
		}
		flat = append(flat, t)
	}
	switch len(flat) {
	case 0:
		return constNode(false)
	case 1:
		return flat[0]
	}
	byCost(flat)
	return &orNode{flat}
}

// leaf compiles a condition that has a specialised node. It returns nil if there is none.
func (c *compiler) leaf(x plan.Expr, in scope, negated bool) (node, error) {
	if n, err := c.textCondition(x, negated); n != nil || err != nil {
		return c.nameTest(n, x, negated), err
	}
	if n := c.lookedUpText(x, negated); n != nil {
		return c.nameTest(n, x, negated), nil
	}
	switch x := x.(type) {
	case *plan.Const:
		return constNode(!x.Value.Null() && (x.Value.I != 0) != negated), nil
	case *plan.Attr, *plan.Prop:
		return c.compareColumn(plan.Eq, x, answer.TrueValue, negated)
	case *plan.Cmp:
		return c.compare(x, in, negated)
	case *plan.In:
		return c.in(x, negated)
	case *plan.IsNull:
		return c.isNull(x, negated), nil
	case *plan.IsDistinct:
		return c.isDistinct(x, negated)
	case *plan.SetHas:
		if did := rewrite.HasAsDid(x); did != nil {
			return c.condition(did, in, negated)
		}
		return c.setHas(x, negated), nil
	case *plan.SetHolds:
		return c.setHolds(x, in, negated)
	case *plan.Related:
		return c.relatedNode(x, negated)
	case *plan.Leads:
		return c.leads(x, negated)
	case *plan.Did:
		if in == contactScope {
			return c.did(x, negated)
		}
	case *plan.Nth:
		if in == contactScope {
			return c.nth(x, negated)
		}
	case *plan.Sequence, *plan.LastOf:
		if in == contactScope {
			return c.mergeNode(x, negated)
		}
	case *plan.IsTrue:
		return c.isTrue(x, in, negated)
	case *plan.Member:
		return c.member(x, in, negated), nil
	case *plan.RelRef:
		return c.relative(x, negated)
	}
	return nil, nil
}

// width returns the stored width of an attribute in its first chunk, as a cost estimate.
func (c *compiler) width(a schema.AttrID) int {
	if c.view.Chunks() == 0 {
		return 0
	}
	if first := c.view.AttrChunk(a, 0).Values(); first != nil {
		return first.Width()
	}
	return 0
}

// column returns what x names, if it is a stored column.
func (c *compiler) column(x plan.Expr) (Column, bool) {
	switch x := x.(type) {
	case *plan.Attr:
		return Column{Attr: x.ID, Type: x.T.Type, width: c.width(x.ID)}, x.ID != schema.AttrIDOf
	case *plan.Prop:
		for _, p := range x.ByEvent {
			if p < schema.FirstPropID {
				return Column{}, false
			}
		}
		byEvent := x.ByEvent
		if byEvent == nil {
			byEvent = map[schema.EventID]schema.PropID{}
		}
		return Column{Props: byEvent, Type: x.T.Type}, true
	}
	return Column{}, false
}

// constant evaluates x if it depends on no row.
func (c *compiler) constant(x plan.Expr) (scalar.Value, bool) {
	if k, ok := x.(*plan.Const); ok {
		return scalar.Of(k.Value), true
	}
	if u := dependenciesOf(x); u.row || !c.overall(u.relatives) {
		return scalar.Value{}, false
	}
	e, err := scalar.Compile(x, c.env)
	if err != nil {
		return scalar.Value{}, false
	}
	v, err := e.Value(scalar.NoRow{})
	return v, err == nil
}

// compare compiles x op y where one side is constant.
func (c *compiler) compare(x *plan.Cmp, in scope, negated bool) (node, error) {
	if x.Version {
		return nil, nil
	}
	left := x.X
	op := x.Op
	v, ok := c.constant(x.Y)
	if !ok {
		v, ok = c.constant(x.X)
		if !ok {
			return nil, nil
		}
		left = x.Y
		op = op.Flipped()
	}
	if v.Null() {
		return constNode(false), nil
	}
	if a, ok := left.(*plan.Agg); ok && in == contactScope && fastpath.On(fastpath.AggregateComparison) {
		return c.compareAgg(op, a, v, x, negated)
	}
	return c.compareColumn(op, left, v, negated)
}

// compareColumn compiles column op constant, or returns nil if x is not a column, or their kinds differ.
func (c *compiler) compareColumn(op plan.CmpOp, x plan.Expr, v scalar.Value, negated bool) (node, error) {
	if negated {
		op = op.Negated()
	}
	isNotEqual := op == plan.Ne
	switch {
	case plan.IsContactID(x) && v.Kind == schema.KindText && (op == plan.Eq || isNotEqual):
		return c.ids([]string{v.S}, isNotEqual), nil
	case plan.IsPseudo(x, schema.PropContact) && v.Kind == schema.KindText && (op == plan.Eq || isNotEqual):
		return c.gather(c.ids([]string{v.S}, isNotEqual)), nil
	case plan.IsPseudo(x, schema.PropTime) && v.Kind == schema.KindTimestamp:
		return &timeLeaf{scan.IntSpan(op, exact.FromInt(v.I), 0), isNotEqual}, nil
	case isRelative(x):
		return c.compareRelative(op, x, v), nil
	case plan.IsPseudo(x, schema.PropEventID) && v.Kind == schema.KindKey && (op == plan.Eq || isNotEqual):
		return &eventIDLeaf{uint64(v.I), isNotEqual}, nil
	}
	col, ok := c.column(x)
	if !ok || !scan.Testable(col.Type, v.Kind) || !fastpath.On(fastpath.StoredComparison) {
		return nil, nil
	}
	switch k := col.Type.Kind; {
	case k == schema.KindKey && op != plan.Eq && !isNotEqual:
		return nil, nil
	case k == schema.KindFloat:
		return &floatLeaf{col, scan.FloatBounds(op, v.Num), isNotEqual}, nil
	case k == schema.KindText:
		return c.textLeaf(col, text.Chain{}.Compared(op, v.S), isNotEqual), nil
	case scan.Integral(k):
		return &spanLeaf{col, scan.IntSpan(op, number(v), col.Type.Scale), isNotEqual}, nil
	}
	return nil, nil
}

// number returns a value as a number. Other kinds, such as DATE, give their integer representation.
func number(v scalar.Value) exact.Number {
	if v.IsNumber() {
		return v.Num
	}
	return exact.FromInt(v.I)
}

// in compiles column IN (constants). A miss is unknown where the list has a null, so NOT IN is never true.
func (c *compiler) in(x *plan.In, negated bool) (node, error) {
	if len(x.Values) == 0 {
		return constNode(negated && !x.HasNull), nil // nothing is in an empty list, not even null
	}
	if plan.IsContactID(x.X) {
		return c.inIDs(x, negated), nil
	}
	if isRelative(x.X) {
		return c.inRelative(x, negated), nil
	}
	if plan.IsPseudo(x.X, schema.PropContact) {
		if inner := c.inIDs(x, negated); inner != nil {
			return c.gather(inner), nil
		}
		return nil, nil
	}
	r, ok := c.column(x.X)
	if !ok {
		return nil, nil
	}
	for _, v := range x.Values {
		if !scan.Testable(r.Type, v.Kind) {
			return nil, nil
		}
	}
	if negated && x.HasNull {
		return constNode(false), nil
	}
	if scan.Integral(r.Type.Kind) {
		return inInts(r, x.Values, negated), nil
	}
	return nil, nil
}

// inInts turns a list into the column's integers; values that the column cannot hold drop out.
func inInts(r Column, values []schema.Value, negated bool) node {
	var list []int64
	for _, v := range values {
		if s := scan.IntSpan(plan.Eq, number(scalar.Of(v)), r.Type.Scale); !s.Empty() {
			list = append(list, s.Lo)
		}
	}
	slices.Sort(list)
	list = slices.Compact(list)
	if n := len(list); n > 0 && uint64(list[n-1])-uint64(list[0]) == uint64(n-1) {
		return &spanLeaf{r, scan.Span{Lo: list[0], Hi: list[n-1]}, negated}
	}
	return &intsLeaf{r, list, newIntFilter(list), negated}
}

func (c *compiler) isNull(x *plan.IsNull, negated bool) node {
	if plan.IsContactID(x.X) || plan.IsPseudo(x.X, schema.PropTime) || plan.IsPseudo(x.X, schema.PropContact) {
		return constNode(negated)
	}
	if r, ok := c.column(x.X); ok {
		return &nullLeaf{r, negated}
	}
	return nil
}

// isDistinct compiles x IS DISTINCT FROM constant, which is never unknown.
func (c *compiler) isDistinct(x *plan.IsDistinct, negated bool) (node, error) {
	left := x.X
	v, ok := c.constant(x.Y)
	if !ok {
		v, ok = c.constant(x.X)
		if !ok {
			return nil, nil
		}
		left = x.Y
	}
	r, ok := c.column(left)
	if !ok {
		return nil, nil
	}
	if v.Null() {
		return &nullLeaf{r, !negated}, nil
	}
	if negated {
		return c.compareColumn(plan.Eq, left, v, false)
	}
	differs, err := c.compareColumn(plan.Ne, left, v, false)
	if differs == nil || err != nil {
		return nil, err
	}
	return orOf([]node{&nullLeaf{r, false}, differs}), nil
}

func (c *compiler) setHas(x *plan.SetHas, negated bool) node {
	r, ok := c.column(x.X)
	if !ok || r.Type.Kind != schema.KindSet {
		return nil
	}
	values := slices.Clone(x.Values)
	slices.Sort(values)
	l := &setLeaf{Column: r, mode: x.Mode, negated: negated}
	for _, s := range slices.Compact(values) {
		l.values = append(l.values, []byte(s))
	}
	return l
}
