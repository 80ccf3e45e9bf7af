package vector

import (
	"math"
	"math/bits"
	"unsafe"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// Vector holds an expression's values for some rows. It is read-only, and valid as long as its scratch and its view are.
//
// BOOL has a bit per row and FLOAT a float64. Every other kind has an integer: the unscaled value of a DECIMAL, the days of a
// DATE, the ms of a TIMESTAMP or DURATION, the hash of a KEY, the code of a TEXT. SET has no vector.
type Vector struct {
	Kind  schema.Kind // KindNull: every row is null, and there are no values
	Scale uint8       // a number or DURATION is its integer / 10^Scale / Den
	width uint8       // bytes of a value in data: 1, 2 or 4, unsigned above base; 8, the value itself; 0, every row has base
	n     int
	base  int64
	data  []byte

	Valid  []uint64   // a bit for each row that is not null; nil: all
	Lo, Hi int64      // bounds of the integers of the rows that are not null
	Den    *Vector    // of a quotient: the denominators, positive where Valid is set unless the row is wide
	Dict   Dictionary // of TEXT

	// wide has the numbers that do not fit 64 bits: a constant, or the quotients whose Den is 0. Their integers are places in it, and
	// the bounds are the widest.
	wide []exact.Number
}

// Len returns the number of rows.
func (v *Vector) Len() int { return v.n }

// Null says whether a row is null.
func (v *Vector) Null(i int) bool { return v.Valid != nil && v.Valid[i>>6]>>(i&63)&1 == 0 }

// Width returns how the integers lie in memory. With 1, 2 and 4 they are Base plus U8, U16 or U32. With 8 they are I64.
// With 0 all are Base. [Scratch.Ints] reads any of these.
func (v *Vector) Width() int { return int(v.width) }

// Base returns what is added to narrow integers.
func (v *Vector) Base() int64 { return v.base }

// U8 returns the integers of Width 1, less Base.
func (v *Vector) U8() []uint8 { return v.data[:v.n] }

// U16 returns the integers of Width 2, less Base.
func (v *Vector) U16() []uint16 { return view[uint16](v.data, v.n) }

// U32 returns the integers of Width 4, less Base.
func (v *Vector) U32() []uint32 { return view[uint32](v.data, v.n) }

// I64 returns the integers of Width 8.
func (v *Vector) I64() []int64 { return view[int64](v.data, v.n) }

// Bits returns the values of a BOOL.
func (v *Vector) Bits() []uint64 { return view[uint64](v.data, (v.n+63)>>6) }

func (v *Vector) f64() []float64 { return view[float64](v.data, v.n) }

// Int returns the integer of a row that is not null; 0 or 1 of a BOOL.
func (v *Vector) Int(i int) int64 {
	if v.Kind == schema.KindBool {
		return int64(v.data[i>>3] >> (i & 7) & 1)
	}
	switch v.width {
	case 0:
		return v.base
	case 1:
		return v.base + int64(v.data[i])
	case 2:
		return v.base + int64(v.U16()[i])
	case 4:
		return v.base + int64(v.U32()[i])
	}
	return v.I64()[i]
}

// Float returns the value of a row of a FLOAT that is not null.
func (v *Vector) Float(i int) float64 { return math.Float64frombits(uint64(v.Int(i))) }

// Text returns the value of a row of a TEXT that is not null. It may lie in buf, and is read-only.
func (v *Vector) Text(i int, buf *column.TextBuffer) []byte { return v.Dict.Text(int(v.Int(i)), buf) }

// Value returns the value of one row, as engine/scalar has it.
func (v *Vector) Value(i int) scalar.Value {
	switch {
	case v.Null(i):
		return scalar.Value{}
	case v.Kind == schema.KindText:
		return scalar.Text(string(v.Text(i, new(column.TextBuffer))))
	case v.Kind == schema.KindDuration && (v.Den != nil || v.Scale > 0):
		q, _ := exact.Div(v.number(i), exact.FromInt(1)) // a DURATION is whole unless it has the form of a quotient
		d, _ := scalar.Milliseconds(q)                   // it is no greater than its numerator, which fits
		return d
	case v.Den != nil:
		return scalar.Number(v.number(i))
	case v.numeric():
		return scalar.Value{Value: schema.Value{Kind: v.Kind}, Num: v.number(i)}
	}
	return scalar.Value{Value: schema.Value{Kind: v.Kind, I: v.Int(i)}}
}

// number returns a row that is not null as an exact number.
func (v *Vector) number(i int) exact.Number {
	switch {
	case v.wide != nil && (v.Den == nil || v.Den.Int(i) == 0):
		return v.wide[min(uint64(v.Int(i)), uint64(len(v.wide)-1))] // a row that is not wanted may have any integer
	case v.Kind == schema.KindFloat:
		return exact.FromFloat(v.Float(i))
	case v.Den == nil:
		return exact.Decimal(exact.Int(v.Int(i)), v.Scale)
	}
	return exact.Ratio64(v.Int(i), max(v.Den.Int(i), 1), v.Scale)
}

func (v *Vector) numeric() bool { return schema.Type{Kind: v.Kind}.Numeric() }

func (v *Vector) constant() bool { return v.width == 0 && v.Kind != schema.KindBool }

// Bounds returns the least and the greatest of the words that are valid. lo is above hi if none is.
func Bounds(words []int64, valid []uint64) (lo, hi int64) {
	if kernel.Count(valid) == len(words) {
		return kernel.Bounds(words)
	}
	lo, hi = math.MaxInt64, math.MinInt64
	for k, some := range valid {
		if some == math.MaxUint64 {
			for _, word := range words[k<<6:][:64] {
				lo, hi = min(lo, word), max(hi, word)
			}
			continue
		}
		for ; some != 0; some &= some - 1 {
			word := words[k<<6+bits.TrailingZeros64(some)]
			lo, hi = min(lo, word), max(hi, word)
		}
	}
	return lo, hi
}

// element is what a buffer holds.
type element interface {
	uint8 | uint16 | uint32 | uint64 | int64 | float64
}

// view returns the first n elements of a buffer, which is aligned for them.
func view[T element](data []byte, n int) []T {
	var zero T
	return unsafe.Slice((*T)(unsafe.Pointer(unsafe.SliceData(data))), uintptr(cap(data))/unsafe.Sizeof(zero))[:n]
}

// bytesOf is the inverse of view.
func bytesOf[T element](values []T) []byte {
	var zero T
	size := int(unsafe.Sizeof(zero))
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(values))), cap(values)*size)[:len(values)*size]
}
