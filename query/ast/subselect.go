package ast

import "slices"

// The nodes by which a SELECT stands in another statement, and those of a FROM that is more than one name.

// NamedSelect is name [(column, …)] AS (SELECT …) of WITH. It sees the names before it, and its own only if it is Recursive.
type NamedSelect struct {
	Name    Ident
	Columns []Ident `ast:"optional"` // new names for the first columns
	Query   *Select
	// Recursive says that it stands after WITH RECURSIVE, and reads a table of its own name.
	Recursive bool
	View      *ViewOrigin `ast:"-"`
}

// Source is a table of FROM. Exactly one of Table, Query, Join, Values and Function is set.
type Source struct {
	Schema   *Ident      `ast:"optional"` // public or segments, before Table
	Table    *Ident      `ast:"optional"` // a table of the base, or a name of WITH
	Query    *Select     `ast:"optional"` // a derived table: (SELECT …)
	Join     *Join       `ast:"optional"`
	Values   []ValuesRow `ast:"optional"` // (VALUES (…), …)
	Function *Ident      `ast:"optional"` // in lower case: generate_series
	Args     []Expr      `ast:"optional"` // of Function
	Lateral  bool        // Query or Values may name the tables before it, as Args always may
	Alias    *Ident      `ast:"optional"` // a join has none
	Columns  []Ident     `ast:"optional"` // after the alias: new names for the first columns
	At       Span
	Base     *Ident `ast:"optional"` // before Schema
}

// The schemas of a base: that of its tables, and that of the views of its segments.
const (
	PublicSchema   = "public"
	SegmentsSchema = "segments"
)

// IsSchema says whether a name is that of a schema.
func IsSchema(name string) bool { return name == PublicSchema || name == SegmentsSchema }

// ValuesRow is a row of VALUES.
type ValuesRow struct{ Values []Expr }

// Operands returns the arguments of a function, or the values of all rows.
func (s *Source) Operands() []Expr {
	all := slices.Clone(s.Args)
	for _, row := range s.Values {
		all = append(all, row.Values...)
	}
	return all
}

// Members returns the condition on contacts that a table segments.name stands for, and nil for any other source.
func (s *Source) Members() *InSegment {
	if s.Schema == nil || s.Schema.Name != SegmentsSchema {
		return nil
	}
	return &InSegment{Names: []SegmentName{{Name: *s.Table}}, At: s.Table.At}
}

// JoinKind says which rows without a partner a join keeps.
type JoinKind uint8

// The kinds of joins. A comma between two tables is JoinCross.
const (
	JoinInner JoinKind = iota
	JoinLeft
	JoinRight
	JoinFull
	JoinCross
)

var joinText = [...]string{"JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN", "CROSS JOIN"}

// String returns the kind as it is written.
func (k JoinKind) String() string { return joinText[k] }

// Join is two tables side by side. A cross join has none of Natural, On and Using; any other has exactly one of them.
type Join struct {
	Kind    JoinKind
	Natural bool
	Left    *Source
	Right   *Source
	On      Expr    `ast:"optional"`
	Using   []Ident `ast:"optional"`
	At      Span    // of the words between the tables
}

// SetOp is a set operator.
type SetOp uint8

// The set operators. INTERSECT binds more tightly than the other two.
const (
	Union SetOp = iota
	Intersect
	Except
)

var setOpText = [...]string{"UNION", "INTERSECT", "EXCEPT"}

// String returns the operator as it is written.
func (o SetOp) String() string { return setOpText[o] }

// Compound is the rows of two SELECTs, put together by a set operator.
type Compound struct {
	Op    SetOp
	All   bool
	Left  *Select
	Right *Select
	At    Span // of the operator
}

// Subquery is (SELECT …) in the place of a value.
type Subquery struct {
	Query *Select
	At    Span
}

// Exists is EXISTS (SELECT …). NOT before it is a Unary.
type Exists struct {
	Query *Select
	At    Span
}

// InSubquery is x [NOT] IN (SELECT …), or x operator ANY (SELECT …).
type InSubquery struct {
	X     Expr
	Query *Select
	Not   bool
	// Compare is an operator other than =, as it is written, which stands before ANY. Not is false then.
	Compare string `ast:"optional"`
	At      Span
}

