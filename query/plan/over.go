package plan

import (
	"fmt"

	"github.com/musterdb/muster/storage/schema"
)

// OverFn is a window function.
type OverFn uint8

// The window functions. Those from OverFirst on look at a frame.
const (
	OverRowNumber OverFn = iota
	OverRank
	OverDenseRank
	OverNtile // in which of N parts; the earlier ones have the rows that are left over
	OverShift // X of the row N places on, which is lag if N is negative; Else where there is none
	OverFirst // X of the frame's first row
	OverCount // the rows whose X is not null, or all without X
	OverSum
	OverAvg
	OverMin
	OverMax
	OverLast      // X of the frame's last row
	OverNth       // X of the frame's N-th row, from 1
	OverVariance  // a FLOAT; the squares are divided by N less than the number of values
	OverDeviation // the root of OverVariance
)

var overText = [...]string{
	"row_number", "rank", "dense_rank", "ntile", "shift", "first_value", "count", "sum", "avg", "min", "max", "last_value", "nth_value", "variance", "stddev",
}

// Unbounded is an end of a frame that is the end of the partition.
const Unbounded = -1

// Over is a window function over the groups that satisfy HAVING. Its expressions are of a group.
type Over struct {
	Fn        OverFn
	X, Else   Expr
	N         int64
	Partition []Expr
	Order     []OverOrder // groups that tie are in the order of their terms
	// The frame has so many rows before and behind the one at hand, or is Unbounded. With Peers it ends with the last row that ties
	// with the one at hand.
	Preceding, Following int64
	Peers                bool
	T                    Type
	// Anchor moves the whole frame so many rows on, or back if it is negative. Such a frame may be empty.
	Anchor int64
}

// OverOrder is a term of the order of a window function. Nulls are last, up and down.
type OverOrder struct {
	X    Expr
	Desc bool
}

// RangeFrame replaces the frame of a window function: it is the rows from the first whose Key is not before First, to the last whose
// Key is not after Last, in the direction of the order. No Query has one, so only the node that was asked computes it.
type RangeFrame struct {
	Key         Expr // the one term of the order
	First, Last Expr // of the row at hand; nil: unbounded
}

// Exprs returns the expressions of a frame, which may be nil.
func (f *RangeFrame) Exprs() (out []Expr) {
	if f != nil {
		visitor(func(x *Expr) { out = append(out, *x) }).each(&f.Key, &f.First, &f.Last)
	}
	return out
}

// Exprs returns the expressions that a window function is of; absent ones are left out.
func (o *Over) Exprs() (out []Expr) {
	visitor(func(x *Expr) { out = append(out, *x) }).each(&o.X, &o.Else)
	out = append(out, o.Partition...)
	for _, term := range o.Order {
		out = append(out, term.X)
	}
	return out
}

// String returns the function as a printed plan has it.
func (o *Over) String() string {
	var p printer
	fmt.Fprintf(&p, "%s %d rows %d..%d", overText[o.Fn], o.N, o.Preceding, o.Following)
	if o.Anchor != 0 {
		fmt.Fprintf(&p, " moved %d", o.Anchor)
	}
	if o.Peers {
		p.WriteString(" peers")
	}
	part := func(word string, x Expr) {
		if x != nil {
			p.WriteString(word)
			p.expr(x)
		}
	}
	part(" of ", o.X)
	part(" else ", o.Else)
	for _, x := range o.Partition {
		part(" within ", x)
	}
	for _, term := range o.Order {
		part(map[bool]string{false: " up ", true: " down "}[term.Desc], term.X)
	}
	return p.String()
}

// OverRef is the value of Query.Overs[Index] for the group at hand. It stands in Items and Qualify.
type OverRef struct {
	Index int
	T     Type
}

// Type returns the type of the window function.
func (x *OverRef) Type() Type { return x.T }

// StatisticFn is a statistic of a sample.
type StatisticFn uint8

// The statistics. Each is null over fewer than two values, and where it would divide by zero.
const (
	Variance    StatisticFn = iota // over n − 1
	Deviation                      // the root of Variance
	StandardErr                    // the root of Variance over n
	Correlation                    // Pearson's, of two samples of the same rows
	WelchZ                         // the difference of the means of two samples, over its standard error
)

var statisticText = [...]string{"variance", "stddev_samp", "stderr", "corr", "zscore"}

// Statistic is a FLOAT that is computed from the unrounded totals of a group, and rounded once. So it is the same however the rows
// are spread. It stands where a TotalRef may.
type Statistic struct {
	Fn       StatisticFn
	Samples  []Moments
	Products []int // of Correlation: the totals that add up to the sum of x·y
}

// Moments are the totals of one sample, as indexes into Query.Totals.
type Moments struct {
	Count, Sum int
	Squares    []int // which add up to the sum of x·x
}

// Type returns FLOAT.
func (x *Statistic) Type() Type { return Of(schema.KindFloat) }

// Unnest is a term of Query.Group only, and of one term at most: each value of the SET X, in the group of which the row counts.
// A row without values is in no group.
type Unnest struct{ X Expr }

// Type returns TEXT.
func (x *Unnest) Type() Type { return Of(schema.KindText) }

// HasWindows says whether a grouped query has window functions or QUALIFY.
func (q *Query) HasWindows() bool { return len(q.Overs) > 0 || q.Qualify != nil }

// NeedsGroups says whether a grouped query has what only a table of groups can answer.
func (q *Query) NeedsGroups() bool {
	needs := q.HasWindows()
	look := func(x Expr) {
		switch x.(type) {
		case *Statistic, *Unnest:
			needs = true
		}
	}
	for _, x := range q.Group {
		look(x)
	}
	for _, item := range q.Items {
		Walk(item.X, look)
	}
	if q.Having != nil {
		Walk(q.Having, look)
	}
	return needs
}

// ofGroups writes the nodes of this file, and says whether x is one.
func (p *printer) ofGroups(x Expr) bool {
	switch x := x.(type) {
	case *OverRef:
		fmt.Fprintf(p, "over%d", x.Index)
	case *Statistic:
		fmt.Fprintf(p, "(%s totals %v %v)", statisticText[x.Fn], x.Samples, x.Products)
	case *Unnest:
		p.call("unnest", x.X)
	default:
		return false
	}
	return true
}

func (p *printer) overs(q *Query) {
	for i := range q.Overs {
		fmt.Fprintf(p, "over%d: %s = %s\n", i, q.Overs[i].T, &q.Overs[i])
	}
	if q.Qualify != nil {
		fmt.Fprintf(p, "qualify %s\n", String(q.Qualify))
	}
}
