package tabular

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/compress"
	"github.com/apache/arrow/go/v17/parquet/file"
	pq "github.com/apache/arrow/go/v17/parquet/schema"

	"github.com/musterdb/muster/engine/tabular/guard"
	"github.com/musterdb/muster/storage/testseed"
)

// smallMemory lets a reader hold 4 MiB. Each file of swelling stands for 16 MiB at least.
const smallMemory = 1 << 20

func streamOf(t *testing.T, a arrow.Array, options ...ipc.Option) []byte {
	t.Helper()
	s := arrow.NewSchema([]arrow.Field{{Name: "x", Type: a.DataType(), Nullable: true}}, nil)
	var out bytes.Buffer
	w := ipc.NewWriter(&out, append(options, ipc.WithSchema(s))...)
	if err := errors.Join(w.Write(array.NewRecord(s, []arrow.Array{a}, int64(a.Len()))), w.Close()); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func oneText(text string) arrow.Array {
	b := array.NewBinaryBuilder(memory.DefaultAllocator, arrow.BinaryTypes.Binary)
	b.AppendString(text)
	return b.NewArray()
}

func int32s(values ...int32) arrow.Array {
	b := array.NewInt32Builder(memory.DefaultAllocator)
	b.AppendValues(values, nil)
	return b.NewArray()
}

// repeated returns a text for each of some rows, by a dictionary.
func repeated(text string, rows int) arrow.Array {
	kind := &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int32, ValueType: arrow.BinaryTypes.Binary}
	return array.NewDictionaryArray(kind, int32s(make([]int32, rows)...), oneText(text))
}

// sameList returns a batch of rows that are all views of the same values.
func sameList(values arrow.Array) arrow.Array {
	sizes := int32s(slices.Repeat([]int32{int32(values.Len())}, BatchRows)...)
	buffers := []*memory.Buffer{nil, int32s(make([]int32, BatchRows)...).Data().Buffers()[1], sizes.Data().Buffers()[1]}
	return array.MakeFromData(array.NewData(arrow.ListViewOf(values.DataType()), BatchRows, buffers, []arrow.ArrayData{values.Data()}, 0, 0))
}

