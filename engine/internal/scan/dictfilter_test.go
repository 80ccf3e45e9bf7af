package scan

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"unsafe"

	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// urlDict returns a dictionary of n texts. A few are empty, longer than the buffer that texts are joined in, or not ASCII.
func urlDict(t *testing.T, rng *rand.Rand, n int, newDict func(*slab.Arena) *column.Dict) *column.Dict {
	d := newDict(slab.NewArena(slab.New()))
	t.Cleanup(d.Free)
	words := []string{"shoes", "Shoes", "sho", "es", "\u212Aim", "kim", "bags", "a@b"}
	d.Add(nil)
	for d.Len() < n {
		url := fmt.Sprint(words[rng.IntN(len(words))], "/", d.Len(), "/", words[rng.IntN(len(words))])
		if rng.IntN(1000) == 0 {
			url = strings.Repeat("x", joinedBytes) + url
		}
		d.Add([]byte(url))
	}
	return d
}

func randomTest(t *testing.T, rng *rand.Rand) *text.Test {
	patterns := []struct {
		op      plan.MatchOp
		pattern string
	}{
		{plan.Like, "%sho_s%"}, {plan.Like, "%_/b%"},
		{plan.Contains, "shoes"}, {plan.Contains, "7/b"}, {plan.ILike, "%KIM%"}, {plan.ILike, "shoes/1%"}, {plan.StartsWith, "es"},
		{plan.EndsWith, "sho"}, {plan.Matches, `(bags|kim)/\d*3/`}, {plan.Matches, `^.{0,9}$`}, {plan.Contains, "@"},
	}
	i := rng.IntN(len(patterns) + 2)
	switch i - len(patterns) {
	case 0:
		return text.Chain{}.Compared(plan.Lt, "kim/5")
	case 1:
		return text.Chain{}.LengthWithin(9, 11)
	}
	m, err := text.NewMatcher(patterns[i].op, patterns[i].pattern)
	if err != nil {
		t.Fatal(err)
	}
	return text.Chain{}.Matches(m)
}

// randomCodes returns a chunk of codes below a limit, in the narrowest width, and some of its rows.
func randomCodes(rng *rand.Rand, d *column.Dict, limit int) (c *column.Chunk, alive []uint64) {
	n := 1 + rng.IntN(700)
	u8, u16, u32 := make([]uint8, n), make([]uint16, n), make([]uint32, n)
	alive, valid := make([]uint64, kernel.Words(n)), make([]uint64, kernel.Words(n))
	code := rng.IntN(limit)
	for i := range n {
		if rng.IntN(3) == 0 {
			code = rng.IntN(limit)
		}
		u8[i], u16[i], u32[i] = uint8(code), uint16(code), uint32(code)
		alive[i>>6] |= kernel.Bit(rng.IntN(4) > 0) << (i & 63)
		valid[i>>6] |= kernel.Bit(rng.IntN(9) > 0) << (i & 63)
	}
	a := column.Alias{Type: schema.Type{Kind: schema.KindText}, Dict: d, Len: n, Hi: int64(limit - 1), Valid: valid}
	switch {
	case limit <= 1<<8:
		a.Width, a.Values = 1, unsafe.Pointer(&u8[0])
	case limit <= 1<<16:
		a.Width, a.Values = 2, unsafe.Pointer(&u16[0])
	default:
		a.Width, a.Values = 4, unsafe.Pointer(&u32[0])
	}
	c = new(column.Chunk)
	c.Alias(a)
	return c, alive
}

// checkChunk compares a filter's answer for a random chunk with testing the text of each row.
func checkChunk(t *testing.T, rng *rand.Rand, w *Stack, f *DictFilter, limit int) {
	c, alive := randomCodes(rng, f.dict, limit)
	if rng.IntN(8) == 0 {
		if err := f.TestAhead(t.Context(), w, func(yield func(*column.Chunk, []uint64) bool) { yield(c, alive) }); err != nil {
			t.Error(err)
		}
	}
	out := make([]uint64, len(alive))
	verdict, err := f.Test(t.Context(), w, out, c, alive)
	if err != nil {
		t.Error(err)
	}
	Settle(out, c.Len(), c, verdict, false)
	for row := range RowsOf(alive) {
		want := !c.Null(row) && f.test.Passes(w.Texts(), c.Text(row))
		if got := out[row>>6]>>(row&63)&1 != 0; got != want {
			t.Errorf("%.60q passes: %v, want %v", c.Text(row), got, want)
			return
		}
	}
}

