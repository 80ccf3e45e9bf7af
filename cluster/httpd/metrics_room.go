package httpd

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/musterdb/muster/cluster/api"
)

// roomMetrics publishes how close the node is to its limits of disk and memory.
type roomMetrics struct{ svc *api.Service }

var (
	roomLevel      = prometheus.NewDesc("muster_room_level", "0 with enough of the resource, 1 when it is filling up, 2 when the node stores no more.", []string{"resource"}, nil)
	roomDiskFree   = prometheus.NewDesc("muster_disk_free_bytes", "Free space on the volume of the data folder.", nil, nil)
	roomDiskLimit  = prometheus.NewDesc("muster_disk_min_free_bytes", "Free space below which the node stores no more.", nil, nil)
	roomMemoryUsed = prometheus.NewDesc("muster_memory_used_bytes", "Memory that counts against the limit.", nil, nil)
	roomMemoryMost = prometheus.NewDesc("muster_memory_limit_bytes", "Memory that the process may use. Above 80 % of it the node stores no more.", nil, nil)
	roomWithdrawn  = prometheus.NewDesc("muster_replicas_withdrawn", "Replicas of this node that take no entries for want of room.", nil, nil)
	roomRefused    = prometheus.NewDesc("muster_writes_refused", "1 if this node refuses writes because no majority has room for them.", nil, nil)
)

// Describe names the metrics.
func (roomMetrics) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{roomLevel, roomDiskFree, roomDiskLimit, roomMemoryUsed, roomMemoryMost, roomWithdrawn, roomRefused} {
		to <- d
	}
}

// Collect leaves out the figures of a resource without a limit.
func (m roomMetrics) Collect(to chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, value float64, labels ...string) {
		to <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}
	r := m.svc.Room()
	gauge(roomLevel, float64(r.Disk), "disk")
	gauge(roomLevel, float64(r.Memory), "memory")
	gauge(roomWithdrawn, float64(r.Withdrawn))
	gauge(roomRefused, oneIf(r.WritesRefused))
	if r.DiskLimit > 0 {
		gauge(roomDiskFree, float64(r.DiskFree))
		gauge(roomDiskLimit, float64(r.DiskLimit))
	}
	if r.MemoryLimit > 0 {
		gauge(roomMemoryUsed, float64(r.MemoryUsed))
		gauge(roomMemoryMost, float64(r.MemoryLimit))
	}
}
