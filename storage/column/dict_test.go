package column

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"unicode/utf8"

	"github.com/musterdb/muster/storage/section"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
	"github.com/musterdb/muster/storage/testtext"
)

// dictModel is what a dictionary must hold.
type dictModel struct {
	texts []string          // by code
	codes map[string]uint32 // of the texts that are not gone
}

func (m *dictModel) add(text string) uint32 {
	code, ok := m.codes[text]
	if !ok {
		code = uint32(len(m.texts))
		m.texts = append(m.texts, text)
		m.codes[text] = code
	}
	return code
}

func (m *dictModel) check(t *testing.T, d *Dict) {
	t.Helper()
	if d.Len() != len(m.texts) {
		t.Fatalf("%d codes, want %d", d.Len(), len(m.texts))
	}
	var r TextReader
	var buf TextBuffer
	for i, text := range m.texts {
		code := uint32(i)
		want, held := m.codes[text]
		if got, ok := d.Code([]byte(text)); ok != held || got != want {
			t.Fatalf("%.100q has code %d, %v; want %d, %v", text, got, ok, want, held)
		}
		if !held || want != code {
			text = ""
		}
		for _, got := range []string{d.Text(code), string(r.Text(d, code)), string(d.TextIn(&buf, code)), string(d.AppendText([]byte("x"), code))[1:]} {
			if got != text {
				t.Fatalf("code %d is %.100q, want %.100q", code, got, text)
			}
		}
		other := m.texts[i/2]
		other = other[:min(len(other), i%80)]
		order, hasPrefix := d.Compare(code, []byte(other))
		if order != strings.Compare(text, other) || hasPrefix != strings.HasPrefix(text, other) {
			t.Fatalf("%.100q with %q: order %d, prefix %v", text, other, order, hasPrefix)
		}
		if got := r.Characters(d, code); got != utf8.RuneCountInString(text) {
			t.Fatalf("%.100q has %d characters", text, got)
		}
	}
}

// partsOf returns the parts of a state with all codes in the hash table, as older images have them.
func partsOf(d *Dict, m DictMark) (parts [][]byte) {
	emit := func(part []byte) { parts = append(parts, slices.Clone(part)) }
	var e section.Encoder
	n := uint32(m.n)
	d.writeTexts(&e, m, 0, min(n, d.headLen), emit)
	d.writeSegments(&e, m, 0, d.segmentsOf(m), emit)
	if n > 0 && m.index != nil {
		m.index.writeParts(&e, n, emit)
	}
	return parts
}

// readParts returns nil if the parts are refused.
func readParts(arena *slab.Arena, parts [][]byte) *Dict {
	d := NewPackedDict(arena)
	r := NewDictReader(d)
	for _, part := range parts {
		in := section.NewDecoder(part)
		r.ReadPart(in)
		if in.End() != nil {
			d.Free()
			return nil
		}
	}
	if !r.Complete() {
		d.Free()
		return nil
	}
	return d
}

func addSome(t *testing.T, rng *rand.Rand, d *Dict, m *dictModel, n int) {
	t.Helper()
	shapes := slices.Concat(testtext.Shapes, testtext.Binary)
	shape := shapes[rng.IntN(len(shapes))]
	texts, codes := make([][]byte, n), make([]uint32, n)
	for i := range texts {
		texts[i] = []byte(shape.Text(rng.IntN(4 * (n + len(m.texts)))))
	}
	d.AddAll(texts, codes)
	for i, text := range texts {
		if want := m.add(string(text)); codes[i] != want {
			t.Fatalf("%s: %.100q got code %d, want %d", shape.Name, text, codes[i], want)
		}
	}
}

// TestPackedDict adds texts, sweeps and goes through images at random.
func TestPackedDict(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	arena := slab.NewArena(slab.New())
	d, m := NewPackedDict(arena), &dictModel{codes: map[string]uint32{}}
	var audit section.PartAudit
	for step := range 14 {
		mark := d.Mark()
		before := partsOf(d, mark)
		addSome(t, rng, d, m, []int{1, 700, 2500, 6000}[rng.IntN(4)])
		if !slices.EqualFunc(before, partsOf(d, mark), bytes.Equal) {
			t.Fatalf("step %d: the image of a state has changed with later texts", step)
		}
		d.Reclaim()
		if step%2 == 1 {
			d = sweepSome(t, rng, d, m)
		}
		checkRuns(t, &audit, d)
		if step%3 == 1 {
			parts := partsOf(d, d.Mark())
			size := d.Bytes()
			d.Free()
			d = readParts(arena, parts)
			if d == nil || !slices.EqualFunc(parts, partsOf(d, d.Mark()), bytes.Equal) || d.Bytes() != size {
				t.Fatalf("step %d: the dictionary is refused or differs after an image", step)
			}
		}
		used, _ := arena.Used()
		if headers := d.Bytes() - used; headers < 0 || headers > int64(d.segmentCount())*segmentHeader {
			t.Fatalf("step %d: it says %d bytes, and the arena holds %d", step, d.Bytes(), used)
		}
	}
	m.check(t, d)
	d.Free()
	if used, _ := arena.Used(); used != 0 {
		t.Errorf("%d bytes are left", used)
	}
}