// TestDictFilter asks filters from two goroutines: without results, with them, ahead of the rows, and once they are complete.
func TestDictFilter(t *testing.T) {
	seed := testseed.Draw(t)
	rng := rand.New(rand.NewPCG(seed, 0))
	for _, size := range []int{200, 1500, 70_000} {
		d := urlDict(t, rng, size, []func(*slab.Arena) *column.Dict{column.NewDict, column.NewPackedDict}[rng.IntN(2)])
		for round := range 12 {
			f, err := NewDictFilter(t.Context(), new(Stack), d, randomTest(t, rng), Sharing{})
			if err != nil {
				t.Fatal(err)
			}
			var workers sync.WaitGroup
			for worker := range 2 {
				workers.Go(func() {
					rng, w := rand.New(rand.NewPCG(seed, uint64(2*round+worker))), new(Stack)
					for range 40 {
						checkChunk(t, rng, w, f, min(size, []int{200, 1500, size}[rng.IntN(3)]))
					}
				})
			}
			workers.Wait()
			if complete := f.Set() != nil; complete != (size <= 1500) {
				t.Errorf("the filter of %d texts is complete: %v", size, complete)
			}
		}
	}
}

// TestDictFilterTestsWhatRowsShow counts the texts that are read.
func TestDictFilterTestsWhatRowsShow(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	d, w := urlDict(t, rng, 20_000, column.NewDict), new(Stack)
	const shown = 500
	read := 0
	test := text.Chain{}.Where(func([]byte) bool {
		read++
		return true
	})
	f, err := NewDictFilter(t.Context(), w, d, test, Sharing{})
	if err != nil {
		t.Fatal(err)
	}
	for range 100 {
		c, alive := randomCodes(rng, d, shown)
		if _, err := f.Test(t.Context(), w, make([]uint64, len(alive)), c, alive); err != nil {
			t.Fatal(err)
		}
	}
	if read > 2*shown {
		t.Errorf("%d texts were tested for rows that have %d different ones", read, shown)
	}
}

// TestSearchesTakeWholeStrides counts the texts that are tested once rows have shown many of one stride: all of it for a rare
// literal, and no others.
func TestSearchesTakeWholeStrides(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	d, w := urlDict(t, rng, 20_000, column.NewPackedDict), new(Stack)
	const strideCodes = 64 * strideWords
	for pattern, whole := range testseed.InOrder(map[string]bool{"77/bags": true, "/": false}) {
		m, err := text.NewMatcher(plan.Contains, pattern)
		if err != nil {
			t.Fatal(err)
		}
		f, err := NewDictFilter(t.Context(), w, d, text.Chain{}.Matches(m), Sharing{})
		if err != nil {
			t.Fatal(err)
		}
		for range 60 {
			checkChunk(t, rng, w, f, strideCodes/2)
		}
		// The first few rows come before results are kept.
		if tested, _ := f.Counts(); tested >= strideCodes != whole || tested > strideCodes+100 {
			t.Errorf("%s: %d texts were tested", pattern, tested)
		}
	}
}

func TestLacksAll(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	for range 500 {
		set, code := NewCodeSet(1000), rng.Uint32N(1000)
		set.Add(code)
		lo := rng.Uint32N(1200)
		hi := lo + rng.Uint32N(400)
		has, isNear := lo <= code && code <= hi, lo < code+64 && code < hi+64
		if lacks := set.LacksAll(lo, hi); lacks && has || !lacks && !isNear {
			t.Fatalf("a set of %d lacks all from %d to %d: %v", code, lo, hi, lacks)
		}
	}
}

// TestPackedTextsAreSearched compares the searches in packed texts with testing each text, for all codes.
func TestPackedTextsAreSearched(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	d, w := urlDict(t, rng, 10_000, column.NewPackedDict), new(Stack)
	long := strings.Repeat("x", 60)
	for _, tc := range []struct {
		op      plan.MatchOp
		pattern string
		decides bool
	}{
		{plan.Contains, "shoes", true}, {plan.Like, "%7/b%", true}, {plan.ILike, "%KIM%", true}, {plan.Contains, long + "kim", true},
		{plan.Contains, "a@b/1", false}, {plan.ILike, "%sho_s%", false}, {plan.ILike, "shoes%", false}, {plan.EndsWith, "sho", false},
		{plan.Matches, `bags/1|7/kim`, false}, {plan.StartsWith, "sho", false}, {plan.StartsWith, "kim/7", false},
	} {
		m, err := text.NewMatcher(tc.op, tc.pattern)
		if err != nil {
			t.Fatal(err)
		}
		test := text.Chain{}.Matches(m)
		f, err := NewDictFilter(t.Context(), w, d, test, Sharing{})
		if err != nil || len(literalSearches(d, test)) == 0 || test.Shortcuts().LiteralsDecide != tc.decides {
			t.Fatalf("%s: the shortcuts are %+v (%v)", tc.pattern, test.Shortcuts(), err)
		}
		checkChunk(t, rng, w, f, d.Len())
		set, err := f.Complete(t.Context(), w)
		if err != nil {
			t.Fatal(err)
		}
		for code := range uint32(d.Len()) {
			if want := test.Passes(w.Texts(), []byte(d.Text(code))); set.Has(code) != want {
				t.Fatalf("%s: %.60q passes: %v", tc.pattern, d.Text(code), !want)
			}
		}
	}
}
