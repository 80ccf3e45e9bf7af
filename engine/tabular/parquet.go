package tabular

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/file"
	"github.com/apache/arrow/go/v17/parquet/metadata"
	"github.com/musterdb/muster/engine/tabular/guard"
)

// parquetReader reads the leaf columns of a Parquet file a page at a time. It avoids pqarrow, which decodes in its own
// goroutines, where a panic on a hostile file cannot be recovered.
type parquetReader struct {
	rowBytes int // of the texts in each of the rows that were added last
	in       io.ReaderAt
	size     int64
	limit    int64
	mem      *guard.Memory // of the library
	memory   *footprint
	pages    []*pages // of the row group
	file     *file.Reader
	cols     []parquetColumn
	wanted   *wanted
	unread   []bool // by column
	group    int    // next row group
	left     int64  // rows left in the current one
	row      int64
	total    int64

	packed  []byte    // room for a page as it is stored
	scratch sync.Pool // of the library, which uses it to skip values
}

// parquetColumn is one leaf, or what stands for leaves that cannot be read.
type parquetColumn struct {
	leaf   int // −1: nothing to read
	col    Column
	levels levels
	elem   Column // of a list: the type of an element
	texts  bool   // the values are texts as they are stored
	open   func(file.ColumnChunkReader, *footprint) (values, error)
	values values
	page   []byte // room for the pages of textPages, from one row group to the next
}

// levels are the definition and repetition levels of a leaf.
type levels struct {
	maxDef int16
	list   bool
	repDef int16 // definition level from which on a list has an element
}

func newParquet(in io.Reader, plain *bufio.Reader, compressed bool, opt Options, memory *footprint) (src source, err error) {
	defer func() {
		if p := recover(); p != nil {
			src, err = nil, fmt.Errorf("the Parquet footer is damaged: %v", p)
		}
	}()
	r := &parquetReader{limit: opt.MaxMemory, mem: guard.NewMemory(opt.MaxMemory).Within(&memory.Budget), memory: memory, wanted: opt.wanted()}
	r.in, r.size, err = randomAccess(in, plain, compressed, opt)
	if err != nil {
		return nil, err
	}
	return r, r.openFile()
}

func (r *parquetReader) openFile() error {
	footer, err := guard.ReadFooter(r.in, r.size)
	if err != nil {
		return err
	}
	props := parquet.NewReaderProperties(r.mem)
	props.BufferedStreamEnabled = true
	props.BufferSize = 64 << 10
	how := []file.ReadOption{file.WithReadProps(props)}
	if plain := guard.PlainTypes(footer); len(plain) < len(footer) {
		meta, err := metadata.NewFileMetaData(plain, nil)
		if err != nil {
			return err
		}
		how = append(how, file.WithMetadata(meta))
	}
	f, err := file.NewParquetReader(io.NewSectionReader(r.in, 0, r.size), how...)
	if err != nil {
		return err
	}
	r.file, r.total = f, f.NumRows()
	return r.leaves(f.MetaData().Schema)
}

func (r *parquetReader) done() (rows, total int64) { return r.row, r.total }

func (r *parquetReader) fill(b *Batch) error {
	if len(b.Columns) == 0 {
		for _, c := range r.cols {
			b.addColumn(c.col)
		}
		r.unread = r.wanted.unread(b)
	}
	for !b.full() {
		if r.left == 0 {
			if err := r.nextGroup(); err != nil {
				return err
			}
			continue
		}
		if err := r.add(b, int(min(r.left, int64(r.step(b))))); err != nil {
			return err
		}
	}
	return nil
}

// step returns how many rows to add at once. Their size is known only afterwards, so it follows from the rows before them, and at
// most doubles their number.
func (r *parquetReader) step(b *Batch) int {
	const firstRows = 16
	rows := min(BatchRows-b.Source, int(max(firstRows, min(r.row, BatchRows))))
	return min(rows, (BatchBytes-b.bytes)/(r.rowBytes+1)+1)
}

// add adds the next n rows, column by column. Those with an error in some column are taken out again.
func (r *parquetReader) add(b *Batch, n int) error {
	bad := badRows{}
	for i := range r.cols {
		c, col := &r.cols[i], &b.Columns[i]
		if c.leaf < 0 {
			for row := range n {
				col.null(b.Rows + row)
			}
			continue
		}
		to := bad
		if r.unread[i] {
			to = nil
		}
		if err := c.values.fill(col, b.Rows, n, to); err != nil {
			return fmt.Errorf("rows %d to %d: column %s: %w", r.row+1, r.row+int64(n), col.Name, err)
		}
	}
	r.left -= int64(n)
	before := b.bytes
	b.bytes = 0
	for i := range b.Columns {
		b.bytes += len(b.Columns[i].Texts.Bytes)
	}
	r.rowBytes = max(0, b.bytes-before) / n
	// An invalid cell was stored as null to keep the columns aligned. Its row can go only now that all are filled.
	if len(bad) > 0 {
		b.removeRows(b.Rows, n, bad)
	}
	for from, i := b.Rows, 0; i < n; i++ {
		r.row++
		if cell, ok := bad[from+i]; ok {
			b.addError(r.row, cell.column, cell.reason, []byte(cell.reason))
		} else {
			b.addRow(r.row)
		}
	}
	return nil
}

// nextGroup opens the next row group.
func (r *parquetReader) nextGroup() error {
	meta := r.file.MetaData()
	if r.group == len(meta.RowGroups) {
		return io.EOF
	}
	r.mem.Forget()
	for _, p := range r.pages {
		p.close()
	}
	r.pages = nil
	rg := r.file.RowGroup(r.group)
	r.group++
	r.left = rg.NumRows()
	if r.left == 0 {
		return nil // a table without rows; there may be no page to read
	}
	if r.left < 0 || rg.NumColumns() != meta.Schema.NumColumns() {
		return guard.ErrParquet
	}
	for i := range r.cols {
		c := &r.cols[i]
		if c.leaf < 0 {
			continue
		}
		if err := r.openChunk(rg, c); err != nil {
			return fmt.Errorf("row group %d, column %s: %w", r.group, c.col.Name, err)
		}
	}
	if len(r.cols) == 0 || !r.readable() && r.left > guard.MaxRows {
		return errors.New("the file has no column that can be read")
	}
	return nil
}

// readable says whether any column has values.
func (r *parquetReader) readable() bool {
	for _, c := range r.cols {
		if c.leaf >= 0 {
			return true
		}
	}
	return false
}

func (r *parquetReader) openChunk(rg *file.RowGroupReader, c *parquetColumn) error {
	meta, err := rg.MetaData().ColumnChunk(c.leaf)
	if err != nil {
		return err
	}
	leaf := r.file.MetaData().Schema.Column(c.leaf)
	pages, err := newPages(r.in, r.size, r.limit, leaf, meta, &r.packed, r.memory)
	if err != nil {
		return err
	}
	r.pages = append(r.pages, pages)
	if c.texts && readsTexts(meta.Encodings()) {
		pages.unpacked = &c.page // textPages copies each text, while the library keeps those of a page beyond its end
		c.values = newTextPages(pages, c.levels, r.memory)
		return nil
	}
	c.values, err = c.open(file.NewColumnReader(leaf, pages, r.mem, &r.scratch), r.memory)
	return err
}
