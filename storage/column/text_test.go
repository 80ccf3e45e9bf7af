package column

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

func textRand(t *testing.T) *rand.Rand {
	seed := testseed.Draw(t)
	return rand.New(rand.NewPCG(seed, 0))
}

// address draws mostly e-mail addresses, of more domains than have codes, and texts that just miss having an ending.
func address(r *rand.Rand) cell {
	head := strings.Repeat("ab", r.IntN(6)) + strconv.Itoa(r.IntN(1000))
	switch r.IntN(40) {
	case 0, 1:
		return cell{}
	case 2:
		return cell{ok: true, text: []string{"", "@", "@d1.org", "a@", "a@b@d1.org", head}[r.IntN(6)]}
	case 3:
		return cell{ok: true, text: head + "@" + strings.Repeat("d", maxEnding-2+r.IntN(3))}
	case 4:
		head += strings.Repeat("x", []int{20, 30, 60, 125, bigEntry - 5}[r.IntN(5)])
	}
	return cell{ok: true, text: head + "@d" + strconv.Itoa(r.IntN(1+r.IntN(600))) + ".org"}
}

// addresses returns a Plain chunk of which so many rows were written again.
func addresses(r *rand.Rand, rows, again int) *fixture {
	f := newFixture(schema.Type{Kind: schema.KindText})
	f.c.toPlain()
	for i := range rows {
		f.put(i, address(r))
	}
	for range again {
		f.put(r.IntN(rows), address(r))
	}
	return f
}

func TestEndings(t *testing.T) {
	r := textRand(t)
	for _, again := range []int{0, 500, 30000} {
		f := addresses(r, 9000, again)
		f.checkImage(t, 0)
		var image, whole section.Encoder
		f.c.appendRowImage(&image)
		plain := NewPlain(f.arena)
		for i, m := range f.model {
			store(plain, i, m)
		}
		if plain.appendRowImage(&whole); !bytes.Equal(image.B, whole.B) || plain.endings != nil {
			t.Fatal("the image is not that of whole texts")
		}
		back, clone := ReadChunk(section.NewDecoder(image.B), f.arena, f.typ, f.dict, len(f.model)), f.c.Clone()
		f.c.Free()
		for _, c := range []*Chunk{back, clone, plain} {
			if err := check(c, f.model); err != nil {
				t.Fatal(err)
			}
			checkAppendTexts(t, r, c, f.model)
			if codes, n := c.EndingCodes(); c != plain && n != 256 {
				t.Fatalf("%d endings", n)
			} else if c != plain {
				checkParts(t, c, codes, f.model)
			}
			c.Free()
		}
		if total, _ := f.arena.Used(); total != 0 {
			t.Errorf("%d bytes leak", total)
		}
	}
}

func checkParts(t *testing.T, c *Chunk, codes []uint8, model []cell) {
	t.Helper()
	for i, code := range codes {
		if code == 0 {
			continue
		}
		head, ending := string(c.Head(i)), string(c.Ending(code))
		if head == "" || head+ending != model[i].text || ending[0] != '@' || strings.Count(model[i].text, "@") != 1 {
			t.Fatalf("row %d: %q is stored as %q and %q", i, model[i].text, head, ending)
		}
	}
}

func checkAppendTexts(t *testing.T, r *rand.Rand, c *Chunk, model []cell) {
	t.Helper()
	for range 200 {
		rows := make([]uint32, 1+r.IntN(200))
		for i := range rows {
			rows[i] = uint32(r.IntN(len(model)))
		}
		most := 1 + r.IntN(6000)
		got, ends := c.AppendTexts(append(make([]byte, 0, r.IntN(6000)), '>'), make([]int32, 0, r.IntN(300)), rows, most)
		want := ">"
		for i, end := range ends {
			if want += model[rows[i]].text; int(end) != len(want) || len(want) > most && i+1 < len(ends) {
				t.Fatalf("text %d ends at %d, not %d; the limit is %d", i, end, len(want), most)
			}
		}
		if string(got) != want || len(ends) < len(rows) && len(got) <= most {
			t.Fatalf("%d of %d texts are %q, not %q", len(ends), len(rows), got, want)
		}
	}
}

func TestSearch(t *testing.T) {
	r := textRand(t)
	var s Searcher
	for _, again := range []int{0, 1, 300, 9000} {
		f := addresses(r, 9000, again)
		if again == 1 { // neighbours lie side by side, but not in their order
			f = newFixture(f.typ)
			f.c.toPlain()
			for i := range 9000 {
				f.put(i^1, address(r))
			}
		}
		left := 0
		for range 30 {
			texts := []string{"b" + strconv.Itoa(100+r.IntN(900)), strconv.Itoa(100+r.IntN(900)) + "x"}
			needles := []kernel.Needle{kernel.NewNeedle(texts[0], false), kernel.NewNeedle(texts[1], false)}
			asked := slices.Clone(f.c.Valid()[:kernel.Words(f.c.Len())])
			for word := range asked {
				if r.IntN(10) == 0 {
					asked[word] &= r.Uint64() & r.Uint64() & -r.Uint64N(2)
				}
			}
			kept := slices.Clone(asked)
			for word, words := 0, 1+r.IntN(2*SearchWords); word < len(kept); word += words {
				if words == 1 {
					kept[word] = s.Search(f.c, word, kept[word], needles)
				} else {
					s.Narrow(f.c, word, kept[word:min(word+words, len(kept))], needles)
				}
			}
			for word, rows := range asked {
				found := kept[word]
				if found&^rows != 0 {
					t.Fatalf("word %d: rows %x of %x", word, found, rows)
				}
				left += kernel.Count([]uint64{found})
				for i := range 64 {
					if (rows&^found)>>i&1 == 0 {
						continue
					}
					if head := string(f.c.Head(word<<6 + i)); strings.Contains(head, texts[0]) || strings.Contains(head, texts[1]) {
						t.Fatalf("row %d, %q, is not found by %q", word<<6+i, head, texts)
					}
				}
			}
		}
		if again <= 300 && left > 30*9000/5 {
			t.Errorf("with %d rows written again, searches leave %d of %d", again, left, 30*9000)
		}
	}
}

