package aggregate

import (
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// TestCodesOfBits holds the codes against the bits, one by one.
func TestCodesOfBits(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	for _, n := range []int{0, 1, 63, 64, 65, 1023, 1025} {
		for conditions := 1; conditions <= 8; conditions++ {
			var masks [][]uint64
			for range conditions {
				words := make([]uint64, (n+63)/64)
				for w := range words {
					words[w] = rng.Uint64()
				}
				masks = append(masks, words)
			}
			codes := make([]uint8, n)
			CodesOfBits(codes, masks)
			for i, got := range codes {
				want := uint8(0)
				for k, words := range masks {
					want |= uint8(words[i>>6]>>(i&63)&1) << k
				}
				if got != want {
					t.Fatalf("%d rows, %d conditions: row %d has %08b, want %08b", n, conditions, i, got, want)
				}
			}
		}
	}
}

func BenchmarkCodesOfBits(b *testing.B) {
	masks := make([][]uint64, 8)
	for k := range masks {
		masks[k] = make([]uint64, 1024)
		for w := range masks[k] {
			masks[k][w] = uint64(w*k) * 0x9e3779b97f4a7c15
		}
	}
	codes := make([]uint8, 65536)
	b.SetBytes(65536)
	for b.Loop() {
		CodesOfBits(codes, masks)
	}
}
