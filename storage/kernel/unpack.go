package kernel

import "unsafe"

// Field says where the bits of packed values lie: their low ones in one word, and the rest in another.
// The assembly depends on the order of its fields.
type Field struct {
	Down, LowMask uint64
	Up, HighMask  uint64
	Add           uint64
}

// Of returns the field of two words. Both shifts must be below 64.
func (f *Field) Of(low, high uint64) uint64 {
	return (low&f.LowMask>>(f.Down&63) | high&f.HighMask<<(f.Up&63)) + f.Add
}

// ExtractField sets dst[i] = f.Of(low[i], high[i]) for all of dst, which must overlap neither.
func ExtractField(dst, low, high []uint64, f *Field) {
	extractField(dst, low[:len(dst)], high[:len(dst)], f)
}

func extractFieldGo(dst, low, high []uint64, f *Field) {
	field := *f
	for i := range dst {
		dst[i] = field.Of(low[i], high[i])
	}
}

// RunSlack is the number of words that RepeatRuns may read after the last value.
const RunSlack = 4

// RepeatRuns decodes runs of values of 1, 2, 4 or 8 bytes. It writes 64 values for each word of ends, and moves to the next
// of values after each bit that is set.
func RepeatRuns(dst, values, ends []uint64, width int) {
	if len(ends) > 0 {
		repeatRuns(dst[:8*width*len(ends)], values[:Count(ends)*width/8+1+RunSlack], ends, width)
	}
}

func repeatRunsGo(dst, values, ends []uint64, width int) {
	switch width {
	case 1:
		repeatLanes(Lanes[uint8](dst), Lanes[uint8](values), ends)
	case 2:
		repeatLanes(Lanes[uint16](dst), Lanes[uint16](values), ends)
	case 4:
		repeatLanes(Lanes[uint32](dst), Lanes[uint32](values), ends)
	default:
		repeatLanes(dst, values, ends)
	}
}

func repeatLanes[T any](dst, values []T, ends []uint64) {
	run := uint64(0)
	for k, word := range ends {
		out := (*[64]T)(dst[k<<6:])
		for i := range out {
			out[i] = values[run]
			run += word & 1
			word >>= 1
		}
	}
}

// Lanes returns the memory of words as values of another type, without copying.
func Lanes[T uint8 | uint16 | uint32 | uint64 | int64](words []uint64) []T {
	return unsafe.Slice((*T)(unsafe.Pointer(unsafe.SliceData(words))), 8*len(words)/int(unsafe.Sizeof(T(0))))
}
