package aggregate

import (
	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// aggregator holds the states of one aggregate function, one for each slot.
type aggregator interface {
	// bytesPerSlot returns the fixed size of a state.
	bytesPerSlot() int64
	// grow sets the number of slots. It may shrink only by unused slots, and then keeps the capacity.
	grow(slots int)
	// add adds a value that is not null and returns the growth in bytes.
	add(slot int32, v scalar.Value) int64
	// result returns the final value, or exact.ErrOverflow.
	result(slot int32) (scalar.Value, error)

	// stateType returns the Arrow type of a serialised state. Null is the empty state.
	stateType() arrow.DataType
	// appendState serialises the state of a slot, or its next part if the aggregator is splittable.
	appendState(b array.Builder, slot int32) (bytes int)
	// mergeState merges the serialised state in row i of col into a slot, and returns the growth in bytes.
	mergeState(slot int32, col arrow.Array, i int) (int64, error)
	// mergeFrom merges slot from[i] of other into slots[i], and returns the growth in bytes. It may consume the other's
	// states.
	mergeFrom(slots []int32, other aggregator, from []int32) int64
}

// splittableAggregator has states that may be too large for one row. Each call of appendState consumes a part.
type splittableAggregator interface {
	aggregator
	// beginRecord is called before each record.
	beginRecord()
	// hasUnsent reports whether part of a slot's state is still to be serialised.
	hasUnsent(slot int32) bool
}

// columnMerger is an aggregator that merges a whole column of serialised states at once.
type columnMerger interface {
	// mergeAll adds state i of a column to slots[i] and returns the growth in bytes.
	mergeAll(slots []int32, col arrow.Array) (int64, error)
}

func newAggregator(t *plan.Total) aggregator {
	switch t.Fn {
	case plan.TotalRows, plan.TotalCount:
		return &count{}
	case plan.TotalDistinct:
		if IsDistinctContacts(t) {
			return &count{}
		}
		return newDistinct(t)
	case plan.TotalSum, plan.TotalAvg:
		if t.T.Kind == schema.KindFloat {
			return &floatSum{avg: t.Fn == plan.TotalAvg}
		}
		if t.MayRound {
			return &quotientSum{avg: t.Fn == plan.TotalAvg}
		}
		return &sum{avg: t.Fn == plan.TotalAvg, inputType: t.X.Type(), resultType: t.T}
	case plan.TotalMedian, plan.TotalQuantile:
		return newPercentile(t)
	case plan.TotalMin:
		return newMinMax(t, -1)
	}
	return newMinMax(t, 1)
}

// IsDistinctContacts reports whether an aggregate is count(DISTINCT contact). All rows of a contact are in one chunk of one
// shard. So the caller deduplicates within a chunk and uses Table.AddCount, and the counts of all shards can be summed.
func IsDistinctContacts(t *plan.Total) bool { return t.Fn == plan.TotalDistinct && plan.IsContact(t.X) }

// count is count(*) and count(x).
type count struct{ n []uint64 }

func (c *count) bytesPerSlot() int64 { return 8 }

func (c *count) grow(slots int) { resize(&c.n, slots) }

func (c *count) add(slot int32, _ scalar.Value) int64 {
	c.n[slot]++
	return 0
}

func (c *count) result(slot int32) (scalar.Value, error) {
	return scalar.Number(exact.FromUint(c.n[slot])), nil
}

func (c *count) stateType() arrow.DataType { return arrow.PrimitiveTypes.Uint64 }

func (c *count) appendState(b array.Builder, slot int32) int {
	b.(*array.Uint64Builder).Append(c.n[slot])
	return 8
}

func (c *count) mergeAll(slots []int32, col arrow.Array) (int64, error) {
	n, ok := col.(*array.Uint64)
	if !ok {
		return 0, errCorruptValue
	}
	for i, v := range n.Uint64Values() {
		c.n[slots[i]] += v
	}
	return 0, nil
}

func (c *count) mergeState(slot int32, col arrow.Array, i int) (int64, error) {
	n, ok := col.(*array.Uint64)
	if !ok {
		return 0, errCorruptValue
	}
	c.n[slot] += n.Value(i)
	return 0, nil
}

func (c *count) mergeFrom(slots []int32, other aggregator, from []int32) int64 {
	o := other.(*count)
	for i, slot := range slots {
		c.n[slot] += o.n[from[i]]
	}
	return 0
}

// mergeEach implements mergeFrom with a function that merges one slot.
func mergeEach[T aggregator](slots []int32, other aggregator, from []int32, mergeSlot func(slot int32, other T, from int32) int64) (growth int64) {
	o := other.(T)
	for i, slot := range slots {
		growth += mergeSlot(slot, o, from[i])
	}
	return growth
}
