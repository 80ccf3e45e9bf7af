package tabular

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/engine/tabular/guard"
	"github.com/musterdb/muster/engine/tabular/rowtext"
	"github.com/musterdb/muster/engine/tabular/workbook"
)

// Format is the format of a file or stream.
type Format uint8

// The formats. An Arrow file and an Arrow stream are told apart by their first bytes.
const (
	Auto   Format = iota // by the name's extension, else by the first bytes; a text that is not JSON is CSV
	CSV                  // RFC 4180 with a header, UTF-8
	NDJSON               // one JSON object per line
	Parquet
	Arrow     // IPC stream when written; either when read
	ArrowFile // IPC file when written
	Markdown  // a table of GitHub's Markdown; written only
	JSON      // an array of objects, or objects one after the other; read only: a file that is one is taken for it
	Workbook  // a sheet of an .xlsx; read only
)

var formatNames = [...]string{"auto", "csv", "ndjson", "parquet", "arrow", "arrow file", "markdown", "json", "xlsx"}

// String returns the format's name.
func (f Format) String() string { return formatNames[f] }

var extensions = map[string]Format{
	".csv": CSV, ".tsv": CSV, ".tab": CSV, ".txt": CSV, ".ndjson": NDJSON, ".jsonl": NDJSON, ".json": NDJSON, ".parquet": Parquet,
	".arrow": ArrowFile, ".feather": ArrowFile, ".arrows": Arrow, ".ipc": Arrow,
	".xlsx": Workbook, ".xlsm": Workbook, ".xls": Workbook, ".md": Markdown, ".markdown": Markdown,
}

// FormatOf returns the format and the compression ("", "gz", "zst") that a file's name says; Auto if it
// says none.
func FormatOf(name string) (Format, string) {
	compression := ""
	lower := strings.ToLower(filepath.Base(name))
	for _, c := range []string{"gz", "zst"} {
		if rest, ok := strings.CutSuffix(lower, "."+c); ok {
			lower, compression = rest, c
		}
	}
	return extensions[filepath.Ext(lower)], compression
}

// Options configures a Reader and its limits. The zero value suits a user's own file. A server sets MaxBytes and MaxRatio for
// untrusted input.
type Options struct {
	Format    Format
	Dialect   Dialect  // how the texts of a CSV are written
	Keys      []string // that a statement names: JSON has no header, and they may occur late in a long file
	Size      int64    // bytes of the stream, for progress; 0 is unknown
	MaxBytes  int64    // most bytes after decompression; 0 has no limit
	MaxRatio  int64    // most decompressed bytes per compressed byte, after the first MiB; 0 has no limit
	MaxMemory int64    // most memory for one block of a columnar file; 0 is DefaultMemory
	Unhashed  bool     // Batch.Hash stays 0, for a reader whose batches are not compared
	// Account is charged for the reader's memory, which the account's owner releases. nil grants everything.
	Account reserve.Account
	// Workbooks, if not nil, is shared by the readers of one load.
	Workbooks *Workbooks

	// KeysMayLack makes an all-null column for any of Keys that no JSON row has. Otherwise the column is absent, since the name is
	// probably a mistake.
	KeysMayLack bool
	// OptionalKeys does the same for some of Keys, unless the rows have an unread key that was probably meant.
	OptionalKeys []string

	// Needs names the columns without which the caller would refuse the file. They find the header below a heading of any shape.
	Needs []string
	// IDs names the columns that identify a row's contact; nil means id and contact. A line with an id is never skipped as totals.
	IDs []string
	// Times names the columns that give an event its time. A line of totals without one cannot be a row.
	Times []string
	// CanAsk says that the caller can answer whether a line below the header has labels. Otherwise it is a row, unless that was declared.
	CanAsk bool
	// Remembered has the Batch.Answered of earlier loads into the same table.
	Remembered string
	// Only names the columns that are used; nil means all. In other columns an invalid cell becomes null instead of rejecting its
	// row. OnlyAndFirst says that the rows are a list of values: the first column may be used too, whatever its name, and a JSON
	// array may hold bare values, which form the column Only[0].
	Only         []string
	OnlyAndFirst bool
	// With OnlyAndFirst, the first column is not used if another is named Only[0]. AnyCapitals makes that match case-insensitive.
	AnyCapitals bool
	// Except names, exactly, the unused columns when Only is nil.
	Except []string

	named   byte        // what separates the fields of a file of this name; 0: its name does not say
	marked  bool        // the text begins with a byte-order mark
	file    io.ReaderAt // the input, if it can be read again
	looking bool        // this reader is the one that does so
}

// DefaultMemory is the most memory that one row group or record batch may take.
const DefaultMemory = 1 << 30

