package source

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/rate"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Counts are the counters of a source since its node started, or their sum over all nodes. They are not persisted.
type Counts struct {
	Received   uint64 // messages or records that were taken
	Stored     uint64 // events, objects and changes of contacts that they became
	Duplicates uint64 // events and messages that were dropped because their id was known
	Outdated   uint64 // messages that lost against a newer write
	Erased     uint64 // rows that were dropped because their contact was deleted later
	Suppressed uint64 // rows with an id or a value that is suppressed
	Parked     uint64 // messages that were parked, whole or for one of their values, except to wait for their contacts
	Lost       uint64 // messages that could not be parked because the quota was full
	Refused    uint64 // requests that were refused for good
	Failures   uint64 // requests and attempts that failed, and will be retried

	Skipped uint64 // records and elements skipped by WHERE, on_delete or a preset, and empty arrays under each
	Deleted uint64 // contacts and objects that deletions have deleted or cleared
	Rounded uint64 // numbers with more decimals than their type has
	Widened uint64 // attributes and properties that got a wider type

	Unmatched uint64 // rows whose value of BY no contact has
	Expired   uint64 // records that were removed while they waited for their contacts

	PerSecond float64 // of Received, in the last minute
	LastAt    int64   // when the last was received, ms
	Error     string  // the last refusal or failure
	ErrorAt   int64

	// Lag is how many Kafka records are yet to be read. Behind is the age of the oldest of them that is known.
	Lag    int64
	Behind time.Duration
}

func (c *Counts) add(o Counts) {
	c.Received += o.Received
	c.Stored += o.Stored
	c.Duplicates += o.Duplicates
	c.Parked += o.Parked
	c.Lost += o.Lost
	c.Refused += o.Refused
	c.Failures += o.Failures
	c.Skipped += o.Skipped
	c.Deleted += o.Deleted
	c.Outdated += o.Outdated
	c.Erased += o.Erased
	c.Suppressed += o.Suppressed
	c.Rounded += o.Rounded
	c.Widened += o.Widened
	c.Unmatched += o.Unmatched
	c.Expired += o.Expired
	c.PerSecond += o.PerSecond
	c.Lag += o.Lag
	c.LastAt = max(c.LastAt, o.LastAt)
	c.Behind = max(c.Behind, o.Behind)
	if o.ErrorAt > c.ErrorAt {
		c.Error, c.ErrorAt = o.Error, o.ErrorAt
	}
}

// rateSeconds is the time over which PerSecond is taken.
const rateSeconds = 60

// Meter counts what one source does on one node.
type Meter struct {
	now  func() int64
	rate rate.Bucket

	waiting, parked usage        // of the waiting records, and of the other parked messages
	nextSearch      atomic.Int64 // when the upkeep looks for the contacts of waiting records again, ms
	resending       sync.Mutex   // keeps the upkeep and RESEND PARKED from storing the same records at once
	claimsResend    atomic.Bool  // see awaitResendTurn

	mu      sync.Mutex
	counts  Counts
	oldest  int64                                     // the time of the record that Behind is about, ms; 0 if there is none
	seconds [rateSeconds]struct{ at, received int64 } // a ring with one bucket for each second
	denied  map[widening]int64                        // when each was last refused, ms
}

// Meter returns the meter of a source.
func (w *Writer) Meter(src *catalog.Source) *Meter {
	m, ok := w.meters.Load(src.Ref())
	if !ok {
		w.forgetMeters()
		m, _ = w.meters.LoadOrStore(src.Ref(), &Meter{now: w.Now})
	}
	return m.(*Meter)
}

// Receive counts messages or records that are stored or parked.
func (m *Meter) Receive(n int) {
	if n == 0 {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.counts.Received += uint64(n)
	m.counts.LastAt = m.now()
	at := m.counts.LastAt / 1000
	s := &m.seconds[at%rateSeconds]
	if s.at != at {
		s.at, s.received = at, 0
	}
	s.received += int64(n)
}

func (m *Meter) add(more Counts) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.counts.add(more)
}

// Fail counts a failure that will be retried.
func (m *Meter) Fail(err error) { m.note(err, &m.counts.Failures, 1) }

// Refuse counts a request that is refused for good.
func (m *Meter) Refuse(err error) { m.note(err, &m.counts.Refused, 1) }

