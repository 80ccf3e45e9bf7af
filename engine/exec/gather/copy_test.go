package gather

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/storage/testseed"
)

const nullText = "null"

// randomTexts returns texts of at most a length, and an array of them whose memory ends with the last.
func randomTexts(rng *rand.Rand, longest int) ([]string, *Array) {
	b := array.NewStringBuilder(memory.DefaultAllocator)
	texts := make([]string, 1+rng.IntN(300))
	for i := range texts {
		if texts[i] = nullText; rng.IntN(20) == 0 {
			b.AppendNull()
			continue
		}
		text := make([]byte, rng.IntN(longest+1))
		for k := range text {
			text[k] = byte('A' + rng.IntN(26))
		}
		texts[i] = string(text)
		b.Append(texts[i])
	}
	a := new(Array)
	a.set(b.NewArray())
	a.Text = slices.Clip(a.Text)
	return texts, a
}

// Records are made in memory that earlier ones have given back, while some others are still held.
func TestCopiedTexts(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	fields := arrow.NewSchema([]arrow.Field{{Type: arrow.BinaryTypes.String, Nullable: true}}, nil)
	type copied struct {
		rec  arrow.Record
		want []string
	}
	var held []copied
	for round := range 100 {
		texts, from := make([][]string, 3), make([]*Array, 3)
		for i := range from {
			texts[i], from[i] = randomTexts(rng, []int{0, 15, 16, 17, 31, 32, 33, 64, 65, 300}[round%10])
		}
		places, want := make([]Place, 5000), make([]string, 5000)
		for i := range places {
			record := rng.IntN(len(from))
			row := rng.IntN(len(texts[record]))
			places[i], want[i] = Place{uint32(record), uint32(row)}, texts[record][row]
		}
		b := New(fields, len(places), []int{3000, 1 << 20}[rng.IntN(2)])
		b.Recycle()
		b.Expect(len(places))
		for len(places) > 0 {
			taken := b.Copy(0, from, places[:min(len(places), b.StrideRows())])
			if limit := b.maxBytes + 300; len(b.cols[0].text) > limit {
				t.Fatalf("a batch of %d bytes has taken %d", b.maxBytes, len(b.cols[0].text))
			}
			kept := b.End(taken)
			if places = places[kept:]; kept < taken || len(places) == 0 {
				n := b.Rows()
				held, want = append(held, copied{b.Take(), want[:n]}), want[n:]
			}
		}
		for ; len(held) > 3; held = held[1:] {
			column := held[0].rec.Column(0).(*array.String)
			for i, want := range held[0].want {
				if column.IsNull(i) != (want == nullText) || want != nullText && column.Value(i) != want {
					t.Fatalf("row %d is %q, want %q", i, column.Value(i), want)
				}
			}
			held[0].rec.Release()
		}
	}
}
