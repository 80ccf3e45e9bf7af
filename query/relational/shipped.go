package relational

import (
	"slices"

	"github.com/musterdb/muster/query/plan"
)

// Shipped has the shards run its input, once for each range of contacts, and has the rows of all these runs. If the input
// is a Partial Aggregate, it has the merged groups.
type Shipped struct {
	Input Operator // its leaves are Scans of single rows, and Broadcasts
	// Order is that into which the node that was asked then brings the rows.
	Order []plan.OverOrder
	// ByKey says that the ranges are those of a key other than the contact; see KeyedSubtree.
	ByKey bool
}

// Broadcast is rows that are computed before their join is placed. They travel with it if it is shipped.
type Broadcast struct {
	Number  int // see Plan.Broadcasts
	Columns []ColumnID
}

// BroadcastRows are the rows of a Broadcast, in the form in which engine/exec/operator stores rows.
type BroadcastRows struct {
	Count   int
	Columns []BroadcastColumn
}

// BroadcastColumn has a word for each row: its value, the number of its text, or where its value begins in Encoded.
type BroadcastColumn struct {
	Words    []int64
	Nulls    []uint64 // a bit for each row; empty if none is null
	Texts    string
	TextEnds []uint32
	Encoded  string
}

func (o *Shipped) parts() ([]*Operator, []plan.Expr, []ColumnID) {
	return []*Operator{&o.Input}, nil, nil
}

func (o *Broadcast) parts() ([]*Operator, []plan.Expr, []ColumnID) {
	return nil, nil, o.Columns
}

// walkShipped is walk that also enters each CTE once.
func walkShipped(op Operator, visit func(Operator)) {
	entered := map[*CTE]bool{}
	var enter func(Operator)
	enter = func(op Operator) {
		visit(op)
		if scan, ok := op.(*CTEScan); ok && !entered[scan.CTE] {
			entered[scan.CTE] = true
			walk(scan.CTE.Input, enter)
		}
	}
	walk(op, enter)
}

// Leaves returns the leaves of one kind of the input of a Shipped.
func Leaves[T *Scan | *Broadcast](op Operator) (leaves []T) {
	walkShipped(op, func(op Operator) {
		if leaf, ok := op.(T); ok {
			leaves = append(leaves, leaf)
		}
	})
	return leaves
}

// Subtree is a Shipped as it travels, in plan.Query.Input.
type Subtree struct {
	Root    Operator
	Columns []ColumnID  // that are answered, unless Root is a Partial Aggregate
	Types   []plan.Type // of all columns of the statement

	// Parameters are the uncorrelated subqueries that it reads. Arguments has their values, encoded by engine/exec/operator.
	Parameters []ColumnID
	Arguments  string
	Broadcasts map[int]BroadcastRows
}

// KeyedSubtree is the Subtree of a Shipped with ByKey. It cannot travel: one node must run it on all the shards that it reads.
//
// A range has all rows that have some values in the first columns of their Scans, which are of one type. The last column of each Scan
// gets the position of the row. Positions rise from Scan to Scan as Leaves lists them, and within one in the order of an ordinary scan.
type KeyedSubtree struct{ *Subtree }

// Tables is part of plan.Input.
func (s *Subtree) Tables() (queries []*plan.Query) {
	for _, scan := range Leaves[*Scan](s.Root) {
		queries = append(queries, scan.Query)
	}
	return queries
}

// SubtreeOf returns a Subtree without Arguments and Broadcasts.
func (p *Plan) SubtreeOf(op *Shipped, columns []ColumnID) *Subtree {
	s := &Subtree{Root: op.Input, Columns: columns, Broadcasts: map[int]BroadcastRows{}}
	for _, column := range p.Columns {
		s.Types = append(s.Types, column.Ref.T)
	}
	s.Parameters = p.parametersOf(op.Input)
	return s
}

// parametersOf returns the uncorrelated subqueries that a subtree reads.
func (p *Plan) parametersOf(subtree Operator) []ColumnID {
	var all []plan.Expr
	walkShipped(subtree, func(op Operator) {
		_, exprs, _ := op.parts()
		all = append(all, exprs...)
	})
	return slices.DeleteFunc(p.Reads(all...), func(id ColumnID) bool { return !p.IsParameter(id) })
}

// Plan returns the subtree of a query as a plan of its own. Its parameters are columns of an outer row there.
func (s *Subtree) Plan(q *plan.Query) *Plan {
	p := &Plan{Root: s.Root, Clock: q.Clock, Zone: q.Zone}
	for _, t := range s.Types {
		p.newColumn("", t)
	}
	return p
}
