package tabular

import (
	"bufio"
	"io"
	"sync"
)

// bufferBytes is how much of a stream is read at once.
const bufferBytes = 256 << 10

// streamBuffers pools read buffers, because a server opens a Reader per request. Otherwise a few hundred single-row requests
// would trigger a garbage collection.
var streamBuffers = sync.Pool{New: func() any { return bufio.NewReaderSize(nil, bufferBytes) }}

// buffered wraps a stream in a buffer, which is the Reader's until Next has come to the end. Close does not release it, for
// another goroutine may be reading then.
func (r *Reader) buffered(in io.Reader) *bufio.Reader {
	b := streamBuffers.Get().(*bufio.Reader)
	b.Reset(in)
	r.buffers = append(r.buffers, b)
	return b
}

func (r *Reader) releaseBuffers() {
	for _, b := range r.buffers {
		b.Reset(nil)
		streamBuffers.Put(b)
	}
	clear(r.buffers)
	r.buffers = r.buffers[:0]
}

// readers holds empty Readers, of which those that were recycled have memory for a few rows of JSON. To allocate it costs more than to
// parse them.
var readers = sync.Pool{New: func() any { return new(Reader) }}

// A Reader is recycled only after a stream of at most so many bytes and columns, which bounds the memory that it keeps.
const (
	maxRecycledBytes   = 32 << 10
	maxRecycledColumns = 64
)

// Recycle lets a later Reader have the memory of one that is closed. Neither it nor its batch may be used afterwards.
func (r *Reader) Recycle() {
	if r.rows != &r.json || r.limit.n > maxRecycledBytes || len(r.batch.Columns) > maxRecycledColumns || r.json.row.each != "" {
		return
	}
	r.releaseBuffers()
	buffers, b, lines, parser := r.buffers, &r.batch, r.json.lines.buf, &r.json.row
	columns, rows, rowLines, names := b.Columns, b.Row, b.Line, b.names
	cells, path := parser.cells, parser.path
	clear(names)

	*r = Reader{}
	r.buffers = buffers
	b.Columns = columns[:0]
	b.Row = rows[:0]
	b.Line = rowLines[:0]
	b.names = names
	r.json.lines.buf = lines[:0]
	parser.cells, parser.path = cells[:0], path[:0]
	readers.Put(r)
}
