package httpd

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/node"
)

// mostTriggers is how many triggers have metrics of their own.
const mostTriggers = 2000

// triggerMetrics publishes how each trigger does. All nodes say the same, as long as they reach the catalog's leader.
type triggerMetrics struct{ svc *api.Service }

func triggerDesc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("muster_trigger_"+name, help, append([]string{"base", "trigger"}, labels...), nil)
}

var (
	triggerState     = triggerDesc("state", "1 for the state that a trigger is in.", "state")
	triggerLag       = triggerDesc("lag_seconds", "The age of the next transition to be sent, or of the stall of the trigger's segment.")
	triggerFailures  = triggerDesc("failures_total", "Attempts to deliver that failed under this leader of the catalog.")
	triggerDelivered = triggerDesc("delivered_total", "Transitions that the receiver has accepted.")
	triggerParked    = triggerDesc("parked", "Transitions that are parked.")
)

// Describe names the metrics.
func (triggerMetrics) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{triggerState, triggerLag, triggerFailures, triggerDelivered, triggerParked} {
		to <- d
	}
}

// Collect leaves out what only the catalog's leader knows if that does not answer.
func (m triggerMetrics) Collect(to chan<- prometheus.Metric) {
	for _, t := range m.svc.TriggerTotals(mostTriggers) {
		to <- prometheus.MustNewConstMetric(triggerParked, prometheus.GaugeValue, float64(t.Parked), t.Base, t.Trigger)
		if !t.Current {
			continue
		}
		for _, state := range node.TriggerStates {
			to <- prometheus.MustNewConstMetric(triggerState, prometheus.GaugeValue, oneIf(t.State == state), t.Base, t.Trigger, state)
		}
		to <- prometheus.MustNewConstMetric(triggerLag, prometheus.GaugeValue, t.Lag.Seconds(), t.Base, t.Trigger)
		to <- prometheus.MustNewConstMetric(triggerFailures, prometheus.CounterValue, float64(t.Failures), t.Base, t.Trigger)
		to <- prometheus.MustNewConstMetric(triggerDelivered, prometheus.CounterValue, float64(t.Delivered), t.Base, t.Trigger)
	}
}
