package textpack

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// TestAppendTexts compares with reading one text after the other.
func TestAppendTexts(t *testing.T) {
	const first = 5000
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	for _, shape := range allShapes {
		for _, every := range []int{1, 2} {
			texts, present := some(rng, shape, every)
			s, err := Open(Pack(texts, present, aligned))
			if err != nil {
				t.Fatal(err)
			}
			for range 20 {
				codes, limit := make([]uint32, rng.IntN(200)), rng.IntN(20_000)
				for i := range codes {
					codes[i] = uint32(first - 10 + rng.IntN(Texts+20))
				}
				want, wantEnds := []byte(">"), []int32{1}
				for _, code := range codes {
					if code-first >= Texts || len(want) >= limit {
						break
					}
					want = s.AppendText(want, int(code-first))
					wantEnds = append(wantEnds, int32(len(want)))
				}
				got, ends := s.AppendTexts(append(make([]byte, 0, rng.IntN(9000)), '>'), []int32{1}, codes, first, limit)
				if !bytes.Equal(got, want) || !slices.Equal(ends, wantEnds) {
					t.Fatalf("%s, one in %d: %d texts %.200q, want %d: %.200q", shape.Name, every, len(ends), got, len(wantEnds), want)
				}
			}
		}
	}
}
