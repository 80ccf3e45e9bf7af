package admission

import (
	"context"
	"time"

	"github.com/musterdb/muster/storage/schema"
)

const (
	// maxRetryWait is how long a statement that was refused memory waits for it in all.
	maxRetryWait = 10 * time.Second
	// maxDrainWait is how long each attempt waits for running statements. One with a slow client may never end.
	maxDrainWait = time.Second
	// claimEvery is the pause between the attempts of a statement that waits for a claim to be met, or for those of others to end.
	claimEvery = 50 * time.Millisecond
)

// Reservation is what one statement has of the node's pool of memory. The pool is the room between the resident memory
// and the watermark of statements. Reserved bytes count against it even when they have become resident: a table that
// grows is copied, and so needs its size once more.
type Reservation struct {
	memory *Memory
	base   schema.BaseID
	bytes  int64 // under memory.mu
	quota  Quota // nil for most statements

	whole   *Reservation // of the statement of which this is a part; mostly nil
	ofParts int64        // bytes that the parts of this statement have; under memory.mu

	outgrown bool // see Outgrown; under memory.mu
}

// NewReservation returns an empty reservation in the share of a base, or nil of a nil Memory.
func (m *Memory) NewReservation(base schema.BaseID) *Reservation {
	if m == nil {
		return nil
	}
	return &Reservation{memory: m, base: base}
}

// Within has an empty reservation, which may be nil, count against the quota of a context too. See also WithParts.
func (r *Reservation) Within(ctx context.Context) *Reservation {
	if r != nil {
		r.quota, _ = ctx.Value(quotaKey{}).(Quota)
		r.whole, _ = ctx.Value(wholeKey{}).(*Reservation)
	}
	return r
}

type wholeKey struct{}

// WithParts returns a context whose reservations belong to the same statement as r, which may be nil. To wait for them would not help it.
func (r *Reservation) WithParts(ctx context.Context) context.Context {
	if r == nil {
		return ctx
	}
	return context.WithValue(ctx, wholeKey{}, r)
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
	if r.quota == nil {
		return r.takeOrReclaim(bytes)
	}
	if err := r.quota.Reserve(bytes); err != nil {
		return err
	}
	err := r.takeOrReclaim(bytes)
	if err != nil {
		r.quota.Release(bytes)
	}
	return err
}

func (r *Reservation) takeOrReclaim(bytes int64) error {
	if r.take(bytes) == nil {
		return nil
	}
	r.memory.reclaim(statementWatermark, r.held()+bytes)
	return r.take(bytes)
}

func (r *Reservation) held() int64 {
	r.memory.mu.Lock()
	defer r.memory.mu.Unlock()
	return r.bytes
}

// Spare takes bytes that a statement can do without: from the first half of the pool, and only what no other base has claimed.
func (r *Reservation) Spare(bytes int64) bool {
	m := r.memory
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.reserved.Load()+m.shares.keptFrom(r.base)+bytes > m.pool()/2 {
		return false
	}
	if r.quota != nil && !r.quota.Spare(bytes) {
		return false
	}
	r.add(bytes)
	return true
}

// In percent of the limit: a base with up to smallPart is small, and small bases together may have smallParts beside the pool.
const (
	smallPart  = 2
	smallParts = 4
)

// fitsBeside says whether a small base may have more bytes although large ones have emptied the pool. Their statements may hold it for
// minutes, so it draws on the room above the watermark of statements. Under mu.
func (m *Memory) fitsBeside(base schema.BaseID, bytes int64) bool {
	small := m.watermark(smallPart)
	if m.shares.held[base]+bytes > small || m.shares.largest() <= small {
		return false
	}
	for _, held := range m.shares.held {
		if held <= small {
			bytes += held
		}
	}
	return bytes <= min(m.watermark(smallParts), m.watermark(statementWatermark+smallParts)-m.used)
}

// pool returns the size of the pool, with what is reserved. Under mu.
func (m *Memory) pool() int64 {
	m.sample()
	return m.watermark(statementWatermark) - m.used
}

// statement returns the reservation of the whole statement on this node, which is r unless r is a part.
func (r *Reservation) statement() *Reservation {
	if r.whole != nil && r.whole.memory == r.memory {
		return r.whole
	}
	return r
}

