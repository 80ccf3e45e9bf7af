package kernel

import (
	"math"
	"unsafe"
)

// version is one way to do the kernels of which there are several. All versions answer the same bits: the tests run
// each that this CPU has against the one-row reference.
type version struct {
	name string

	range8   func(out []uint64, x []uint8, lo, hi uint8)
	range16  func(out []uint64, x []uint16, lo, hi uint16)
	range32  func(out []uint64, x []uint32, lo, hi uint32)
	range64  func(out []uint64, x []uint64, lo, hi uint64)
	rangeI64 func(out []uint64, x []int64, lo, hi int64)
	rangeF64 func(out []uint64, x []float64, lo, hi float64)

	edges16 func(out, at []uint64, x []uint16, lo, hi uint16)
	edges32 func(out, at []uint64, x []uint32, lo, hi uint32)

	split8 func(over, at []uint64, x []uint8, v uint8)

	in8  func(out []uint64, x []uint8, t *Table8)
	in16 func(out []uint64, x []uint16, set *[RowWords]uint64)
	in32 func(out []uint64, x []uint32, set []uint64)

	few16 func(out []uint64, x []uint16, t *Table16)

	find      func(out []uint64, x []byte, n *Needle) bool
	findPairs func(x []byte, spans []Span, p *Pairs) uint64

	locate32 func(places, x []uint32, values []int64, base int64) int

	spells  bool // it has the kernels of a Speller
	expands bool // and that of an Expansion
	takes   bool // and those of take.go, masks.go and runstarts.go
	unpacks bool // and ExtractField and RepeatRuns

	setRows func(out *[RowWords]uint64, rows []uint16)
	fetch   func(p *byte, lines int)
	rows32  func(dst []uint32, x []uint64, first uint32) []uint32

	and, andNot, or       func(dst, x []uint64)
	count                 func(x []uint64) int
	andCount, andNotCount func(x, y []uint64) int

	unscale func(dst []float64, x []uint32, divisor float64)
	arithmetic
	codes
	selective
}

var portable = version{
	name:   "portable",
	range8: range8Go, range16: range16Go, range32: range32Go, range64: range64Go, rangeI64: rangeI64Go, rangeF64: rangeF64Go,
	edges16: edges(range16Go), edges32: edges(range32Go),
	split8: split8Go, in8: in8Go, in16: in16Go, few16: few16Go, find: findGo, setRows: setRowsGo, fetch: func(*byte, int) {}, rows32: appendRows[uint32],
	and: andGo, andNot: andNotGo, or: orGo, count: countGo, andCount: andCountGo, andNotCount: andNotCountGo,
	in32:       in32Go,
	findPairs:  findPairsGo,
	locate32:   locateGo[uint32],
	unscale:    unscaleGo,
	arithmetic: portableArithmetic,
	codes:      portableCodes,
	selective:  portableSelective,
}

// versions are those that the CPU can do, the widest last. Files for one CPU add theirs before main.
var versions = []version{portable}

// active is the version that is used. It is set before main and never after, but by tests.
var active = portable

// Implementation names the version that is used, for people who report figures.
func Implementation() string { return active.name }

// Range8 sets bit i of out where lo ≤ x[i] ≤ hi.
func Range8(out []uint64, x []uint8, lo, hi uint8) { active.range8(out, x, lo, hi) }

// Range16 sets bit i of out where lo ≤ x[i] ≤ hi.
func Range16(out []uint64, x []uint16, lo, hi uint16) { active.range16(out, x, lo, hi) }

// Range32 sets bit i of out where lo ≤ x[i] ≤ hi.
func Range32(out []uint64, x []uint32, lo, hi uint32) { active.range32(out, x, lo, hi) }

// Range64 sets bit i of out where lo ≤ x[i] ≤ hi, unsigned.
func Range64(out []uint64, x []uint64, lo, hi uint64) { active.range64(out, x, lo, hi) }

