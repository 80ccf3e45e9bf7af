package flightd

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// cellReader turns the cells of one row into values.
type cellReader struct {
	param string // for errors
	room  int    // bytes of texts; a dictionary repeats a long one at no cost
}

func (r *cellReader) refuse(what string, args ...any) (schema.Value, error) {
	return schema.Value{}, diag.New(diag.Type, diag.Span{}, "the parameter $%s %s", phrase.Short(r.param), fmt.Sprintf(what, args...))
}

func (r *cellReader) value(a arrow.Array, i int) (schema.Value, error) {
	if a.DataType().ID() == arrow.NULL || a.IsNull(i) {
		return schema.Value{}, nil
	}
	switch a := a.(type) {
	case *array.Boolean:
		if a.Value(i) {
			return schema.Value{Kind: schema.KindBool, I: 1}, nil
		}
		return schema.Value{Kind: schema.KindBool}, nil
	case interface{ Value(int) string }:
		return r.text(a.Value(i))
	case *array.Dictionary:
		return r.value(a.Dictionary(), a.GetValueIndex(i))
	case array.ListLike:
		return r.list(a, i)
	case *array.Decimal128:
		n, scale := a.Value(i).BigInt(), a.DataType().(*arrow.Decimal128Type).Scale
		if !n.IsInt64() || scale < 0 || scale > schema.MaxScale {
			return r.refuse("has more than 18 digits or %d decimals", schema.MaxScale)
		}
		return schema.Value{Kind: schema.KindDecimal, I: n.Int64(), Scale: uint8(scale)}, nil
	}
	switch id := a.DataType().ID(); {
	case arrow.IsInteger(id):
		n, err := strconv.ParseInt(a.ValueStr(i), 10, 64)
		if err != nil {
			return r.refuse("is too large for an INT")
		}
		return schema.Value{Kind: schema.KindInt, I: n}, nil
	case arrow.IsFloating(id):
		return r.float(a.ValueStr(i))
	}
	return r.temporal(a, i)
}

// float takes the shortest digits of a number, which for 32 bits are fewer than those of the same number in 64.
func (r *cellReader) float(digits string) (schema.Value, error) {
	f, err := strconv.ParseFloat(digits, 64)
	if v, ok := api.FloatParam(f); ok && err == nil {
		return v, nil
	}
	return r.refuse("is infinite")
}

func (r *cellReader) text(s string) (schema.Value, error) {
	if r.room -= len(s); r.room < 0 {
		return schema.Value{}, errLongValues
	}
	if len(s) > schema.MaxTextBytes || !utf8.ValidString(s) {
		return r.refuse("is not UTF-8 of at most %d bytes", schema.MaxTextBytes)
	}
	return schema.Value{Kind: schema.KindText, S: strings.Clone(s)}, nil
}

func (r *cellReader) list(a array.ListLike, i int) (schema.Value, error) {
	from, to := a.ValueOffsets(i)
	if to-from > schema.MaxListValues {
		return r.refuse("has more than %d values", schema.MaxListValues)
	}
	if r.room -= int(max(to-from, 0)); r.room < 0 {
		return schema.Value{}, errLongValues
	}
	var texts []string
	for k := from; k < to; k++ {
		v, err := r.value(a.ListValues(), int(k))
		if err != nil {
			return v, err
		}
		if v.Null() || v.Kind == schema.KindSet || len(v.S) > schema.MaxSetValueBytes {
			return r.refuse("holds a null, a list, or a text of more than %d bytes", schema.MaxSetValueBytes)
		}
		texts = append(texts, bind.ValueText(v))
	}
	slices.Sort(texts)
	return schema.Value{Kind: schema.KindSet, Set: slices.Compact(texts)}, nil
}

// The years 1 to 9999, and a day, in ms.
const (
	firstInstant, lastInstant = -62_135_596_800_000, 253_402_300_799_999
	dayMS                     = 86_400_000
)

func (r *cellReader) temporal(a arrow.Array, i int) (schema.Value, error) {
	v, local := schema.Value{Kind: schema.KindDate}, false
	switch a := a.(type) {
	case *array.Date32:
		v.I = int64(a.Value(i)) * dayMS
	case *array.Date64:
		v.I = int64(a.Value(i))
	case *array.Timestamp:
		t := a.DataType().(*arrow.TimestampType)
		v.Kind, v.I, local = schema.KindTimestamp, milliseconds(int64(a.Value(i)), t.Unit), t.TimeZone == ""
	case *array.Duration:
		v.Kind, v.I = schema.KindDuration, milliseconds(int64(a.Value(i)), a.DataType().(*arrow.DurationType).Unit)
	default:
		return r.refuse("has the type %s; send a text, number, truth value, date, timestamp, duration or list", a.DataType().Name())
	}
	switch {
	case v.I < firstInstant || v.I > lastInstant:
		return r.refuse("lies outside the years 1 to 9999")
	case local: // a text without a zone is read in the base's
		return r.text(strings.TrimSuffix(bind.ValueText(v), "Z"))
	case v.Kind == schema.KindDate:
		v.I /= dayMS
	}
	return v, nil
}

// milliseconds keeps what is out of range so, instead of overflowing.
func milliseconds(n int64, unit arrow.TimeUnit) int64 {
	if unit == arrow.Second {
		return min(max(n, firstInstant), lastInstant) * 1000
	}
	return arrow.Timestamp(n).ToTime(unit).UnixMilli()
}
