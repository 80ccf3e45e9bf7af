package admission

import (
	"context"
	"errors"
	"io"
	"math/bits"
	"slices"
	"sync"
	"time"
)

// A write holds no place while it waits for its sender. There are two ways to that:
//
//   - A short body of known size is read into memory before its write takes a place.
//   - Any other is a stream. Its write leaves the place for each read, and takes one again afterwards. It is not refused then, since some
//     of its rows may be stored. It also goes before the writes that have not begun, so that few are ever half done.

const (
	maxPrefetched = maxWeight // bytes
	// turnTime is how long a stream has held places when it lets the others of its lane go first once. Endless streams would otherwise keep
	// all later ones out.
	turnTime = 2 * time.Second
	// binaryCost is the Cost of bytes that are no text, and so are mostly compressed.
	binaryCost = 8
)

// Body is the rows of a write that has a place. Only one goroutine may use it.
type Body struct {
	ctx   context.Context
	place *Place

	buffer *[]byte // nil for a stream
	unread []byte  // of buffer
	from   io.Reader
	err    error // has ended from

	cost, bytes int64         // of what has been read
	resumed     time.Time     // when the place was last taken
	held        time.Duration // in this turn
}

// EnterWithBody takes a place for a write whose rows are yet to be read, and sets its Bytes and Cost. size is that of the body in bytes, or at
// most 0 if that is not known. The rows must be read from the result, which must be closed.
func (q *WriteQueue) EnterWithBody(ctx context.Context, w Write, from io.Reader, size int64) (_ *Body, err error) {
	b := &Body{ctx: ctx, from: from}
	if size > 0 && size <= maxPrefetched {
		b.prefetch(size)
	}
	weight := int64(maxWeight)
	if b.err != nil {
		weight = weightOf(b.bytes * b.cost)
	}
	w.Bytes = int64(cap(b.unread))
	b.place, err = q.enter(ctx, w, weight)
	if err != nil {
		b.Close()
		return nil, err
	}
	b.resumed = time.Now()
	return b, nil
}

// buffers has a pool for each power of two. In a flood, most bodies are read only to be refused.
var buffers [bits.UintSize]sync.Pool

// prefetch reads a body to its end, unless it is longer than announced. An error is kept for the reader of the rows.
func (b *Body) prefetch(size int64) {
	class := bits.Len64(uint64(size)) // there is room for one byte more, so that the last read can meet the end
	b.buffer, _ = buffers[class].Get().(*[]byte)
	if b.buffer == nil {
		b.buffer = new(make([]byte, 1<<class))
	}
	all := *b.buffer
	for b.err == nil && b.bytes <= size {
		b.readFrom(all[b.bytes:])
	}
	b.unread = all[:b.bytes]
}

// readFrom waits for the sender.
func (b *Body) readFrom(p []byte) (n int) {
	n, b.err = b.from.Read(p)
	if b.bytes == 0 {
		b.cost = costOf(p[:n])
	}
	b.bytes += int64(n)
	return n
}

func costOf(head []byte) int64 {
	const looked = 256
	if slices.ContainsFunc(head[:min(len(head), looked)], func(c byte) bool { return c < '\t' }) {
		return binaryCost
	}
	return 1
}

// Read is part of io.Reader.
func (b *Body) Read(p []byte) (int, error) {
	if len(b.unread) > 0 {
		n := copy(p, b.unread)
		b.unread = b.unread[n:]
		return n, nil
	}
	if b.err != nil {
		return 0, b.err
	}
	b.held += time.Since(b.resumed)
	b.place.Leave()
	n := b.readFrom(p)
	if err := b.resume(); err != nil {
		b.err = context.Cause(b.ctx)
		return 0, b.err
	}
	return n, b.err
}

// resume takes a place again after a read.
func (b *Body) resume() error {
	// A stream that turns out to be short weighs little while it waits for the disks.
	if errors.Is(b.err, io.EOF) {
		b.place.weight = weightOf(b.bytes * b.cost)
	}
	b.place.resumes = b.held < turnTime
	if !b.place.resumes {
		b.held = 0
	}
	err := b.place.take(b.ctx, neverRefused)
	b.resumed = time.Now()
	return err
}

// Close leaves the place. Nothing may be read afterwards.
func (b *Body) Close() {
	b.place.Leave()
	if b.buffer != nil {
		buffers[bits.Len(uint(len(*b.buffer)-1))].Put(b.buffer)
	}
	b.buffer = nil
	b.unread = nil
}
