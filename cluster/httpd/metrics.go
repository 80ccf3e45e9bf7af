package httpd

import (
	"net/http"
	"runtime"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/musterdb/muster/cluster/api"
)

func (s *server) metrics(w http.ResponseWriter, r *http.Request) {
	if err := s.session(r).RequireMonitor(r.Context(), "metrics"); err != nil {
		fail(w, err)
		return
	}
	s.prometheus.ServeHTTP(w, r)
}

// newRegistry returns all metrics of a service.
func newRegistry(svc *api.Service, cfg Config) *prometheus.Registry {
	m := svc.Metrics()
	reg := prometheus.NewRegistry()
	counter := func(name, help string, value func() float64) {
		reg.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{Name: name, Help: help}, value))
	}
	counter("muster_statements_total", "Statements carried out, failed ones included.", func() float64 { return float64(m.Statements.Load()) })
	counter("muster_statements_failed_total", "Statements that failed.", func() float64 { return float64(m.Failed.Load()) })
	counter("muster_statement_seconds_total", "Time spent on statements.", func() float64 { return float64(m.StatementMicros.Load()) / 1e6 })
	counter("muster_rows_answered_total", "Rows answered.", func() float64 { return float64(m.RowsAnswered.Load()) })
	counter("muster_contacts_written_total", "Contacts created or updated.", func() float64 { return float64(m.ContactsWritten.Load()) })
	counter("muster_events_written_total", "Events stored.", func() float64 { return float64(m.EventsWritten.Load()) })
	counter("muster_rows_rejected_total", "Rows rejected with a reason.", func() float64 { return float64(m.RowsRejected.Load()) })
	gauge := func(name, help string, value func() float64) {
		reg.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, value))
	}
	if count := cfg.Connections; count != nil {
		gauge("muster_http_connections", "Open connections.", func() float64 { return float64(count().Open) })
		counter("muster_http_connections_refused_total", "Connections beyond the limit.", func() float64 { return float64(count().Refused) })
		counter("muster_http_handshakes_failed_total", "Connections that stalled, spoke another protocol or failed in TLS.", func() float64 { return float64(count().Failed) })
	}
	if dropped := cfg.DroppedLogLines; dropped != nil {
		counter("muster_log_lines_dropped_total", "Lines of the log that were dropped because its reader had stalled or gone.", func() float64 { return float64(dropped()) })
	}
	if cfg.CertificateExpires != nil {
		gauge("muster_certificate_expiry_timestamp_seconds", "When the certificate for clients ends.", func() float64 { return float64(cfg.CertificateExpires().Unix()) })
	}
	gauge("muster_watches", "WATCH statements that run.", func() float64 { return float64(m.Watches.Load()) })
	gauge("muster_reserved_memory_bytes", "Memory that running statements and uploads have reserved.", func() float64 { return float64(svc.ReservedMemory()) })
	gauge("muster_audit_bytes", "Size of the files of the audit log.", func() float64 { size, _ := svc.AuditStats(); return float64(size) })
	counter("muster_audit_failures_total", "Times that the audit log could not be written.", func() float64 { _, n := svc.AuditStats(); return float64(n) })
	cache := svc.CacheStats
	counter("muster_cache_hits_total", "Chunks answered from the result cache.", func() float64 { return float64(cache().Kept) })
	counter("muster_cache_updates_total", "Chunks answered from the result cache after some of their contacts were evaluated again.", func() float64 { return float64(cache().Updated) })
	counter("muster_cache_misses_total", "Chunks of cached conditions that had to be evaluated.", func() float64 { return float64(cache().Made + cache().Missed) })
	counter("muster_cache_evictions_total", "Conditions evicted from the result cache, counted in each shard.", func() float64 { return float64(cache().Evicted) })
	gauge("muster_cache_bytes", "Memory of the result cache.", func() float64 { return float64(cache().Bytes) })
	gauge("muster_cache_budget_bytes", "Memory that the result cache may take.", func() float64 { return float64(max(0, cache().Budget)) })
	reg.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "muster_ready", Help: "1 if this node can answer, as /readyz says."}, func() float64 {
		if svc.Ready() != nil {
			return 0
		}
		return 1
	}))
	reg.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "muster_build_info", Help: "1, with the version that runs.",
		ConstLabels: prometheus.Labels{"version": cfg.Version, "revision": cfg.Revision, "go": runtime.Version()}}, func() float64 { return 1 }))
	reg.MustRegister(latencies{m}, bases{svc}, triggerMetrics{svc}, sourceMetrics{svc}, backupMetrics{svc}, clusterMetrics{svc}, roomMetrics{svc}, vitalMetrics{svc})
	reg.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return reg
}

// latencies publishes how long statements take, by what they do.
type latencies struct{ m *api.Metrics }

