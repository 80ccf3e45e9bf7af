package rows

import (
	"slices"
	"testing"
)

func TestBetweenKeepsRanks(t *testing.T) {
	rows := []uint64{0, 1<<63 | 0b1011, 0, 0xf0f0, ^uint64(0), 1, 0}
	first := cursorOf(rows, 0)
	numbers := first.take(nil, 64*len(rows))
	for from := range len(numbers) + 1 {
		for to := from; to <= len(numbers); to++ {
			want := make([]uint64, len(rows))
			for _, row := range numbers[from:to] {
				want[row>>6] |= 1 << (row & 63)
			}
			got := slices.Repeat([]uint64{0xdead}, len(rows))
			between(got, rows, from, to)
			if !slices.Equal(got, want) {
				t.Fatalf("ranks %d to %d: %x, want %x", from, to, got, want)
			}
		}
	}
}