// add changes the reservation. Under memory.mu.
func (r *Reservation) add(bytes int64) {
	r.bytes += bytes
	if whole := r.statement(); whole != r {
		whole.ofParts += bytes
	}
	r.memory.reserved.Add(bytes)
	r.memory.shares.add(r.base, bytes)
}

func (r *Reservation) take(bytes int64) error {
	m := r.memory
	m.mu.Lock()
	defer m.mu.Unlock()
	statement := r.statement()
	own := statement.bytes + statement.ofParts
	pool, needed, ofOthers := m.pool(), own+bytes, m.reserved.Load()-own+m.shares.keptFrom(r.base)
	statement.outgrown = needed > pool/4 && needed >= 8*ofOthers
	if needed+ofOthers <= pool || m.fitsBeside(r.base, bytes) {
		r.add(bytes)
		return nil
	}
	m.shares.refuse(r.base, bytes, max(pool, m.reserved.Load())) // the pool has shrunk by what has become resident
	const message = "the statement needs at least %d MiB of memory; the server uses %d of its %d MiB, keeps %d %% free, and has reserved %d MiB for other statements"
	hint := "try again with fewer large statements at once; SHOW QUERIES lists what runs"
	if ofOthers == 0 {
		hint = "group, sort or rank fewer rows, or give the server more memory (serve --memory)"
	}
	return tryLater(message, max(1, needed>>20), m.used>>20, m.limit>>20, 100-statementWatermark, ofOthers>>20).WithHint("%s", hint)
}

// Outgrown says whether the statement of a reservation, which may be nil, last asked for much of the pool while all others had next to
// nothing. If it is then refused or ended for lack of memory, waiting for other statements would not help it.
func (r *Reservation) Outgrown() bool {
	if r == nil {
		return false
	}
	r.memory.mu.Lock()
	defer r.memory.mu.Unlock()
	return r.statement().outgrown
}

// Release gives bytes back, at most what the reservation has.
func (r *Reservation) Release(bytes int64) {
	m := r.memory
	m.mu.Lock()
	defer m.mu.Unlock()
	bytes = min(bytes, r.bytes)
	r.add(-bytes)
	m.live -= bytes
	if r.quota != nil {
		r.quota.Release(bytes)
	}
}

// ReleaseAll empties the reservation, which may be nil.
func (r *Reservation) ReleaseAll() {
	if r != nil && r.memory.reserved.Load() > 0 {
		r.Release(r.memory.limit)
	}
}

// Retry runs a statement again that was refused memory, here or on another node. It must release all it has whenever it fails. Such
// statements run one at a time, in the order of their refusals: together they would empty the pool again before any
// is done. A refusal is final after maxRetryWait, or if no other statement has memory of this node.
//
// A statement whose base has a claim does not wait behind those of other bases.
func (m *Memory) Retry(ctx context.Context, base schema.BaseID, refusal error, statement func() error) error {
	if m == nil {
		return refusal
	}
	deadline := time.Now().Add(maxRetryWait)
	final := func(err error) bool { return !IsRefusal(err) || ctx.Err() != nil || time.Now().After(deadline) }
	for m.hasClaim(base) {
		time.Sleep(claimEvery)
		if refusal = statement(); final(refusal) {
			return refusal
		}
	}
	select {
	case m.retrying <- struct{}{}:
		defer func() { <-m.retrying }()
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(time.Until(deadline)):
		return refusal
	}
	for {
		for began := time.Now(); m.Reserved() > 0 && ctx.Err() == nil && time.Since(began) < maxDrainWait; {
			time.Sleep(sampleEvery)
		}
		beganAlone := m.isAlone(base)
		if err := statement(); final(err) || beganAlone && m.isAlone(base) {
			return err
		}
		time.Sleep(claimEvery)
	}
}

func (m *Memory) hasClaim(base schema.BaseID) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return time.Now().Before(m.shares.claims[base].until)
}

// isAlone says whether a statement of a base would have the whole pool.
func (m *Memory) isAlone(base schema.BaseID) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.reserved.Load()+m.shares.keptFrom(base) == 0
}
