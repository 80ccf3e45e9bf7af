package textpack

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

func lowerASCII(text []byte) []byte {
	lower := slices.Clone(text)
	for i, b := range lower {
		if 'A' <= b && b <= 'Z' {
			lower[i] += 'a' - 'A'
		}
	}
	return lower
}

// TestSearch compares with searching the plain texts, for pieces of them and near misses of every length.
func TestSearch(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	decided := 0
	for _, shape := range allShapes {
		texts, present := some(rng, shape, 1+rng.IntN(3))
		s, err := Open(Pack(texts, present, aligned))
		if err != nil {
			t.Fatal(err)
		}
		for round := 0; round < 6 && s.CanSearch(); round++ {
			piece := texts[rng.IntN(len(texts))]
			piece = piece[rng.IntN(len(piece)/2+1):]
			literal := slices.Clone(piece[:min(len(piece), []int{1 + rng.IntN(8), 1 + rng.IntN(MaxLiteral), MaxLiteral}[round%3])])
			if len(literal) == 0 {
				continue
			}
			if rng.IntN(3) == 0 {
				literal[rng.IntN(len(literal))] ^= 0x20
			}
			fold := rng.IntN(2) == 0
			search, rest := s.Search(NewLiteral(string(literal), fold)), texts
			for place := range Texts {
				var text []byte
				if present.Has(place) {
					text, rest = rest[0], rest[1:]
				}
				want := bytes.Contains(text, literal) || fold && bytes.Contains(lowerASCII(text), lowerASCII(literal))
				mayFold := fold && slices.ContainsFunc(text, func(b byte) bool { return b >= 0x80 })
				found, unsure := search.Find(place)
				if found && !want || !found && !unsure && (want || mayFold) {
					t.Fatalf("%s: %q in %.200q, fold %v: found %v, unsure %v", shape.Name, literal, text, fold, found, unsure)
				}
				if found {
					decided++
				}
			}
		}
	}
	if decided == 0 {
		t.Error("no literal was found")
	}
}
