package vector

import (
	"fmt"
	"slices"

	"github.com/musterdb/muster/engine/exec/lookup"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// ReadsLargeLookup says whether an expression probes a large look-up with a stored value. Evaluating it per distinct key then
// costs more than evaluating it on vectors, which address the look-up's rows by number.
func ReadsLargeLookup(x plan.Expr) bool {
	if look, ok := x.(*plan.Look); ok && IsInput(look.Key) && hasColumns(look) && look.Rows.Len() > lookup.SmallRows {
		return true
	}
	found := false
	if !IsInput(x) {
		plan.Parts(x, func(part *plan.Expr) { found = found || ReadsLargeLookup(*part) })
	}
	return found
}

func hasColumns(x *plan.Look) bool {
	return x.Key.Type().Kind != schema.KindSet && x.Column >= lookup.KeyColumn && lookup.Of(x.Rows) != nil
}

// LargeLookupRow returns one of the columns that an expression reads, if it depends on one row of a large look-up alone, and else nil.
func LargeLookupRow(x plan.Expr) *plan.Look {
	if !ReadsLargeLookup(x) {
		return nil
	}
	c := newCompiler(x.Type(), scalar.Env{})
	c.findInputs(x)
	if c.failed || c.lookups[x] == nil {
		return nil
	}
	return c.lookups[x][0]
}

// noteLookup records in c.lookups whether x depends only on one look-up row. Its children must have been recorded.
func (c *compiler) noteLookup(x plan.Expr) {
	look, _ := x.(*plan.Look)
	if look == nil && c.lookups == nil {
		return
	}
	var reads []*plan.Look
	alone := true
	plan.Parts(x, func(part *plan.Expr) {
		alone = alone && (c.reads[*part] == noInput || c.lookups[*part] != nil)
		reads = append(reads, c.lookups[*part]...)
	})
	if !alone && look != nil && hasColumns(look) {
		reads, alone = []*plan.Look{look}, true
	}
	if !alone || reads == nil || slices.ContainsFunc(reads, func(y *plan.Look) bool { return !SameLookupRow(reads[0], y) }) {
		return
	}
	if c.lookups == nil {
		c.lookups = map[plan.Expr][]*plan.Look{}
	}
	c.lookups[x] = reads
}

// SameLookupRow says whether two columns are sure to be of the same row.
func SameLookupRow(x, y *plan.Look) bool {
	return x.Lookup == y.Lookup && (x.Key == y.Key || plan.SameColumn(x.Key, y.Key))
}

// sameInput says whether two inputs have the same values.
func sameInput(x, y plan.Expr) bool {
	if first, ok := x.(*plan.Look); ok { // then all inputs are columns of one row
		return first.Column == y.(*plan.Look).Column
	}
	return x == y || plan.SameColumn(x, y)
}

// lookedUp compiles an expression that depends on nothing but some columns of one row of a look-up.
func (c *compiler) lookedUp(x plan.Expr, reads []*plan.Look) operation {
	var keys []plan.Expr
	search := &boxed{typ: x.Type()}
	for _, look := range reads {
		keys = append(keys, look.Key)
		search.operands = append(search.operands, input(0))
	}
	var err error
	search.expr, err = scalar.CompileOver(x, keys, c.env)
	c.failed = c.failed || err != nil

	// A SET has no vector, so an expression that reads one is evaluated from the keys of the look-up's rows.
	f := &rowFunction{table: lookup.Of(reads[0].Rows), expr: x, columns: []int{lookup.KeyColumn}, op: search}
	ofColumns := newCompiler(x.Type(), c.env)
	ofColumns.columns = reads
	if e := ofColumns.whole(x); e != nil {
		f.op, f.columns = e.root, nil
		for _, in := range e.Inputs {
			f.columns = append(f.columns, in.(*plan.Look).Column)
		}
	}
	if c.table != nil {
		c.noteCostly()
	}
	c.expr.LargeLookup = c.expr.LargeLookup || f.table.Rows() > lookup.SmallRows
	return &lookedUp{key: c.compile(keys[0]), search: search, own: f, name: c.nameOf(x, reads[0])}
}

func (c *compiler) nameOf(x plan.Expr, first *plan.Look) functionName {
	name := functionName{expr: x, clock: c.env.Clock, zone: c.env.Zone, row: first}
	switch x.(type) {
	case *plan.And, *plan.Or: // each shard may have joined the statement's terms in a node of its own
		name.expr = nil
		terms := fmt.Appendf(nil, "%T", x)
		plan.Parts(x, func(term *plan.Expr) { terms = fmt.Appendf(terms, " %p", *term) })
		name.terms = string(terms)
	}
	return name
}
