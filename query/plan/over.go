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
	OverNtile // the bucket, out of N; earlier buckets get the remainder
	OverShift // lead of X by N rows, or lag if N is negative; Else outside the partition
	OverFirst // X of the frame's first row
	OverCount // the rows whose X is not null, or all without X
	OverSum
	OverAvg
	OverMin
	OverMax
	OverLast      // X of the frame's last row
	OverNth       // X of the frame's N-th row, from 1
	OverVariance  // a FLOAT; the divisor is the number of values minus N
	OverDeviation // the root of OverVariance
)

var overText = [...]string{
	"row_number", "rank", "dense_rank", "ntile", "shift", "first_value", "count", "sum", "avg", "min", "max", "last_value", "nth_value", "variance", "stddev",
}

// Unbounded is a frame bound that extends to the edge of the partition.
const Unbounded = -1

// Over is a window function over the groups that satisfy HAVING. Its expressions are evaluated per group.
type Over struct {
	Fn        OverFn
	X, Else   Expr
	N         int64
	Partition []Expr
	Order     []OverOrder // ties are ordered by the grouping keys
	// The frame extends this many rows before and after the current row, or is Unbounded. With Peers it ends at the current row's last
	// peer.
	Preceding, Following int64
	Peers                bool
	T                    Type
	// Anchor shifts the whole frame forward by this many rows, or backward if negative. A shifted frame may be empty.
	Anchor int64
}

// OverOrder is a sort key of a window function. Nulls sort last in both directions.
type OverOrder struct {
	X    Expr
	Desc bool
}

// RangeFrame is a RANGE frame, which overrides a window function's row frame. It holds the rows whose Key lies from First to Last,
// inclusive, in sort order. It runs only on the coordinator and never appears in a Query.
type RangeFrame struct {
	Key         Expr // the only sort key
	First, Last Expr // evaluated for the current row; nil means unbounded
}

// Exprs returns the expressions of a frame, which may be nil.
func (f *RangeFrame) Exprs() (out []Expr) {
	if f != nil {
		visitor(func(x *Expr) { out = append(out, *x) }).each(&f.Key, &f.First, &f.Last)
	}
	return out
}

// Exprs returns the window function's arguments, partition keys and sort keys, omitting nil arguments.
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

// OverRef is the value of Query.Overs[Index] for the current group. It may occur in Items and Qualify.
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

// Statistic is a FLOAT computed from a group's exact aggregates and rounded once, so it does not depend on how the rows are
// sharded. It may occur wherever a TotalRef may.
type Statistic struct {
	Fn       StatisticFn
	Samples  []Moments
	Products []int // for Correlation: the aggregates that add up to the sum of x·y
}

// Moments are the aggregates of one sample, as indexes into Query.Totals.
type Moments struct {
	Count, Sum int
	Squares    []int // which add up to the sum of x·x
}

// Type returns FLOAT.
func (x *Statistic) Type() Type { return Of(schema.KindFloat) }

// Unnest is a grouping key that puts a row into one group for each element of the SET X. A row without elements is in no group. It
// occurs only in Query.Group, and at most once.
type Unnest struct{ X Expr }

// Type returns TEXT.
func (x *Unnest) Type() Type { return Of(schema.KindText) }

// HasWindows says whether a grouped query has window functions or QUALIFY.
func (q *Query) HasWindows() bool { return len(q.Overs) > 0 || q.Qualify != nil }

// NeedsGroups says whether the query needs a table of groups, because it has windows, statistics or Unnest.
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

// groupExpr prints x if it is an OverRef, Statistic or Unnest, and says whether it was.
func (p *printer) groupExpr(x Expr) bool {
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
