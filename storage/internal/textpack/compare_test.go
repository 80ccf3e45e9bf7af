package textpack

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// near returns texts that equal one up to some byte, and then end, differ or go on.
func near(rng *rand.Rand, text []byte) [][]byte {
	cut := slices.Clip(text[:rng.IntN(len(text)+1)])
	changed := slices.Clone(text)
	if len(cut) < len(text) {
		changed[len(cut)] += []byte{1, 255, 128}[rng.IntN(3)]
	}
	return [][]byte{nil, text, cut, changed, append(cut, 0), append(slices.Clip(text), 0), append(slices.Clip(text), 255)}
}

// TestWithoutDecoding holds Compare and ASCIILength to the decoded texts.
func TestWithoutDecoding(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	for _, shape := range allShapes {
		texts, present := some(rng, shape, []int{1, 2, 200}[rng.IntN(3)])
		s, err := Open(Pack(texts, present, aligned))
		if err != nil {
			t.Fatal(err)
		}
		known := 0
		for place := range Texts {
			text := s.AppendText(nil, place)
			for _, other := range append(near(rng, text), texts[rng.IntN(len(texts))]) {
				order, hasPrefix := s.Compare(place, other)
				if order != bytes.Compare(text, other) || hasPrefix != bytes.HasPrefix(text, other) {
					t.Fatalf("%s: %.200q with %.200q: order %d, prefix %v", shape.Name, text, other, order, hasPrefix)
				}
			}
			length, ok := s.ASCIILength(place)
			if !ok {
				continue
			}
			known++
			if length != len(text) || slices.ContainsFunc(text, func(b byte) bool { return b >= 0x80 }) {
				t.Fatalf("%s: %.200q is said to be %d bytes of ASCII", shape.Name, text, length)
			}
		}
		if known < Texts && IsASCII(bytes.Join(texts, nil)) {
			t.Errorf("%s: only %d lengths are known", shape.Name, known)
		}
	}
}
