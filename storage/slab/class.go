package slab

import "math/bits"

// Sizes. Sixteen classes to a doubling keep the waste of rounding up below a sixteenth.
const (
	pageSize   = 64 << 10
	regionSize = 4 << 20
	maxSmall   = 256 << 10
	maxRun     = 2 << 20 // larger allocations have a mapping of their own
	stepBits   = 4       // a doubling has 2^stepBits classes
	numClasses = 144     // classOf(maxSmall) + 1
)

// classOf returns the class of an object of n bytes, 0 < n <= maxSmall: 64, 128, … 2048, 2176, 2304, …
func classOf(n int) int {
	last := (n - 1) / Align // the object's last unit of Align bytes
	shift := max(bits.Len(uint(last))-stepBits-1, 0)
	return shift<<stepBits + last>>shift
}

// classSize returns the bytes of an object of a class.
func classSize(c int) int {
	shift := max(c>>stepBits-1, 0)
	return (c - shift<<stepBits + 1) << shift * Align
}

// spanPages returns how many pages a span of a class takes: the fewest of which at most a sixteenth holds no object.
func spanPages(c int) int {
	pages, size := 1, classSize(c)
	for pages*pageSize%size > pages*pageSize/16 {
		pages++
	}
	return pages
}

func roundSize(n int) int {
	switch {
	case n <= maxSmall:
		return classSize(classOf(n))
	default:
		return (n + pageSize - 1) / pageSize * pageSize
	}
}
