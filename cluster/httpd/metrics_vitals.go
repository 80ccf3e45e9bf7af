package httpd

import (
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/internal/telemetry"
)

// vitalMetrics publishes who the node is, what becomes of its requests, and where their time goes.
type vitalMetrics struct{ svc *api.Service }

var (
	nodeInfo       = prometheus.NewDesc("muster_node_info", "1, with who this node is.", []string{"node", "node_id", "cluster_id", "zone"}, nil)
	requestsTotal  = prometheus.NewDesc("muster_requests_total", "Requests that have ended.", []string{"protocol", "route", "status"}, nil)
	requestsFailed = prometheus.NewDesc("muster_requests_failed_total", "Requests of all protocols that have ended with an error.", []string{"code", "reason"}, nil)
	batchDuration  = prometheus.NewDesc("muster_batch_duration_seconds", "How long batches of rows and the blocks of loads took.", []string{"kind"}, nil)
	syncDuration   = prometheus.NewDesc("muster_log_sync_duration_seconds", "How long writes to the logs took, with their sync.", nil, nil)
	commitDuration = prometheus.NewDesc("muster_commit_duration_seconds", "Time from a proposal in a group that this node leads until it is durable on a majority, and applied.", nil, nil)
	peerRoundTrip  = prometheus.NewDesc("muster_peer_round_trip_seconds", "How long another node took to answer this one's probes.", []string{"node"}, nil)
	logBytes       = prometheus.NewDesc("muster_group_log_bytes", "Size of the log of this node's replica.", []string{"group"}, nil)
	imageBytes     = prometheus.NewDesc("muster_group_snapshot_bytes", "Size of the newest snapshot of this node's replica.", []string{"group"}, nil)
	certificateEnd = prometheus.NewDesc("muster_certificate_end_timestamp_seconds", "When a certificate that is in use ends.", []string{"certificate"}, nil)
)

// Describe names the metrics.
func (vitalMetrics) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{nodeInfo, requestsTotal, requestsFailed, batchDuration, syncDuration, commitDuration, peerRoundTrip, logBytes, imageBytes, certificateEnd} {
		to <- d
	}
}

// Collect asks no other node.
func (m vitalMetrics) Collect(to chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, value int64, labels ...string) {
		to <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, float64(value), labels...)
	}
	me, traffic, vitals := m.svc.Identity(), m.svc.Traffic(), m.svc.Vitals()
	gauge(nodeInfo, 1, strings.ToValidUTF8(me.Name, "?"), me.ID, me.Cluster, strings.ToValidUTF8(me.Zone, "?"))
	for r, count := range traffic.Requests.All() {
		to <- prometheus.MustNewConstMetric(requestsTotal, prometheus.CounterValue, float64(count), r.Protocol, r.Route, r.Status)
	}
	for f, count := range traffic.Failures.All() {
		to <- prometheus.MustNewConstMetric(requestsFailed, prometheus.CounterValue, float64(count), string(f.Code), string(f.Reason))
	}
	to <- histogram(batchDuration, &m.svc.Metrics().Batches, "rows")
	to <- histogram(batchDuration, &m.svc.Metrics().Blocks, "load")
	to <- histogram(syncDuration, vitals.Syncs)
	to <- histogram(commitDuration, vitals.Commits)
	for node, trips := range vitals.RoundTrips {
		to <- histogram(peerRoundTrip, trips, node)
	}
	for _, r := range vitals.Replicas {
		gauge(logBytes, r.Log, r.Group)
		gauge(imageBytes, r.Image, r.Group)
	}
	for _, end := range vitals.Certificates {
		gauge(certificateEnd, end.At.Unix(), end.Name)
	}
}

func histogram(d *prometheus.Desc, h *telemetry.Histogram, labels ...string) prometheus.Metric {
	below, count := make(map[float64]uint64, len(telemetry.Bounds)), uint64(0)
	for i := range h.Buckets {
		count += h.Buckets[i].Load()
		if i < len(telemetry.Bounds) {
			below[telemetry.Bounds[i].Seconds()] = count
		}
	}
	return prometheus.MustNewConstHistogram(d, count, float64(h.Nanos.Load())/1e9, below, labels...)
}
