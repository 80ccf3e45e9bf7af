package tabular

import (
	"bufio"
	"io"
	"sync"
)

// bufferBytes is how much of a stream is read at once.
const bufferBytes = 256 << 10

// streamBuffers are used again because a server opens a Reader for each request. Those of a few hundred single rows would fill the
// heap from one collection to the next.
var streamBuffers = sync.Pool{New: func() any { return bufio.NewReaderSize(nil, bufferBytes) }}

// buffered returns a stream behind a buffer, which is the Reader's until Next has come to the end. Close does not release it, for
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
	r.buffers = nil
}