// ErrTooLarge is the error of a stream that exceeds Options.MaxBytes or MaxRatio, or whose rows take too much memory.
var ErrTooLarge = errors.New("the decompressed stream is too large")

// Reader reads batches. It is not for concurrent use.
type Reader struct {
	accents accents
	hashed  bool
	memory  footprint
	json    jsonReader // is src, if that is the format
	src     source
	rows    source // src, or what is made of its rows
	batch   Batch
	counter counter
	limit   limited
	size    int64
	closers []io.Closer
	buffers []*bufio.Reader
	next    int64    // number of the next source row
	sought  []string // columns that the caller looks for by name
	err     error
}

// source is a format's decoder. fill appends rows until the batch is full. It returns io.EOF at the end of the input, possibly
// after appending some.
type source interface {
	fill(b *Batch) error
}

// progressor is a source that knows its progress better than the bytes read do.
type progressor interface{ done() (rows, total int64) }

// Named returns the options with what a file's name says of its format.
func (opt Options) Named(name string) Options {
	if opt.Format == Auto {
		opt.Format, _ = FormatOf(name)
	}
	if Tabbed(name) {
		opt.named = '\t'
	}
	return opt
}

// Open opens a file by its name. The format and compression are those of the extension, or what the first
// bytes say.
func Open(path string, opt Options) (*Reader, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	if st, err := f.Stat(); err == nil {
		if st.IsDir() {
			_ = f.Close()
			return nil, fmt.Errorf("%s is a folder; name a file in it", path)
		}
		opt.Size = st.Size()
	}
	r, err := NewReader(f, opt.Named(path))
	if err != nil {
		_ = f.Close()
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	r.closers = append(r.closers, f)
	return r, nil
}

// NewReader reads a stream. Parquet needs its end first: a stream that is no io.ReaderAt with a Size is read
// into memory, up to MaxMemory.
func NewReader(in io.Reader, opt Options) (*Reader, error) {
	r := readers.Get().(*Reader)
	r.counter = counter{r: in}
	r.size = opt.Size
	r.next = 1
	r.sought = opt.Keys
	r.hashed = !opt.Unhashed
	r.memory = newFootprint(opt)
	opt.MaxMemory = cmp.Or(opt.MaxMemory, DefaultMemory)
	r.accents.join = opt.Dialect.joinsAccents()
	opt.Format = cmp.Or(opt.Dialect.Format, opt.Format)
	if file, ok := wholeFile(in, false, opt); ok {
		opt.file = file
	}
	plain, err := r.decompress(opt)
	if err == nil {
		r.src, err = r.open(in, plain, opt)
	}
	if err != nil {
		_ = r.Close()
		return nil, err
	}
	r.rows = r.src
	if len(opt.Dialect.JSON) > 0 {
		r.rows = newCellObjects(r.src, opt)
	}
	r.memory.keepBatch() // a file may have been read whole
	return r, nil
}

func (r *Reader) open(in io.Reader, plain *bufio.Reader, opt Options) (source, error) {
	mark, _ := plain.Peek(len(rowtext.ByteOrderMark))
	opt.marked = beginsFile(mark)
	plain = r.accents.stream(asUTF8(plain, &opt.Dialect))
	head, err := plain.Peek(8)
	if err != nil && err != io.EOF {
		return nil, err
	}
	format := sniff(head, opt.Format)
	if format == Auto && isText(plain) {
		format = CSV
	}
	if err := refuseEmpty(format, opt.Dialect.Header); err != nil && holdsNothing(plain) {
		return nil, err
	}
	switch format {
	case CSV:
		if opt.Dialect.ofTable() == "" && holdsObjects(plain) {
			return &r.json, r.json.begin(plain, opt)
		}
		if isBinary(plain) {
			return nil, errNoText
		}
		return newCSV(plain, opt)
	case NDJSON, JSON:
		if len(head) > 1 && (head[0] == 0) != (head[1] == 0) {
			return nil, errNoText
		}
		return &r.json, r.json.begin(plain, opt)
	case Parquet:
		return newParquet(in, plain, len(r.closers) > 0, opt, &r.memory)
	case Arrow, ArrowFile:
		return newArrow(in, plain, len(r.closers) > 0, opt, &r.memory)
	case Workbook:
		return newWorkbook(plain, opt, &r.memory)
	case Markdown:
		return nil, errors.New("a Markdown table is written, not read; read the rows as .csv, .ndjson, .parquet or .arrow")
	}
	return nil, advise(&Problem{
		"cannot tell the format: it is no text, no workbook, and neither Parquet nor Arrow",
		"save or export it as one of these; if it is a text say format = 'csv', and for UTF-16 encoding = 'utf-16le'",
	}, "", Choice{"format", "csv"}, Choice{"encoding", "utf-16le"})
}

// wholeFile returns the input if it supports random access.
func wholeFile(in io.Reader, compressed bool, opt Options) (io.ReaderAt, bool) {
	at, ok := in.(io.ReaderAt)
	return at, ok && !compressed && opt.Size > 0
}

// randomAccess returns seekable input for a format with a footer. Streams and compressed files are read into memory.
func randomAccess(in io.Reader, plain *bufio.Reader, compressed bool, opt Options) (io.ReaderAt, int64, error) {
	if at, ok := wholeFile(in, compressed, opt); ok {
		return at, opt.Size, nil
	}
	all, err := io.ReadAll(io.LimitReader(plain, opt.MaxMemory+1))
	if err != nil {
		return nil, 0, err
	}
	if int64(len(all)) > opt.MaxMemory {
		return nil, 0, fmt.Errorf("%w: a columnar file that comes compressed or as a stream is read into memory, and the most is %d bytes", ErrTooLarge, opt.MaxMemory)
	}
	return bytes.NewReader(all), int64(len(all)), nil
}

var (
	magicParquet = []byte(guard.MagicParquet)
	magicArrow   = []byte(guard.MagicArrow)
)

// sniff detects the format by its magic bytes. Among text formats, the one that the file's name implies wins.
func sniff(head []byte, named Format) Format {
	switch {
	case bytes.HasPrefix(head, magicParquet):
		return Parquet
	case bytes.HasPrefix(head, magicArrow):
		return ArrowFile
	case bytes.HasPrefix(head, []byte("PK\x03\x04")), workbook.IsOld(head):
		return Workbook
	case len(head) >= 4 && binary.LittleEndian.Uint32(head) == math.MaxUint32:
		return Arrow
	case named != Auto:
		return named
	case len(head) > 0 && (head[0] == '{' || head[0] == '['):
		return NDJSON
	}
	return Auto
}

// decompress returns the plain stream; compression is told by the first bytes.
func (r *Reader) decompress(opt Options) (*bufio.Reader, error) {
	raw := r.buffered(&r.counter)
	head, err := raw.Peek(4)
	if err != nil && err != io.EOF {
		return nil, err
	}
	var plain io.Reader
	switch {
	case len(head) >= 2 && head[0] == 0x1f && head[1] == 0x8b:
		z, err := gzip.NewReader(raw)
		if err != nil {
			return nil, fmt.Errorf("gzip: %w", err)
		}
		r.closers, plain = append(r.closers, z), z
	case len(head) == 4 && isZstd(binary.LittleEndian.Uint32(head)):
		z, err := zstd.NewReader(raw, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(128<<20), zstd.WithDecoderMaxWindow(128<<20))
		if err != nil {
			return nil, fmt.Errorf("zstd: %w", err)
		}
		r.closers, plain = append(r.closers, z.IOReadCloser()), z
	default:
		plain = raw
	}
	r.limit = limited{r: plain, in: &r.counter, maxBytes: opt.MaxBytes, maxRatio: opt.MaxRatio, freeBytes: opt.MaxMemory, memory: &r.memory}
	return r.buffered(&r.limit), nil
}

// isZstd says whether a stream begins as one of zstd does: with a frame, or with one to be skipped, which pzstd and other
// tools write first.
func isZstd(magic uint32) bool { return magic == 0xfd2fb528 || magic&^0xf == 0x184d2a50 }

// damaged turns a decoder's failure into an error. A panic may also be its allocator refusing memory.
func damaged(cause any) error {
	if refused, ok := cause.(guard.Refusal); ok {
		return refused.Cause
	}
	return fmt.Errorf("the file is damaged: %v", cause)
}

// Next returns the next batch, io.EOF after the last. Any other error ends the file. The batch is valid
// until the next call.
func (r *Reader) Next() (b *Batch, err error) {
	if r.err != nil {
		return nil, r.err
	}
	// The decoders of the columnar formats panic on hostile input; whatever gets past the checks ends here.
	defer func() {
		if p := recover(); p != nil {
			b, err = nil, damaged(p)
		}
		if err != nil {
			r.err = err
			r.releaseBuffers()
		}
	}()
	r.batch.reset(r.next)
	r.memory.nextBatch(&r.batch)
	err = r.rows.fill(&r.batch)
	r.next += int64(r.batch.Source)
	switch ended := err == io.EOF; { //nolint:errorlint // a wrapped one is the end of a part of the file, not of its rows
	case ended && r.batch.Source > 0:
		err = nil
	case !ended && errors.Is(err, io.EOF):
		err = damaged(err)
	}
	if err != nil {
		return nil, err
	}
	r.batch.Full = r.batch.full()
	if err := r.limit.countLongRows(&r.batch, r.size); err != nil {
		return nil, err
	}
	r.batch.seal(r.hashed)
	r.accents.read(&r.batch)
	return &r.batch, nil
}

// Columns returns the names of the columns that the rows so far have, and after the last batch those of a header
// that no row follows.
func (r *Reader) Columns() []string {
	names := make([]string, len(r.batch.Columns))
	for i := range names {
		names[i] = r.batch.Columns[i].Name
	}
	return names
}

// HeaderIsRow says whether the line that names the columns looks like one of the rows below it, as in a list of ids that
// has no header: a hint for people, not a certainty.
func (r *Reader) HeaderIsRow() bool {
	c, ok := r.src.(*csvReader)
	return ok && c.headerIsRow
}

// OnlyHeader says whether the rows have ended, and nothing but the line that names the columns was there.
func (r *Reader) OnlyHeader() bool {
	c, ok := r.src.(*csvReader)
	return ok && r.next == 1 && errors.Is(r.err, io.EOF) && c.dialect.Header == HeaderFirst
}

// Delimiter returns the byte between the fields of a CSV; 0 for other formats.
func (r *Reader) Delimiter() byte {
	if c, ok := r.src.(*csvReader); ok {
		return c.comma
	}
	return 0
}

// Separator returns what separates the fields of a text, as people write it; nothing of other formats.
func (r *Reader) Separator() string {
	switch r.Delimiter() {
	case 0:
		return ""
	case '\t':
		return "a tab"
	}
	return "'" + string(rune(r.Delimiter())) + "'"
}

// Apart returns a word read so far that has decomposed accents, as macOS writes them, or "". Such a word does not equal its
// usual, composed spelling.
func (r *Reader) Apart() string { return r.accents.apart }

// Unfilled returns those of some columns of a file without types that no row so far had a value for.
func (r *Reader) Unfilled(names []string) []string { return r.batch.unfilled(names) }

func (b *Batch) unfilled(names []string) (out []string) {
	for _, name := range names {
		if c, ok := b.Column(name); ok && c.Untyped && !c.Filled && !c.HasObjects && !slices.Contains(out, name) {
			out = append(out, name)
		}
	}
	return out
}

// Progress returns how much of the input has been read and how much there is, 0 if unknown.
func (r *Reader) Progress() (read, total int64) {
	if p, ok := r.src.(progressor); ok {
		rows, all := p.done()
		if errors.Is(r.err, io.EOF) {
			return r.size, r.size
		}
		return int64(float64(r.size) * float64(rows) / float64(max(all, 1))), r.size
	}
	return r.counter.n, r.size
}

// Close releases the reader; it closes the file that Open opened.
func (r *Reader) Close() error {
	var err error
	for _, c := range r.closers {
		err = errors.Join(err, c.Close())
	}
	r.closers = nil
	return err
}

// counter counts the bytes of the input.
type counter struct {
	r io.Reader
	n int64
}

func (c *counter) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	c.n += int64(n)
	return n, err
}

