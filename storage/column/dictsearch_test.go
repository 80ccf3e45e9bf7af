package column

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// TestDictSearch compares with searching each text, in the head, in packed segments of any layout, with forgotten texts, and in the
// segment that still fills.
func TestDictSearch(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	d, m := NewPackedDict(slab.NewArena(slab.New())), &dictModel{codes: map[string]uint32{}}
	for _, text := range []string{"a", "", strings.Repeat("page ", 15_000) + "end", "\u212Aids"} {
		d.Add([]byte(text))
		m.add(text)
	}
	for step := range 6 {
		addSome(t, rng, d, m, []int{500, 5000}[min(step, 1)])
		if step == 3 {
			d = sweepSome(t, rng, d, m)
		}
		checkSearch(t, rng, d, " end", false)
		for range 6 {
			text := d.Text(rng.Uint32N(uint32(d.Len())))
			text = text[rng.IntN(len(text)+1):]
			if literal := text[:min(len(text), 1+rng.IntN(1+rng.IntN(60)))]; literal != "" {
				checkSearch(t, rng, d, literal, rng.IntN(2) == 0)
			}
		}
	}
	d.Free()
}

func checkSearch(t *testing.T, rng *rand.Rand, d *Dict, literal string, fold bool) {
	t.Helper()
	lower := func(s string) string {
		letters := []byte(s)
		for i, b := range letters {
			if fold && 'A' <= b && b <= 'Z' {
				letters[i] |= 0x20
			}
		}
		return string(letters)
	}
	var codes []uint32
	for code, every := 0, []int{1, 3, 200}[rng.IntN(3)]; code < d.Len(); code += 1 + rng.IntN(every) {
		codes = append(codes, uint32(code))
	}
	search := d.Search(literal, fold)
	for some := range slices.Chunk(codes, 1+rng.IntN(64)) {
		found, unsure := search.Find(some)
		for i, code := range some {
			text := d.Text(code)
			contains := strings.Contains(lower(text), lower(literal))
			mayFold := fold && slices.ContainsFunc([]byte(text), func(b byte) bool { return b >= 0x80 })
			if isFound := found>>i&1 != 0; isFound && !contains || !isFound && unsure>>i&1 == 0 && (contains || mayFold) {
				t.Fatalf("%q in %.200q, fold %v: found %v", literal, text, fold, isFound)
			}
		}
	}
}
