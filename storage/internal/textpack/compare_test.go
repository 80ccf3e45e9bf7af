package textpack

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/kernel"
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
		texts, present := some(rng, shape, []int{1, 1, 200}[rng.IntN(3)])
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
		for _, other := range near(rng, texts[rng.IntN(len(texts))]) {
			checkPassing(t, rng, s, other)
		}
		if known < Texts && IsASCII(bytes.Join(texts, nil)) {
			t.Errorf("%s: only %d lengths are known", shape.Name, known)
		}
	}
}

// checkPassing holds a Comparer to Compare, for each result that a comparison can have.
func checkPassing(t *testing.T, rng *rand.Rand, s *Segment, other []byte) {
	t.Helper()
	const first = 70
	for _, passes := range []func(int, bool) bool{
		func(order int, _ bool) bool { return order < 0 },
		func(order int, _ bool) bool { return order == 0 },
		func(_ int, hasPrefix bool) bool { return hasPrefix },
	} {
		c, codes := &Comparer{Other: other, Passes: passes, segment: new(Segment)}, make([]uint32, 64)
		for i := range c.verdicts {
			c.verdicts[i] = fails // as an earlier segment may have left them
		}
		end, all := Texts-rng.IntN(2)*rng.IntN(Texts), []uint32{1}
		for place := range end {
			if passes(s.Compare(place, other)) {
				all = append(all, first+uint32(place))
			}
		}
		if got := c.AppendPassing([]uint32{1}, s, first, end); !slices.Equal(got, all) {
			t.Fatalf("with %.200q, %d texts pass, want %d", other, len(got)-1, len(all)-1)
		}
		c.segment = new(Segment)
		for range 20 {
			var want uint64
			codes = codes[:rng.IntN(65)]
			for i := range codes {
				codes[i] = uint32(first + rng.IntN(Texts))
				want |= kernel.Bit(passes(s.Compare(int(codes[i]-first), other))) << i
			}
			if got := c.Passing(s, codes, first); got != want {
				t.Fatalf("with %.200q, the texts %b pass, want %b", other, got, want)
			}
		}
	}
}