// limited bounds what comes out of a decompressor.
type limited struct {
	r                   io.Reader
	in                  *counter
	maxBytes, maxRatio  int64 // as in Options
	n                   int64
	longRows, freeBytes int64      // see countLongRows
	memory              *footprint // what is read for a batch may all be in memory at once
	refused             error      // for good: the bytes are gone, and who peeks may pass an error over
}

func (g *limited) Read(p []byte) (int, error) {
	if g.refused != nil {
		return 0, g.refused
	}
	n, err := g.r.Read(p)
	g.refused = g.count(n)
	if g.refused != nil {
		return 0, g.refused
	}
	return n, err
}

// countLongRows applies maxRatio to the batches that BatchBytes has ended, once they have more than freeBytes. A dictionary or the
// shared texts of a workbook make any number of long rows of a few bytes, without a decompressor.
func (g *limited) countLongRows(b *Batch, size int64) error {
	if b.bytes >= BatchBytes {
		g.longRows += int64(b.bytes)
	}
	if g.maxRatio > 0 && g.longRows > g.freeBytes && g.longRows > g.maxRatio*max(size, g.in.n) {
		return fmt.Errorf("%w: more than %d times what was sent", ErrTooLarge, g.maxRatio)
	}
	return nil
}

func (g *limited) count(bytes int) error {
	g.n += int64(bytes)
	if g.maxBytes > 0 && g.n > g.maxBytes {
		return fmt.Errorf("%w: more than %d bytes", ErrTooLarge, g.maxBytes)
	}
	if g.maxRatio > 0 && g.n > 1<<20 && g.n > g.maxRatio*g.in.n {
		return fmt.Errorf("%w: more than %d times what was sent", ErrTooLarge, g.maxRatio)
	}
	return g.memory.addToBatch(bytes)
}
