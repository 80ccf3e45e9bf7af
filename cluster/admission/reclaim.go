package admission

import "time"

// Before work is refused, the process gives back what it can do without: free pages and garbage, and then indexes and kept answers.

// Reclaimable is the memory of a node that holds no data. Its methods must not wait for a shard.
type Reclaimable interface {
	// ReleaseFree returns the free pages between the data to the system.
	ReleaseFree()
	// DerivedBytes is the size of what can be computed again, and DropDerived evicts it.
	DerivedBytes() int64
	DropDerived()
}

// evictEvery spares a full server building an index again for each write that needs it.
const evictEvery = 10 * time.Second

// ReclaimFrom must be called before m is used.
func (m *Memory) ReclaimFrom(node Reclaimable) {
	if m != nil {
		m.node = node
	}
}

// reclaim tries to make room for some bytes below a watermark. Statements that find the pool empty meanwhile wait here, and allocate
// nothing.
func (m *Memory) reclaim(percent, bytes int64) {
	m.reclaiming.Lock()
	defer m.reclaiming.Unlock()
	m.mu.Lock()
	used := m.used
	inVain := used-m.live < m.watermark(1) && time.Since(m.reclaimed) < collectEvery
	m.mu.Unlock()
	if !inVain {
		used = m.giveBack()
	}
	lacking := used + bytes - m.watermark(percent)
	if lacking <= 0 || m.node == nil {
		return
	}
	// An eviction that cannot make the room would only slow others down, unless the process itself is in danger.
	derived := m.node.DerivedBytes()
	helps := derived >= lacking-m.watermark(writeWatermark-reclaimWatermark) && time.Since(m.evicted) >= evictEvery
	if derived > 0 && (helps || used > m.watermark(statementWatermark)) {
		m.evicted = time.Now()
		m.node.DropDerived()
		m.giveBack()
	}
}

// giveBack returns free pages and garbage to the system, and measures what is left. Under reclaiming.
func (m *Memory) giveBack() (used int64) {
	m.mu.Lock()
	before := m.live
	m.mu.Unlock()
	if m.node != nil {
		m.node.ReleaseFree()
	}
	m.collect()
	m.mu.Lock()
	defer m.mu.Unlock()
	releasedMeanwhile := before - m.live
	m.used, m.sampled = m.resident(), time.Now()
	m.live, m.reclaimed = m.used-releasedMeanwhile, m.sampled
	return m.used
}

// RoomForData returns the bytes that can be stored before writes are refused.
func (l Level) RoomForData() int64 { return l.Limit/100*writeWatermark - l.Used }

// RoomForWork returns the bytes that may be taken for a while.
func (l Level) RoomForWork() int64 { return l.Limit/100*statementWatermark - l.Used }

// LevelFor is Level after the process has tried to make room for so many bytes of data.
func (m *Memory) LevelFor(bytes int64) Level {
	if m != nil && m.Level().RoomForData() < bytes {
		m.reclaim(writeWatermark, bytes)
	}
	return m.Level()
}

// Await reserves for work that cannot be refused, because it is in a log. If the memory is not spare, it waits until no other such
// work runs.
func (m *Memory) Await(bytes int64) (release func()) {
	r := m.NewReservation(NoBase)
	if r == nil {
		return func() {}
	}
	m.committed.RLock()
	unlock := m.committed.RUnlock
	if !r.Spare(bytes) {
		unlock()
		m.committed.Lock()
		unlock = m.committed.Unlock
		_ = r.Reserve(bytes) // a refusal has still reclaimed what can be had
	}
	return func() {
		r.ReleaseAll()
		unlock()
	}
}
