package column

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/internal/textpack"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
	"github.com/musterdb/muster/storage/testtext"
)

// TestFingerprints compares with the fingerprints of the decoded texts, in every layout and after some texts were forgotten.
func TestFingerprints(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	for _, shape := range slices.Concat(testtext.Shapes, testtext.Binary) {
		d := NewPackedDict(slab.NewArena(slab.New()))
		for i := range PlainCodes + 2*segmentTexts + 100 {
			d.Add([]byte(shape.Text(i)))
		}
		codes := make([]uint32, d.Len())
		for code := range codes {
			codes[code] = uint32(code)
		}
		codes = slices.DeleteFunc(codes, func(uint32) bool { return rng.IntN(4) == 0 })
		if rng.IntN(2) == 0 {
			used := CodeBits(d.Len())
			for _, code := range codes {
				mark(used, code)
			}
			if fresh := d.Without(used, SweepAll); fresh != nil {
				d.FreeExcept(fresh)
				d = fresh
			}
		}
		var reader TextReader
		different := map[uint64]bool{}
		for some := range slices.Chunk(codes, FetchCodes) {
			got := make([]uint64, len(some))
			reader.Fingerprints(got, d, some)
			for i, code := range some {
				if want := textpack.Fingerprint([]byte(d.Text(code))); got[i] != want {
					t.Fatalf("%s: %.80q has the fingerprint %x, want %x", shape.Name, d.Text(code), got[i], want)
				}
				different[got[i]>>24] = true
			}
		}
		if len(different) < len(codes)-2 {
			t.Errorf("%s: %d texts have %d fingerprints", shape.Name, len(codes), len(different))
		}
		d.Free()
	}
}
