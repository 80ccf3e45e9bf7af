package textpack

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
	"github.com/musterdb/muster/storage/testtext"
)

var allShapes = slices.Concat(testtext.Shapes, testtext.Binary)

// aligned returns memory that is not zero, as Pack must not rely on that.
func aligned(size int) []byte { return bytes.Repeat([]byte{0xAA}, max(size, 64))[:size] }

// some returns the texts of a segment in which about one place in every holds one.
func some(rng *rand.Rand, shape testtext.Shape, every int) (texts [][]byte, present *Presence) {
	present = new(Presence)
	first := rng.IntN(1 << 20)
	for place := range Texts {
		if rng.IntN(every) == 0 || place == Texts-1 {
			present[place>>6] |= 1 << (place & 63)
			texts = append(texts, []byte(shape.Text(first+place)))
		}
	}
	return texts, present
}

func TestTextsComeBack(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	for _, shape := range allShapes {
		for _, every := range []int{1, 2, 200, 10 * Texts} {
			texts, present := some(rng, shape, every)
			mem := Pack(texts, present, aligned)
			if again := Pack(texts, present, aligned); !bytes.Equal(mem, again) {
				t.Fatalf("%s: the same texts gave other bytes", shape.Name)
			}
			s, err := Open(mem)
			if err != nil {
				t.Fatalf("%s, one in %d: %v", shape.Name, every, err)
			}
			for place := range Texts {
				want := []byte("before")
				if present.Has(place) {
					want = append(want, texts[0]...)
					texts = texts[1:]
				}
				dst := append(make([]byte, 0, 6+rng.IntN(150)), "before"...)
				if got := s.AppendText(dst, place); !bytes.Equal(got, want) {
					t.Fatalf("%s, one in %d: place %d has %.200q, want %.200q", shape.Name, every, place, got, want)
				}
			}
		}
	}
}

func TestSizes(t *testing.T) {
	limits := map[string]float64{ // bytes for each text
		"uuid": 16.1, "upper uuid": 16.1, "prefixed hex": 12.1, "odd hex": 8.1, "base 64": 17.1, "octal": 3.1,
		"url": 22, "sentence": 11, "mixed": 20, "uuid with strangers": 50, "bytes of one length": 11.1, "bytes": 162,
	}
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	for _, shape := range allShapes {
		texts, present := some(rng, shape, 1)
		size := float64(len(Pack(texts, present, aligned))) / Texts
		t.Logf("%s: %.1f bytes become %.1f", shape.Name, float64(len(bytes.Join(texts, nil)))/Texts, size)
		if limit, ok := limits[shape.Name]; ok && size > limit {
			t.Errorf("%s: %.1f bytes a text, want at most %.1f", shape.Name, size, limit)
		}
	}
}

// TestDamage changes and cuts segments: each is refused, or can be read in all places.
func TestDamage(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	for _, shape := range allShapes {
		texts, present := some(rng, shape, []int{1, 8, 100}[rng.IntN(3)])
		good := Pack(texts, present, aligned)
		for range 100 {
			bad := aligned(len(good))
			copy(bad, good)
			if rng.IntN(10) == 0 {
				bad = bad[:rng.IntN(len(bad))]
			} else {
				bad[rng.IntN(min(len(bad), 8<<rng.IntN(14)))] = byte(rng.Uint32())
			}
			readAll(bad)
		}
	}
}

func readAll(mem []byte) {
	s, err := Open(mem[:len(mem):len(mem)])
	if err != nil {
		return
	}
	var buf []byte
	for place := range Texts {
		buf = s.AppendText(buf[:0], place)
		s.Compare(place, buf)
		s.ASCIILength(place)
	}
	codes := make([]uint32, Texts)
	for place := range codes {
		codes[place] = uint32(place)
	}
	s.AppendTexts(nil, nil, codes, 0, 1<<20)
	c := Comparer{Other: buf, Passes: func(_ int, hasPrefix bool) bool { return hasPrefix }}
	for some := range slices.Chunk(codes, 64) {
		c.Passing(s, some, 0)
	}
	c.AppendPassing(nil, s, 0, Texts)
}

func FuzzOpen(f *testing.F) {
	for _, shape := range allShapes {
		texts, present := some(rand.New(rand.NewPCG(1, 0)), shape, 100)
		f.Add(Pack(texts, present, aligned))
	}
	f.Fuzz(func(_ *testing.T, data []byte) {
		mem := aligned(len(data))
		copy(mem, data)
		readAll(mem)
	})
}

func BenchmarkSegment(b *testing.B) {
	for _, shape := range testtext.Shapes[:len(testtext.Shapes)-1] {
		texts, present := some(rand.New(rand.NewPCG(1, 0)), shape, 1)
		perText := func(b *testing.B) {
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/Texts, "ns/text")
		}
		b.Run("pack/"+shape.Name, func(b *testing.B) {
			for b.Loop() {
				Pack(texts, present, aligned)
			}
			perText(b)
		})
		b.Run("read/"+shape.Name, func(b *testing.B) {
			s, _ := Open(Pack(texts, present, aligned))
			buf := make([]byte, 0, 256)
			for b.Loop() {
				for place := range Texts {
					buf = s.AppendText(buf[:0], place)
				}
			}
			perText(b)
		})
	}
}
