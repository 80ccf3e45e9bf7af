package write

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/schema"
)

// increments decides which sums of an UPDATE the shard adds. Any other is stored as it was computed from the snapshot.
//
// A sum that is added never conflicts with another. That gains nothing if the statement decides on a column that it sets.
type increments struct {
	sch        *schema.Schema
	ofContacts bool
	assigned   map[string]bool // without the key, which stays
	others     map[string]bool // the names of tables whose columns cannot be assigned ones
	guarded    bool            // WHERE or FROM may read an assigned column
}

func incrementsOf(s *ast.Update, sch *schema.Schema, key []string) *increments {
	in := &increments{sch: sch, ofContacts: s.Table.Name == bind.ContactsTable, assigned: map[string]bool{}, others: map[string]bool{}}
	for _, a := range s.Set {
		name := ast.Dotted(a.Name.Parts)
		in.assigned[name] = !slices.Contains(key, name)
	}
	var readsItself, hidesNames bool
	for _, source := range sourcesOf(s) {
		readsItself = readsItself || source.Table != nil && source.Table.Name == s.Table.Name
		hidesNames = hidesNames || len(source.Columns) > 0 || source.Join != nil && (source.Join.Natural || len(source.Join.Using) > 0)
		if name := cmp.Or(source.Alias, source.Table); name != nil {
			in.others[name.Name] = true
		}
	}
	delete(in.others, cmp.Or(s.As, &s.Table).Name)
	if readsItself {
		clear(in.others)
	}
	conditions := ast.Expressions(&ast.Update{From: s.From, Where: s.Where})
	in.guarded = readsItself && hidesNames || slices.ContainsFunc(conditions, in.mayReadAssigned)
	return in
}

// sourcesOf returns the tables and joins of an UPDATE's FROM and of its subqueries.
func sourcesOf(s *ast.Update) (all []*ast.Source) {
	var add func(*ast.Source)
	add = func(source *ast.Source) {
		if source == nil {
			return
		}
		all = append(all, source)
		if source.Join != nil {
			add(source.Join.Left)
			add(source.Join.Right)
		}
	}
	for _, q := range slices.Concat(ast.Selects(s), ast.Selects(&ast.Select{Source: s.From})) {
		add(q.Input())
	}
	return all
}

// sumOf returns an expression if it is a sum or a difference for a numeric column, and else nil.
func sumOf(t schema.Type, x ast.Expr) *ast.Binary {
	sum, ok := ast.Bare(x).(*ast.Binary)
	if !ok || !t.Numeric() || sum.Op != ast.OpAdd && sum.Op != ast.OpSub {
		return nil
	}
	return sum
}

// of recognises a sum that the shard adds to the assigned column, such as n + x, x + coalesce(n, 0) or n + x - y. It returns the second
// value from which the shard's addend follows (see KeyedSet.Adds), or nil for any other expression.
func (in *increments) of(t schema.Type, x ast.Expr, isColumn func(ast.Expr) bool) ast.Expr {
	sum := sumOf(t, x)
	if sum == nil || in.guarded {
		return nil
	}
	old, addend := sum.X, sum.Y
	if sum.Op == ast.OpAdd && isColumn(withoutZeroDefault(addend)) {
		old, addend = addend, old
	}
	isDirect := isColumn(withoutZeroDefault(old))
	switch {
	case !isDirect && t.Kind == schema.KindFloat: // adding FLOATs in another order would change their sum
		return nil
	case !isDirect:
		old = in.of(t, old, isColumn)
	}
	if old == nil || in.mayReadAssigned(addend) {
		return nil
	}
	if t.Kind != schema.KindFloat {
		return old
	}
	zero := &ast.Binary{Op: ast.OpSub, OpAt: sum.OpAt, X: old, Y: old}
	return &ast.Binary{Op: sum.Op, OpAt: sum.OpAt, X: zero, Y: addend}
}

// mayReadAssigned says whether an expression names an assigned column, or something that may stand for one, such as a segment.
func (in *increments) mayReadAssigned(x ast.Expr) (reads bool) {
	in.eachRead(x, func(name string) { reads = reads || in.assigned[name] }, func(ast.Expr) { reads = true })
	return reads
}

// eachRead calls column with each name in an expression that may be a column of the changed row, and definition with whatever may stand
// for such columns.
func (in *increments) eachRead(x ast.Expr, column func(name string), definition func(ast.Expr)) {
	readName := func(parts []ast.Ident) {
		for i := range parts { // however it is qualified
			name := ast.Dotted(parts[i:])
			_, isValue := in.sch.Value(name)
			if segment, isSegment := in.sch.Segment(name); isValue || isSegment && segment.Waterfall() {
				definition(&ast.Name{Parts: parts[i:]})
			}
			if i > 0 && in.others[parts[i-1].Name] {
				continue
			}
			column(name)
			if lookup, isLookup := in.sch.Table(parts[i].Name, false); isLookup && i+1 < len(parts) {
				column(lookup.Key)
			}
		}
	}
	ast.Walk(x, func(x ast.Expr) bool {
		switch x := x.(type) {
		case *ast.Name:
			readName(x.Parts)
		case *ast.Aggregate:
			if argument, isName := x.Argument().(*ast.Name); isName {
				readName(argument.Parts)
			}
			readName(x.Prop)
			readName(x.Pick)
		case *ast.LookupValue, *ast.EventProp:
			if !in.ofContacts {
				definition(x)
			}
		case *ast.InSegment, *ast.Transition, *ast.Reachable, *ast.Same, *ast.KnownFor:
			definition(x)
		}
		return true
	})
}

func assigns(set []ast.Assign, column string) bool {
	return slices.ContainsFunc(set, func(a ast.Assign) bool { return ast.Dotted(a.Name.Parts) == column })
}

// countingFromZero writes n + 1 as Muster's dialect means it for a contact, whose null counts as 0.
func (t *Target) countingFromZero(x ast.Expr, isColumn func(ast.Expr) bool) ast.Expr {
	sum := *ast.Bare(x).(*ast.Binary)
	if t.IsContacts() && t.binder.dialect == ast.Muster && isColumn(sum.X) && t.isConstant(sum.Y) {
		zero := &ast.Literal{Kind: ast.LitInt, Text: "0", At: sum.OpAt}
		sum.X = &ast.Call{Fn: ast.Ident{Name: "coalesce", At: sum.OpAt}, Args: []ast.Expr{sum.X, zero}, At: sum.X.Span()}
	}
	return &sum
}

// withoutZeroDefault returns the n of coalesce(n, 0), and any other expression as it is.
func withoutZeroDefault(x ast.Expr) ast.Expr {
	call, ok := ast.Bare(x).(*ast.Call)
	if !ok || call.Fn.Name != "coalesce" || len(call.Args) != 2 {
		return x
	}
	if zero, ok := call.Args[1].(*ast.Literal); ok && zero.Kind == ast.LitInt && zero.Text == "0" {
		return call.Args[0]
	}
	return x
}
