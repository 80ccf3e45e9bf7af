//go:build amd64 && !noasm

package kernel

import (
	"slices"
	"unsafe"

	"golang.org/x/sys/cpu"
)

func init() {
	x := &cpu.X86
	if x.HasAVX2 && x.HasPOPCNT && x.HasBMI1 && x.HasBMI2 {
		versions = append(versions, avx2)
	}
	if x.HasAVX512F && x.HasAVX512BW && x.HasAVX512DQ && x.HasAVX512VL && x.HasBMI2 {
		versions = append(versions, avx512)
	}
	active = versions[len(versions)-1]
	// Skylake and Cascade Lake, which lack VBMI2, lower the clock of a core that uses 512-bit registers. The rest of a statement loses
	// more by that than the kernels gain.
	if active.name == avx512.name && !x.HasAVX512VBMI2 {
		active = versions[len(versions)-2]
	}
}

var avx2 = version{
	name:      "AVX2",
	range8:    wide(range8AVX2, range8Go),
	range16:   wide(range16AVX2, range16Go),
	range32:   wide(range32AVX2, range32Go),
	range64:   wide(range64AVX2, range64Go),
	rangeI64:  wideSigned(range64AVX2),
	rangeF64:  wideFloat(rangeF64AVX2),
	edges16:   edges(wide(range16AVX2, range16Go)),
	edges32:   edges(wide(range32AVX2, range32Go)),
	split8:    wideSplit(split8AVX2),
	in8:       in8ByAVX2,
	in16:      wideIn16,
	in32:      wideIn32,
	few16:     wideFew16,
	find:      wideFind(findAVX2),
	findPairs: wideFindPairs,
	spells:    true,
	expands:   true,
	takes:     true,
	unpacks:   true,
	setRows:   wideSetRows,
	fetch:     fetchLines,
	rows32:    wideRows(rows32AVX2),
	and:       wideWords(andAVX2, andGo),
	andNot:    wideWords(andNotAVX2, andNotGo),
	or:        wideWords(orAVX2, orGo),
	count:     wideCount(countPOPCNT), andCount: widePair(andCountPOPCNT, andCountGo), andNotCount: widePair(andNotCountPOPCNT, andNotCountGo),
	unscale: wideUnscale,

	locate32:   wideLocate,
	arithmetic: avx2Arithmetic,
	codes:      avx2Codes,
	selective:  avx2Selective,
}

var avx512 = version{
	name:     "AVX-512",
	range8:   wide(range8AVX512, range8Go),
	range16:  wide(range16AVX512, range16Go),
	range32:  wide(range32AVX512, range32Go),
	range64:  wide(range64AVX512, range64Go),
	rangeI64: wideSigned(range64AVX512),
	rangeF64: wideFloat(rangeF64AVX512),
	edges16:  wideEdges(edges16AVX512, edges(range16Go)),
	edges32:  wideEdges(edges32AVX512, edges(range32Go)),
	split8:   wideSplit(split8AVX512),
	in8: func(out []uint64, x []uint8, t *Table8) {
		if t.halves[1] == [16]uint8{} {
			wideIn8(out, x, t, in8LowAVX512)
		} else {
			wideIn8(out, x, t, in8AVX512)
		}
	},
	in16:      wideIn16,
	in32:      wideIn32,
	few16:     wideFew16,
	find:      wideFind(findAVX512),
	findPairs: wideFindPairs,
	spells:    true,
	expands:   true,
	takes:     true,
	unpacks:   true,
	setRows:   wideSetRows,
	fetch:     fetchLines,
	rows32:    wideRows(rows32AVX512),
	and:       wideWords(andAVX512, andGo),
	andNot:    wideWords(andNotAVX512, andNotGo),
	or:        wideWords(orAVX512, orGo),
	count:     wideCount(countAVX512), andCount: widePair(andCountAVX512, andCountGo), andNotCount: widePair(andNotCountAVX512, andNotCountGo),
	unscale: wideUnscale,

	locate32:   wideLocate,
	arithmetic: avx2Arithmetic,
	codes:      avx2Codes,
	selective:  avx2Selective,
}

// split returns how many whole words x answers, and checks that out has a word for each 64 values begun.
func split[T any](out []uint64, x []T) int {
	_ = out[:Words(len(x))]
	return len(x) / 64
}

// wide gives whole words to the fast version, and slices that are shorter than one to the portable version. Blocks of events have
// few words, so the rest behind them matters: it is tested as the end of the last 64 values.
func wide[T uint8 | uint16 | uint32 | uint64](fast func(*uint64, *T, int, T, T), slow func([]uint64, []T, T, T)) func([]uint64, []T, T, T) {
	return func(out []uint64, x []T, lo, hi T) {
		n := split(out, x)
		if lo > hi {
			clear(out[:Words(len(x))])
			return
		}
		if n == 0 {
			slow(out, x, lo, hi)
			return
		}
		fast(&out[0], &x[0], n, lo, hi-lo)
		if rest := len(x) - n*64; rest > 0 {
			fast(&out[n], &x[len(x)-64], 1, lo, hi-lo)
			out[n] >>= 64 - rest
		}
	}
}

func wideEdges[T uint16 | uint32](fast func(out, at *uint64, x *T, n int, lo, width T), slow func(out, at []uint64, x []T, lo, hi T)) func(out, at []uint64, x []T, lo, hi T) {
	return func(out, at []uint64, x []T, lo, hi T) {
		n := min(split(out, x), split(at, x))
		if n > 0 {
			fast(&out[0], &at[0], &x[0], n, lo, hi-lo)
		}
		if n*64 < len(x) {
			slow(out[n:], at[n:], x[n*64:], lo, hi)
		}
	}
}

