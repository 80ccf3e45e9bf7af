package tabular

import (
	"bytes"
	"math"
	"math/rand"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/apache/arrow/go/v17/parquet"
	"github.com/musterdb/muster/storage/testseed"
)

// TestDeltas writes random numbers and texts with the library's encoders of differences, in many small pages, and reads
// them back.
func TestDeltas(t *testing.T) {
	seed := int64(testseed.Draw(t))
	r := rand.New(rand.NewSource(seed))
	s := arrow.NewSchema([]arrow.Field{{Name: "n", Type: arrow.PrimitiveTypes.Int64, Nullable: true}, {Name: "small", Type: arrow.PrimitiveTypes.Int32}, {Name: "t", Type: arrow.BinaryTypes.String}}, nil)
	for _, rows := range []int{1, 2, 32, 33, 129, 5000} {
		b := array.NewRecordBuilder(memory.DefaultAllocator, s)
		spread := uint(r.Intn(64))
		for range rows {
			if r.Intn(5) == 0 {
				b.Field(0).AppendNull()
			} else {
				b.Field(0).(*array.Int64Builder).Append(int64(r.Uint64()) >> spread)
			}
			b.Field(1).(*array.Int32Builder).Append(int32(r.Uint32()) >> (spread / 2))
			b.Field(2).(*array.StringBuilder).Append(strings.Repeat("prefix ", r.Intn(4)) + texts[r.Intn(len(texts))])
		}
		rec := b.NewRecord()
		for _, texts := range []parquet.Encoding{parquet.Encodings.DeltaByteArray, parquet.Encodings.DeltaLengthByteArray} {
			var out bytes.Buffer
			w, err := newLibraryWriter(&out, s, parquet.WithDictionaryDefault(false), parquet.WithDataPageSize(500), parquet.WithBatchSize(50),
				parquet.WithEncodingFor("n", parquet.Encodings.DeltaBinaryPacked), parquet.WithEncodingFor("small", parquet.Encodings.DeltaBinaryPacked), parquet.WithEncodingFor("t", texts))
			if err != nil {
				t.Fatal(err)
			}
			if err := w.Write(rec); err != nil {
				t.Fatal(err)
			}
			if err := w.Close(); err != nil {
				t.Fatal(err)
			}
			in, err := NewReader(bytes.NewReader(out.Bytes()), Options{Size: int64(out.Len())})
			if err != nil {
				t.Fatal(err)
			}
			got, err := in.Next()
			if err != nil {
				t.Fatal(err)
			}
			n, small, words := rec.Column(0).(*array.Int64), rec.Column(1).(*array.Int32), rec.Column(2).(*array.String)
			for i := range rows {
				if got.Columns[0].Null(i) != n.IsNull(i) || n.IsValid(i) && got.Columns[0].Ints[i] != n.Value(i) || got.Columns[1].Ints[i] != int64(small.Value(i)) || string(got.Columns[2].Texts.At(i)) != words.Value(i) {
					t.Fatalf("row %d of %d differs", i+1, rows)
				}
			}
		}
	}
}

// TestDeltasThatLie holds counts and lengths that would make room for gigabytes, or wait for ever.
func TestDeltasThatLie(t *testing.T) {
	huge := []byte{0xff, 0xff, 0xff, 0xff, 0x0f}
	for name, b := range map[string][]byte{
		"no blocks":       {0, 4, 2, 0, 0, 0, 0, 0, 0},
		"no parts":        {128, 1, 0, 2, 0},
		"many values":     append(append([]byte{128, 1, 4}, huge...), 0),
		"a huge block":    append(append([]byte{}, huge...), 1, 2, 0, 0, 0),
		"a wide number":   {128, 1, 4, 2, 0, 0, 65, 0, 0, 0},
		"too few numbers": {128, 1, 4, 2, 0, 0, 8, 0, 0, 0, 1, 2},
		"nothing":         {},
	} {
		if values, _, err := readDeltas(b, 1000, 1<<20); err == nil {
			t.Errorf("%s: %d values", name, len(values))
		}
	}
	if _, err := (&deltas{}).plainTexts([]int64{0, 1 << 19, 1 << 19, 1 << 19}, []int64{1 << 19, 0, 0, 0}, make([]byte, 1<<19), 0, 1<<20); err == nil {
		t.Error("prefixes make more of a page than it may have")
	}
}

func TestLZ4(t *testing.T) {
	long := strings.Repeat("x", 300)
	for _, c := range []struct{ name, packed, want string }{
		{"plain", "\x30abc", "abc"},
		{"repeated", "\x21ab\x02\x00\x10c", "abababac"},
		{"long and plain", "\xf0\xff\x1e" + long, long},
		{"long and repeated", "\x1fx\x01\x00\xff\x19\x00", strings.Repeat("x", 1+4+15+255+25)},
		{"before the beginning", "\x10a\x02\x00\x00", ""},
		{"no step back", "\x10a\x00\x00\x00", ""},
		{"cut", "\x30ab", ""},
		{"cut in a length", "\xf0\xff", ""},
	} {
		dst := make([]byte, len(c.want))
		if c.want == "" {
			dst = make([]byte, 5)
		}
		if ok := unpackLZ4(dst, []byte(c.packed)); ok != (c.want != "") || ok && string(dst) != c.want {
			t.Errorf("%s: %v %q, want %q", c.name, ok, dst, c.want)
		}
	}
	if !unpackHadoop(make([]byte, 6), []byte("\x00\x00\x00\x03\x00\x00\x00\x04\x30abc\x00\x00\x00\x03\x00\x00\x00\x04\x30def")) {
		t.Error("two blocks of Hadoop's")
	}
	if unpackHadoop(make([]byte, 6), []byte("\xff\xff\xff\xff\x00\x00\x00\x04\x30abc")) {
		t.Error("a block of Hadoop's that claims too much")
	}
}

// TestHalf compares all numbers of 16 bits with the formula of IEEE 754.
func TestHalf(t *testing.T) {
	for bits := range 1 << 16 {
		got := half(uint16(bits))
		exponent, fraction := bits>>10&31, float64(bits&1023)/1024
		want := (1 + fraction) * math.Pow(2, float64(exponent-15))
		switch {
		case exponent == 0:
			want = fraction * math.Pow(2, -14)
		case exponent == 31 && fraction > 0:
			want = math.NaN()
		case exponent == 31:
			want = math.Inf(1)
		}
		if bits>>15 == 1 {
			want = -want
		}
		if got != want && (got == got || want == want) {
			t.Fatalf("%#x is %v, want %v", bits, got, want)
		}
	}
}
