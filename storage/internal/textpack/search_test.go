package textpack

import (
	"bytes"
	"fmt"
	"math/bits"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
	"github.com/musterdb/muster/storage/testtext"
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

// sieveAll returns the places that a sieve with a random anchor keeps.
func sieveAll(rng *rand.Rand, s *Segment, l *Literal) (kept Presence) {
	sifter := NewSifter(l)
	for i := range sifter.having {
		sifter.having[i] = rng.Uint32N(1000)
	}
	const first = 1000
	codes := make([]uint32, Texts)
	for place := range codes {
		codes[place] = first + uint32(place)
	}
	sieve := sifter.Sieve(s, rng.IntN(Texts))
	for word := range kept {
		kept[word] = sieve.Keep(codes[64*word:][:64], first)
	}
	return kept
}

// TestSieveRulesMostOut has a literal whose beginning is in all texts, and whose end is in few.
func TestSieveRulesMostOut(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	var present Presence
	var texts [][]byte
	var codes []uint32
	for place := range Texts {
		present[place>>6] |= 1 << (place & 63)
		page := strings.Repeat("page/", rng.IntN(9)) + strings.Repeat("7", rng.IntN(9)) + strings.Repeat("-", rng.IntN(9))
		texts = append(texts, fmt.Appendf(nil, "/%s%d?campaign=autumn_%c%c", page, rng.IntN(1e6), 'A'+rng.IntN(26), 'A'+rng.IntN(26)))
		codes = append(codes, uint32(place))
	}
	s, err := Open(Pack(texts, &present, aligned))
	if err != nil {
		t.Fatal(err)
	}
	sieve, kept := NewSifter(NewLiteral("campaign=autumn_QX", false)).Sieve(s, 0), 0
	for some := range slices.Chunk(codes, 64) {
		kept += bits.OnesCount64(sieve.Keep(some, 0))
	}
	if kept > Texts/4 {
		t.Errorf("the sieve keeps %d of %d texts", kept, Texts)
	}
}

// withEscapes returns a segment, and the place of a text that ends with some bytes which have no symbol.
func withEscapes(t *testing.T, rng *rand.Rand, ending string) (*Segment, uint32) {
	for range 100 { // bytes get symbols if their text is among those that the table is trained on
		texts, present := some(rng, testtext.Named("url"), 1)
		place := rng.IntN(Texts)
		texts[place] = append(texts[place], ending...)
		s, err := Open(Pack(texts, present, aligned))
		if err != nil {
			t.Fatal(err)
		}
		if _, entry, _ := s.entry(place); bytes.Count(entry, []byte{escape}) > 2 {
			return s, uint32(place)
		}
	}
	t.Fatal("no text has escapes")
	return nil, 0
}

// TestSieveKeepsEscapes searches for bytes that are too rare for a symbol, with each anchor.
func TestSieveKeepsEscapes(t *testing.T) {
	s, place := withEscapes(t, rand.New(rand.NewPCG(testseed.Draw(t), 0)), "/a^~b\u212A")
	for _, l := range []*Literal{NewLiteral("a^~b", false), NewLiteral("^~", false), NewLiteral("~BK", true)} {
		for anchor := range len(l.text) {
			sifter := NewSifter(l)
			for other := range sifter.having {
				sifter.having[other] = 1000
			}
			sifter.having[anchor] = 0
			if sieve := sifter.Sieve(s, 0); sieve.Keep([]uint32{place}, 0) == 0 {
				t.Errorf("%s: anchor %d rules the text out", l.text, anchor)
			}
		}
	}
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
			l := NewLiteral(string(literal), fold)
			search, kept, rest := s.Search(l), sieveAll(rng, s, l), texts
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
				if !kept.Has(place) && (want || mayFold) {
					t.Fatalf("%s: %q in %.200q, fold %v: the sieve rules it out", shape.Name, literal, text, fold)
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
