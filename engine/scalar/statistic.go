package scalar

import (
	"math"
	"sync"

	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
)

// sample is what statistics know of some values.
type sample struct {
	n       uint64
	sum     exact.Unreduced
	scatter exact.Unreduced // see exact.Unreduced.Scatter
}

// calculation has the memory for one statistic, which many groups reuse.
type calculation struct {
	a, b           sample
	term, products exact.Unreduced
}

var calculations = sync.Pool{New: func() any { return &calculation{} }}

// read returns false for fewer than two values, and if one is infinite.
func (c *calculation) read(s *sample, r FinishedRow, m plan.Moments) bool {
	n, _ := r.Total(m.Count).Num.Fits(0)
	s.n = uint64(n)
	if n < 2 || !r.ExactTotal(m.Sum, &s.sum) || !c.addTotals(&s.scatter, r, m.Squares) {
		return false
	}
	s.scatter.Scatter(s.n, &s.sum, &s.sum)
	if s.scatter.Sign() < 0 { // squares of FLOATs below 1e-146 have lost digits
		s.scatter.SetUint(0)
	}
	return true
}

// addTotals sets a fraction to the sum of some totals. It is false if one is infinite.
func (c *calculation) addTotals(sum *exact.Unreduced, r FinishedRow, totals []int) bool {
	isFinite := r.ExactTotal(totals[0], sum)
	for _, i := range totals[1:] {
		isFinite = r.ExactTotal(i, &c.term) && isFinite
		sum.Add(&c.term)
	}
	return isFinite
}

// variance uses up the scatter.
func (s *sample) variance() *exact.Unreduced { return s.scatter.Over(s.n).Over(s.n - 1) }

// varianceOfMean is the square of the standard error. It uses up the scatter too.
func (s *sample) varianceOfMean() *exact.Unreduced { return s.variance().Over(s.n) }

func statistic(x *plan.Statistic, r FinishedRow) (Value, error) {
	c := calculations.Get().(*calculation)
	defer calculations.Put(c)
	a, b := &c.a, &c.b
	if !c.read(a, r, x.Samples[0]) || len(x.Samples) > 1 && !c.read(b, r, x.Samples[1]) {
		return Value{}, nil
	}
	switch x.Fn {
	case plan.Variance:
		variance, err := a.variance().Float64()
		return orNull(exact.FromFloat(variance), err)
	case plan.Deviation:
		return signedRoot(a.variance(), 1)
	case plan.StandardErr:
		return signedRoot(a.varianceOfMean(), 1)
	case plan.WelchZ:
		return c.overRoot(a.sum.Over(a.n).Sub(b.sum.Over(b.n)), a.varianceOfMean().Add(b.varianceOfMean()))
	}
	if !c.addTotals(&c.products, r, x.Products) {
		return Value{}, nil
	}
	return c.overRoot(c.products.Scatter(a.n, &a.sum, &b.sum), a.scatter.Mul(&b.scatter))
}

// overRoot returns x / √y, null if y is 0.
func (c *calculation) overRoot(x, y *exact.Unreduced) (Value, error) {
	if y.Sign() == 0 {
		return Value{}, nil
	}
	return signedRoot(c.term.Set(x).Mul(x).Quo(y), x.Sign())
}

// signedRoot fails if x is too large for a FLOAT, even though its root may not be.
func signedRoot(x *exact.Unreduced, sign int) (Value, error) {
	root := x.Root()
	if root > 1e154 {
		if _, err := x.Float64(); err != nil {
			return Value{}, err
		}
	}
	return Number(exact.FromFloat(math.Copysign(root, float64(sign)))), nil
}
