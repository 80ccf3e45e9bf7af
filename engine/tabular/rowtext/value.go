package rowtext

import (
	"strconv"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/decimal128"

	"github.com/musterdb/muster/storage/schema"
)

// AppendJSONText appends a text as a JSON string, as the rows of answers have it.
func AppendJSONText(dst []byte, text string) []byte { return appendJSONText(dst, []byte(text)) }

// AppendJSONValue appends a single value as the JSON that it is in the rows of answers.
func AppendJSONValue(dst []byte, v schema.Value) []byte {
	switch v.Kind {
	case schema.KindNull:
		return append(dst, "null"...)
	case schema.KindBool:
		return strconv.AppendBool(dst, v.I != 0)
	case schema.KindText:
		return AppendJSONText(dst, v.S)
	case schema.KindSet:
		dst = append(dst, '[')
		for i, text := range v.Set {
			if i > 0 {
				dst = append(dst, ',')
			}
			dst = AppendJSONText(dst, text)
		}
		return append(dst, ']')
	}
	c := column{
		kind: v.Kind, scale: v.Scale, ints: []int64{v.I}, floats: []float64{v.F}, days: []arrow.Date32{arrow.Date32(v.I)},
		keys: []uint64{uint64(v.I)}, decimals: []decimal128.Num{decimal128.FromI64(v.I)},
	}
	return c.appendJSON(dst, 0)
}
