package tabular

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/musterdb/muster/engine/tabular/guard"
	"github.com/musterdb/muster/storage/schema"
)

// typeKey is the field metadata under which a Writer notes a type that Arrow has no word for.
const typeKey = "muster.type"

// arrowReader reads an IPC stream, or a file by its footer. A file that comes as a stream is read as the stream that it
// contains, if that can be read so.
type arrowReader struct {
	frames interface {
		ipc.MessageReader
		Err() error
	}
	scales map[string]int32 // guard.Frames.Scales
	ipc    *ipc.Reader
	memory *footprint
	cols   []arrowColumn
	wanted *wanted
	unread []bool        // by column
	record []arrow.Array // the leaves of the current record
	at, n  int
	row    int64
}

// arrowColumn is a leaf of the schema, with its path through the enclosing structs.
type arrowColumn struct {
	path   []int
	scales map[string]int32
	col    Column
	read   cellReader
}

// cellReader appends the non-null value a[i] to c as the given row. If the value does not fit the type, it returns the reason.
type cellReader func(c *Column, row int, a arrow.Array, i int) (reason string)

func newArrow(in io.Reader, r *bufio.Reader, compressed bool, opt Options, memory *footprint) (src source, err error) {
	defer func() {
		if p := recover(); p != nil {
			src, err = nil, fmt.Errorf("the schema is damaged: %v", p)
		}
	}()
	head, _ := r.Peek(12)
	if !bytes.HasPrefix(head, magicArrow) {
		return readArrow(guard.NewFrames(r, opt.MaxMemory, false), opt, memory)
	}
	if _, whole := wholeFile(in, compressed, opt); !whole && len(head) == 12 && binary.LittleEndian.Uint32(head[8:]) == math.MaxUint32 {
		_, _ = r.Discard(8)
		return readArrow(guard.NewFrames(r, opt.MaxMemory, true), opt, memory)
	}
	file, size, err := randomAccess(in, r, compressed, opt)
	if err != nil {
		return nil, err
	}
	f, err := guard.NewFileFrames(file, size, opt.MaxMemory)
	if err != nil {
		return nil, err
	}
	out := &arrowFile{frames: f}
	out.arrowReader, err = readArrow(f, opt, memory)
	return out, err
}

// arrowFile is an arrowReader that knows its progress by the footer.
type arrowFile struct {
	*arrowReader
	frames *guard.FileFrames
}

func (f *arrowFile) done() (read, total int64) {
	r, t := f.frames.Done()
	return int64(r), int64(t)
}

func readArrow(f interface {
	ipc.MessageReader
	Err() error
}, opt Options, memory *footprint) (*arrowReader, error) {
	rd, err := ipc.NewReaderFromMessageReader(f, ipc.WithAllocator(guard.NewMemory(opt.MaxMemory).Within(&memory.Budget)))
	if err != nil {
		return nil, errors.Join(f.Err(), err)
	}
	out := &arrowReader{frames: f, ipc: rd, memory: memory, wanted: opt.wanted()}
	switch f := f.(type) {
	case *guard.Frames:
		out.scales = f.Scales
	case *guard.FileFrames:
		out.scales = f.Scales
	}
	return out, out.leaves(rd.Schema().Fields(), "", nil)
}

// leaves lists the columns; the fields of a struct are columns with dotted names.
func (r *arrowReader) leaves(fields []arrow.Field, prefix string, path []int) error {
	for i, f := range fields {
		name, at := prefix+f.Name, append(path[:len(path):len(path)], i)
		if s, ok := f.Type.(*arrow.StructType); ok {
			if err := r.leaves(s.Fields(), name+".", at); err != nil {
				return err
			}
			continue
		}
		for _, c := range r.cols {
			if c.col.Name == name {
				return fmt.Errorf("two columns are called %q", name)
			}
		}
		if len(r.cols) == maxColumns {
			return fmt.Errorf("the file has more than %d columns", maxColumns)
		}
		c := arrowColumn{path: at, scales: r.scales, col: Column{Name: name}}
		c.describe(f)
		r.cols = append(r.cols, c)
	}
	return nil
}

func (r *arrowReader) fill(b *Batch) error {
	if len(b.Columns) == 0 {
		for _, c := range r.cols {
			b.addColumn(c.col)
		}
		r.unread = r.wanted.unread(b)
	}
	for !b.full() {
		if r.at == r.n {
			if err := r.next(); err != nil {
				return err
			}
			continue
		}
		r.row++
		if err := r.add(b); err != nil {
			return err
		}
		r.at++
	}
	return nil
}

// next reads the next record batch and checks it.
func (r *arrowReader) next() error {
	r.record = r.record[:0]
	r.at = 0
	r.n = 0
	if !r.ipc.Next() {
		if refused, ok := errors.AsType[guard.Refusal](r.ipc.Err()); ok {
			return refused.Cause
		}
		if err := errors.Join(r.frames.Err(), r.ipc.Err()); err != nil {
			return err
		}
		return io.EOF
	}
	rec := r.ipc.Record()
	if err := guard.CheckRecord(rec); err != nil {
		return fmt.Errorf("record batch after row %d: %w", r.row, err)
	}
	for i := range r.cols {
		r.record = append(r.record, leaf(rec.Columns(), r.cols[i].path))
	}
	r.n = int(rec.NumRows())
	return nil
}

// add adds the current row: all its cells, or a row error.
func (r *arrowReader) add(b *Batch) error {
	for i := range r.cols {
		c, a := &b.Columns[i], r.record[i]
		if a == nil || a.IsNull(r.at) {
			c.null(b.Rows)
			continue
		}
		reason := r.cols[i].read(c, b.Rows, plain(a), r.at)
		b.bytes += c.uncounted
		if err := r.memory.addTexts(c); err != nil {
			return fmt.Errorf("row %d, column %s: %w", r.row, c.Name, err)
		}
		if reason != "" && r.unread[i] {
			c.null(b.Rows)
		} else if reason != "" {
			b.cut(i)
			b.addError(r.row, c.Name, "column "+c.Name+": "+reason, []byte(reason))
			return nil
		}
	}
	b.addRow(r.row)
	return nil
}

// cut rolls back the unfinished row in the first n columns.
func (b *Batch) cut(n int) {
	for i := range n {
		b.Columns[i].pop(b.Rows)
	}
}

// pop takes back the cell of a row, the column's last.
func (c *Column) pop(row int) {
	c.Valid[row>>6] &^= 1 << (row & 63)
	if row&63 == 0 {
		c.Valid = c.Valid[:row>>6]
	}
	switch c.Type.Kind {
	case schema.KindText:
		c.Texts.Off = c.Texts.Off[:row+1]
		c.Texts.Bytes = c.Texts.Bytes[:c.Texts.Off[row]]
	case schema.KindSet:
		c.SetOff = c.SetOff[:row+1]
		c.cutTexts(c.SetOff[row])
	case schema.KindFloat:
		c.Floats = c.Floats[:row]
	default:
		c.Ints = c.Ints[:row]
		c.own = c.own[:min(row, len(c.own))]
	}
}

// cutTexts keeps the first n texts.
func (c *Column) cutTexts(n uint32) {
	if len(c.Texts.Off) > 0 {
		c.Texts.Off = c.Texts.Off[:n+1]
		c.Texts.Bytes = c.Texts.Bytes[:c.Texts.Off[n]]
	}
}
