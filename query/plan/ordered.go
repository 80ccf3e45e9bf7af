package plan

// OrderedFn is an aggregate that needs all values of a group in their order.
type OrderedFn uint8

// The ordered aggregates. All are null over no values.
const (
	// StringAgg joins texts. Argument is the separator that stands before each but the first; null is none.
	StringAgg OrderedFn = iota
	// PercentileDisc is the first of n values whose place is at least n·Argument, a constant FLOAT from 0 to 1.
	PercentileDisc
	// PercentileCont is the value at place 1 + (n−1)·Argument, interpolated between its neighbours: a FLOAT, or a DURATION.
	PercentileCont
	// Mode is the most frequent value, and of several such the first. Order is by the value.
	Mode
	// NthValue is the value at place Argument, from 1. It counts nulls too, and leaves out the rows where Argument is null.
	NthValue
	// ArrayAgg writes texts as an SQLArray. It takes the same rows as NthValue.
	ArrayAgg
	// OrderedSum adds numbers. Unlike a Total it can be Distinct.
	OrderedSum
)

// KeepsNulls says whether an aggregate takes the rows in which its value is null.
func (f OrderedFn) KeepsNulls() bool { return f == NthValue || f == ArrayAgg }

// Joins says whether the result of an aggregate holds all its values.
func (f OrderedFn) Joins() bool { return f == StringAgg || f == ArrayAgg }

// OrderedTotal is such an aggregate. It has no state that shards could merge, so no Query has one: only the node that was asked
// computes it.
type OrderedTotal struct {
	Fn       OrderedFn
	X        Expr // of a row; rows where it is null are left out, unless Fn KeepsNulls
	Argument Expr
	Distinct bool        // of equal values of X only the first counts
	Order    []OverOrder // rows that tie stay in the order in which they came
}

// Exprs returns the expressions that the aggregate reads of a row.
func (t *OrderedTotal) Exprs() []Expr {
	exprs := []Expr{t.X, t.Argument}
	for _, term := range t.Order {
		exprs = append(exprs, term.X)
	}
	return exprs
}
