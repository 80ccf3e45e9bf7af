package bitmap

import (
	"fmt"
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/RoaringBitmap/roaring/v2"
	"github.com/musterdb/muster/storage/testseed"
)

// densities are numbers of rows of a chunk around which forms change.
var densities = []int{0, 1, 2, 63, 64, 65, 655, 4095, 4096, 4097, 6554, 65_535, 65_536}

// TestModel packs sets of awkward densities, scattered and in runs, and compares what they answer with the words they came
// from.
func TestModel(t *testing.T) {
	seed := testseed.Draw(t)
	r := rand.New(rand.NewPCG(seed, 0))
	forms := map[Form]int{}
	for _, chunk := range []int{65_536, 4_100, 64, 1} {
		for _, n := range densities {
			for _, stretch := range []int{1, 50} {
				words := scattered(r, chunk, min(n, chunk), stretch)
				set := Pack(words)
				forms[set.Form]++
				check(t, set, words)
				enc := set.AppendBinary([]byte{1, 2, 3})[3:]
				back, err := Decode(enc, chunk)
				if err != nil {
					t.Fatalf("%d of %d rows: %v", n, chunk, err)
				}
				check(t, back, words)
				m := roaring.New()
				if _, err := m.FromBuffer(enc); err != nil || int(m.GetCardinality()) != set.Len {
					t.Fatalf("roaring reads %d rows, not %d: %v", m.GetCardinality(), set.Len, err)
				}
				if last := lastRow(words); last >= 0 {
					if _, err := Decode(enc, last); err == nil {
						t.Fatalf("row %d was read of a chunk of %d", last, last)
					}
				}
			}
		}
	}
	if len(forms) != 3 {
		t.Fatalf("only the forms %v were met", forms)
	}
}

// scattered returns words with about n bits, in stretches.
func scattered(r *rand.Rand, chunk, n, stretch int) []uint64 {
	words := make([]uint64, (chunk+63)/64)
	for left := n; left > 0; {
		for at, k := r.IntN(chunk), min(left, stretch); k > 0; k-- {
			if w, bit := at>>6, uint64(1)<<(at&63); words[w]&bit == 0 {
				words[w] |= bit
				left--
			}
			at = (at + 1) % chunk
		}
	}
	return words
}

func lastRow(words []uint64) int {
	for w := len(words) - 1; w >= 0; w-- {
		if words[w] != 0 {
			return w<<6 + bits.Len64(words[w]) - 1
		}
	}
	return -1
}

func check(t *testing.T, set Rows, words []uint64) {
	t.Helper()
	got := make([]uint64, len(words))
	for i := range got {
		got[i] = ^uint64(0)
	}
	if set.Put(got); !slices.Equal(got, words) {
		t.Fatalf("form %d of %d rows: other rows come back", set.Form, set.Len)
	}
	var rows []uint16
	for i := range 64 * len(words) {
		if words[i>>6]>>(i&63)&1 != 0 {
			rows = append(rows, uint16(i))
		}
	}
	if set.Len > 0 && !slices.Equal(set.AppendTo(nil), rows) {
		t.Fatalf("form %d of %d rows: other rows are listed", set.Form, set.Len)
	}
	before := 0
	for row := range 64 * len(words) {
		is := words[row>>6]>>(row&63)&1 != 0
		if row < 200 || row%97 == 0 || row > 64*len(words)-100 {
			if n, ok := set.Find(row); n != before || ok != is || set.Len > 0 && set.Has(row) != is {
				t.Fatalf("form %d: row %d is found %v after %d, not %v after %d", set.Form, row, ok, n, is, before)
			}
		}
		if is {
			before++
		}
	}
	if set.Len != before {
		t.Fatalf("form %d has %d rows, not %d", set.Form, set.Len, before)
	}
	if set.Len > 0 && Size(set.Form, set.Len, set.Data) != len(set.Data) {
		t.Fatalf("form %d of %d rows: %d bytes, not %d", set.Form, set.Len, Size(set.Form, set.Len, set.Data), len(set.Data))
	}
}

// FuzzDecode holds that what is accepted answers as sets do.
func FuzzDecode(f *testing.F) {
	r := rand.New(rand.NewPCG(1, 1))
	for _, n := range densities {
		f.Add(Pack(scattered(r, 65_536, n, 1)).AppendBinary(nil))
		f.Add(Pack(scattered(r, 65_536, n, 700)).AppendBinary(nil))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		set, err := Decode(b, 65_536)
		if err != nil {
			return
		}
		words := make([]uint64, Words)
		set.Put(words)
		n := 0
		for _, w := range words {
			n += bits.OnesCount64(w)
		}
		if n != set.Len {
			t.Fatalf("%d rows of %d", n, set.Len)
		}
	})
}

func BenchmarkPut(b *testing.B) {
	r := rand.New(rand.NewPCG(1, 1))
	dst := make([]uint64, Words)
	for _, n := range []int{65, 655, 4000, 6554} {
		set := Pack(scattered(r, 65_536, n, 1))
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			for b.Loop() {
				set.Put(dst)
			}
		})
	}
}

func BenchmarkPack(b *testing.B) {
	r := rand.New(rand.NewPCG(1, 1))
	for _, n := range []int{65, 655, 4000, 6554} {
		words := scattered(r, 65_536, n, 1)
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				Pack(words)
			}
		})
	}
}

// TestReleasedChoiceOfRuns guards an update of roaring. Snapshots hold its containers, and replicas of two releases compare them.
func TestReleasedChoiceOfRuns(t *testing.T) {
	for runs, want := range map[int]Form{2047: Runs, 2048: Runs, 2055: Runs, 2056: Bitmap} {
		words := make([]uint64, Words)
		for run := range runs {
			words[run/4] |= 0xff << (run % 4 * 16)
		}
		set, err := Decode(Pack(words).AppendBinary(nil), 64*Words)
		if err != nil || set.Form != want {
			t.Errorf("%d runs have the form %d, want %d: %v", runs, set.Form, want, err)
		}
	}
}
