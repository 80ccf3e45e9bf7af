package column

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// TestTextsOfAllLengths: texts that are copied together with others and those that are not, over several pages.
func TestTextsOfAllLengths(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 2))
	a := slab.NewArena(slab.New())
	c := NewPlain(a)
	texts := make([]string, 9000)
	for i := range texts {
		n := r.IntN(100)
		switch r.IntN(300) {
		case 0:
			n = 100 + r.IntN(60)
		case 1:
			n = 900 + r.IntN(300)
		}
		if texts[i] = strings.Repeat("é", n/2) + strings.Repeat("x", n&1); i%7 == 3 {
			texts[i] = ""
			c.AppendNull()
			continue
		}
		c.AppendText([]byte(texts[i]))
	}
	var e, again section.Encoder
	c.appendRowImage(&e)
	d := section.NewDecoder(e.B)
	back := ReadChunk(d, a, c.Type(), nil, len(texts))
	if err := d.End(); err != nil {
		t.Fatal(err)
	}
	for i, text := range texts {
		if back.Null(i) != (i%7 == 3) {
			t.Fatalf("row %d: null %v", i, back.Null(i))
		}
		if !back.Null(i) && (string(back.Text(i)) != text || back.Prints()[i] != Print([]byte(text))) {
			t.Fatalf("row %d: %q, print %d, of %q", i, back.Text(i), back.Prints()[i], text)
		}
	}
	if back.heap.live != c.heap.live || len(back.heap.pages) > len(c.heap.pages)+1 {
		t.Errorf("%d bytes in %d pages, before %d in %d", back.heap.live, len(back.heap.pages), c.heap.live, len(c.heap.pages))
	}
	if back.appendRowImage(&again); !bytes.Equal(e.B, again.B) {
		t.Error("the image of what was read is another")
	}
	back.Free()
	c.Free()
	if total, _ := a.Used(); total != 0 {
		t.Errorf("%d bytes leak", total)
	}
}

// TestDamagedEntries: what no chunk would write is refused.
func TestDamagedEntries(t *testing.T) {
	text, set := schema.Type{Kind: schema.KindText}, schema.Type{Kind: schema.KindSet}
	for _, c := range []struct {
		typ     schema.Type
		entries []string // of rows from 0 on
		want    string   // empty: nothing is wrong
	}{
		{text, []string{"a", "é", "日本"}, ""},
		{text, []string{"a", "b", "\xc3", "\xa9"}, "UTF-8"}, // é in two halves
		{text, []string{"a", strings.Repeat("x", 200) + "\xff"}, "UTF-8"},
		{set, []string{"", "\x01\x00", "\x01\x00\x02", "\x02\x00\x01"}, ""},
		{set, []string{"", "\x01"}, "not a set"},
		{set, []string{"", "\x01\x02\x00"}, "not a set"},         // not ascending
		{set, []string{"", "\x01\x02\x02"}, "not a set"},         // twice
		{set, []string{"", "\x02\x02\x00"}, "not a set"},         // wider than needed
		{set, []string{"", "\x02\x2c\x01"}, "not a set"},         // code 300 of 300
		{set, []string{"", "\x03\x00\x00\x00"}, "not a set"},     // no such width
		{set, []string{"", "\x02\x00\x01\x00"}, "not a set"},     // half a code
		{set, []string{"", "\x04\x00\x01\x00\x00"}, "not a set"}, // wider than needed
	} {
		a := slab.NewArena(slab.New())
		dict := NewDict(a)
		for i := range 300 {
			dict.Add(fmt.Append(nil, i))
		}
		chunk := New(a, c.typ, dict)
		if c.typ == text {
			chunk = NewPlain(a)
		}
		var e section.Encoder
		for range c.entries { // entries of the right number, to be replaced
			if c.typ == text {
				chunk.AppendText(nil)
			} else {
				chunk.SetCodes(chunk.Len(), nil)
			}
		}
		chunk.appendRowImage(&e)
		e.B = e.B[:len(e.B)-len(c.entries)]
		for _, entry := range c.entries {
			e.Bytes([]byte(entry))
		}
		d := section.NewDecoder(e.B)
		back := ReadChunk(d, a, c.typ, dict, len(c.entries))
		err := d.End()
		if (err == nil) != (c.want == "") || err != nil && (back != nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%v %q: %v, want %q", c.typ, c.entries, err, c.want)
		}
	}
}
