package parquetout

import "encoding/binary"

// Levels and codes are stored in Parquet's hybrid of runs and bit packing. Numbers are packed in groups of eight, so only the last
// group of a page may be padded.

const (
	packedGroup = 8
	// leastRunBits is what numbers must take packed for a run to be shorter, with the header of the packed numbers after it.
	leastRunBits = 32
	// mostPacked is how many numbers share a header. Some readers unpack them all at once.
	mostPacked = 1024 * packedGroup
)

// appendRuns appends numbers of so many bits.
func appendRuns[T uint8 | uint32](dst []byte, numbers []T, width int) []byte {
	leastRun := max(packedGroup, leastRunBits/width)
	for len(numbers) > 0 {
		from, to := nextRun(numbers, leastRun)
		if from > 0 {
			groups := (from + packedGroup - 1) / packedGroup
			dst = appendPacked(binary.AppendUvarint(dst, uint64(groups)<<1|1), numbers[:from], width)
		}
		if to > from {
			dst = binary.AppendUvarint(dst, uint64(to-from)<<1)
			dst = le.AppendUint32(dst, uint32(numbers[from]))[:len(dst)+(width+7)/8]
		}
		numbers = numbers[to:]
	}
	return dst
}

// nextRun returns the first run of at least so many equal numbers that begins a group. It is empty if packing ends before one.
func nextRun[T uint8 | uint32](numbers []T, least int) (from, to int) {
	for ; from+least <= len(numbers) && from < mostPacked; from += packedGroup {
		first := numbers[from]
		if (numbers[from+1]^first)|(numbers[from+least/2]^first)|(numbers[from+least-1]^first) != 0 {
			continue
		}
		to = from + 2
		for to < len(numbers) && numbers[to] == first {
			to++
		}
		if to-from >= least {
			return from, to
		}
	}
	from = min(len(numbers), mostPacked)
	return from, from
}

// appendPacked appends whole groups of numbers of so many bits, the lowest bit first.
func appendPacked[T uint8 | uint32](dst []byte, numbers []T, width int) []byte {
	at, size := len(dst), (len(numbers)+packedGroup-1)/packedGroup*width
	end := at + size
	dst = extend(dst, size+4)
	var pending uint64
	filled := 0
	for _, n := range numbers {
		pending |= uint64(n) << (filled & 63)
		filled += width
		if filled >= 32 {
			le.PutUint32(dst[at:], uint32(pending))
			at += 4
			pending >>= 32
			filled -= 32
		}
	}
	clear(dst[at:])
	le.PutUint32(dst[at:], uint32(pending))
	return dst[:end]
}
