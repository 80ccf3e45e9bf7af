//go:build amd64 && !noasm

package kernel

var avx2Selective = selective{
	compact: wideCompact, blend: wideBlend, setRowsSel: wideSetRowsSel,
	sumSelected8: wideSumSelected(sumSelected8AVX2), sumSelected16: wideSumSelected(sumSelected16AVX2),
	sumSelected32: wideSumSelected(sumSelected32AVX2), sumSelected64: wideSumSelected(sumSelected64AVX2),
}

// denseWords returns how many words of a selection the assembly is to take. That reads all values, so it takes none if fewer than
// two of each word are selected.
func denseWords(values int, sel []uint64) int {
	if words := values / 64; countGo(sel) >= 2*words {
		return words
	}
	return 0
}

// compactions has for each byte of a selection the shuffle that moves its values of 16 bits to the front.
var compactions = func() (shuffles [256][16]uint8) {
	for bits := range shuffles {
		shuffle := shuffles[bits][:0]
		for value := range uint8(8) {
			if bits>>value&1 != 0 {
				shuffle = append(shuffle, 2*value, 2*value+1)
			}
		}
	}
	return shuffles
}()

func wideCompact(dst, x []uint16, sel []uint64) int {
	n, words := 0, denseWords(len(x), sel)
	if words > 0 {
		n = compactAVX2(&dst[0], &x[0], &sel[0], words, &compactions)
	}
	return n + compactGo(dst[n:], x[64*words:], sel[words:])
}

func wideSetRowsSel(out *[RowWords]uint64, rows []uint16, sel []uint64) {
	const stride = 8 // words
	if len(rows) < 64 {
		setRowsSelGo(out, rows, sel)
		return
	}
	var some [64 * stride]uint16
	for len(rows) > 0 {
		n := min(len(rows), len(some))
		wideSetRows(out, some[:wideCompact(some[:], rows[:n], sel[:Words(n)])])
		rows, sel = rows[n:], sel[Words(n):]
	}
}

func wideBlend(dst, x []int64, sel []uint64) {
	words := denseWords(len(x), sel)
	if words > 0 {
		blendAVX2(&dst[0], &x[0], &sel[0], words)
	}
	blendGo(dst[64*words:], x[64*words:], sel[words:])
}

func wideSumSelected[T uint8 | uint16 | uint32 | int64](fast func(x *T, sel *uint64, n int) int64) func([]T, []uint64) int64 {
	return func(x []T, sel []uint64) int64 {
		sum, words := int64(0), denseWords(len(x), sel)
		if words > 0 {
			sum = fast(&x[0], &sel[0], words)
		}
		return sum + sumSelectedGo(x[64*words:], sel[words:])
	}
}
