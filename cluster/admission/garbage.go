package admission

import (
	"context"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"
)

// Reservations count what work holds, but not its garbage. The collector lets garbage grow in proportion to the live heap, and knows
// nothing of the shards beside it. So it is told how much room is left, from the start and whatever the work is.

// In percent of the limit. Both lie below writeWatermark, so that no write is refused for memory that can be had back.
const (
	garbageWatermark = 78 // the collector keeps garbage below it
	reclaimWatermark = 79
	// leastGarbage is allowed even above them, or the collector would run all the time.
	leastGarbage = 2
)

// Watch bounds garbage, and reclaims memory before writes are refused, until ctx ends.
func (m *Memory) Watch(ctx context.Context) {
	if m == nil || m.setHeapLimit == nil {
		return
	}
	defer m.setHeapLimit(ownHeapLimit())
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(m.tend()):
		}
	}
}

// tend is one round of Watch, and returns the time until the next.
func (m *Memory) tend() time.Duration {
	const fastestGrowth = 2 << 20 // bytes a millisecond
	m.mu.Lock()
	defer m.mu.Unlock()
	m.sampled = time.Time{} // the heap is compared with it
	m.above(reclaimWatermark)
	m.boundGarbage(readHeap())
	untilLimit := time.Duration((m.limit-m.used)/fastestGrowth) * time.Millisecond
	return min(max(untilLimit, sampleEvery), collectEvery)
}

// boundGarbage sets the limit of the Go runtime. Under mu.
func (m *Memory) boundGarbage(heap heapSizes) {
	m.allowedGarbage = min(max(0, heap.total-heap.needed), m.watermark(leastGarbage))
	limit := heap.total + m.watermark(garbageWatermark) - m.used
	limit = max(limit, heap.needed+heap.needed/16+m.watermark(leastGarbage))
	limit = min(limit, ownHeapLimit())
	// Each change stops the world for a moment.
	if change := limit - m.heapLimit; max(change, -change) > m.watermark(1)/2 {
		m.heapLimit = limit
		m.setHeapLimit(limit)
	}
}

// ownHeapLimit returns the limit that the process had before the first bound, as from GOMEMLIMIT.
var ownHeapLimit = sync.OnceValue(func() int64 { return debug.SetMemoryLimit(-1) })

// heapSizes are bytes of the Go runtime.
type heapSizes struct {
	total  int64 // what it counts against its limit
	needed int64 // the same without garbage, as of the last collection
}

func readHeap() heapSizes {
	samples := []metrics.Sample{
		{Name: "/memory/classes/total:bytes"},
		{Name: "/memory/classes/heap/released:bytes"},
		{Name: "/memory/classes/heap/free:bytes"},
		{Name: "/memory/classes/heap/objects:bytes"},
		{Name: "/gc/heap/live:bytes"},
	}
	metrics.Read(samples)
	read := func(i int) int64 { return int64(samples[i].Value.Uint64()) }
	mapped, released, free, objects, live := read(0), read(1), read(2), read(3), read(4)
	return heapSizes{total: mapped - released, needed: mapped - released - free - objects + live}
}
