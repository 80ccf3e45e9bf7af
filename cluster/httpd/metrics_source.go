package httpd

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/intake/source"
)

// mostSources is how many sources have metrics of their own.
const mostSources = 2000

// sourceMetrics publishes what each source has done on this node.
type sourceMetrics struct{ svc *api.Service }

func sourceDesc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("muster_source_"+name, help, append([]string{"base", "source"}, labels...), nil)
}

var (
	sourceState      = sourceDesc("state", "1 for the state that a source is in on this node.", "state")
	sourceReceived   = sourceDesc("received_total", "Messages and records that were stored or parked.")
	sourceStored     = sourceDesc("stored_total", "Events, objects and changes of contacts that they became.")
	sourceDuplicates = sourceDesc("duplicates_total", "Events that their contact had already.")
	sourceParked     = sourceDesc("parked_total", "Messages and records that were parked, whole or for one of their values.")
	sourceExpired    = sourceDesc("expired_total", "Records that were removed while they waited for their contacts.")
	sourceLost       = sourceDesc("lost_total", "Messages and records that were not parked, because too many are.")
	sourceRefused    = sourceDesc("refused_total", "Requests that were answered with 4xx, which their senders drop.")
	sourceFailures   = sourceDesc("failures_total", "Requests that were answered with 429 or 503, and attempts that failed.")
	sourceLag        = sourceDesc("lag_records", "Records of a topic that are yet to be read.")
	sourceBehind     = sourceDesc("lag_seconds", "How far the reading of a topic is behind.")
	sourceUnknown    = prometheus.NewDesc("muster_source_unknown_keys_total", "Requests whose key opened no source.", nil, nil)
)

// Describe names the metrics.
func (sourceMetrics) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{
		sourceState, sourceReceived, sourceStored, sourceDuplicates, sourceParked, sourceExpired, sourceLost, sourceRefused, sourceFailures,
		sourceLag, sourceBehind, sourceUnknown,
	} {
		to <- d
	}
}

// Collect asks no other node.
func (m sourceMetrics) Collect(to chan<- prometheus.Metric) {
	to <- prometheus.MustNewConstMetric(sourceUnknown, prometheus.CounterValue, float64(m.svc.Sources().UnknownKeys()))
	for _, s := range m.svc.SourceTotals(mostSources) {
		for _, state := range source.States {
			to <- prometheus.MustNewConstMetric(sourceState, prometheus.GaugeValue, oneIf(s.State == state), s.Base, s.Source, state)
		}
		for d, count := range map[*prometheus.Desc]uint64{
			sourceReceived: s.Received, sourceStored: s.Stored, sourceDuplicates: s.Duplicates, sourceParked: s.Parked,
			sourceExpired: s.Expired, sourceLost: s.Lost, sourceRefused: s.Refused, sourceFailures: s.Failures,
		} {
			to <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(count), s.Base, s.Source)
		}
		to <- prometheus.MustNewConstMetric(sourceLag, prometheus.GaugeValue, float64(s.Lag), s.Base, s.Source)
		to <- prometheus.MustNewConstMetric(sourceBehind, prometheus.GaugeValue, s.Behind.Seconds(), s.Base, s.Source)
	}
}
