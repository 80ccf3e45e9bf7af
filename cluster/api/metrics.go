package api

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/storage/change"
)

// Metrics are the service's counters since its start. Doors publish them.
type Metrics struct {
	Statements      atomic.Uint64 // carried out, failed ones included
	Failed          atomic.Uint64 // of these, failed
	StatementMicros atomic.Uint64 // time spent on statements, in microseconds
	RowsAnswered    atomic.Uint64
	ContactsWritten atomic.Uint64 // created or updated
	EventsWritten   atomic.Uint64
	RowsRejected    atomic.Uint64
	Watches         atomic.Int64 // that run now

	Latencies [KindWatch]Latencies // of statements, by Kind
}

func newMetrics() *Metrics { return &Metrics{} }

func (m *Metrics) statement(s Stats, err error) {
	m.Statements.Add(1)
	if s.Kind != KindWatch {
		m.StatementMicros.Add(uint64(s.Elapsed.Microseconds()))
		m.Latencies[s.Kind].add(s.Elapsed)
	}
	m.RowsAnswered.Add(uint64(s.Rows))
	if err != nil {
		m.Failed.Add(1)
	}
}

func (m *Metrics) wrote(r change.Result, rejected int) {
	m.ContactsWritten.Add(r.Created + r.Updated)
	m.EventsWritten.Add(r.Events)
	m.RowsRejected.Add(uint64(rejected))
}

// Kind is what a statement does, as metrics and logs name it.
type Kind uint8

// The kinds.
const (
	KindUnread = Kind(ast.StmtNone) // it did not parse
	KindCount  = Kind(ast.StmtCount)
	KindSelect = Kind(ast.StmtSelect)
	KindWrite  = Kind(ast.StmtWrite)
	KindDefine = Kind(ast.StmtDefine)
	KindShow   = Kind(ast.StmtShow)
	KindWatch  = Kind(ast.StmtWatch) // lasts as long as its caller likes, so it has no latency; the last one
)

// String returns the kind's name.
func (k Kind) String() string {
	return [...]string{"unread", "count", "select", "write", "define", "show", "watch"}[k]
}

// LatencyBounds are the upper ends of a histogram's buckets but the last, which has none.
var LatencyBounds = [...]time.Duration{
	100 * time.Microsecond, 250 * time.Microsecond, 500 * time.Microsecond, time.Millisecond, 2500 * time.Microsecond, 5 * time.Millisecond,
	10 * time.Millisecond, 25 * time.Millisecond, 50 * time.Millisecond, 100 * time.Millisecond, 250 * time.Millisecond, 500 * time.Millisecond,
	time.Second, 2500 * time.Millisecond, 5 * time.Second, 10 * time.Second, 30 * time.Second, time.Minute,
}

// Latencies is a histogram.
type Latencies struct {
	Buckets [len(LatencyBounds) + 1]atomic.Uint64 // how many took so long, not those of shorter buckets too
	Nanos   atomic.Uint64                         // all together
}

func (l *Latencies) add(took time.Duration) {
	i := 0
	for i < len(LatencyBounds) && took > LatencyBounds[i] {
		i++
	}
	l.Buckets[i].Add(1)
	l.Nanos.Add(uint64(max(0, took)))
}

// BaseTotals is what one base holds.
type BaseTotals struct {
	Base             string
	Contacts, Events int64
	Bytes            int64 // of memory

	OldestKey time.Duration // see node.KeysOf
	KeysFill  float64

	LiveSegments int
	Transitions  uint64 // since the base was made
	FeedBytes    int64  // of the transitions that are kept
	Lag          time.Duration
	Stalled      int // live segments
	// Oldest is the age of the oldest transition that is kept. Complete is how far back all are, or negative if none was dropped.
	Oldest, Complete time.Duration
}

// Totals returns what each base holds, at most so many of them, and how many there are.
func (s *Service) Totals(most int) (out []BaseTotals, all int) {
	bases := s.node.Catalog().Bases()
	for _, sch := range bases[:min(most, len(bases))] {
		t := s.node.Totals(sch)
		b := BaseTotals{Base: sch.Name, Contacts: int64(t.Contacts), Events: int64(t.Events), Bytes: t.Bytes, Lag: s.node.LocalLiveLag(sch)}
		b.Transitions, b.FeedBytes = s.node.Transitions(sch)
		b.OldestKey, b.KeysFill = s.node.KeysOf(sch)
		b.Oldest, b.Complete = s.node.KeptFor(sch)
		for _, stall := range s.node.Stalls(sch) {
			b.Stalled, b.Lag = b.Stalled+1, max(b.Lag, stall.Lag(s.node.Clock(sch)))
		}
		for i := range sch.Segments {
			if sch.Segments[i].Live() {
				b.LiveSegments++
			}
		}
		out = append(out, b)
	}
	return out, len(bases)
}

// TriggerTotals is how one trigger does.
type TriggerTotals struct {
	Base, Trigger string
	Parked        int
	// Current says that the catalog's leader has answered, without which the rest is not known.
	Current bool
	node.TriggerHealth
	Failures, Delivered uint64
}

// triggerTotalsWithin keeps a leader that does not answer from holding up all metrics.
const triggerTotalsWithin = 2 * time.Second

// TriggerTotals returns those of the triggers of all bases, at most so many.
func (s *Service) TriggerTotals(most int) (out []TriggerTotals) {
	cat := s.node.Catalog()
	if len(cat.AllTriggers()) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), triggerTotalsWithin)
	defer cancel()
	status, err := s.node.AllTriggerStatus(ctx)
	for _, sch := range cat.Bases() {
		triggers := cat.Triggers(sch.Base)
		if triggers = triggers[:min(len(triggers), most-len(out))]; len(triggers) == 0 {
			continue
		}
		lag, stalls, now := s.node.LocalLiveLag(sch), s.node.Stalls(sch), s.node.Clock(sch)
		for _, t := range triggers {
			st := status[t.ID]
			out = append(out, TriggerTotals{sch.Name, t.Name, len(t.Parked), err == nil, node.HealthOf(t, st, lag, stalls[t.Segment], now), st.Failures, st.Delivered})
		}
	}
	return out
}
