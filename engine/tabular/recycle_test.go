package tabular

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/musterdb/muster/storage/testseed"
)

// describeAll reads a text, recycles the reader, and returns all that it has said.
func describeAll(t *testing.T, text string, opt Options) string {
	r, err := NewReader(strings.NewReader(text), opt)
	if err != nil {
		return err.Error()
	}
	var said strings.Builder
	for err == nil {
		var b *Batch
		if b, err = r.Next(); err == nil {
			fmt.Fprintf(&said, "%v %v %v %v %x %+v\n", b.First, b.Row, b.Line, b.RowErrors, b.Hash, b.Columns)
		}
	}
	fmt.Fprintln(&said, err, r.Columns(), r.Notes())
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}
	r.Recycle()
	return said.String()
}

func TestRecycledReaderHasNothingOfItsLastStream(t *testing.T) {
	streams := []struct {
		text string
		opt  Options
	}{
		{`{"a":"x","b":1}` + "\n" + `{"b":null,"c":[{}]}` + "\nbad\n", Options{Format: NDJSON}},
		{`{"b":"y"}`, Options{Format: NDJSON}},
		{`{"a":null}`, Options{Format: NDJSON}},
		{`[{"a":"u\u0308"},{"a":"-"}`, Options{Format: JSON}},
		{`{"a":"-","z":2}`, Options{Format: NDJSON, Keys: []string{"k"}, KeysMayLack: true, Only: []string{"a"}}},
		{"a,b\n1,2\n", Options{Format: CSV}},
	}
	want := make([]string, len(streams))
	for i, s := range streams {
		for readers.Get().(*Reader).batch.names != nil { // until a new one is made
			continue
		}
		want[i] = describeAll(t, s.text, s.opt)
	}
	for _, first := range streams {
		for i, second := range streams {
			describeAll(t, first.text, first.opt)
			if got := describeAll(t, second.text, second.opt); got != want[i] {
				t.Errorf("%s after %s:\n%swant\n%s", second.text, first.text, got, want[i])
			}
		}
	}
}

func TestOnlyReadersOfShortStreamsAreRecycled(t *testing.T) {
	var wide strings.Builder
	for i := range maxRecycledColumns + 1 {
		fmt.Fprintf(&wide, `{"k%d":1}`+"\n", i)
	}
	for text, want := range map[string]bool{`{"a":1}`: true, wide.String(): false, `{"a":"` + strings.Repeat("x", maxRecycledBytes) + `"}`: false} {
		r, err := NewReader(strings.NewReader(text), Options{Format: NDJSON})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := r.Next(); err != nil {
			t.Fatal(err)
		}
		r.Recycle()
		if got := r.rows == nil; got != want {
			t.Errorf("%.40s: recycled: %v", text, got)
		}
	}
}

func TestPlainASCIIEndsAtTheFirstOtherByte(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	for other := range 256 {
		for at := range 24 {
			text := make([]byte, 24)
			for i := range text {
				text[i] = " !#[]a~\x7f"[rng.IntN(8)]
			}
			text[at] = byte(other)
			want := len(text)
			if other < ' ' || other >= utf8.RuneSelf || other == '"' || other == '\\' {
				want = at
			}
			if got := plainASCII(text); got != want {
				t.Fatalf("%q: %d, want %d", text, got, want)
			}
		}
	}
}