func (*Subquery) expr()   {}
func (*Exists) expr()     {}
func (*InSubquery) expr() {}

// Span returns where the node stands.
func (x *Subquery) Span() Span { return x.At }

// Span returns where the node stands.
func (x *Exists) Span() Span { return x.At }

// Span returns where the node stands.
func (x *InSubquery) Span() Span { return x.At }

// QueryOf returns the SELECT of a Subquery, an Exists or an InSubquery, and nil for any other expression.
func QueryOf(x Expr) *Select {
	switch x := x.(type) {
	case *Subquery:
		return x.Query
	case *Exists:
		return x.Query
	case *InSubquery:
		return x.Query
	}
	return nil
}

// Input returns what follows FROM, whichever fields hold it. It is nil for a SELECT without FROM, and for a compound one.
func (q *Select) Input() *Source {
	if q.Source != nil || q.From.Name == "" {
		return q.Source
	}
	table := q.From
	return &Source{Table: &table, Alias: q.As, At: table.At}
}

// SetInput makes a source what follows FROM, in the form that the parser would give it. It may be nil.
func (q *Select) SetInput(s *Source) {
	q.From = Ident{}
	q.As = nil
	q.Source = s
	if s != nil && s.Table != nil && s.Schema == nil && len(s.Columns) == 0 {
		q.From = *s.Table
		q.As = s.Alias
		q.Source = nil
	}
}

// Clauses returns the expressions of a SELECT that are about its own rows and groups, in the order of the text. Unlike Expressions it
// leaves out those of WITH, of FROM and of the two sides of a set operator.
func (q *Select) Clauses() []Expr {
	var e expressions
	e.add(q.DistinctOn...)
	e.items(q.Items)
	e.afterFrom(q)
	return e
}

// WalkOwn is Walk, but does not look into the SELECT of a subquery, whose names and aggregates are about other rows.
func WalkOwn(x Expr, visit func(Expr) bool) {
	Walk(x, func(x Expr) bool {
		if !visit(x) {
			return false
		}
		if in, ok := x.(*InSubquery); ok {
			WalkOwn(in.X, visit)
		}
		return QueryOf(x) == nil
	})
}

// RewriteOwn is Rewrite, but leaves the SELECT of a subquery as it is.
func RewriteOwn[T any](tree T, replace func(Expr) Expr) T {
	return Rewrite(tree, func(x Expr) Expr {
		if other := replace(x); other != nil || QueryOf(x) == nil {
			return other
		}
		if in, ok := x.(*InSubquery); ok {
			out := *in
			out.X = RewriteOwn(in.X, replace)
			return &out
		}
		return x
	})
}

// Selects returns every SELECT of a statement, each before those that stand in it.
func Selects(s Stmt) []*Select {
	var all []*Select
	switch s := s.(type) {
	case *Explain:
		return Selects(s.Stmt)
	case *CopyTo:
		return appendSelects(nil, s.Query)
	case *CreateView:
		return appendSelects(nil, s.Query)
	case *Select:
		return appendSelects(nil, s)
	}
	for _, x := range Expressions(s) {
		all = appendSubqueries(all, x)
	}
	return all
}

func appendSelects(all []*Select, q *Select) []*Select {
	all = append(all, q)
	for _, named := range q.With {
		all = appendSelects(all, named.Query)
	}
	if q.Compound != nil {
		all = appendSelects(all, q.Compound.Left)
		all = appendSelects(all, q.Compound.Right)
	}
	all = appendDerived(all, q.Source)
	for _, x := range q.Clauses() {
		all = appendSubqueries(all, x)
	}
	return all
}

func appendDerived(all []*Select, s *Source) []*Select {
	switch {
	case s == nil:
	case s.Query != nil:
		all = appendSelects(all, s.Query)
	case s.Join != nil:
		all = appendDerived(all, s.Join.Left)
		all = appendDerived(all, s.Join.Right)
		all = appendSubqueries(all, s.Join.On)
	default:
		for _, x := range s.Operands() {
			all = appendSubqueries(all, x)
		}
	}
	return all
}

func appendSubqueries(all []*Select, x Expr) []*Select {
	WalkOwn(x, func(x Expr) bool {
		if q := QueryOf(x); q != nil {
			all = appendSelects(all, q)
		}
		return true
	})
	return all
}
