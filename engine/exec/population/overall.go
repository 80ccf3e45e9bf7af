package population

import (
	"context"
	"sync"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// overall finds one value of a whole population.
func (r *run) overall(x *plan.Overall) (int64, error) {
	v, err := r.valueOfAll(x)
	if err != nil {
		return 0, err
	}
	out := make([]eval.Relative, len(r.views))
	for i := range out {
		out[i].Value = &v
	}
	return r.know(out), nil
}

func (r *run) valueOfAll(x *plan.Overall) (scalar.Value, error) {
	if x.Fn == plan.OverallSumOfEvents || x.Fn == plan.OverallAvgOfEvents {
		return r.sumOfEvents(x)
	}
	p, err := r.load(&x.Ranked)
	if err != nil {
		return scalar.Value{}, err
	}
	return p.total(x)
}

func (p *population) total(x *plan.Overall) (scalar.Value, error) {
	if x.Fn == plan.OverallCount {
		return scalar.Number(exact.FromUint(p.n)), nil
	}
	if p.n == 0 {
		return scalar.Value{}, nil
	}
	switch x.Fn {
	case plan.OverallMin:
		return p.nth(0)
	case plan.OverallMax:
		return p.nth(p.n - 1)
	case plan.OverallPercentile:
		if x.P < 1 || x.P > 100 {
			return scalar.Value{}, diag.New(diag.Internal, diag.Span{}, "there is no percentile %d", x.P)
		}
		return p.nth(nearestRank(p.n, x.P))
	case plan.OverallStddev:
		return p.deviation()
	}
	return p.sum(x)
}

// nearestRank returns the 0-based place of a percentile of n values: ⌈p·n/100⌉, counted from 1.
func nearestRank(n uint64, p uint8) uint64 {
	whole, rest := n/100*uint64(p), n%100*uint64(p)
	return whole + (rest+99)/100 - 1
}

// nth returns the value of the contact with so many before it, in ascending order.
func (p *population) nth(before uint64) (scalar.Value, error) {
	o := p.ordered(false)
	o.seek = theKey
	if p.wide {
		o.seek = theContact
	}
	found, err := o.cuts([]uint64{before})
	if err != nil {
		return scalar.Value{}, err
	}
	if !p.wide {
		return p.valueOf(o.value(found[0].key)), nil
	}
	contacts, err := p.contactsAt(found)
	if err != nil {
		return scalar.Value{}, err
	}
	return contacts[0].Value, nil
}

// valueOf returns the value that a whole number stands for, unless the population is wide.
func (p *population) valueOf(v int64) scalar.Value {
	switch {
	case p.typ.Kind == schema.KindFloat:
		return scalar.Number(exact.FromFloat(exact.FloatOfRank(v)))
	case p.typ.Numeric():
		x := scalar.Number(exact.Decimal(exact.Int(v), p.typ.Scale))
		x.Kind = p.typ.Kind
		return x
	}
	return scalar.Value{Value: schema.Value{Kind: p.typ.Kind, I: v}}
}

// at evaluates the value of one contact.
func (p *population) at(at place) (v scalar.Value, err error) {
	s := p.shards[at.shard]
	w := s.by.Worker()
	defer w.Close()
	row := make([]uint64, len(s.chunks[at.chunk].members))
	row[at.row>>6] = 1 << (at.row & 63)
	err = w.Each(p.ctx, at.chunk, row, func(_ int, got scalar.Value) error {
		v = got
		return nil
	})
	return v, err
}

// eachValue calls f with the values of all members of a shard, evaluated one by one.
func (p *population) eachValue(ctx context.Context, shard int, f func(scalar.Value) error) error {
	s := p.shards[shard]
	w := s.by.Worker()
	defer w.Close()
	for k := range s.chunks {
		if s.chunks[k].n == 0 {
			continue
		}
		if err := w.Each(ctx, k, s.chunks[k].members, func(_ int, v scalar.Value) error { return f(v) }); err != nil {
			return err
		}
	}
	return nil
}

// sum returns the sum, or the mean, of all values.
func (p *population) sum(x *plan.Overall) (scalar.Value, error) {
	mean := x.Fn == plan.OverallAvg
	switch {
	case p.typ.Kind == schema.KindText:
		return scalar.Value{}, diag.New(diag.Internal, diag.Span{}, "texts have no sum")
	case p.typ.Kind == schema.KindFloat:
		return p.floatSum(mean)
	case p.typ.IsFraction():
		return p.quotientSum(mean)
	case p.wide:
		return p.wideSum(mean, x.T)
	}
	m, err := p.moments(false)
	if err != nil {
		return scalar.Value{}, err
	}
	total, ok := exact.FromBig(&m.sum)
	if !ok {
		return scalar.Value{}, exact.ErrOverflow
	}
	if mean {
		v, err := exact.Ratio(total, exact.Uint(p.n), p.typ.Scale)
		return p.totalOf(v, err, x.T)
	}
	return p.totalOf(exact.Decimal(total, p.typ.Scale), nil, x.T)
}

// totalOf returns a total as a value of its type.
func (p *population) totalOf(n exact.Number, err error, t plan.Type) (scalar.Value, error) {
	if err != nil {
		return scalar.Value{}, err
	}
	if t.Kind == schema.KindDuration && !t.Quotient {
		ms, err := n.Unscaled(0)
		return scalar.Value{Value: schema.Value{Kind: schema.KindDuration, I: ms}}, err
	}
	return scalar.Number(n), nil
}

// wideSum adds up numbers that are evaluated one by one.
func (p *population) wideSum(mean bool, t plan.Type) (scalar.Value, error) {
	var mu sync.Mutex
	var all exact.Sum
	err := p.each(func(ctx context.Context, i int) error {
		var own exact.Sum
		err := p.eachValue(ctx, i, func(v scalar.Value) error {
			n := numberOf(v)
			if v.Kind == schema.KindDuration { // quotients are added as they are shown: a length in whole milliseconds
				ms, err := n.Unscaled(0)
				if err != nil {
					return err
				}
				n = exact.Decimal(exact.Int(ms), 0)
			}
			own.Add(n)
			return nil
		})
		mu.Lock()
		defer mu.Unlock()
		all.Merge(&own)
		return err
	})
	if err != nil {
		return scalar.Value{}, p.announce(err)
	}
	if err := joinSum(p.run, &all, exact.ReadSum); err != nil {
		return scalar.Value{}, err
	}
	if mean {
		v, err := all.Mean(p.n)
		return p.totalOf(v, err, t)
	}
	v, err := all.Value()
	return p.totalOf(v, err, t)
}

// quotientSum evaluates the quotients again, since the chunks have only their ranks.
func (p *population) quotientSum(mean bool) (scalar.Value, error) {
	sums := make([]exact.QuotientSum, len(p.shards))
	if err := p.each(func(ctx context.Context, i int) error { return p.shards[i].addQuotients(ctx, sums[i:i+1]) }); err != nil {
		return scalar.Value{}, err
	}
	var all exact.QuotientSum
	for i := range sums {
		all.Merge(&sums[i])
	}
	if err := joinSum(p.run, &all, exact.ReadQuotientSum); err != nil {
		return scalar.Value{}, err
	}
	x, err := all.Value(mean)
	return scalar.Number(x), err
}

// addQuotients adds the values of the members to the only one of sums.
func (s *shard) addQuotients(ctx context.Context, sums []exact.QuotientSum) error {
	w := s.by.Worker()
	defer w.Close()
	for k := range s.chunks {
		c := &s.chunks[k]
		if c.n == 0 {
			continue
		}
		v, err := w.Vector(ctx, k, c.members)
		if v != nil && err == nil {
			values := w.Fractions(v)
			rows := kernel.AppendRowsFrom(vector.Buffer[uint32](&w.Scratch, v.Len()+64)[:0], w.Both(v.Len(), c.members, v.Valid), 0)
			exact.AddFractions[int32](sums, nil, &values, rows)
		} else if err == nil {
			err = w.Each(ctx, k, c.members, func(_ int, v scalar.Value) error {
				sums[0].Add(v.Num)
				return nil
			})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// floatSum adds up FLOATs exactly.
func (p *population) floatSum(mean bool) (scalar.Value, error) {
	var mu sync.Mutex
	var all exact.FloatSum
	err := p.each(func(ctx context.Context, i int) error {
		var own exact.FloatSum
		err := p.eachNumber(ctx, i, func(v int64) { own.Add(exact.FloatOfRank(v)) })
		mu.Lock()
		defer mu.Unlock()
		all.Merge(&own)
		return err
	})
	if err == nil {
		err = joinSum(p.run, &all, exact.ReadFloatSum)
	}
	if err != nil {
		return scalar.Value{}, err
	}
	f, err := all.Float64()
	if mean {
		f, err = all.Mean(p.n)
	}
	return floatOr(f, err)
}

// eachNumber calls f with what all members of a shard are ranked by.
func (p *population) eachNumber(ctx context.Context, shard int, f func(int64)) error {
	s := p.shards[shard]
	for k := range s.chunks {
		if err := ctx.Err(); err != nil {
			return err
		}
		c := &s.chunks[k]
		_ = eachBit(c.members, func(row int) error {
			f(c.value(row))
			return nil
		})
	}
	return nil
}
