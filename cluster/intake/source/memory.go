package source

import (
	"context"

	"golang.org/x/sync/semaphore"

	"github.com/musterdb/muster/query/diag"
)

// Admission control. After an outage all SDKs flush their queues at once, and a decoded request takes many times the size of its body. So a
// request reserves memory before it is decoded. While it waits it holds only its body, which the frontend accounts for.

const (
	// memoryShare gives the requests to sources one eighth of the server's memory together.
	memoryShare = 8
	// unlimitedMemory stands for the memory of a server without a limit.
	unlimitedMemory = 8 << 30
	// bytesPerBodyByte is what a byte of JSON may take on its way to the log: as cells, as columns, split by group, and encoded.
	bytesPerBodyByte = 40
	// maxRequestBytes is the largest reservation. A longer request is written in batches, and needs no more.
	maxRequestBytes = 64 << 20
)

// requestMemory is the pool from which requests reserve.
type requestMemory struct {
	free  *semaphore.Weighted // it serves in the order of arrival, so small requests cannot starve a large one
	bytes int64
}

func newRequestMemory(limit int64) requestMemory {
	if limit <= 0 {
		limit = unlimitedMemory
	}
	return requestMemory{semaphore.NewWeighted(limit / memoryShare), limit / memoryShare}
}

// Reserve blocks until there is memory to decode a body of the given size, or ctx ends. On success the caller must call release.
func (w *Writer) Reserve(ctx context.Context, bodyBytes int) (release func(), err error) {
	// A reservation larger than the pool would wait for ever.
	needed := min(int64(bodyBytes)*bytesPerBodyByte, maxRequestBytes, w.memory.bytes)
	if w.memory.free.Acquire(ctx, needed) != nil {
		return nil, diag.New(diag.Unavailable, diag.Span{}, "other requests to sources take the %d MiB of memory that all may have together", w.memory.bytes>>20).
			WithHint("send the request again later, or give the server more memory (serve --memory)").Because(diag.Busy)
	}
	return func() { w.memory.free.Release(needed) }, nil
}
