package plan

// OrderedFn is an ordered-set aggregate: it needs all values of a group, sorted.
type OrderedFn uint8

// The ordered aggregates. All are null over no values.
const (
	// StringAgg concatenates texts. Argument is the separator before each text but the first; null means no separator.
	StringAgg OrderedFn = iota
	// PercentileDisc is the first of n values whose position is at least n·Argument, a constant FLOAT from 0 to 1.
	PercentileDisc
	// PercentileCont interpolates the value at position 1 + (n−1)·Argument. It is a FLOAT or a DURATION.
	PercentileCont
	// Mode is the most frequent value. Order sorts by the value, and ties go to the first.
	Mode
	// NthValue is the value at position Argument, from 1. It counts null values, and skips rows where Argument is null.
	NthValue
	// ArrayAgg writes texts as an SQLArray. It takes the same rows as NthValue.
	ArrayAgg
	// OrderedSum adds numbers. Unlike a Total it can be Distinct.
	OrderedSum
)

// KeepsNulls says whether an aggregate takes the rows in which its value is null.
func (f OrderedFn) KeepsNulls() bool { return f == NthValue || f == ArrayAgg }

// Joins says whether the aggregate concatenates its inputs, so that its result grows with the group.
func (f OrderedFn) Joins() bool { return f == StringAgg || f == ArrayAgg }

// OrderedTotal is a call of an ordered-set aggregate. It has no partial state that shards could merge, so it runs only on the
// coordinator and never appears in a Query.
type OrderedTotal struct {
	Fn       OrderedFn
	X        Expr // of a row; rows where it is null are left out, unless Fn KeepsNulls
	Argument Expr
	Distinct bool        // keeps only the first occurrence of each value of X
	Order    []OverOrder // the sort is stable
}

// Exprs returns the expressions that the aggregate evaluates for each row.
func (t *OrderedTotal) Exprs() []Expr {
	exprs := []Expr{t.X, t.Argument}
	for _, term := range t.Order {
		exprs = append(exprs, term.X)
	}
	return exprs
}

// Quantile returns the place of a PercentileCont or a PercentileDisc.
func (t *OrderedTotal) Quantile() Quantile {
	fraction, _ := AsConst(t.Argument)
	return Quantile{Fraction: fraction.Value.F, Desc: t.Order[0].Desc, Interpolates: t.Fn == PercentileCont}
}
