package aggregate

import (
	"math"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// QuantileOf returns a quantile of n > 0 values. valueAt returns the one with a rank, from 1, in ascending order.
func QuantileOf(q plan.Quantile, n uint64, valueAt func(rank uint64) scalar.Value) scalar.Value {
	at := func(rank uint64) scalar.Value {
		if q.Desc {
			rank = n + 1 - rank
		}
		return valueAt(rank)
	}
	if !q.Interpolates {
		return at(max(1, uint64(math.Ceil(q.Fraction*float64(n)))))
	}
	whole, part := math.Modf(q.Fraction * float64(n-1))
	from := at(uint64(whole) + 1)
	if part == 0 && from.IsNumber() {
		return scalar.Number(exact.FromFloat(from.Num.Float64()))
	}
	if part == 0 {
		return from
	}
	to := at(uint64(whole) + 2)
	if from.Kind == schema.KindDuration {
		ms := from.I + int64(math.Round(part*(float64(to.I)-float64(from.I))))
		return scalar.Of(schema.Value{Kind: schema.KindDuration, I: ms})
	}
	low, high := from.Num.Float64(), to.Num.Float64()
	// The conversion keeps the compiler from fusing the operations, which would round differently on some processors.
	return scalar.Of(schema.Value{Kind: schema.KindFloat, F: low + float64(part*(high-low))})
}
