package kernel

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

func TestExpand(t *testing.T) {
	seed := testseed.Draw(t)
	eachVersion(t, func(t *testing.T) {
		rng := rand.New(rand.NewPCG(seed, 1))
		for range 2000 {
			checkExpand(t, rng)
		}
	})
}

func randomExpansion(rng *rand.Rand) *Expansion {
	e := &Expansion{Prefix: make([]byte, 48)[:rng.IntN(40)], Symbols: new(Symbols), Codes: make([]byte, rng.IntN(400))}
	for i := range e.Prefix {
		e.Prefix[i] = uint8(rng.Uint32())
	}
	longest := rng.IntN(3) == 0
	for code := range Escape {
		e.Symbols.Values[code], e.Symbols.Sizes[code] = rng.Uint64(), uint8(max(rng.IntN(SymbolBytes+1), SymbolBytes*int(Bit(longest))))
	}
	for i := range e.Codes {
		e.Codes[i] = uint8(min(rng.IntN(290), Escape))
	}
	return e
}

// textOf expands one span a byte at a time.
func (e *Expansion) textOf(span Span) []byte {
	text, escaped := bytes.Clone(e.Prefix), false
	for _, code := range e.Codes[span.From:span.To] {
		if escaped {
			text, escaped = append(text, code), false
			continue
		}
		escaped = code == Escape
		for i := range e.Symbols.Sizes[code] {
			text = append(text, uint8(e.Symbols.Values[code]>>(8*i)))
		}
	}
	return text
}

func checkExpand(t *testing.T, rng *rand.Rand) {
	t.Helper()
	const guard = 64 // bytes behind the capacity, which must stay as they are
	e, spans := randomExpansion(rng), make([]Span, rng.IntN(70))
	capacity, limit := 3+rng.IntN(6000), rng.IntN(9000)
	want, wantEnds, isFull := []byte("abc"), []int32{}, false
	for i := range spans {
		from := rng.IntN(len(e.Codes) + 1)
		spans[i] = Span{uint32(from), uint32(min(from+rng.IntN(30), len(e.Codes)))}
		isFull = isFull || len(want) >= limit || len(want)+len(e.Prefix)+SymbolBytes*int(spans[i].To-spans[i].From+1) > capacity
		if !isFull {
			want = append(want, e.textOf(spans[i])...)
			wantEnds = append(wantEnds, int32(len(want)))
		}
	}
	memory, ends := make([]byte, capacity+guard), make([]int32, len(spans))
	got, n := e.Expand(append(memory[:0:capacity], "abc"...), ends, spans, limit)
	if n != len(wantEnds) || !bytes.Equal(got, want) || !bytes.Equal(memory[capacity:], make([]byte, guard)) {
		t.Fatalf("%d texts of %d bytes, want %d of %d; or they differ, or pass the capacity", n, len(got), len(wantEnds), len(want))
	}
	for i, end := range wantEnds {
		if ends[i] != end {
			t.Fatalf("text %d ends at %d, want %d", i, ends[i], end)
		}
	}
}
