package admission

import (
	"context"
	"time"
)

const (
	// maxRetryWait is how long a statement that was refused memory waits for it in all.
	maxRetryWait = 10 * time.Second
	// maxDrainWait is how long each attempt waits for running statements. One with a slow client may never end.
	maxDrainWait = time.Second
)

// Reservation is what one statement has of the node's pool of memory. The pool is the room between the resident memory
// and the watermark of statements. Reserved bytes count against it even when they have become resident: a table that
// grows is copied, and so needs its size once more.
type Reservation struct {
	memory *Memory
	bytes  int64 // under memory.mu
}

// NewReservation returns an empty reservation, or nil of a nil Memory.
func (m *Memory) NewReservation() *Reservation {
	if m == nil {
		return nil
	}
	return &Reservation{memory: m}
}

// Reserved returns the bytes of all reservations.
func (m *Memory) Reserved() int64 {
	if m == nil {
		return 0
	}
	return m.reserved.Load()
}

// Reserve takes bytes from the pool. It collects garbage before it refuses.
func (r *Reservation) Reserve(bytes int64) error {
	if r.take(bytes) == nil {
		return nil
	}
	r.memory.reclaim()
	return r.take(bytes)
}

func (r *Reservation) take(bytes int64) error {
	m := r.memory
	m.mu.Lock()
	defer m.mu.Unlock()
	m.sample()
	pool, needed, ofOthers := m.watermark(statementWatermark)-m.used, r.bytes+bytes, m.reserved.Load()-r.bytes
	if needed+ofOthers <= pool {
		r.bytes = needed
		m.reserved.Add(bytes)
		return nil
	}
	const message = "the statement needs at least %d MiB of memory; the server uses %d of its %d MiB, keeps %d %% free, and has reserved %d MiB for other statements"
	hint := "try again with fewer large statements at once; SHOW QUERIES lists what runs"
	if ofOthers == 0 {
		hint = "group, sort or rank fewer rows, or give the server more memory (serve --memory)"
	}
	return tryLater(message, max(1, needed>>20), m.used>>20, m.limit>>20, 100-statementWatermark, ofOthers>>20).WithHint("%s", hint)
}

// Release gives bytes back, at most what the reservation has.
func (r *Reservation) Release(bytes int64) {
	m := r.memory
	m.mu.Lock()
	defer m.mu.Unlock()
	bytes = min(bytes, r.bytes)
	r.bytes -= bytes
	m.reserved.Add(-bytes)
	m.live -= bytes
}

// ReleaseAll empties the reservation, which may be nil.
func (r *Reservation) ReleaseAll() {
	if r != nil && r.memory.reserved.Load() > 0 {
		r.Release(r.memory.limit)
	}
}

// reclaim gives garbage back to the system, unless that was just done and little can have been added. Statements that
// find the pool empty meanwhile wait here, and allocate nothing.
func (m *Memory) reclaim() {
	m.reclaiming.Lock()
	defer m.reclaiming.Unlock()
	m.mu.Lock()
	inVain := m.used-m.live < m.watermark(1) && time.Since(m.reclaimed) < collectEvery
	before := m.live
	m.mu.Unlock()
	if inVain {
		return
	}
	m.collect()
	m.mu.Lock()
	defer m.mu.Unlock()
	releasedMeanwhile := before - m.live
	m.used, m.sampled = m.resident(), time.Now()
	m.live, m.reclaimed = m.used-releasedMeanwhile, m.sampled
}

// Retry runs a statement again that was refused memory, here or on another node. It must release all it has whenever it fails. Such
// statements run one at a time, in the order of their refusals: together they would empty the pool again before any
// is done. A refusal is final after maxRetryWait, or if no other statement has memory of this node.
func (m *Memory) Retry(ctx context.Context, refusal error, statement func() error) error {
	if m == nil {
		return refusal
	}
	deadline := time.Now().Add(maxRetryWait)
	select {
	case m.retrying <- struct{}{}:
		defer func() { <-m.retrying }()
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(maxRetryWait):
		return refusal
	}
	for {
		for began := time.Now(); m.Reserved() > 0 && ctx.Err() == nil && time.Since(began) < maxDrainWait; {
			time.Sleep(sampleEvery)
		}
		beganAlone := m.Reserved() == 0
		err := statement()
		if alone := beganAlone && m.Reserved() == 0; alone || !IsRefusal(err) || ctx.Err() != nil || time.Now().After(deadline) {
			return err
		}
	}
}
