package answer

import (
	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/decimal128"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// A cell is a scalar.Value as the answer's column holds it: numbers have the column's form and decimals.
// Both the shards and the merger order by cells, so an order does not depend on how a base is spread.

// CellOf rounds a value to its column's type.
func CellOf(v scalar.Value, t plan.Type) (scalar.Value, error) {
	if v.Kind == schema.KindDuration {
		return scalar.Of(v.Value), nil // in whole milliseconds
	}
	if v.Null() || !v.IsNumber() || !t.Numeric() {
		return v, nil
	}
	if t.Kind == schema.KindFloat {
		if v.Kind == schema.KindFloat {
			return v, nil
		}
		return scalar.Number(exact.FromFloat(v.Num.Float64())), nil
	}
	n, err := v.Num.Unscaled128(ScaleOf(t))
	if err != nil {
		return scalar.Value{}, err
	}
	if t.Kind == schema.KindInt {
		if _, ok := n.Int64(); !ok {
			return scalar.Value{}, exact.ErrOverflow
		}
	}
	return scalar.Value{Value: schema.Value{Kind: t.Kind}, Num: exact.Decimal(n, ScaleOf(t))}, nil
}

// ScaleOf returns the decimals of a number's column.
func ScaleOf(t plan.Type) uint8 {
	if t.Kind == schema.KindDecimal {
		return t.Scale
	}
	return 0
}

// CompareCells orders cells; a null is greater than every value.
func CompareCells(a, b scalar.Value) int {
	switch {
	case a.Null() && b.Null():
		return 0
	case a.Null():
		return 1
	case b.Null():
		return -1
	}
	return scalar.Compare(a, b)
}

// AppendCell adds a cell to the builder of its column.
func AppendCell(b array.Builder, v *scalar.Value, t plan.Type) error {
	if v.Null() {
		b.AppendNull()
		return nil
	}
	switch b := b.(type) {
	case *array.BooleanBuilder:
		b.Append(v.I != 0)
	case *array.Int64Builder:
		n, err := v.Num.Unscaled(0)
		b.Append(n)
		return err
	case *array.Float64Builder:
		b.Append(v.Num.Float64())
	case *array.Decimal128Builder:
		n, err := v.Num.Unscaled128(ScaleOf(t))
		b.Append(decimal128.New(n.Hi, n.Lo))
		return err
	case *array.StringBuilder:
		b.Append(v.S)
	case *array.Date32Builder:
		b.Append(arrow.Date32(v.I))
	case *array.TimestampBuilder:
		b.Append(arrow.Timestamp(v.I))
	case *array.ListBuilder:
		b.Append(true)
		texts := b.ValueBuilder().(*array.StringBuilder)
		for _, s := range v.Set {
			texts.Append(s)
		}
	case *array.Uint64Builder:
		b.Append(uint64(v.I))
	case *array.DurationBuilder:
		b.Append(arrow.Duration(v.I))
	default:
		b.AppendNull()
	}
	return nil
}

// CellAt reads a cell back from a column of an answer.
func CellAt(a arrow.Array, i int) scalar.Value {
	if a.IsNull(i) {
		return scalar.Value{}
	}
	of := func(k schema.Kind, v int64) scalar.Value {
		return scalar.Value{Value: schema.Value{Kind: k, I: v}}
	}
	switch a := a.(type) {
	case *array.Boolean:
		if a.Value(i) {
			return TrueValue
		}
		return of(schema.KindBool, 0)
	case *array.Int64:
		return scalar.Number(exact.FromInt(a.Value(i)))
	case *array.Float64:
		return scalar.Number(exact.FromFloat(a.Value(i)))
	case *array.Decimal128:
		n := a.Value(i)
		scale := a.DataType().(*arrow.Decimal128Type).Scale
		v := scalar.Number(exact.Decimal(exact.Int128{Hi: n.HighBits(), Lo: n.LowBits()}, uint8(scale)))
		v.Kind = schema.KindDecimal
		return v
	case *array.String:
		return scalar.Text(a.Value(i))
	case *array.Date32:
		return of(schema.KindDate, int64(a.Value(i)))
	case *array.Timestamp:
		return of(schema.KindTimestamp, int64(a.Value(i)))
	case *array.List:
		from, to := a.ValueOffsets(i)
		texts := a.ListValues().(*array.String)
		set := make([]string, 0, to-from)
		for j := from; j < to; j++ {
			set = append(set, texts.Value(int(j)))
		}
		return scalar.Value{Value: schema.Value{Kind: schema.KindSet, Set: set}}
	case *array.Uint64:
		return of(schema.KindKey, int64(a.Value(i)))
	case *array.Duration:
		return of(schema.KindDuration, int64(a.Value(i)))
	}
	return scalar.Value{}
}

// TrueValue is the cell of TRUE.
var TrueValue = scalar.Value{Value: schema.Value{Kind: schema.KindBool, I: 1}}

// CompareCellsBy compares the cells of two rows by the terms of an order. Nulls come last, up and down.
func CompareCellsBy(order []plan.Order, a, b func(item int) scalar.Value) int {
	for _, o := range order {
		x, y := a(o.Item), b(o.Item)
		c := CompareCells(x, y)
		if o.Desc && !x.Null() && !y.Null() {
			c = -c
		}
		if c != 0 {
			return c
		}
	}
	return 0
}
