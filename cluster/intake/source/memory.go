package source

import (
	"context"

	"golang.org/x/sync/semaphore"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
)

// Admission control. After an outage all SDKs flush their queues at once, and a decoded request takes many times the size of its body. So a
// request takes a place among the node's writes, and reserves memory, before it is decoded.
// While it waits it holds only its body, which the frontend accounts for.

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

// jsonCost is admission.Write.Cost of messages.
const jsonCost = 2

// Enter blocks until a body of the given size may be decoded and written, or ctx ends. src is nil if only the body names the source. On
// success the caller must call leave.
func (w *Writer) Enter(ctx context.Context, src *catalog.Source, bodyBytes int) (leave func(), _ error) {
	// Each source has its own lane, so a provider's opt-outs do not wait behind a flood of tracking messages.
	write := admission.Write{Kind: "source", Bytes: int64(bodyBytes), Cost: jsonCost, MaxWait: admission.RowsWait}
	if src != nil {
		write.Base = src.Base
		write.Source = src.ID
	}
	// The place comes first, so that whoever has memory waits for nothing more.
	place, err := node.WriteQueue(w.node).Enter(ctx, write)
	if err != nil { // also at the end of ctx: a sender repeats a request only if the server was unavailable
		return nil, diag.New(diag.Unavailable, diag.Span{}, "the server gets more writes than it can store").
			WithHint("send the request again later").Because(diag.Overloaded)
	}
	release, err := w.Reserve(ctx, bodyBytes)
	if err != nil {
		place.Leave()
		return nil, err
	}
	return func() {
		release()
		place.Leave()
	}, nil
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
