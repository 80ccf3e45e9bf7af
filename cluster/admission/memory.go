package admission

import (
	"container/list"
	"context"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// The watermarks, in percent of the limit. Writes stop first, which leaves room for reading.
const (
	lowWatermark       = 70
	writeWatermark     = 80
	statementWatermark = 88
	everyBaseWatermark = 94 // below it, only the statements of the base that has reserved most are ended
	lastWatermark      = 95
)

const (
	sampleEvery  = 10 * time.Millisecond
	collectEvery = time.Second
)

// Memory guards the resident memory of the process. A nil Memory guards nothing.
type Memory struct {
	limit        int64 // bytes
	resident     func() int64
	collect      func()
	setHeapLimit func(bytes int64) // of the Go runtime; nil if the caller's own measure is used, which need not be one of this process
	node         Reclaimable       // may be nil

	committed  sync.RWMutex  // see Await; taken before reclaiming
	reclaiming sync.Mutex    // taken before mu
	evicted    time.Time     // under reclaiming
	retrying   chan struct{} // the turn of Retry
	reserved   atomic.Int64  // changed under mu

	mu                 sync.Mutex
	used               int64
	sampled, collected time.Time
	reclaimed          time.Time
	live               int64     // what was resident after reclaim, less what statements have released since
	statements         list.List // of guarded
	shares             shares
	watching           bool
	heapLimit          int64 // see garbage.go
	allowedGarbage     int64 // bytes of used that are garbage, up to leastGarbage
}

// guarded is a statement under Run.
type guarded struct {
	base   schema.BaseID
	cancel context.CancelCauseFunc
}

// NewMemory returns a guard for a limit in bytes, or nil without a limit. A nil resident asks the system.
func NewMemory(limit int64, resident func() int64) *Memory {
	if limit <= 0 {
		return nil
	}
	m := &Memory{limit: limit, resident: resident, collect: debug.FreeOSMemory, retrying: make(chan struct{}, 1), shares: newShares()}
	if resident == nil {
		m.resident = residentBytes
		m.setHeapLimit = func(bytes int64) { debug.SetMemoryLimit(bytes) }
	}
	return m
}

// Full says whether writes that need memory should be refused.
func (m *Memory) Full() bool {
	if m == nil {
		return false
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.isFull()
}

// isFull does not count the garbage that the collector is allowed to leave. Otherwise a node just below the watermark would step
// aside before each collection. Under mu.
func (m *Memory) isFull() bool {
	return m.above(writeWatermark) && m.used-m.allowedGarbage > m.watermark(writeWatermark)
}

// Level is how much of its memory a process uses. Each of the marks includes those before it.
type Level struct {
	Used, Limit int64 // bytes
	Low         bool  // it is time to warn
	Full        bool  // see Memory.Full
	Exhausted   bool  // nothing at all should be stored
}

// Level measures. It is zero without a limit.
func (m *Memory) Level() Level {
	if m == nil {
		return Level{}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	full := m.isFull()
	return Level{Used: m.used, Limit: m.limit, Low: m.used > m.watermark(lowWatermark), Full: full, Exhausted: m.used > m.watermark(lastWatermark)}
}

// FullError is the refusal of a write because the memory of a server, as people call it, is Full. It is no 429, which
// promises that nothing was written: other groups may have taken their part of a batch.
func FullError(server string) error {
	return diag.New(diag.Unavailable, diag.Span{}, "%s uses more than %d %% of its memory, so writes are refused", server, writeWatermark).
		WithHint("reads and deletes still work; delete data, add nodes, or give it more memory (serve --memory)").Because(diag.MemoryFull)
}

func (m *Memory) watermark(percent int64) int64 { return m.limit / 100 * percent }

func (m *Memory) sample() {
	if now := time.Now(); now.Sub(m.sampled) >= sampleEvery {
		m.used, m.sampled = m.resident(), now
	}
}

// above also has memory reclaimed, since that may be all that is too much.
func (m *Memory) above(percent int64) bool {
	m.sample()
	above := m.used > m.watermark(percent)
	if above && time.Since(m.collected) >= collectEvery {
		m.collected = time.Now()
		go m.reclaim(percent, 0)
	}
	return above
}

// Run runs a statement that may hold much memory, and ends it if the process comes close to its limit.
// That is the last resort against memory that no Reservation counts.
func (m *Memory) Run(ctx context.Context, base schema.BaseID, statement func(context.Context) error) error {
	if m == nil {
		return statement(ctx)
	}
	watched, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer m.leave(m.enter(guarded{base, cancel}))
	err := statement(watched)
	if err != nil && watched.Err() != nil && ctx.Err() == nil {
		return context.Cause(watched)
	}
	return err
}

func (m *Memory) enter(statement guarded) *list.Element {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.watching {
		m.watching = true
		time.AfterFunc(sampleEvery, m.watch)
	}
	return m.statements.PushBack(statement)
}

func (m *Memory) leave(statement *list.Element) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.statements.Remove(statement)
}

// watch samples while statements run. What each holds beside its reservation is not known, so in the end all are ended.
func (m *Memory) watch() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.watching = m.statements.Len() > 0
	if !m.watching {
		return
	}
	time.AfterFunc(sampleEvery, m.watch)
	if !m.above(statementWatermark) {
		return
	}
	largest, all := m.shares.largest(), m.used > m.watermark(everyBaseWatermark)
	for e := m.statements.Front(); e != nil; e = e.Next() {
		if s := e.Value.(guarded); all || largest > 0 && m.shares.held[s.base] == largest {
			s.cancel(tryLater("the statement was ended because the server uses %d of its %d MiB of memory", m.used>>20, m.limit>>20).
				WithHint("try again with fewer statements at once, or sort and group fewer rows"))
		}
	}
}