func wideSplit(fast func(over, at *uint64, x *uint8, n int, v uint8)) func(over, at []uint64, x []uint8, v uint8) {
	return func(over, at []uint64, x []uint8, v uint8) {
		n := min(split(over, x), split(at, x))
		if n > 0 {
			fast(&over[0], &at[0], &x[0], n, v)
		}
		if n*64 < len(x) {
			split8Go(over[n:], at[n:], x[n*64:], v)
		}
	}
}

// wideSigned takes distances from lo, which have no sign.
func wideSigned(fast func(*uint64, *uint64, int, uint64, uint64)) func([]uint64, []int64, int64, int64) {
	return func(out []uint64, x []int64, lo, hi int64) {
		n := split(out, x)
		if lo > hi {
			clear(out[:Words(len(x))])
			return
		}
		if n > 0 {
			fast(&out[0], (*uint64)(unsafe.Pointer(&x[0])), n, uint64(lo), uint64(hi)-uint64(lo))
		}
		if n*64 < len(x) {
			rangeI64Go(out[n:], x[n*64:], lo, hi)
		}
	}
}

func wideFloat(fast func(*uint64, *float64, int, float64, float64)) func([]uint64, []float64, float64, float64) {
	return func(out []uint64, x []float64, lo, hi float64) {
		n := split(out, x)
		if n > 0 {
			fast(&out[0], &x[0], n, lo, hi)
		}
		rangeF64Go(out[n:], x[n*64:], lo, hi)
	}
}

func wideIn8(out []uint64, x []uint8, t *Table8, fast func(*uint64, *uint8, int, *[2][16]uint8)) {
	n := split(out, x)
	if n > 0 {
		fast(&out[0], &x[0], n, &t.halves)
	}
	in8Go(out[n:], x[n*64:], t)
}

// in8ByAVX2 calls the kernels by their names: through a variable the tables would escape to the heap.
func in8ByAVX2(out []uint64, x []uint8, t *Table8) {
	n := split(out, x)
	if n == 0 {
		in8Go(out, x, t)
		return
	}
	pairs, tables := t.byLow()
	test := func(out *uint64, x *uint8, words int) {
		switch tables {
		case 1:
			in8OneAVX2(out, x, words, &pairs)
		case 2:
			in8TwoAVX2(out, x, words, &pairs)
		default:
			in8AVX2(out, x, words, &t.halves)
		}
	}
	test(&out[0], &x[0], n)
	if rest := len(x) - n*64; rest > 0 { // as in wide
		test(&out[n], &x[len(x)-64], 1)
		out[n] >>= 64 - rest
	}
}

func wideIn16(out []uint64, x []uint16, set *[RowWords]uint64) {
	n := split(out, x)
	if n == 0 {
		in16Go(out, x, set)
		return
	}
	lookUp16AVX2(&out[0], &x[0], n, &set[0])
	if rest := len(x) - n*64; rest > 0 { // as in wide
		lookUp16AVX2(&out[n], &x[len(x)-64], 1, &set[0])
		out[n] >>= 64 - rest
	}
}

func wideIn32(out []uint64, x []uint32, set []uint64) {
	const allCodes = 1 << 32 / 64 // words
	n := split(out, x)
	if n == 0 || len(set) == 0 {
		in32Go(out, x, set)
		return
	}
	halves := 2 * uint32(min(len(set), allCodes))
	lookUp32AVX2(&out[0], &x[0], n, &set[0], halves)
	if rest := len(x) & 63; rest > 0 { // the last word overlaps the one before
		lookUp32AVX2(&out[n], &x[len(x)-64], 1, &set[0], halves)
		out[n] >>= 64 - rest
	}
}

func wideFew16(out []uint64, x []uint16, t *Table16) {
	n := split(out, x)
	if n == 0 {
		few16Go(out, x, t)
		return
	}
	few16AVX2(&out[0], &x[0], n, &t.nibbles)
	if rest := len(x) - n*64; rest > 0 { // as the end of the last 64, for blocks of events are short
		few16AVX2(&out[n], &x[len(x)-64], 1, &t.nibbles)
		out[n] >>= 64 - rest
	}
}

func wideSetRows(out *[RowWords]uint64, rows []uint16) {
	n := len(rows) &^ 7
	if n > 0 {
		setRowsBTS(out, &rows[0], n/8)
	}
	setRowsGo(out, rows[n:])
}

// wideRows makes room for all numbers and those that are written ahead.
func wideRows(fast func(out *uint32, x *uint64, n int, first uint32)) func([]uint32, []uint64, uint32) []uint32 {
	const ahead = 16
	return func(dst []uint32, x []uint64, first uint32) []uint32 {
		n := Count(x)
		if n == 0 {
			return dst
		}
		dst = slices.Grow(dst, n+ahead)
		n += len(dst)
		fast(&dst[:n][len(dst)], &x[0], len(x), first)
		return dst[:n]
	}
}

func wideWords(fast func(*uint64, *uint64, int), slow func(dst, x []uint64)) func(dst, x []uint64) {
	return func(dst, x []uint64) {
		n := len(dst) &^ 7
		if n > 0 {
			fast(&dst[0], &x[0], n/8)
		}
		slow(dst[n:], x[n:])
	}
}

func wideCount(fast func(*uint64, int) int) func([]uint64) int {
	return func(x []uint64) int {
		n, total := len(x)&^7, 0
		if n > 0 {
			total = fast(&x[0], n/8)
		}
		return total + countGo(x[n:])
	}
}

func widePair(fast func(x, y *uint64, n int) int, slow func(x, y []uint64) int) func(x, y []uint64) int {
	return func(x, y []uint64) int {
		n, total := len(x)&^7, 0
		if n > 0 {
			total = fast(&x[0], &y[0], n/8)
		}
		return total + slow(x[n:], y[n:])
	}
}
