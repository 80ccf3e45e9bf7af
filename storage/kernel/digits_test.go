package kernel

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// TestSpeller compares with reading a record bit by bit, for every width of digits and all room around the buffers.
func TestSpeller(t *testing.T) {
	seed := testseed.Draw(t)
	eachVersion(t, func(t *testing.T) {
		rng := rand.New(rand.NewPCG(seed, 1))
		draw := func(n int) []byte {
			out := make([]byte, n)
			for i := range out {
				out[i] = byte(rng.Uint32())
			}
			return out
		}
		for range 2000 {
			digitBits, share := 1+rng.IntN(6), rng.Float64()*1.5
			skeleton, alphabet, record := draw(1+rng.IntN(1+rng.IntN(255))), draw(1<<digitBits), draw(256)
			want := append([]byte("before"), skeleton...)
			var positions []byte
			for at := range skeleton {
				if rng.Float64() > share && (at < len(skeleton)-1 || positions != nil) {
					continue
				}
				digit := 0
				for k := range digitBits {
					bit := len(positions)*digitBits + k
					digit |= int(record[bit/8]>>(bit%8)&1) << k
				}
				want[len("before")+at] = alphabet[digit]
				positions = append(positions, byte(at))
			}
			s := NewSpeller(skeleton, positions, alphabet, uint8(digitBits))
			if (s != nil) != active.spells {
				t.Fatalf("a speller: %v", s != nil)
			}
			if s == nil {
				return
			}
			checkSums(t, s, draw(300), 1+rng.IntN(5))
			spare, padding := rng.IntN(24), rng.IntN(24)
			memory := append([]byte("before"), make([]byte, len(skeleton)+64)...)
			got, ok := s.Append(memory[:len("before"):len(want)+spare], record[:(len(positions)*digitBits+7)/8+padding])
			if ok && !bytes.Equal(got, want) || !ok && min(spare, padding) >= stepBytes {
				t.Fatalf("%d bits at %v: %q, %v; want %q", digitBits, positions, got, ok, want)
			}
			if len(bytes.Trim(memory[len(want)+spare:], "\x00")) > 0 {
				t.Fatalf("%d bytes with %d to spare: wrote beyond the capacity", len(skeleton), spare)
			}
		}
	})
}

// checkSums compares the sums of n records that overlap with those of their texts.
func checkSums(t *testing.T, s *Speller, data []byte, n int) {
	t.Helper()
	var offsets, want []uint64
	for i := range n {
		text, _ := s.Append(make([]byte, 0, MaxSummed), data[3*i:])
		offsets, want = append(offsets, uint64(3*i)), append(want, Mix(TextSum(text)+7))
	}
	if !s.Sums(offsets, data, 7) || !slices.Equal(offsets, want) {
		t.Fatalf("%d bits in %d bytes: the sums are %x, want %x", s.digitBits, s.length, offsets, want)
	}
	if s.Sums([]uint64{0, uint64(len(data) - s.Reads() + 1)}, data, 0) {
		t.Fatal("read beyond the records")
	}
}
