package operator

import (
	"math"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// Window functions that add up their values to a FLOAT: sum and avg of FLOATs, variances and deviations. They have the bits of their
// results in sums, and in counts 0 for null and 1 otherwise.

// floatTotal is the state of such a function for one frame.
type floatTotal struct {
	count   int64
	moments exact.Moments
}

func (f *windowFunction) spreads() bool {
	return f.Fn == plan.OverVariance || f.Fn == plan.OverDeviation
}

// addToTotal adds a row if sign is 1, and takes it away if sign is −1.
func (f *windowFunction) addToTotal(t *floatTotal, c *storedColumn, row uint32, sign int64) {
	switch {
	case c.isNull(row):
		return
	case c.typ.Kind != schema.KindFloat:
		t.moments.AddWord(c.words[row], sign)
	case f.spreads():
		t.moments.AddFloat(c.float(row), sign)
	default:
		t.moments.FloatSum().Add(float64(sign) * c.float(row))
	}
	t.count += sign
}

// resultOf returns what sums and counts have for a total. Words and moderate FLOATs cannot overflow.
func (f *windowFunction) resultOf(t *floatTotal, c *storedColumn) (bits, isKnown int64) {
	var result float64
	switch n := uint64(t.count); {
	case t.count <= 0 || f.spreads() && t.count <= f.N:
		return 0, 0
	case f.Fn == plan.OverSum:
		result, _ = t.moments.FloatSum().Float64()
	case f.Fn == plan.OverAvg:
		result, _ = t.moments.FloatSum().Mean(n)
	case c.typ.Kind == schema.KindFloat:
		result = answer.SpreadOf(f.Over, t.moments.ScatterOfFloats(n, &f.fractions), t.count)
	default:
		result = answer.SpreadOf(f.Over, t.moments.ScatterOfWords(n, c.typ.Scale, &f.fractions), t.count)
	}
	return int64(math.Float64bits(result)), 1
}

// addUpToFloats is addUp for such a function.
func (f *windowFunction) addUpToFloats(rows []uint32) error {
	c := f.argument()
	var total floatTotal
	var fr frame
	var bits, isKnown int64
	for i, row := range rows {
		before := fr
		f.moveFrame(&fr, rows, i)
		for _, entering := range rows[before.to:fr.to] {
			f.addToTotal(&total, c, entering, 1)
		}
		for _, leaving := range rows[before.from:fr.from] {
			f.addToTotal(&total, c, leaving, -1)
		}
		if fr.to > before.to || fr.from > before.from {
			bits, isKnown = f.resultOf(&total, c)
		}
		f.sums[row], f.counts[row] = bits, isKnown
		if (i+1)%maxBatchRows == 0 && f.w.e.ctx.Err() != nil {
			return f.w.e.ctx.Err()
		}
	}
	return nil
}

// addUpWholeFloats is computeWhole for such a function.
func (f *windowFunction) addUpWholeFloats(c *storedColumn, keyOf []int32) error {
	e := f.w.e
	if err := zeroed(f.w.held, &f.floats, len(f.totals)); err != nil {
		return err
	}
	extra := e.newHolding()
	defer extra.release()
	defer clear(f.floats)
	err := e.inBatches(len(keyOf), maxBatchRows, func(from, rows int) error {
		growth := int64(0)
		for row := from; row < from+rows; row++ {
			total := &f.floats[keyOf[row]]
			growth -= total.moments.ExtraBytes()
			f.addToTotal(total, c, uint32(row), 1)
			growth += total.moments.ExtraBytes()
		}
		return extra.add(growth)
	})
	if err != nil {
		return err
	}
	err = e.inBatches(len(f.floats), maxBatchRows, func(from, keys int) error {
		for key := from; key < from+keys; key++ {
			f.totals[key], f.floats[key].count = f.resultOf(&f.floats[key], c)
		}
		return nil
	})
	kernel.Take(f.sums, f.totals, keyOf)
	for key := range f.floats {
		f.totals[key] = f.floats[key].count
	}
	kernel.Take(f.counts, f.totals, keyOf)
	return err
}