// parquetOf returns row groups of equal leaves, each of which write fills.
func parquetOf(t *testing.T, groups, leaves int, leaf func(name string) pq.Node, write func(file.ColumnChunkWriter) (int64, error), with ...parquet.WriterProperty) []byte {
	t.Helper()
	var fields pq.FieldList
	for i := range leaves {
		fields = append(fields, leaf(fmt.Sprint("x", i)))
	}
	var out bytes.Buffer
	props := parquet.NewWriterProperties(append(with, parquet.WithCompression(compress.Codecs.Snappy), parquet.WithStats(false))...)
	w := file.NewParquetWriter(&out, pq.MustGroup(pq.NewGroupNode("root", parquet.Repetitions.Required, fields, -1)), file.WithWriterProps(props))
	for range groups {
		group := w.AppendRowGroup()
		for range leaves {
			chunk, err := group.NextColumn()
			if err == nil {
				_, err = write(chunk)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func textLeaf(name string) pq.Node {
	return pq.NewByteArrayNode(name, parquet.Repetitions.Required, -1)
}

func intLeaf(name string) pq.Node { return pq.NewInt64Node(name, parquet.Repetitions.Required, -1) }

func writeInts(values []int64) func(file.ColumnChunkWriter) (int64, error) {
	return func(w file.ColumnChunkWriter) (int64, error) {
		return w.(*file.Int64ColumnChunkWriter).WriteBatch(values, nil, nil)
	}
}

func writeTexts(rows int, texts ...string) func(file.ColumnChunkWriter) (int64, error) {
	values := make([]parquet.ByteArray, rows)
	for i := range values {
		values[i] = parquet.ByteArray(texts[i%len(texts)])
	}
	return func(w file.ColumnChunkWriter) (int64, error) {
		return w.(*file.ByteArrayColumnChunkWriter).WriteBatch(values, nil, nil)
	}
}

// swelling returns files of which each page and record batch fits into smallMemory, and a batch of rows does not.
func swelling(t *testing.T) map[string][]byte {
	text := strings.Repeat("a", 2048)
	plain, shortPages := parquet.WithDictionaryDefault(false), parquet.WithBatchSize(16)
	fixedLeaf := func(name string) pq.Node {
		return pq.NewFixedLenByteArrayNode(name, parquet.Repetitions.Required, int32(len(text)), -1)
	}
	listLeaf := func(name string) pq.Node { return pq.NewFloat32Node(name, parquet.Repetitions.Repeated, -1) }
	return map[string][]byte{
		"Arrow, a dictionary":                      streamOf(t, repeated(text, BatchRows)),
		"Arrow, texts that are bad":                streamOf(t, repeated(text+"\xff", BatchRows)),
		"Arrow, a run":                             streamOf(t, array.NewRunEndEncodedArray(int32s(BatchRows), oneText(text), BatchRows, 0)),
		"Arrow, views of a list":                   streamOf(t, sameList(oneText(text))),
		"Arrow, views of many nulls":               streamOf(t, sameList(array.NewNull(1000))),
		"Parquet, a dictionary":                    parquetOf(t, 1, 1, textLeaf, writeTexts(BatchRows, text)),
		"Parquet, many pages":                      parquetOf(t, 1, 1, textLeaf, writeTexts(BatchRows, text), plain, shortPages, parquet.WithDataPageSize(64<<10)),
		"Parquet, a page for each of many columns": parquetOf(t, 1, 32, textLeaf, writeTexts(1, strings.Repeat("a", 1<<19)), plain),
		"Parquet, texts of one length": parquetOf(t, 1, 1, fixedLeaf, func(w file.ColumnChunkWriter) (int64, error) {
			return w.(*file.FixedLenByteArrayColumnChunkWriter).WriteBatch(slices.Repeat([]parquet.FixedLenByteArray{[]byte(text)}, BatchRows), nil, nil)
		}),
		"Parquet, lists of long numbers": parquetOf(t, 1, 1, listLeaf, func(w file.ColumnChunkWriter) (int64, error) {
			levels := slices.Repeat(append([]int16{0}, slices.Repeat([]int16{1}, 49)...), BatchRows)
			return w.(*file.Float32ColumnChunkWriter).WriteBatch(slices.Repeat([]float32{1e38}, len(levels)), slices.Repeat([]int16{1}, len(levels)), levels)
		}),
		"CSV": []byte("x\n" + strings.Repeat(text+"\n", BatchRows)),
	}
}

// countRows reads a file to its end.
func countRows(data []byte, opt Options) (rows int, err error) {
	opt.Size = int64(len(data))
	if bytes.HasPrefix(data, []byte("x\n")) {
		opt.Format = CSV
	}
	r, err := NewReader(bytes.NewReader(data), opt)
	if err != nil {
		return 0, err
	}
	defer r.Close()
	for b, err := r.Next(); !errors.Is(err, io.EOF); b, err = r.Next() {
		if err != nil {
			return rows, err
		}
		rows += b.Source
	}
	return rows, nil
}

// pool is an account with so many bytes.
type pool struct{ left int64 }

var errEmptyPool = errors.New("the pool is empty")

func (p *pool) Reserve(bytes int64) error {
	if p.left -= bytes; p.left < 0 {
		return errEmptyPool
	}
	return nil
}

func (p *pool) Release(bytes int64) { p.left += bytes }

func TestFewBytesStandForMany(t *testing.T) {
	testseed.SkipIfQuick(t)
	for name, data := range swelling(t) {
		if _, err := countRows(data, Options{MaxMemory: smallMemory}); !errors.Is(err, ErrTooLarge) {
			t.Errorf("%s, %d bytes: %v", name, len(data), err)
		}
		if _, err := countRows(data, Options{Account: &pool{4 << 20}}); !errors.Is(err, errEmptyPool) {
			t.Errorf("%s, beyond the account: %v", name, err)
		}
		if rows, err := countRows(data, Options{Account: &pool{1 << 30}}); rows == 0 || err != nil {
			t.Errorf("%s, with room: %d rows, %v", name, rows, err)
		}
	}
}

// Each of these has few bytes in its cells, and many elsewhere.
func TestBuffersAndPagesCount(t *testing.T) {
	unused := array.NewDictionaryArray(repeated("", 1).DataType(), array.MakeArrayOfNull(memory.DefaultAllocator, arrow.PrimitiveTypes.Int32, 1), oneText(strings.Repeat("a", 8<<20)))
	for name, data := range map[string][]byte{
		"Arrow":   streamOf(t, unused, ipc.WithZstd()),
		"Parquet": parquetOf(t, 1, 1, intLeaf, writeInts(make([]int64, 1<<20)), parquet.WithDictionaryDefault(false), parquet.WithDataPageSize(16<<20)),
	} {
		if _, err := countRows(data, Options{Account: &pool{4 << 20}}); !errors.Is(err, errEmptyPool) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestLongFilesNeedNoMoreMemory(t *testing.T) {
	testseed.SkipIfQuick(t)
	const batches = 24
	text := strings.Repeat("a", 64)
	var different []string
	for i := range BatchRows / 2 {
		different = append(different, fmt.Sprint(text, i))
	}
	var stream bytes.Buffer
	rec := randomRecord(rand.New(rand.NewSource(int64(testseed.Draw(t)))), 1024)
	w := ipc.NewWriter(&stream, ipc.WithSchema(rec.Schema()))
	for range batches * BatchRows / 1024 {
		if err := w.Write(rec); err != nil {
			t.Fatal(err)
		}
	}
	for name, data := range map[string][]byte{
		"Arrow":                 stream.Bytes(),
		"Parquet, dictionaries": parquetOf(t, batches, 1, textLeaf, writeTexts(BatchRows, different...)),
		"Parquet, pages":        parquetOf(t, 1, 1, textLeaf, writeTexts(batches*BatchRows, text), parquet.WithDictionaryDefault(false), parquet.WithDataPageSize(64<<10)),
		"CSV":                   []byte("x\n" + strings.Repeat(text+"\n", batches*BatchRows)),
	} {
		if rows, err := countRows(data, Options{MaxMemory: 2 * smallMemory}); rows != batches*BatchRows || err != nil {
			t.Errorf("%s: %d rows, %v", name, rows, err)
		}
	}
}

func TestColumnsDoNotKeepWhatEarlierBatchesNeeded(t *testing.T) {
	const columns = 12
	run := func(text string) arrow.Array {
		return array.NewRunEndEncodedArray(int32s(BatchRows), oneText(text), BatchRows, 0)
	}
	var fields []arrow.Field
	for i := range columns {
		fields = append(fields, arrow.Field{Name: fmt.Sprint("x", i), Type: run("").DataType()})
	}
	var stream bytes.Buffer
	s := arrow.NewSchema(fields, nil)
	w := ipc.NewWriter(&stream, ipc.WithSchema(s))
	for i := range columns {
		arrays := slices.Repeat([]arrow.Array{run("")}, columns)
		arrays[i] = run(strings.Repeat("a", 512)) // 4 MiB
		if err := w.Write(array.NewRecord(s, arrays, BatchRows)); err != nil {
			t.Fatal(err)
		}
	}
	r, err := NewReader(&stream, Options{})
	if err != nil {
		t.Fatal(err)
	}
	for range columns {
		b, err := r.Next()
		if err != nil {
			t.Fatal(err)
		}
		kept := 0
		for _, c := range b.Columns {
			kept += cap(c.Texts.Bytes)
		}
		if kept > 24<<20 {
			t.Fatalf("the batch from row %d on holds %d MiB", b.First, kept>>20)
		}
	}
}

func TestPlaceFarBehindTheDictionary(t *testing.T) {
	values := make([]int64, 64)
	for i := range values {
		values[i] = int64(i)
	}
	whole := parquetOf(t, 1, 1, intLeaf, writeInts(values))
	f, err := file.NewParquetReader(bytes.NewReader(whole))
	if err != nil {
		t.Fatal(err)
	}
	chunk, _ := f.MetaData().RowGroup(0).ColumnChunk(0)
	page, err := guard.ReadPage(bytes.NewReader(whole), chunk.DataPageOffset(), int64(len(whole)), 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	const far = "\x00\x00\x00\x01" // 128 MiB of values
	for name, places := range map[string]string{"a run": "\x20\x80\x01" + far, "packed": "\x20\x03" + far + strings.Repeat("\x00", 28) + "\x70\x00\x00\x00\x00"} {
		data := bytes.Clone(whole)
		copy(data[chunk.DataPageOffset()+page.Header+2:], places) // behind snappy's length and the tag of a literal
		if n := allocated(func() { _, err = countRows(data, Options{}) }); err == nil || n > 16<<20 {
			t.Errorf("%s: %d MiB were allocated: %v", name, n>>20, err)
		}
	}
}

func TestFileInMemoryStaysCounted(t *testing.T) {
	values := make([]int64, 3<<17) // 3 MiB, as one page
	random := rand.New(rand.NewSource(int64(testseed.Draw(t))))
	for i := range values {
		values[i] = random.Int63()
	}
	data := parquetOf(t, 1, 1, intLeaf, writeInts(values), parquet.WithDictionaryDefault(false), parquet.WithDataPageSize(16<<20))
	r, err := NewReader(bytes.NewReader(data), Options{Account: &pool{8 << 20}}) // without a size it is a stream
	if err == nil {
		_, err = r.Next()
	}
	if !errors.Is(err, errEmptyPool) {
		t.Errorf("the file, its page and the page unpacked fit into 8 MiB: %v", err)
	}
}

// busyOnce is an account that refuses its first request.
type busyOnce struct{ asked bool }

func (a *busyOnce) Reserve(int64) error {
	if a.asked {
		return nil
	}
	a.asked = true
	return errEmptyPool
}

func (*busyOnce) Release(int64) {}

// Who peeks at a stream may pass an error over. The bytes that were refused must not just be missing.
func TestRefusedStreamStaysRefused(t *testing.T) {
	const size = 1 << 20
	in := &limited{r: bytes.NewReader(make([]byte, 2*size)), memory: new(newFootprint(Options{Account: &busyOnce{}}))}
	for range 2 {
		if n, err := in.Read(make([]byte, size)); n > 0 || !errors.Is(err, errEmptyPool) {
			t.Errorf("%d bytes, %v", n, err)
		}
	}
}
