package api

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/telemetry"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Metrics are the service's counters since its start. Frontends publish them.
type Metrics struct {
	Statements      atomic.Uint64 // that have ended, failed ones included
	Failed          atomic.Uint64 // of these, failed
	StatementMicros atomic.Uint64 // time spent on statements, in microseconds
	RowsAnswered    atomic.Uint64
	ContactsWritten atomic.Uint64 // created or updated
	EventsWritten   atomic.Uint64
	RowsRejected    atomic.Uint64
	Watches         atomic.Int64 // running now

	Latencies [KindWatch]Latencies // of statements, by Kind
	Batches   Latencies            // of rows, from their first byte on
	Blocks    Latencies            // of the requests of loads
}

func newMetrics() *Metrics { return &Metrics{} }

func (m *Metrics) statement(s Stats, err error) {
	m.Statements.Add(1)
	if s.Kind != KindWatch {
		m.StatementMicros.Add(uint64(s.Elapsed.Microseconds()))
		m.Latencies[s.Kind].Add(s.Elapsed)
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

// Kind is what a statement does, as metrics and logs name it. Its values are those of ast.StmtKind.
type Kind uint8

// The kinds that are treated specially.
const (
	KindSelect = Kind(ast.StmtSelect)
	KindWatch  = Kind(ast.StmtWatch) // lasts as long as its caller likes, so it has no latency; the last one
)

// String returns the kind's name.
func (k Kind) String() string {
	return [...]string{"unread", "count", "select", "write", "define", "show", "watch"}[k]
}

// Latencies is a histogram.
type Latencies = telemetry.Histogram

// Traffic returns the counts of requests, to which the frontends add.
func (s *Service) Traffic() *telemetry.Traffic { return &s.traffic }

// Identity returns who the node is.
func (s *Service) Identity() node.Identity { return s.node.Identity() }

// Vitals returns the node's vital signs.
func (s *Service) Vitals() node.Vitals { return s.node.Vitals() }

// BaseTotals is what one base holds.
type BaseTotals struct {
	Base             string
	Contacts, Events int64
	Bytes            int64   // of memory
	QuotaFill        float64 // 1 when the quota is used up, 0 without one

	OldestKey time.Duration // see node.KeysOf
	KeysFill  float64

	LiveSegments int
	Transitions  uint64 // since the base was made
	FeedBytes    int64  // of the transitions that are kept
	Lag          time.Duration
	Stalled      int   // live segments
	Waiting      int64 // transitions: see node.WaitingTransitions
	// Oldest is the age of the oldest transition that is kept. Complete is how far back all are, or negative if none was dropped.
	Oldest, Complete time.Duration
}

// Totals returns what each base holds, by name, and the number of all bases. Of more than limit bases it takes the unhealthy ones first,
// and then the largest.
func (s *Service) Totals(limit int) (out []BaseTotals, all int) {
	bases := slices.DeleteFunc(s.node.Catalog().Bases(), func(sch *schema.Schema) bool { return catalog.IsHidden(sch.Name) })
	for _, sch := range bases {
		t := s.node.Totals(sch)
		b := BaseTotals{Base: sch.Name, Contacts: int64(t.Contacts), Events: int64(t.Events), Bytes: t.Bytes, Lag: s.node.LocalLiveLag(sch)}
		b.Transitions, b.FeedBytes = s.node.Transitions(sch)
		b.OldestKey, b.KeysFill = s.node.KeysOf(sch)
		if quota := sch.Options.Quota; quota != 0 {
			b.QuotaFill = float64(s.node.EstimatedUsage(sch)) / float64(quota)
		}
		b.Waiting = s.node.WaitingTransitions(sch)
		b.Oldest, b.Complete = s.node.KeptFor(sch)
		for _, stall := range s.node.Stalls(sch) {
			b.Stalled++
			b.Lag = max(b.Lag, stall.Lag(s.node.Clock(sch)))
		}
		for i := range sch.Segments {
			if sch.Segments[i].Live() {
				b.LiveSegments++
			}
		}
		out = append(out, b)
	}
	return mostUrgent(out, limit, func(b BaseTotals) urgency {
		full := b.KeysFill >= 1 || b.QuotaFill >= nearQuota
		return urgency{unhealthy: full || b.Stalled > 0, lag: b.Lag, size: b.Bytes}
	}), len(bases)
}

// nearQuota is the fill from which a base counts as unhealthy.
const nearQuota = 0.9

// urgency ranks what has series of its own, where there are too many.
type urgency struct {
	unhealthy bool
	lag       time.Duration
	size      int64
}

// mostUrgent returns at most limit items, in their order. The unhealthy and those that lag can each have half of the places, so that an alert on
// either kind fires however many there are of the other. The largest get the places that are left.
func mostUrgent[T any](all []T, limit int, of func(T) urgency) (kept []T) {
	if len(all) <= limit {
		return all
	}
	ranks := make([]urgency, len(all))
	bySize := make([]int, len(all))
	for i := range all {
		ranks[i] = of(all[i])
		bySize[i] = i
	}
	slices.SortStableFunc(bySize, func(a, b int) int { return cmp.Compare(ranks[b].size, ranks[a].size) })
	unhealthy := slices.DeleteFunc(slices.Clone(bySize), func(i int) bool { return !ranks[i].unhealthy })
	lagging := slices.DeleteFunc(slices.Clone(bySize), func(i int) bool { return ranks[i].lag < time.Second })
	slices.SortStableFunc(lagging, func(a, b int) int { return cmp.Compare(ranks[b].lag, ranks[a].lag) })

	chosen := map[int]bool{}
	for _, i := range slices.Concat(unhealthy[:min(len(unhealthy), (limit+1)/2)], lagging, unhealthy, bySize) {
		if len(chosen) < limit {
			chosen[i] = true
		}
	}
	for _, i := range slices.Sorted(maps.Keys(chosen)) {
		kept = append(kept, all[i])
	}
	return kept
}

// TriggerTotals are the metrics of one trigger.
type TriggerTotals struct {
	Base, Trigger string
	Parked        int
	// Current says that the catalog's leader has answered, without which the rest is not known.
	Current bool
	node.TriggerHealth
	Failures, Delivered uint64
	// Guarded says that the trigger has guards and that all groups have answered, without which Held is not known.
	Guarded bool
	Held    guard.Summary

	schema  *schema.Schema
	trigger *catalog.Trigger
}

// triggerMetricsTimeout keeps a leader that does not answer from holding up all metrics.
const triggerMetricsTimeout = 2 * time.Second

// TriggerTotals returns the metrics of at most limit triggers, of all bases. Those that fail or lag come first.
func (s *Service) TriggerTotals(limit int) (out []TriggerTotals) {
	cat := s.node.Catalog()
	if len(cat.AllTriggers()) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), triggerMetricsTimeout)
	defer cancel()
	status, err := s.node.AllTriggerStatus(ctx)
	for _, sch := range cat.Bases() {
		triggers := cat.Triggers(sch.Base)
		if len(triggers) == 0 || catalog.IsHidden(sch.Name) {
			continue
		}
		lag := s.node.LocalLiveLag(sch)
		stalls := s.node.Stalls(sch)
		now := s.node.Clock(sch)
		for _, t := range triggers {
			st := status[t.ID]
			out = append(out, TriggerTotals{
				Base: sch.Name, Trigger: t.Name, Parked: len(t.Parked), Current: err == nil, TriggerHealth: node.HealthOf(t, st, lag, stalls[t.Segment], now),
				Failures: st.Failures, Delivered: st.Delivered, schema: sch, trigger: t,
			})
		}
	}
	out = mostUrgent(out, limit, func(t TriggerTotals) urgency {
		return urgency{unhealthy: t.Parked > 0 || t.State != "active" && t.Error != "", lag: t.Lag, size: int64(t.Delivered)}
	})
	// Ledgers are read by calls, so only for the triggers that are shown, and once for each base.
	var held map[uint64]guard.Summary
	var unanswered error
	for i := range out {
		t := &out[i]
		if i == 0 || t.schema != out[i-1].schema {
			held, unanswered = s.node.GuardSummaries(ctx, t.schema)
		}
		t.Guarded = t.trigger.Guarding != nil && unanswered == nil
		t.Held = held[t.trigger.ID]
	}
	return out
}
