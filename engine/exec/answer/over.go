package answer

import (
	"cmp"
	"context"
	"math"
	"math/big"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// sortKey is what groups are sorted by. Nulls come last, up and down.
type sortKey struct {
	values []scalar.Value // by slot
	desc   bool
}

func comparer(keys []sortKey) func(a, b int32) int {
	return func(a, b int32) int {
		for _, k := range keys {
			x, y := &k.values[a], &k.values[b]
			if c := CompareCells(*x, *y); c != 0 && k.desc && !x.Null() && !y.Null() {
				return -c
			} else if c != 0 {
				return c
			}
		}
		return 0
	}
}

// WindowValues are the values of the expressions of a window function, and its own. Each slice is indexed by the number of a row.
type WindowValues struct {
	Of, Else []scalar.Value   // nil where the function has no such argument
	Keys     [][]scalar.Value // the terms of PARTITION BY, then those of ORDER BY
	Out      []scalar.Value
	Range    RangeValues
}

// RangeValues are those of a plan.RangeFrame. All are nil without one, and an unbounded end is nil.
type RangeValues struct{ Key, First, Last []scalar.Value }

// ComputeWindow sets w.Out for some rows, which it sorts. Rows that tie keep their order.
func ComputeWindow(ctx context.Context, o *plan.Over, rows []int32, w WindowValues) (err error) {
	keys := make([]sortKey, len(w.Keys))
	for i, values := range w.Keys {
		term := i - len(o.Partition)
		keys[i] = sortKey{values: values, desc: term >= 0 && o.Order[term].Desc}
	}
	p := partition{Over: o, compare: comparer(keys), of: w.Of, otherwise: w.Else, out: w.Out, bounds: w.Range}
	if err := sortRows(ctx, rows, keys); err != nil {
		return err
	}
	for apart := comparer(keys[:len(o.Partition)]); len(rows) > 0 && err == nil; rows = rows[len(p.slots):] {
		p.slots = rows[:runOf(rows, apart)]
		err = p.compute(ctx)
	}
	return err
}

// runOf returns how many slots at the beginning are equal.
func runOf(slots []int32, compare func(a, b int32) int) int {
	n := 1
	for n < len(slots) && compare(slots[0], slots[n]) == 0 {
		n++
	}
	return n
}

// partition is the groups that a window function sees together, in its order.
type partition struct {
	*plan.Over
	slots              []int32
	compare            func(a, b int32) int
	of, otherwise, out []scalar.Value // by slot
	bounds             RangeValues
}

func (p *partition) compute(ctx context.Context) (err error) {
	n, frame := len(p.slots), frame{partition: p}
	firstPeer, afterPeers, ranks := 0, 0, 0
	for i := 0; i < n && err == nil; i++ {
		if i == afterPeers {
			firstPeer, afterPeers, ranks = i, i+runOf(p.slots[i:], p.compare), ranks+1
		}
		out := &p.out[p.slots[i]]
		switch p.Fn {
		case plan.OverRowNumber:
			*out = wholeNumber(i + 1)
		case plan.OverRank:
			*out = wholeNumber(firstPeer + 1)
		case plan.OverDenseRank:
			*out = wholeNumber(ranks)
		case plan.OverNtile:
			*out = wholeNumber(TileOf(i, n, int(p.N)))
		case plan.OverShift:
			*out = p.shifted(i)
		default:
			from, to := FrameOf(p.Over, i, afterPeers, n)
			if p.bounds.Key != nil {
				from, to = frame.rangeOf(i)
			}
			if i > 0 && from == frame.from && to == frame.to {
				*out = p.out[p.slots[i-1]]
				continue
			}
			frame.moveTo(ctx, from, to)
			if ctx.Err() == nil {
				*out, err = frame.value()
			}
		}
		err = cmp.Or(err, ctx.Err())
	}
	return err
}

func wholeNumber(n int) scalar.Value { return scalar.Number(exact.FromInt(int64(n))) }

// TileOf returns in which of so many parts, from 1, row i of n lies.
func TileOf(i, n, parts int) int {
	size, larger := n/parts, n%parts
	if i < larger*(size+1) {
		return i/(size+1) + 1
	}
	return (i-larger)/size + 1
}

func (p *partition) shifted(i int) (v scalar.Value) {
	if at := i + int(p.N); at >= 0 && at < len(p.slots) {
		v = p.of[p.slots[at]]
	} else if p.otherwise != nil {
		v = p.otherwise[p.slots[i]]
	}
	if p.T.Kind == schema.KindFloat && !v.Null() {
		return scalar.Number(exact.FromFloat(v.Num.Float64()))
	}
	return v
}

// FrameOf returns the first row of the frame of row i of n, and the one after its last.
func FrameOf(o *plan.Over, i, afterPeers, n int) (from, to int) {
	i += int(o.Anchor)
	within := func(row int) int { return min(max(row, 0), n) }
	if o.Preceding != plan.Unbounded {
		from = within(i - int(o.Preceding))
	}
	switch {
	case o.Peers:
		return from, afterPeers
	case o.Following == plan.Unbounded:
		return from, n
	}
	return from, within(i + 1 + int(o.Following))
}

// frame is some rows of a partition. Both its ends only move forward, so each row is added and taken away once.
type frame struct {
	*partition
	from, to  int
	known     int               // how many values are not null
	infinite  int               // of these
	sum       big.Rat           // of the others
	quotients exact.QuotientSum // in the place of sum
	squares   big.Rat           // their sum, for a variance
	best      []int             // the rows that no later one beats; the first has the least or greatest value
}

func (f *frame) at(row int) *scalar.Value { return &f.of[f.slots[row]] }

// rangeOf is FrameOf for a frame by RANGE. As in PostgreSQL an end never moves back, not even where a month before a later time is earlier.
func (f *frame) rangeOf(i int) (from, to int) {
	slot := f.slots[i]
	from, to = f.from, f.to
	for to < len(f.slots) && (f.bounds.Last == nil || f.beside(to, f.bounds.Last[slot]) <= 0) {
		to++
	}
	for from < to && f.bounds.First != nil && f.beside(from, f.bounds.First[slot]) < 0 {
		from++
	}
	return from, to
}

// beside says whether the key of a row comes before a bound in the order of the window (−1), ties with it (0) or comes after it.
func (p *partition) beside(row int, bound scalar.Value) int {
	key := p.bounds.Key[p.slots[row]]
	reversed := p.Order[len(p.Order)-1].Desc
	if key.Null() || bound.Null() {
		reversed = len(p.Order) > 1 // the term before the key puts nulls first
	}
	if reversed {
		return -CompareCells(key, bound)
	}
	return CompareCells(key, bound)
}

// moveTo stops early when ctx ends, since one frame may be all rows.
func (f *frame) moveTo(ctx context.Context, from, to int) {
	for ; f.to < to && ctx.Err() == nil; f.to++ {
		f.count(f.to, 1)
		if (f.Fn == plan.OverMin || f.Fn == plan.OverMax) && !f.at(f.to).Null() {
			f.offer(f.to)
		}
	}
	for ; f.from < from && ctx.Err() == nil; f.from++ {
		f.count(f.from, -1)
		if len(f.best) > 0 && f.best[0] == f.from {
			f.best = f.best[1:]
		}
	}
}

// count adds a row once, or with −1 takes it away.
func (f *frame) count(row, times int) {
	if f.of != nil && f.at(row).Null() {
		return
	}
	f.known += times
	if f.Fn != plan.OverSum && f.Fn != plan.OverAvg && !f.spreads() {
		return
	}
	if f.addsQuotients() {
		if times > 0 {
			f.quotients.Add(f.at(row).Num)
		} else {
			f.quotients.Remove(f.at(row).Num)
		}
		return
	}
	term := big.NewRat(f.at(row).I, 1) // of a DURATION
	if f.at(row).IsNumber() {
		term = f.at(row).Num.Rat()
	}
	switch {
	case term == nil:
		f.infinite += times
	case times > 0:
		f.sum.Add(&f.sum, term)
	default:
		f.sum.Sub(&f.sum, term)
	}
	if term != nil && f.spreads() {
		square := new(big.Rat).Mul(term, term)
		f.squares.Add(&f.squares, square.Mul(square, big.NewRat(int64(times), 1)))
	}
}

func (f *frame) addsQuotients() bool { return f.T.IsFraction() && f.X.Type().IsFraction() }

func (f *frame) spreads() bool { return f.Fn == plan.OverVariance || f.Fn == plan.OverDeviation }

// spread returns the variance or the deviation of the frame's values.
func (f *frame) spread() scalar.Value {
	n := int64(f.known)
	if n <= f.N {
		return scalar.Value{}
	}
	var sum, squares exact.Unreduced
	sum.SetRat(&f.sum)
	return scalar.Number(exact.FromFloat(SpreadOf(f.Over, squares.SetRat(&f.squares).Scatter(uint64(n), &sum, &sum), n)))
}

// SpreadOf returns the variance or the deviation of n > o.N values, and uses up their exact.Unreduced.Scatter.
func SpreadOf(o *plan.Over, scatter *exact.Unreduced, n int64) float64 {
	variance := scatter.Over(uint64(n)).Over(uint64(n - o.N))
	if o.Fn == plan.OverDeviation {
		return variance.Root()
	}
	nearest, err := variance.Float64()
	if err != nil {
		return math.Inf(1)
	}
	return nearest
}

// pick returns the value of a row, which is null outside of the frame.
func (f *frame) pick(row int) scalar.Value {
	if row < f.from || row >= f.to {
		return scalar.Value{}
	}
	return *f.at(row)
}

func (f *frame) offer(row int) {
	for len(f.best) > 0 {
		c := scalar.CompareAllDigits(*f.at(row), *f.at(f.best[len(f.best)-1]))
		if c == 0 || c < 0 == (f.Fn == plan.OverMax) {
			break
		}
		f.best = f.best[:len(f.best)-1]
	}
	f.best = append(f.best, row)
}

func (f *frame) value() (scalar.Value, error) {
	switch {
	case f.Fn == plan.OverFirst:
		return f.pick(f.from), nil
	case f.Fn == plan.OverLast:
		return f.pick(f.to - 1), nil
	case f.Fn == plan.OverNth:
		return f.pick(f.from + int(f.N) - 1), nil
	case f.Fn == plan.OverCount:
		return wholeNumber(f.known), nil
	case f.known == 0:
		return scalar.Value{}, nil
	case f.Fn == plan.OverMin || f.Fn == plan.OverMax:
		return *f.at(f.best[0]), nil
	case f.infinite > 0:
		return scalar.Value{}, exact.ErrOverflow
	case f.spreads():
		return f.spread(), nil
	case f.addsQuotients():
		x, err := f.quotients.Value(f.Fn == plan.OverAvg)
		return scalar.Number(x), err
	}
	total := &f.sum
	if f.Fn == plan.OverAvg {
		total = new(big.Rat).Quo(total, big.NewRat(int64(f.known), 1))
	}
	x, err := exact.FromRat(total, f.T.Kind == schema.KindFloat)
	switch {
	case err != nil:
		return scalar.Value{}, err
	case f.T.Quotient:
		v := scalar.Number(x.Rescale(f.T.Scale))
		v.Kind = f.T.Kind
		return v, nil
	case f.T.Kind == schema.KindDuration:
		ms, err := x.Unscaled(0)
		return scalar.Of(schema.Value{Kind: schema.KindDuration, I: ms}), err
	}
	return CellOf(scalar.Number(x), f.T)
}
