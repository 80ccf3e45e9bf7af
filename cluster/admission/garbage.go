package admission

import (
	"runtime/debug"
	"runtime/metrics"
	"sync"
)

// Reservations count what statements hold, but not their garbage. The collector lets garbage grow in proportion to the live heap, so a
// statement that stays within the pool could take the process beyond its limit. While much is reserved, the collector is therefore told
// how much room is left.

// boundGarbage sets or lifts that bound. Under mu.
func (m *Memory) boundGarbage() {
	isNeeded := m.watching && m.reserved.Load() > m.watermark(smallParts)
	switch {
	case isNeeded:
		m.setHeapLimit(min(ownHeapLimit(), max(0, runtimeBytes()+m.watermark(writeWatermark)-m.used)))
	case m.boundsGarbage:
		m.setHeapLimit(ownHeapLimit())
	}
	m.boundsGarbage = isNeeded
}

// ownHeapLimit returns the limit that the process had before the first bound, as from GOMEMLIMIT.
var ownHeapLimit = sync.OnceValue(func() int64 { return debug.SetMemoryLimit(-1) })

// runtimeBytes returns what the Go runtime counts against its limit.
func runtimeBytes() int64 {
	samples := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(samples)
	return int64(samples[0].Value.Uint64() - samples[1].Value.Uint64())
}
