package httpd

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/musterdb/muster/cluster/api"
	triggerguard "github.com/musterdb/muster/cluster/live/guard"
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
	triggerWaiting   = triggerDesc("waiting", "Transitions that the guards let wait.", "reason")
	triggerHeldBack  = triggerDesc("held_back_total", "Transitions that the guards have held back for good.", "reason")
)

// Describe names the metrics.
func (triggerMetrics) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{triggerState, triggerLag, triggerFailures, triggerDelivered, triggerParked, triggerWaiting, triggerHeldBack} {
		to <- d
	}
}

// Collect leaves out what only the catalog's leader knows if that does not answer.
func (m triggerMetrics) Collect(to chan<- prometheus.Metric) {
	for _, t := range m.svc.TriggerTotals(mostTriggers) {
		trigger := series{to: to}.with("base", t.Base).with("trigger", t.Trigger)
		trigger.gauge(triggerParked, float64(t.Parked))
		if t.Guarded {
			collectHeld(trigger, t)
		}
		if !t.Current {
			continue
		}
		for _, state := range node.TriggerStates {
			trigger.with("state", state).gauge(triggerState, oneIf(t.State == state))
		}
		trigger.gauge(triggerLag, t.Lag.Seconds())
		trigger.counter(triggerFailures, float64(t.Failures))
		trigger.counter(triggerDelivered, float64(t.Delivered))
	}
}

// collectHeld leaves out the reasons for which nothing was ever held back: a trigger has few of all guards.
func collectHeld(trigger series, t api.TriggerTotals) {
	for reason, n := range t.Held.All {
		if count := float64(n); reason >= triggerguard.Delay && reason.Waits() {
			trigger.with("reason", reason.String()).gauge(triggerWaiting, count)
		} else if count > 0 {
			trigger.with("reason", reason.String()).counter(triggerHeldBack, count)
		}
	}
}
