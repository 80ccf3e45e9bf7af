package relational

import (
	"slices"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Plan is a SELECT as a tree of operators.
type Plan struct {
	Root    Operator
	Answer  []plan.Item // each is a reference to a column
	Columns []Column    // by ColumnID
	Clock   int64       // ms
	Zone    string
	// Pieces and Tables are all that the plan reads, also in its subqueries.
	Pieces []*Scan
	Tables []*TableScan

	// Broadcasts has the input of each Broadcast, by its number.
	Broadcasts []Operator
	// HasLargeBroadcasts lets them take more of the statement's memory, even if fewer ranges can then run at once. It is for a plan whose
	// other inputs may not fit into one node.
	HasLargeBroadcasts bool

	planner *planner // that has made it, and goes on in Place
	// unplaced has Root, and the input of each CTE and subquery, as Place begins with them. It is nil without AllowShipping.
	unplaced map[*Operator]Operator
}

// ColumnID is the number of a column in its statement.
type ColumnID int

// NoColumn stands in the place of a column that nobody reads.
const NoColumn ColumnID = -1

// Column is a value that operators pass on, or that a subquery or a call computes whenever an expression reads it.
type Column struct {
	// Ref stands for the column in expressions. It is a property of no event type, which no plan of a shard has.
	Ref *plan.Prop
	// Both of these are nil for a column of an operator.
	Subquery *Subquery
	Call     *ExternalCall
}

// ExternalCall is a call of a function that the evaluator of expressions does not have.
type ExternalCall struct {
	Args []plan.Expr
	// Func is called also if an argument is null. It must not keep the slice.
	Func func(args []schema.Value) (schema.Value, error)
}

// ColumnOf returns the column that an expression refers to, if it is such a reference.
func ColumnOf(x plan.Expr) (ColumnID, bool) {
	ref, ok := x.(*plan.Prop)
	if !ok {
		return 0, false
	}
	id, ok := ref.ByEvent[0]
	return ColumnID(id) - ColumnID(schema.FirstPropID), ok
}

// SubqueryKind says what is made of the rows of a subquery.
type SubqueryKind uint8

// The kinds of subqueries.
const (
	ScalarSubquery SubqueryKind = iota // Result of the only row; null without one
	ExistsSubquery                     // whether there is a row
	InSubquery                         // true if Test is for some row, else unknown if it is for some, else false
)

// Subquery is a SELECT in an expression.
type Subquery struct {
	Kind   SubqueryKind
	Input  Operator
	Result ColumnID
	Test   plan.Expr
	// MoreResults are the other columns that Test reads, in (a, b) IN (SELECT …).
	MoreResults []ColumnID
	// Outer are the columns of outer rows that the SELECT reads. Without any it is uncorrelated.
	Outer []ColumnID
}

func (s *Subquery) results() []ColumnID { return append([]ColumnID{s.Result}, s.MoreResults...) }

// Operator produces rows. It is one of the pointer types of this file, cte.go, shipped.go and groupwindows.go.
type Operator interface {
	// parts returns the places of its inputs, the expressions that it evaluates, and the columns that it writes.
	parts() (inputs []*Operator, exprs []plan.Expr, writes []ColumnID)
}

// Scan is a piece: the answer of the shards to a plan.
type Scan struct {
	Query   *plan.Query
	Columns []ColumnID // of the visible items; one for a count
	// Parameters are uncorrelated subqueries to which Query refers. Their values are put in before it runs.
	Parameters []plan.Expr
	// Inspected are the items that operators compute with, as opposed to those that are only passed on to the answer.
	Inspected []plan.Item
}

// TableScan is the rows of a look-up, a list, names.ChoicesTable or names.TransitionsTable.
type TableScan struct {
	Table   *schema.Table
	Columns []ColumnID // the key, then those of Table.Columns

	IntegerKey bool            // the key is an INT, and else a TEXT
	Rows       plan.LookupRows // of a look-up, as the statement was planned; may be nil
	IsLimited  bool            // only its first rows are read

	// Sought has, by the names of columns, the texts that a Filter above demands. The source may leave out other rows.
	Sought map[string]string
}

// TypeKey gives the first of a stored row's values the type of the key. It returns false for a row that has no such key, which was
// written after the statement was planned, and is left out.
func (o *TableScan) TypeKey(values []schema.Value) bool {
	if !o.IntegerKey {
		return true
	}
	key, ok := plan.IntegerKey(values[0].S)
	values[0] = schema.Value{Kind: schema.KindInt, I: key}
	return ok
}

// FunctionScan is the rows that a function returns for some values.
type FunctionScan struct {
	Args    []plan.Expr
	Open    func(args []schema.Value) (FunctionRows, error)
	Columns []ColumnID // one for each of the function's; NoColumn once it is pruned
}

// FunctionRows are the rows of a FunctionScan. Only the cells that are needed are asked for.
type FunctionRows struct {
	Count int64
	Cell  func(row int64, column int) (schema.Value, error)
}

// Values is rows that are written out.
type Values struct {
	Rows    [][]plan.Expr
	Columns []ColumnID
}

// SingleRow is the one row, without columns, of a SELECT without FROM.
type SingleRow struct{}

// Filter passes the rows for which all conditions are true.
type Filter struct {
	Input      Operator
	Conditions []plan.Expr
}

// Assignment gives a column the value of an expression.
type Assignment struct {
	Column ColumnID
	X      plan.Expr
}

// Project adds columns to each row. It rounds a quotient, unless the column's type is one too.
type Project struct {
	Input       Operator
	Assignments []Assignment
}

// Join pairs each row of Left with those of Right for which all conditions are true. In a finished plan Right is an Index.
type Join struct {
	Left, Right Operator
	Conditions  []plan.Expr
	// With KeepLeft a row of Left without a partner is kept, with null in the columns of Right. KeepRight is the reverse.
	KeepLeft, KeepRight bool
	LeftColumns         []ColumnID // those that are read above the join
	// MaxPartners, unless it is 0, pairs each row of Left only with so many first partners. With 1 that is a semi join.
	MaxPartners int64
	// Anti has only the rows of Left without a partner, and no columns of Right.
	Anti bool
	// KeepsOrder says that the order of both sides may be seen, because the join stands for a subquery. It goes with the two above.
	KeepsOrder bool
}

// Mirrored returns a finished join without KeepsOrder that has its Index on the other side.
func (o *Join) Mirrored() *Join {
	index := o.Right.(*Index)
	right := &Index{Input: o.Left, Keys: index.Probes, Probes: index.Keys}
	return &Join{Left: index.Input, Right: right, Conditions: o.Conditions, KeepLeft: o.KeepRight, KeepRight: o.KeepLeft}
}

// Enumerate gives each row a number of its own.
type Enumerate struct {
	Input  Operator
	Column ColumnID
}

func (o *Enumerate) parts() ([]*Operator, []plan.Expr, []ColumnID) {
	return []*Operator{&o.Input}, nil, []ColumnID{o.Column}
}

// LateralJoin runs Right anew for each row of Left, whose columns it may read.
type LateralJoin struct {
	Left, Right  Operator
	Conditions   []plan.Expr // none in a finished plan, where Right tests them
	KeepLeft     bool        // as in Join
	RightColumns []ColumnID  // those that are read above the join
}

// Index keeps the rows of its input in memory, and hands out those whose Keys may equal the Probes, in their order. Of two
// different types it only compares hashes, so whoever reads it has the equalities too. Without keys it hands out all rows.
type Index struct {
	Input        Operator
	Keys, Probes []plan.Expr      // Keys are of its rows, Probes of the row for which it is asked
	Columns      []ColumnID       // those that are kept
	Order        []plan.OverOrder // of the rows of one key, by kept columns
	IsOrdered    bool             // the order of the input may be seen, at least in the ties of Order
	// WithUnknown adds rows, so that one for which the equalities are unknown is among them if there is one, as IN needs.
	WithUnknown bool
	// Correlated says that the input reads outer rows, so that it must be read anew whenever the join above it begins.
	Correlated bool
}

// Aggregate makes groups of rows, which come in the order of their first rows. Without terms there is exactly one.
type Aggregate struct {
	Input  Operator
	Terms  []Assignment
	Totals []plan.Total
	// Results are of a group: each is a plan.TotalRef or a plan.Statistic.
	Results []Assignment
	Ordered []OrderedResult
	// With KeepsFirstRow a group also has all columns of its first row. Kept are those of them that are read.
	KeepsFirstRow bool
	Kept          []ColumnID

	// Partial says that it is the top of a Shipped, and that a group may have rows in many ranges of contacts.
	Partial bool
	// ContactCounts lists the totals of a Partial one that count different contacts. The counts of the ranges add up.
	ContactCounts []int
}

// OrderedResult gives a column of groups the value of an ordered aggregate.
type OrderedResult struct {
	Column ColumnID
	plan.OrderedTotal
}

// Window adds the values of window functions to each row. The rows stay in their order, which also breaks ties.
type Window struct {
	Input     Operator
	Functions []plan.Over
	Ranges    map[int]*plan.RangeFrame // by the index of the function
	Results   []ColumnID               // one for each function
	Columns   []ColumnID               // those that are kept meanwhile
	// Ties breaks ties before the order of the rows does. It has the keys of ties.go, or those of a Sort that was left out.
	Ties []plan.OverOrder
}

// Sort puts rows in order. Those that tie stay in theirs.
type Sort struct {
	Input   Operator
	Keys    []plan.OverOrder
	Limit   int64      // only so many first rows are needed; −1: all
	Columns []ColumnID // those that are kept meanwhile
}

// Limit passes the first Count rows, less the first Offset ones.
type Limit struct {
	Input         Operator
	Count, Offset int64 // Count is −1 for all
}

// Append is the rows of Left, then those of Right. Both write the same columns.
type Append struct{ Left, Right Operator }

// Recursion is the rows of First, and then round by round those of Next, until a round adds none. Both write Columns.
type Recursion struct {
	First, Next Operator
	Columns     []ColumnID
	Distinct    bool // a row that has been there before is left out
	// Round is an INT that differs in each round. To read it makes a LastRound correlated, so that nothing of it is kept for later.
	Round ColumnID
}

// LastRound is the rows that a Recursion above it has added in the round before.
type LastRound struct {
	Round   plan.Expr // reads that of the Recursion
	Columns []ColumnID
}

func (o *Scan) parts() ([]*Operator, []plan.Expr, []ColumnID)      { return nil, o.Parameters, o.Columns }
func (o *TableScan) parts() ([]*Operator, []plan.Expr, []ColumnID) { return nil, nil, o.Columns }
func (o *SingleRow) parts() ([]*Operator, []plan.Expr, []ColumnID) { return nil, nil, nil }

func (o *FunctionScan) parts() ([]*Operator, []plan.Expr, []ColumnID) { return nil, o.Args, o.Columns }

func (o *Values) parts() ([]*Operator, []plan.Expr, []ColumnID) {
	return nil, slices.Concat(o.Rows...), o.Columns
}

func (o *LateralJoin) parts() ([]*Operator, []plan.Expr, []ColumnID) {
	return []*Operator{&o.Left, &o.Right}, o.Conditions, nil
}

func (o *Recursion) parts() ([]*Operator, []plan.Expr, []ColumnID) {
	return []*Operator{&o.First, &o.Next}, nil, []ColumnID{o.Round}
}

func (o *LastRound) parts() ([]*Operator, []plan.Expr, []ColumnID) {
	return nil, []plan.Expr{o.Round}, o.Columns
}

func (o *Filter) parts() ([]*Operator, []plan.Expr, []ColumnID) {
	return []*Operator{&o.Input}, o.Conditions, nil
}

func (o *Project) parts() ([]*Operator, []plan.Expr, []ColumnID) {
	exprs, writes := split(o.Assignments)
	return []*Operator{&o.Input}, exprs, writes
}

func (o *Join) parts() ([]*Operator, []plan.Expr, []ColumnID) {
	return []*Operator{&o.Left, &o.Right}, o.Conditions, nil
}

func (o *Index) parts() ([]*Operator, []plan.Expr, []ColumnID) {
	return []*Operator{&o.Input}, slices.Concat(o.Keys, o.Probes), nil
}

func (o *Aggregate) parts() ([]*Operator, []plan.Expr, []ColumnID) {
	exprs, writes := split(o.Terms)
	for _, total := range o.Totals {
		if total.X != nil {
			exprs = append(exprs, total.X)
		}
	}
	for i := range o.Ordered {
		exprs = append(exprs, o.Ordered[i].Exprs()...)
	}
	return []*Operator{&o.Input}, exprs, append(writes, o.results()...)
}

// results returns the columns that an Aggregate computes of whole groups.
func (o *Aggregate) results() []ColumnID {
	_, columns := split(o.Results)
	for _, ordered := range o.Ordered {
		columns = append(columns, ordered.Column)
	}
	return columns
}

func (o *Window) parts() ([]*Operator, []plan.Expr, []ColumnID) {
	var exprs []plan.Expr
	for i := range o.Functions {
		exprs = append(exprs, o.Functions[i].Exprs()...)
		exprs = append(exprs, o.Ranges[i].Exprs()...)
	}
	for _, key := range o.Ties {
		exprs = append(exprs, key.X)
	}
	return []*Operator{&o.Input}, exprs, o.Results
}

func (o *Sort) parts() ([]*Operator, []plan.Expr, []ColumnID) {
	var exprs []plan.Expr
	for _, key := range o.Keys {
		exprs = append(exprs, key.X)
	}
	return []*Operator{&o.Input}, exprs, nil
}

func (o *Limit) parts() ([]*Operator, []plan.Expr, []ColumnID) {
	return []*Operator{&o.Input}, nil, nil
}

func (o *Append) parts() ([]*Operator, []plan.Expr, []ColumnID) {
	return []*Operator{&o.Left, &o.Right}, nil, nil
}

func split(assignments []Assignment) (exprs []plan.Expr, columns []ColumnID) {
	for _, a := range assignments {
		exprs = append(exprs, a.X)
		columns = append(columns, a.Column)
	}
	return exprs, columns
}

// Inputs returns the operators whose rows an operator reads.
func Inputs(op Operator) []Operator {
	places, _, _ := op.parts()
	inputs := make([]Operator, len(places))
	for i, place := range places {
		inputs[i] = *place
	}
	return inputs
}

// Subqueries returns the subqueries that an operator evaluates itself, each once.
func (p *Plan) Subqueries(op Operator) []*Subquery {
	_, exprs, _ := op.parts()
	var found []*Subquery
	for _, id := range p.reads(exprs...).sorted() {
		if sub := p.Columns[id].Subquery; sub != nil {
			found = append(found, sub)
		}
	}
	return found
}