// sweepSome takes a range of codes and some single ones out.
func sweepSome(t *testing.T, rng *rand.Rand, d *Dict, m *dictModel) *Dict {
	t.Helper()
	used := CodeBits(d.Len())
	from := rng.IntN(d.Len())
	to := from + 1 + rng.IntN(3*segmentTexts)
	for code := range d.Len() {
		if (code < from || code >= to) && rng.IntN(2000) > 0 {
			mark(used, uint32(code))
		}
	}
	sweep := Sweep(rng.IntN(2))
	fresh := d.Without(used, sweep)
	if fresh == nil {
		fresh = d
	} else {
		m.check(t, d) // as its pins see it
		d.FreeExcept(fresh)
	}
	for text, code := range m.codes {
		if _, kept := fresh.Code([]byte(text)); !marked(used, code) && (sweep == SweepAll || !kept) {
			delete(m.codes, text)
		}
	}
	return fresh
}

// TestErasedTextLeavesNoFragment: neither a symbol nor a prefix or a pattern tells of texts that are gone.
func TestErasedTextLeavesNoFragment(t *testing.T) {
	d := NewPackedDict(slab.NewArena(slab.New()))
	used := CodeBits(2 * segmentTexts)
	for i := range 2 * segmentTexts {
		text := testtext.Named("url").Text(i)
		if i%4 == 0 {
			text += "&to=QXQXQXQX"
		} else {
			mark(used, uint32(i))
		}
		d.Add([]byte(text))
	}
	if !bytes.Contains(d.segment(0).mem, []byte("QX")) {
		t.Fatal("the test's texts make no symbol")
	}
	fresh := d.Without(used, SweepAll)
	if bytes.Contains(bytes.Join(partsOf(fresh, fresh.Mark()), nil), []byte("QXQ")) {
		t.Error("the image has a fragment of erased texts")
	}
}

// TestLongTextsStayPlain fills a segment with more than is packed at once.
func TestLongTextsStayPlain(t *testing.T) {
	arena := slab.NewArena(slab.New())
	d, m := NewPackedDict(arena), &dictModel{codes: map[string]uint32{}}
	for i := range PlainCodes + segmentTexts + 1 {
		text := testtext.Named("uuid").Text(i)
		if i >= PlainCodes && i < PlainCodes+33 {
			text += strings.Repeat("x", 1<<20-len(text))
		}
		d.Add([]byte(text))
		m.add(text)
	}
	if d.segment(0).plain == nil {
		t.Error("the segment was packed")
	}
	m.check(t, readParts(arena, partsOf(d, d.Mark())))
}

// TestDamagedParts: a dictionary is refused, or can be read and added to.
func TestDamagedParts(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	d := NewPackedDict(slab.NewArena(slab.New()))
	for i := range PlainCodes + segmentTexts + 100 {
		d.Add([]byte(testtext.Named("mixed").Text(i)))
	}
	good := partsOf(d, d.Mark())
	for range 150 {
		bad := slices.Clone(good)
		i, j := rng.IntN(len(bad)), rng.IntN(len(bad))
		switch rng.IntN(6) {
		case 0:
			bad = slices.Delete(bad, i, i+1)
		case 1:
			bad = slices.Insert(bad, i, bad[j])
		case 2:
			bad[i] = bad[i][:rng.IntN(len(bad[i]))]
		default:
			bad[i] = slices.Clone(bad[i])
			bad[i][rng.IntN(min(len(bad[i]), 4<<rng.IntN(14)))] = byte(rng.Uint32())
		}
		arena := slab.NewArena(slab.New())
		if read := readParts(arena, bad); read != nil {
			useAll(t, read)
			read.Free()
		}
		if used, _ := arena.Used(); used != 0 {
			t.Fatalf("%d bytes are left", used)
		}
	}
}

func useAll(t *testing.T, d *Dict) {
	t.Helper()
	var r TextReader
	for code := range uint32(d.Len()) {
		r.Text(d, code)
	}
	if x := d.index.Load(); x != nil && slices.ContainsFunc(x.slots, func(slot uint32) bool { return int(slot&x.codeMask) > d.Len() }) {
		t.Fatalf("the table has a code beyond the %d texts", d.Len())
	}
	if code := d.Add([]byte("one more")); d.Text(code) != "one more" {
		t.Fatalf("a new text reads as %q", d.Text(code))
	}
}

// TestReadersBesideAdding reads and looks up while segments are packed and the table grows. Under the race tag, memory that is
// freed too early is poisoned.
func TestReadersBesideAdding(t *testing.T) {
	const n = PlainCodes + 3*segmentTexts
	texts := make([][]byte, n)
	for i := range texts {
		texts[i] = []byte(testtext.Named("url").Text(i))
	}
	d := NewPackedDict(slab.NewArena(slab.New()))
	d.Add(texts[0])
	var latch sync.RWMutex
	var wg sync.WaitGroup
	wg.Go(func() {
		var r TextReader
		for i := 0; d.Len() < n; i++ {
			latch.RLock()
			code := max(0, d.Len()-1-i%2000)
			text := r.Text(d, uint32(code))
			if found, ok := d.Code(texts[code]); !ok || int(found) != code || !bytes.Equal(text, texts[code]) {
				t.Errorf("code %d is %q, and its text has code %d, %v", code, text, found, ok)
			}
			latch.RUnlock()
		}
	})
	for i, text := range texts {
		d.Add(text)
		if i%500 == 0 {
			latch.Lock()
			d.Reclaim()
			latch.Unlock()
		}
	}
	wg.Wait()
}