// warn sets the error that SHOW SOURCES shows, without counting a failure.
func (m *Meter) warn(err error) { m.note(err, new(uint64), 0) }

func (m *Meter) note(err error, count *uint64, n int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	*count += uint64(n)
	m.counts.Error, m.counts.ErrorAt = err.Error(), m.now()
	if known, ok := errors.AsType[*diag.Error](err); ok {
		m.counts.Error = known.Msg
	}
}

// SetLag says how many records wait, and the time of the oldest in ms, or 0. A node that no longer reads a topic sets zeros.
func (m *Meter) SetLag(records, oldest int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.counts.Lag, m.oldest = records, oldest
}

// wrote counts the result of a write. whole says that the write succeeded in all groups.
func (m *Meter) wrote(parts []change.Part, done node.Written, whole bool) {
	stored := done.Events + done.Objects
	// The result has no count of stored attribute rows, so derive it: all rows minus those that were dropped.
	if whole && done.Repeated == 0 && slices.ContainsFunc(parts, isUpsert) {
		rows := uint64(change.RowCount(&change.Change{Parts: slices.DeleteFunc(slices.Clone(parts), isDeletion)}))
		stored = rows - min(rows, done.Duplicates+done.Outdated+done.Erased+uint64(len(done.Rejected)))
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.counts.Stored += stored
	m.counts.Duplicates += done.Duplicates
	m.counts.Outdated += done.Outdated
	m.counts.Erased += done.Erased
	for _, r := range done.Rejected {
		if r.Suppressed {
			m.counts.Suppressed++
		}
	}
}

func isUpsert(p change.Part) bool {
	_, is := p.(*change.Upsert)
	return is
}

func isDeletion(p change.Part) bool {
	objects, isObjects := p.(*change.Objects)
	return change.MessagesOf(p) == nil || isObjects && objects.Delete
}

// Counts returns the figures of this node.
func (m *Meter) Counts() Counts {
	m.mu.Lock()
	defer m.mu.Unlock()
	c, now := m.counts, m.now()/1000
	var received int64
	for _, s := range m.seconds {
		if now-s.at < rateSeconds {
			received += s.received
		}
	}
	c.PerSecond = float64(received) / rateSeconds
	if m.oldest > 0 {
		c.Behind = time.Duration(max(0, m.now()-m.oldest)) * time.Millisecond
	}
	return c
}

const countsBroadcast node.Broadcast[schema.BaseID, map[uint64]Counts] = "source counts"

func (w *Writer) ownCounts(base schema.BaseID) map[uint64]Counts {
	all := map[uint64]Counts{}
	for _, src := range w.node.Catalog().Sources(base) {
		all[src.ID] = w.Meter(src).Counts()
	}
	return all
}

// Counts returns the counters of a base's sources by id, summed over all nodes. missing is called for each node that does not answer.
func (w *Writer) Counts(ctx context.Context, base schema.BaseID, missing func(node string, err error)) map[uint64]Counts {
	all := w.ownCounts(base)
	if len(all) == 0 {
		return all
	}
	for _, r := range countsBroadcast.AskOthers(ctx, w.node, base) {
		if r.Err != nil {
			missing(r.Node, r.Err)
		}
		for id, more := range r.Answer {
			sum := all[id]
			sum.add(more)
			all[id] = sum
		}
	}
	return all
}

// forgetMeters removes the meters of dropped sources.
func (w *Writer) forgetMeters() {
	w.meters.Range(func(key, _ any) bool {
		if ref := key.(catalog.SourceRef); w.node.Catalog().SourceByID(ref.Base, ref.ID) == nil {
			w.meters.Delete(ref)
		}
		return true
	})
}

// States are those that a source can be in. A source is stopped if the server has paused it.
var States = []string{"running", "failing", "paused", "stopped"}

// StateOf returns the state of a source at an instant in ms. It is failing if the last thing that it did, within a minute, was to fail.
func StateOf(src *catalog.Source, c Counts, now int64) string {
	switch {
	case src.Paused && src.Reason != "":
		return "stopped"
	case src.Paused:
		return "paused"
	case c.ErrorAt > c.LastAt && now-c.ErrorAt < time.Minute.Milliseconds():
		return "failing"
	}
	return "running"
}