var latencyDesc = prometheus.NewDesc("muster_statement_duration_seconds", "How long statements took, by what they do.", []string{"kind"}, nil)

// Describe names the metric.
func (latencies) Describe(to chan<- *prometheus.Desc) { to <- latencyDesc }

// Collect reads the histograms.
func (l latencies) Collect(to chan<- prometheus.Metric) {
	for k := range l.m.Latencies {
		to <- histogram(latencyDesc, &l.m.Latencies[k], api.Kind(k).String())
	}
}

// mostBases is how many bases have metrics of their own: more would be too many series for those who gather them.
const mostBases = 1000

// bases publishes what each base holds.
type bases struct{ svc *api.Service }

var (
	baseContacts  = prometheus.NewDesc("muster_base_contacts", "Contacts of a base.", []string{"base"}, nil)
	baseEvents    = prometheus.NewDesc("muster_base_events", "Events and objects of a base.", []string{"base"}, nil)
	baseBytes     = prometheus.NewDesc("muster_base_memory_bytes", "Memory of a base.", []string{"base"}, nil)
	baseKeyAge    = prometheus.NewDesc("muster_base_oldest_key_age_seconds", "How far back the idempotency keys of a base are remembered.", []string{"base"}, nil)
	baseKeysFill  = prometheus.NewDesc("muster_base_keys_fill_ratio", "How full the room for the idempotency keys of a base is; at 1 new keys push out old ones.", []string{"base"}, nil)
	baseCount     = prometheus.NewDesc("muster_bases", "Bases.", nil, nil)
	baseQuotaFill = prometheus.NewDesc("muster_base_quota_fill_ratio", "How much of its quota a base uses.", []string{"base"}, nil)

	liveSegments    = prometheus.NewDesc("muster_live_segments", "Live segments of a base.", []string{"base"}, nil)
	liveTransitions = prometheus.NewDesc("muster_live_transitions_total", "Times that a contact entered or left a live segment.", []string{"base"}, nil)
	liveFeedBytes   = prometheus.NewDesc("muster_live_feed_bytes", "Size of the transitions that are kept.", []string{"base"}, nil)
	liveLag         = prometheus.NewDesc("muster_live_lag_seconds", "For how long a transition has been due and is not recorded.", []string{"base"}, nil)
	liveStalled     = prometheus.NewDesc("muster_live_stalled_segments", "Live segments that cannot go on.", []string{"base"}, nil)
	liveWaiting     = prometheus.NewDesc("muster_live_waiting_transitions", "Transitions that are not recorded until a load, a merge or a refresh has ended.", []string{"base"}, nil)
	liveOldest      = prometheus.NewDesc("muster_live_oldest_transition_age_seconds", "The age of the oldest transition that is kept.", []string{"base"}, nil)
	liveComplete    = prometheus.NewDesc("muster_live_complete_seconds", "How far back all transitions are kept, once some were dropped.", []string{"base"}, nil)
)

// Describe names the metrics.
func (bases) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{baseContacts, baseEvents, baseBytes, baseKeyAge, baseKeysFill, baseQuotaFill, baseCount, liveSegments, liveTransitions, liveFeedBytes, liveLag, liveStalled, liveWaiting, liveOldest, liveComplete} {
		to <- d
	}
}

// Collect publishes the unhealthy and the largest bases.
func (b bases) Collect(to chan<- prometheus.Metric) {
	totals, all := b.svc.Totals(mostBases)
	to <- prometheus.MustNewConstMetric(baseCount, prometheus.GaugeValue, float64(all))
	for _, t := range totals {
		base := series{to: to}.with("base", t.Base)
		base.gauge(baseContacts, float64(t.Contacts))
		base.gauge(baseEvents, float64(t.Events))
		base.gauge(baseBytes, float64(t.Bytes))
		if t.QuotaFill > 0 {
			base.gauge(baseQuotaFill, t.QuotaFill)
		}
		if t.KeysFill > 0 {
			base.gauge(baseKeyAge, t.OldestKey.Seconds())
			base.gauge(baseKeysFill, t.KeysFill)
		}
		if t.LiveSegments == 0 && t.Transitions == 0 {
			continue
		}
		base.gauge(liveSegments, float64(t.LiveSegments))
		base.counter(liveTransitions, float64(t.Transitions))
		base.gauge(liveFeedBytes, float64(t.FeedBytes))
		base.gauge(liveLag, t.Lag.Seconds())
		base.gauge(liveStalled, float64(t.Stalled))
		base.gauge(liveWaiting, float64(t.Waiting))
		base.gauge(liveOldest, t.Oldest.Seconds())
		if t.Complete >= 0 {
			base.gauge(liveComplete, t.Complete.Seconds())
		}
	}
}
