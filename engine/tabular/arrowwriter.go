package tabular

import (
	"bytes"
	"io"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/ipc"
)

// arrowWriter writes an Arrow stream. The library frames each record, into memory: it would write every buffer and
// every padding by itself, which are many small chunks of an answer over HTTP.
type arrowWriter struct {
	w      io.Writer
	schema []byte // the stream's first message; nil once it is written
	frames sync.Pool
	buf    []byte
}

// endOfStream is what a stream ends with.
var endOfStream = []byte{0xff, 0xff, 0xff, 0xff, 0, 0, 0, 0}

func newArrowWriter(w io.Writer, s *arrow.Schema) (*arrowWriter, error) {
	var empty bytes.Buffer
	if err := ipc.NewWriter(&empty, ipc.WithSchema(s)).Close(); err != nil {
		return nil, err
	}
	schema := bytes.TrimSuffix(empty.Bytes(), endOfStream)
	a := &arrowWriter{w: w, schema: schema}
	a.frames.New = func() any {
		f := &arrowFrames{skip: len(schema)}
		f.ipc = ipc.NewWriter(f, ipc.WithSchema(s))
		return f
	}
	return a, nil
}

// arrowFrames is a stream without its schema that goes to the end of dst.
type arrowFrames struct {
	ipc  *ipc.Writer
	dst  []byte
	skip int // bytes of the schema that are yet to come
}

// Write appends what the library writes.
func (f *arrowFrames) Write(p []byte) (int, error) {
	k := min(f.skip, len(p))
	f.skip -= k
	f.dst = append(f.dst, p[k:]...)
	return len(p), nil
}

// Encode appends a record.
func (a *arrowWriter) Encode(dst []byte, rec arrow.Record) ([]byte, error) {
	f := a.frames.Get().(*arrowFrames)
	f.dst = dst
	err := f.ipc.Write(rec)
	dst, f.dst = f.dst, nil
	if err == nil {
		a.frames.Put(f)
	}
	return dst, err
}

// WritePiece writes records that were encoded.
func (a *arrowWriter) WritePiece(piece []byte) error {
	if err := a.begin(); err != nil || len(piece) == 0 {
		return err
	}
	_, err := a.w.Write(piece)
	return err
}

// begin writes the schema, once.
func (a *arrowWriter) begin() error {
	if a.schema == nil {
		return nil
	}
	_, err := a.w.Write(a.schema)
	a.schema = nil
	return err
}

// Write writes a record.
func (a *arrowWriter) Write(rec arrow.Record) (err error) {
	a.buf, err = a.Encode(a.buf[:0], rec)
	if err != nil {
		return err
	}
	return a.WritePiece(a.buf)
}

// Close ends the stream.
func (a *arrowWriter) Close() error {
	if err := a.begin(); err != nil {
		return err
	}
	_, err := a.w.Write(endOfStream)
	return err
}
