package pgcatalog

import (
	"encoding/binary"
	"math"
	"strings"

	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Operators have Muster's types. They hold all that is a whole number here as an INT, and an array as a TEXT: its elements one after the
// other, each with a tag. The bytes of two arrays compare as the arrays do, so that they can be sorted, grouped and joined as texts.

// The tags of elements. Null is the greatest.
const (
	tagFalse = iota
	tagTrue
	tagWhole // 8 bytes follow
	tagFloat // 8 bytes follow
	tagText  // its bytes follow, with escapedZero for each 0, and then endOfText
	tagNull
)

const (
	endOfText   = "\x00\x00"
	escapedZero = "\x00\xff"
)

// planType returns the type in which operators hold values.
func planType(t pgvalue.OID) plan.Type {
	switch {
	case t == boolean:
		return plan.Of(schema.KindBool)
	case t == float:
		return plan.Of(schema.KindFloat)
	case t == date, t == instant, isWhole(t):
		return plan.Of(schema.KindInt)
	}
	return plan.Of(schema.KindText)
}

// pack returns a value as operators hold it.
func (e *evaluation) pack(v any) schema.Value {
	switch v := v.(type) {
	case bool:
		if v {
			return schema.Value{Kind: schema.KindBool, I: 1}
		}
		return schema.Value{Kind: schema.KindBool}
	case int64:
		return schema.Value{Kind: schema.KindInt, I: v}
	case float64:
		return schema.Value{Kind: schema.KindFloat, F: v}
	case string:
		e.spend(len(v) / 256)
		return schema.Value{Kind: schema.KindText, S: v}
	case []any:
		var packed []byte
		for _, element := range v {
			e.allocate(2 * (9 + textBytes(element)))
			packed = appendElement(packed, element)
		}
		return schema.Value{Kind: schema.KindText, S: string(packed)}
	}
	return schema.Value{}
}

func appendElement(dst []byte, element any) []byte {
	// With its sign inverted, the bytes of an integer compare as it does.
	word := func(tag byte, n int64) []byte {
		return binary.BigEndian.AppendUint64(append(dst, tag), uint64(n^math.MinInt64))
	}
	switch v := element.(type) {
	case bool:
		if v {
			return append(dst, tagTrue)
		}
		return append(dst, tagFalse)
	case int64:
		return word(tagWhole, v)
	case float64:
		return word(tagFloat, exact.RankFloat(v))
	case string:
		dst = append(append(dst, tagText), strings.ReplaceAll(v, "\x00", escapedZero)...)
		return append(dst, endOfText...)
	}
	return append(dst, tagNull)
}

// unpack is the reverse of pack.
func (e *evaluation) unpack(v schema.Value, isArray bool) any {
	switch {
	case v.Null():
		return nil
	case v.Kind == schema.KindBool:
		return v.I != 0
	case v.Kind == schema.KindInt:
		return v.I
	case v.Kind == schema.KindFloat:
		return v.F
	case !isArray:
		return v.S
	}
	const elementBytes = 48 // while the slice doubles
	elements := []any{}
	for packed := v.S; packed != ""; {
		e.allocate(elementBytes)
		var element any
		element, packed = cutElement(packed)
		elements = append(elements, element)
	}
	e.spend(len(v.S) / 64)
	return elements
}

func cutElement(packed string) (element any, rest string) {
	tag, rest := packed[0], packed[1:]
	switch tag {
	case tagFalse, tagTrue:
		return tag == tagTrue, rest
	case tagWhole, tagFloat:
		n := int64(binary.BigEndian.Uint64([]byte(rest[:8]))) ^ math.MinInt64
		if tag == tagFloat {
			return exact.FloatOfRank(n), rest[8:]
		}
		return n, rest[8:]
	case tagText:
		escaped, rest, _ := strings.Cut(rest, endOfText)
		return strings.ReplaceAll(escaped, escapedZero, "\x00"), rest
	}
	return nil, rest
}

func textBytes(v any) int {
	s, _ := v.(string)
	return len(s)
}
