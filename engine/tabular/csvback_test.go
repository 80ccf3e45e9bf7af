package tabular

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/klauspost/compress/zstd"

	"github.com/musterdb/muster/storage/schema"
)

// TestWrittenTextsComeBack writes random texts as CSV and reads them again: what is understood of other programs' files
// must not change a file of our own.
func TestWrittenTextsComeBack(t *testing.T) {
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	r := rand.New(rand.NewPCG(seed, 0))
	letters := []string{"a", "7", " ", ";", "|", ":", "#", "\t", ",", "\"", "'", "\n", "\r", "é", "\u00a0", "^", "@x.de", "x", "sep=", "```", "[", "]", "-", ".", " '7'"}
	text := func(most int) string {
		var b strings.Builder
		for range r.IntN(most + 1) {
			b.WriteString(letters[r.IntN(len(letters))])
		}
		return b.String()
	}
	for round := range 3000 {
		width, rows := 1+r.IntN(4), r.IntN(5)
		fields := make([]arrow.Field, width)
		for i := range fields {
			fields[i] = Field("n"+string(rune('a'+i))+strings.Repeat(" x", r.IntN(2)), schema.Type{Kind: schema.KindText})
		}
		s := arrow.NewSchema(fields, nil)
		b := array.NewRecordBuilder(memory.DefaultAllocator, s)
		for range rows {
			for i := range fields {
				if col := b.Field(i).(*array.StringBuilder); r.IntN(5) == 0 {
					col.AppendNull()
				} else {
					col.Append(text(4))
				}
			}
		}
		rec := b.NewRecord()
		var out bytes.Buffer
		w, err := NewWriter(&out, CSV, s)
		if err != nil {
			t.Fatal(err)
		}
		if err := w.Write(rec); err != nil {
			t.Fatal(err)
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		sameTexts(t, round, out.String(), rec)
	}
}

func sameTexts(t *testing.T, round int, file string, rec arrow.Record) {
	t.Helper()
	in, err := NewReader(strings.NewReader(file), Options{Format: CSV})
	if err != nil {
		t.Fatalf("round %d: %v\n%q", round, err, file)
	}
	back, err := in.Next()
	if err != nil {
		back = &Batch{}
	}
	at := 0
	for row := range int(rec.NumRows()) {
		void := rec.NumCols() > 1 // a row of nulls alone is passed over where there are several columns
		for i := range int(rec.NumCols()) {
			void = void && rec.Column(i).IsNull(row)
		}
		if void {
			continue
		}
		if at >= back.Rows {
			t.Fatalf("round %d: row %d is missing\n%q", round, row, file)
		}
		for i := range int(rec.NumCols()) {
			want, got := rec.Column(i).(*array.String), &back.Columns[i]
			if want.IsNull(row) != got.Null(at) || !want.IsNull(row) && want.Value(row) != string(got.Texts.At(at)) {
				t.Fatalf("round %d: row %d, column %d: %q came back as %q (null %v)\n%q", round, row, i, want.ValueStr(row), got.Texts.At(at), got.Null(at), file)
			}
		}
		at++
	}
	if at != back.Rows {
		t.Fatalf("round %d: %d rows came back, want %d\n%q", round, back.Rows, at, file)
	}
}

// TestStreamsAsTheyCome reads texts in UTF-16 without a mark, and zstd whose first frame is to be skipped.
func TestStreamsAsTheyCome(t *testing.T) {
	const text = "id,city\nc1,Łódź\n"
	want := dumped(t, text, Options{Format: CSV})
	var z bytes.Buffer
	z.Write(binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(nil, 0x184d2a53), 4))
	z.WriteString("skip")
	w, err := zstd.NewWriter(&z)
	if err != nil {
		t.Fatal(err)
	}
	_, _ = w.Write([]byte(text))
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	var little, big []byte
	for _, u := range utf16.Encode([]rune(text)) {
		little, big = binary.LittleEndian.AppendUint16(little, u), binary.BigEndian.AppendUint16(big, u)
	}
	for name, in := range map[string]string{"zstd": z.String(), "little end first": string(little), "big end first": string(big)} {
		if got := dumped(t, in, Options{Format: CSV}); got != want {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
	opt := Options{Format: CSV}
	if err := opt.Dialect.Set("encoding", "windows-1250"); err != nil {
		t.Fatal(err)
	}
	if got := dumped(t, "id,city\nc1,\xa3\xf3d\x9f\n", opt); got != want {
		t.Errorf("windows-1250: %s, want %s", got, want)
	}
}
