package aggregate

import (
	"math"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/storage/schema"
)

// AddQuotients is like AddWords for quotients. Only min and max also take those that are durations.
func (t *Table) AddQuotients(i int, slots []int32, values *exact.Fractions, rows []uint32) error {
	growth := int64(0)
	switch y := t.aggregators[i].(type) {
	case *quotientSum:
		exact.AddFractions(y.sums, slots, values, rows)
	case *quotientMinMax:
		y.addAll(slots, values, rows)
	case *percentile: // it compares its values, so equal ones need no equal keys
		for _, row := range rows {
			y.buf = AppendQuotient(y.buf[:0], values, row)
			growth += y.addKey(slots[row], y.buf, 1)
		}
	default:
		for _, row := range rows {
			growth += y.add(slots[row], scalar.Number(values.At(row)))
		}
	}
	return t.chargeAggregate(i, growth)
}

// setQuotients is ResultWords of an aggregate of quotients.
func (c *Column) setQuotients(agg aggregator, slots []int32) bool {
	sum, isSum := agg.(*quotientSum)
	for _, slot := range slots {
		if isSum {
			if num, den, ok := sum.sums[slot].Value64(sum.avg); ok {
				c.add(num, false)
				c.Dens = append(c.Dens, den)
				continue
			}
		}
		v, err := agg.result(slot)
		if err != nil {
			return false
		}
		num, den, fits := v.Num.Fraction64()
		if !fits {
			num, den = int64(len(c.Wide)), 0
			c.Wide = append(c.Wide, v.Num)
		}
		c.add(num, v.Null())
		c.Dens = append(c.Dens, den)
	}
	return true
}

// quotientMinMax is min and max of quotients. Comparing these is slow, so estimates drop the rows that are clearly worse.
type quotientMinMax struct {
	minMax
	estimates []float64 // by slot: of some value that it has had, times the sign
}

func (e *quotientMinMax) bytesPerSlot() int64 { return bestBytes + 8 }

func (e *quotientMinMax) addAll(slots []int32, values *exact.Fractions, rows []uint32) {
	for len(e.estimates) < len(e.best) {
		e.estimates = append(e.estimates, math.Inf(-1))
	}
	for _, row := range rows {
		slot, estimate := slots[row], float64(e.sign)*values.Estimate(row)
		if exact.SurelyLess(estimate, e.estimates[slot]) {
			continue
		}
		e.estimates[slot] = estimate
		switch x, best := values.At(row), &e.best[slot]; {
		case e.inputType.Kind == schema.KindDuration:
			length, _ := scalar.Milliseconds(x) // it is no greater than its numerator, which fits
			e.add(slot, length)
		case best.Kind == schema.KindNull || exact.CmpAllDigits(x, best.Num) == e.sign:
			best.Kind, best.Num = schema.KindDecimal, x
		}
	}
}

func (e *quotientMinMax) mergeFrom(slots []int32, other aggregator, from []int32) int64 {
	return e.minMax.mergeFrom(slots, &other.(*quotientMinMax).minMax, from)
}

// quotientSum is sum and avg of quotients, with plan.Total.MayRound.
type quotientSum struct {
	avg  bool
	sums []exact.QuotientSum
}

func (s *quotientSum) bytesPerSlot() int64 { return exact.QuotientSumBytes }

func (s *quotientSum) grow(slots int) { resize(&s.sums, slots) }

func (s *quotientSum) add(slot int32, v scalar.Value) int64 {
	s.sums[slot].Add(v.Num)
	return 0
}

func (s *quotientSum) result(slot int32) (v scalar.Value, err error) {
	if s.sums[slot].Count() > 0 {
		v.Kind = schema.KindDecimal
		v.Num, err = s.sums[slot].Value(s.avg)
	}
	return v, err
}

func (s *quotientSum) stateType() arrow.DataType { return arrow.BinaryTypes.Binary }

func (s *quotientSum) appendState(b array.Builder, slot int32) int {
	var state [exact.QuotientSumBytes]byte
	b.(*array.BinaryBuilder).Append(s.sums[slot].Append(state[:0]))
	return len(state) + 4
}

func (s *quotientSum) mergeState(slot int32, col arrow.Array, i int) (int64, error) {
	states, ok := col.(*array.Binary)
	if !ok {
		return 0, errCorruptValue
	}
	if states.IsNull(i) {
		return 0, nil
	}
	other, err := exact.ReadQuotientSum(states.Value(i))
	if err == nil {
		s.sums[slot].Merge(other)
	}
	return 0, err
}

func (s *quotientSum) mergeFrom(slots []int32, other aggregator, from []int32) int64 {
	sums := other.(*quotientSum).sums
	for i, slot := range slots {
		s.sums[slot].Merge(&sums[from[i]])
	}
	return 0
}
