package httpd

import (
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/musterdb/muster/cluster/api"
)

// backupMetrics publishes what this node has backed up, and what the cluster knows of each store.
type backupMetrics struct{ svc *api.Service }

var (
	backupsTotal       = prometheus.NewDesc("muster_backups_total", "Backups that this node has made or tried.", []string{"outcome"}, nil)
	backupsRunning     = prometheus.NewDesc("muster_backups_running", "Backups that this node is making.", nil, nil)
	backupPrunesFailed = prometheus.NewDesc("muster_backup_prunes_failed_total", "Times that the schedule could not drop old backups.", nil, nil)

	backupTime     = storeDesc("last_success_timestamp_seconds", "The moment of the last backup in a store; 0 before the first of a schedule.")
	backupDuration = storeDesc("last_duration_seconds", "How long the last backup in a store took.")
	backupBytes    = storeDesc("last_size_bytes", "Data in the last backup in a store.")
	backupWritten  = storeDesc("last_written_bytes", "What the last backup added to a store, compressed.")
	backupInterval = storeDesc("interval_seconds", "Time between the scheduled backups to a store.")
	backupErasures = storeDesc("missing_erasures", "Erasures that have failed to reach a store.")
)

func storeDesc(name, help string) *prometheus.Desc {
	return prometheus.NewDesc("muster_backup_"+name, help, []string{"store"}, nil)
}

// Describe names the metrics.
func (backupMetrics) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{backupsTotal, backupsRunning, backupPrunesFailed, backupTime, backupDuration, backupBytes, backupWritten, backupInterval, backupErasures} {
		to <- d
	}
}

// Collect asks no store.
func (b backupMetrics) Collect(to chan<- prometheus.Metric) {
	st := b.svc.BackupStats()
	to <- prometheus.MustNewConstMetric(backupsTotal, prometheus.CounterValue, float64(st.Succeeded), "succeeded")
	to <- prometheus.MustNewConstMetric(backupsTotal, prometheus.CounterValue, float64(st.Failed), "failed")
	to <- prometheus.MustNewConstMetric(backupsRunning, prometheus.GaugeValue, float64(st.Running))
	to <- prometheus.MustNewConstMetric(backupPrunesFailed, prometheus.CounterValue, float64(st.PrunesFailed))
	for _, s := range st.Stores {
		gauge := func(d *prometheus.Desc, value float64) {
			to <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, strings.ToValidUTF8(s.Location, "?"))
		}
		gauge(backupErasures, float64(s.MissingErasures))
		if s.Every > 0 {
			gauge(backupInterval, s.Every.Seconds())
		} else if s.Last.Time == 0 { // as for a store of an earlier release: nothing is known, and nothing is overdue
			continue
		}
		gauge(backupTime, float64(s.Last.Time)/1e3)
		gauge(backupDuration, float64(s.Last.Millis)/1e3)
		gauge(backupBytes, float64(s.Last.Bytes))
		gauge(backupWritten, float64(s.Last.Added))
	}
}
