package tabular

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/klauspost/compress/zstd"

	"github.com/musterdb/muster/engine/tabular/rowtext"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// TestWrittenTextsComeBack writes random texts in every format and with every option, and reads them again: what is understood of
// other programs' files must not change a file of our own.
func TestWrittenTextsComeBack(t *testing.T) {
	testseed.SkipIfQuick(t)
	seed := testseed.Draw(t)
	r := rand.New(rand.NewPCG(seed, 0))
	titled, asked := 0, 0
	for round := range 3000 {
		rec := awkwardRecord(r)
		var out bytes.Buffer
		format := CSV
		var w Writer
		var err error
		switch sheet := (rowtext.Sheet{Excel: r.IntN(2) == 0, Delimiter: "\x00,;|\t"[r.IntN(5)], Decimal: "\x00,"[r.IntN(2)]}); {
		case round%200 < 4:
			format = []Format{NDJSON, Parquet, Arrow, ArrowFile}[round%200]
			fallthrough
		case round%2 == 0:
			w, err = NewWriter(&out, format, rec.Schema())
		default:
			w, err = NewSheetWriter(&out, &sheet, rec.Schema())
		}
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(w.Write(rec), w.Close()); err != nil {
			t.Fatal(err)
		}
		if format == CSV && rec.NumCols() == 1 && isTitled(out.String()) {
			titled++
			continue
		}
		if format == CSV && asksAboutLines(out.String()) {
			asked++
			continue
		}
		sameTexts(t, round, format, out.String(), rec)
	}
	if asked > 2 {
		t.Errorf("in %d files the lines of a cell were taken for rows", asked)
	}
	if titled > 5 {
		t.Errorf("%d files of one column were taken for tables below a title", titled)
	}
}

// isTitled says whether the first line is taken for a title. A few cells such as a;b and 1;2 in one column have the bytes of a table below one.
func isTitled(file string) bool {
	return layoutOf(bufio.NewReader(strings.NewReader(file)), Dialect{}, 0).above > 0
}

// asksAboutLines says whether a cell has the bytes of rows between two stray quotes, so that the option multiline must decide.
func asksAboutLines(file string) bool {
	read, _ := dump(strings.NewReader(file), Options{Format: CSV})
	return strings.Contains(read, "which look like rows")
}

var awkwardPieces = []string{
	"a", "7", " ", ";", "|", ":", "#", "\t", ",", "\"", "'", "\n", "\r", "é", "\u00a0", "^", "@x.de", "x", "sep=", "```", "[", "]", "-", ".", " '7'",
	"007", "=", "+", "@", `="7"`, "'EC1A 1BB", "MAR1", "\ufeff", "\\", strings.Repeat("1", 254),
}

// awkwardRecord returns a few rows of texts, some of which look like totals or like the header.
func awkwardRecord(r *rand.Rand) arrow.Record {
	fields := make([]arrow.Field, 1+r.IntN(4))
	for i := range fields {
		fields[i] = Field("n"+string(rune('a'+i))+[]string{"", "", " x", " zip", ", y"}[r.IntN(5)], schema.Type{Kind: schema.KindText})
	}
	b := array.NewRecordBuilder(memory.DefaultAllocator, arrow.NewSchema(fields, nil))
	for range r.IntN(5) {
		kind, shift := r.IntN(8), r.IntN(2)
		for i := range fields {
			text := ""
			for range r.IntN(5) {
				text += awkwardPieces[r.IntN(len(awkwardPieces))]
			}
			switch kind {
			case 0:
				text = fields[(i+shift)%len(fields)].Name
			case 1:
				text = []string{"Total", "SUMME:", "12", "5", ""}[r.IntN(3)+2*min(max(i-shift, 0), 1)]
			}
			if col := b.Field(i).(*array.StringBuilder); r.IntN(5) == 0 {
				col.AppendNull()
			} else {
				col.Append(text)
			}
		}
	}
	return b.NewRecord()
}

func areNull(cols []arrow.Array, row int) bool {
	return !slices.ContainsFunc(cols, func(col arrow.Array) bool { return col.IsValid(row) })
}

// mayBeNotes says whether the rows from first on have the bytes of notes below a spreadsheet's table: they follow a row of nulls, and
// have a value in the first column alone. The reader may leave them out if it says so, or ask. A table with ids has no row of nulls.
func mayBeNotes(rec arrow.Record, first int) bool {
	for row := first; row < int(rec.NumRows()); row++ {
		if !areNull(rec.Columns()[1:], row) {
			return false
		}
	}
	return first > 0 && rec.NumCols() > 1 && areNull(rec.Columns(), first-1)
}

func sameTexts(t *testing.T, round int, format Format, file string, rec arrow.Record) {
	t.Helper()
	in, err := NewReader(strings.NewReader(file), Options{Format: format})
	if err != nil {
		t.Fatalf("round %d: %v\n%q", round, err, file)
	}
	back, err := in.Next()
	if err != nil {
		back = &Batch{}
	}
	at := 0
	for row := range int(rec.NumRows()) {
		if format == CSV && rec.NumCols() > 1 && areNull(rec.Columns(), row) { // passed over where there are several columns
			continue
		}
		if at >= back.Rows {
			_, err := in.Next()
			read, _ := dump(strings.NewReader(file), Options{Format: format})
			isTold := strings.Contains(strings.Join(in.Notes(), "\n"), "notes below the table") || strings.Contains(read, "say totals = 'skip'")
			if errors.Is(err, io.EOF) && mayBeNotes(rec, row) && isTold {
				return
			}
			t.Fatalf("round %d: row %d is missing\n%q", round, row, file)
		}
		if len(back.Columns) != int(rec.NumCols()) {
			t.Fatalf("round %d: the columns are %q\n%q", round, in.Columns(), file)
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
	for name, in := range map[string]string{"zstd": z.String(), "little end first": "\xff\xfe" + string(little), "big end first": "\xfe\xff" + string(big)} {
		if got := dumped(t, in, Options{Format: CSV}); got != want {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
	if got, _ := told(t, string(little), Options{Format: CSV}); got != errNoText.Error() {
		t.Errorf("UTF-16 without a mark: %s", got)
	}
	if got, _ := told(t, string(little), Options{Format: CSV}, "encoding", "utf-16le"); got != "c1 Łódź" {
		t.Errorf("declared UTF-16: %s", got)
	}
	opt := Options{Format: CSV}
	if err := opt.Dialect.Set("encoding", "windows-1250"); err != nil {
		t.Fatal(err)
	}
	if got := dumped(t, "id,city\nc1,\xa3\xf3d\x9f\n", opt); got != want {
		t.Errorf("windows-1250: %s, want %s", got, want)
	}
}