// RangeI64 sets bit i of out where lo ≤ x[i] ≤ hi, signed.
func RangeI64(out []uint64, x []int64, lo, hi int64) { active.rangeI64(out, x, lo, hi) }

// RangeF64 sets bit i of out where lo ≤ x[i] ≤ hi; −0 equals +0. Neither x nor the bounds hold a NaN; the
// infinities are values like any other.
func RangeF64(out []uint64, x []float64, lo, hi float64) { active.rangeF64(out, x, lo, hi) }

// Edges16 is Range16 that also sets bit i of at where x[i] is lo or hi: units of time whose rest decides. It needs lo ≤ hi.
func Edges16(out, at []uint64, x []uint16, lo, hi uint16) { active.edges16(out, at, x, lo, hi) }

// Edges32 is Range32 that also sets bit i of at where x[i] is lo or hi. It needs lo ≤ hi.
func Edges32(out, at []uint64, x []uint32, lo, hi uint32) { active.edges32(out, at, x, lo, hi) }

// Split8 sets bit i of over where x[i] > v, and bit i of at where x[i] is v.
func Split8(over, at []uint64, x []uint8, v uint8) { active.split8(over, at, x, v) }

func split8Go(over, at []uint64, x []uint8, v uint8) {
	range8Go(at, x, v, v)
	range8Go(over, x, v, math.MaxUint8)
	andNotGo(over[:Words(len(x))], at)
}

// edges finds the values in a range and those at its ends one after the other.
func edges[T uint16 | uint32](find func([]uint64, []T, T, T)) func(out, at []uint64, x []T, lo, hi T) {
	return func(out, at []uint64, x []T, lo, hi T) {
		find(out, x, hi, hi)
		find(at, x, lo, lo)
		orGo(at[:Words(len(x))], out)
		find(out, x, lo, hi)
	}
}

// In8 sets bit i of out where t holds x[i].
func In8(out []uint64, x []uint8, t *Table8) { active.in8(out, x, t) }

// In16 sets bit i of out where bit x[i] of set is set.
func In16(out []uint64, x []uint16, set *[RowWords]uint64) { active.in16(out, x, set) }

// In32 sets bit i of out where bit x[i] of set is set; codes beyond set are not in it.
func In32(out []uint64, x []uint32, set []uint64) { active.in32(out, x, set) }

// Few16 sets bit i of out where t holds x[i].
func Few16(out []uint64, x []uint16, t *Table16) { active.few16(out, x, t) }

// GatherBits sets bit i of out to the bit rows[i] of src.
func GatherBits(out []uint64, src *[RowWords]uint64, rows []uint16) { active.in16(out, rows, src) }

// SetRows sets the bit of each row.
func SetRows(out *[RowWords]uint64, rows []uint16) {
	if inRuns(rows) {
		setRowsByRuns(out, rows)
		return
	}
	active.setRows(out, rows)
}

// Fetch has the first of some values brought from memory, which the caller reads when it is done with others. The CPU does
// so by itself only when it has seen a few of them read, which is late where memory lies in pieces of a few KiB.
func Fetch[T uint8 | uint16 | uint32 | uint64](x []T) {
	if len(x) > 0 {
		lines := (len(x)*int(unsafe.Sizeof(x[0])) + cacheLine - 1) / cacheLine
		active.fetch((*byte)(unsafe.Pointer(&x[0])), min(lines, fetched))
	}
}

// FetchAll has a whole table brought from memory, which the caller is about to read at many places in no order.
func FetchAll[T any](x []T) {
	if size := len(x) * int(unsafe.Sizeof(x[0])); size > 0 {
		active.fetch((*byte)(unsafe.Pointer(&x[0])), (size+cacheLine-1)/cacheLine)
	}
}

const (
	cacheLine = 64 // bytes that come from memory together
	fetched   = 12 // lines after which the CPU has noticed; more than that were slower
)

// AppendRowsFrom appends first + i for each bit i set in x, in rising order.
func AppendRowsFrom(dst []uint32, x []uint64, first uint32) []uint32 {
	return active.rows32(dst, x, first)
}
