package aggregate

import (
	"math"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// newDistinct returns the aggregator of count(DISTINCT x).
func newDistinct(t *plan.Total) aggregator {
	kind := t.X.Type().Kind
	switch t.X.(type) {
	case *plan.Attr, *plan.Prop: // stored values fit 64 bits; computed ones may not
		if kind != schema.KindText && kind != schema.KindSet {
			return &wordDistinct{inputType: t.X.Type()}
		}
	}
	if kind == schema.KindText {
		return &textDistinct{}
	}
	return &computedDistinct{inputType: t.X.Type()}
}

// wordDistinct is count(DISTINCT x) of a stored column with a 64-bit form.
type wordDistinct struct {
	inputType plan.Type
	wordLog
	buffer []uint64 // scratch of appendState
}

func (d *wordDistinct) bytesPerSlot() int64 { return logSlotBytes }
func (d *wordDistinct) beginRecord()        {}

func (d *wordDistinct) add(slot int32, v scalar.Value) int64 {
	switch {
	case d.inputType.Kind == schema.KindFloat:
		return d.addFloat(slot, v.Num.Float64())
	case v.IsNumber():
		w, _ := wordOf(v.Num, d.inputType) // a stored number fits
		return d.addTo(slot, uint64(w))
	}
	return d.addTo(slot, uint64(v.I))
}

func (d *wordDistinct) addFloat(slot int32, f float64) int64 {
	return d.addTo(slot, math.Float64bits(f+0)) // -0 + 0 is 0
}

func (d *wordDistinct) result(slot int32) (scalar.Value, error) {
	return scalar.Number(exact.FromUint(d.counts()[slot])), nil
}

func (d *wordDistinct) stateType() arrow.DataType {
	return arrow.ListOfNonNullable(arrow.PrimitiveTypes.Uint64)
}

func (d *wordDistinct) hasUnsent(slot int32) bool { return d.counts()[slot] > 0 }

// appendState moves up to maxValuesPerRow values of a slot into the builder.
func (d *wordDistinct) appendState(b array.Builder, slot int32) int {
	list := b.(*array.ListBuilder)
	list.Append(true)
	d.buffer = extended(d.buffer, maxValuesPerRow)
	words := d.take(slot, d.buffer)
	list.ValueBuilder().(*array.Uint64Builder).AppendValues(words, nil)
	return 8 + 8*len(words)
}

func (d *wordDistinct) mergeState(slot int32, col arrow.Array, i int) (int64, error) {
	list, ok := col.(*array.List)
	if !ok {
		return 0, errCorruptValue
	}
	values, ok := list.ListValues().(*array.Uint64)
	if !ok {
		return 0, errCorruptValue
	}
	from, to := list.ValueOffsets(i)
	return d.addTo(slot, values.Uint64Values()[from:to]...), nil
}

func (d *wordDistinct) mergeFrom(slots []int32, other aggregator, from []int32) int64 {
	return d.mergeLog(slots, wordLogOf(other), from)
}