func TestATextThatIsWrittenAgainStays(t *testing.T) {
	f := addresses(textRand(t), 100, 0)
	for i, m := range f.model {
		f.put(i, m)
	}
	if f.c.heap.garbage != 0 {
		t.Errorf("%d bytes of garbage", f.c.heap.garbage)
	}
}

// BenchmarkPlainTexts reports the bytes of an e-mail address, and what it takes to write, overwrite and export one. Arrow's string
// array has 4 bytes and the text for each row, and moves the texts behind a row whose length changes: "overwrite as Arrow" does that.
func BenchmarkPlainTexts(b *testing.B) {
	texts := make([][]byte, schema.ChunkRows)
	rows, offsets, all := make([]uint32, len(texts)), make([]int32, len(texts)+1), []byte(nil)
	f := newFixture(schema.Type{Kind: schema.KindText})
	for i := range texts {
		texts[i] = fmt.Appendf(nil, "%s.%d@mail%02d.example", "margareta"[:3+i*i%5], 1_000_000+i*137, i*7%40)
		all = append(all, texts[i]...)
		rows[i], offsets[i+1] = uint32(i), int32(len(all))
	}
	perRow := func(b *testing.B) {
		b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*len(texts)), "ns/row")
	}
	b.Run("write", func(b *testing.B) {
		for b.Loop() {
			f.c.Free()
			f.c.toPlain()
			f.c.AddTexts(len(texts), func(i int) []byte { return texts[i] }, nil)
		}
		perRow(b)
		b.ReportMetric(float64(f.c.Bytes())/float64(len(texts)), "B/row")
		b.ReportMetric(float64(len(all)+4*len(offsets))/float64(len(texts)), "Arrow-B/row")
	})
	b.Run("export", func(b *testing.B) {
		dst, ends := make([]byte, 0, 64<<10), make([]int32, 0, 1024)
		for b.Loop() {
			for from := 0; from < len(rows); from += 1024 {
				f.c.AppendTexts(dst, ends, rows[from:from+1024], 1<<30)
			}
		}
		perRow(b)
	})
	b.Run("overwrite", func(b *testing.B) {
		for i := 0; b.Loop(); i++ {
			f.c.SetText(i*7919%len(texts), texts[i/3%len(texts)])
		}
	})
	b.Run("overwrite as Arrow", func(b *testing.B) {
		all = append(all, 0)
		for i := 0; b.Loop(); i++ {
			row, grows := i/2*7919%len(texts), int32(1-i&1*2) // each row grows by a byte, and shrinks again
			copy(all[offsets[row+1]+grows:], all[offsets[row+1]:offsets[len(texts)]])
			for k := row + 1; k < len(offsets); k++ {
				offsets[k] += grows
			}
		}
	})
}

func TestNulledTextsReleaseTheirMemory(t *testing.T) {
	const rows, keptEvery = 10_000, 10
	textOf := func(i int) string { return fmt.Sprintf("%060d", i) }
	c := NewPlain(slab.NewArena(slab.New()))
	defer c.Free()
	for i := range rows {
		c.AppendText([]byte(textOf(i)))
	}
	full := c.Bytes()
	for i := range rows {
		if i%keptEvery != 0 {
			c.SetNull(i)
		}
	}
	if left := c.Bytes(); left > full/2 {
		t.Errorf("a tenth of the texts takes %d of %d bytes", left, full)
	}
	for i := 0; i < rows; i += keptEvery {
		if got := string(c.Text(i)); got != textOf(i) {
			t.Fatalf("row %d has %q", i, got)
		}
	}
}

func TestBulkImageOfAddresses(t *testing.T) {
	f := addresses(textRand(t), 20, 0)
	f.put(3, cell{ok: true, text: "me@own-domain.org"})
	f.put(3, cell{})
	var image section.Encoder
	f.c.AppendImage(&image)
	if bytes.Contains(image.B, []byte("own-domain")) {
		t.Error("the image has the domain of a deleted address")
	}
	for at := range image.B {
		damaged := bytes.Clone(image.B)
		damaged[at] ^= 0x41
		c := ReadChunk(section.NewDecoder(damaged), f.arena, f.typ, f.dict, 20)
		if c == nil {
			continue
		}
		if codes, n := c.EndingCodes(); n > 0 && int(slices.Max(codes)) >= n {
			t.Fatalf("damage at %d: an ending beyond the table is taken", at)
		}
		c.Free()
	}
}
