package source

import (
	"context"

	"golang.org/x/sync/semaphore"

	"github.com/musterdb/muster/query/diag"
)

// After an outage all SDKs empty their queues at once. Their requests wait with nothing but their bodies, which the protocol
// counts, and only as many are decoded as fit into a share of the server's memory.

const (
	// memoryShare is the part of the server's memory, one in so many, that the requests to sources may take together.
	memoryShare = 8
	// unlimitedMemory stands for the memory of a server without a limit.
	unlimitedMemory = 8 << 30
	// bytesPerBodyByte is what a byte of JSON may take on its way to the log: as cells, as columns, split by group, and encoded.
	bytesPerBodyByte = 40
	// maxRequestBytes is what one request takes at most, since a long one is written in steps.
	maxRequestBytes = 64 << 20
)

// requestMemory is that share.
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

// Reserve waits until a body of so many bytes may be decoded, or ctx ends. Unless it fails, release must follow.
func (w *Writer) Reserve(ctx context.Context, bodyBytes int) (release func(), err error) {
	needed := min(int64(bodyBytes)*bytesPerBodyByte, maxRequestBytes, w.memory.bytes)
	if w.memory.free.Acquire(ctx, needed) != nil {
		return nil, diag.New(diag.Unavailable, diag.Span{}, "other requests to sources take the %d MiB of memory that all may have together", w.memory.bytes>>20).
			WithHint("send the request again later, or give the server more memory (serve --memory)").Because(diag.Busy)
	}
	return func() { w.memory.free.Release(needed) }, nil
}
