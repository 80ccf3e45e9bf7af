package tabular

import (
	"strings"
	"testing"
)

func TestZonesInNames(t *testing.T) {
	for name, want := range map[string]string{
		"Date (PST)": "-08:00", "date (pst)": "-08:00", "created_pst": "-08:00", "orderedCet": "+01:00", "Time EST": "-05:00", "DATE [EST]": "-05:00",
		"Date (America/New_York)": "America/New_York", "Time Europe/Paris": "Europe/Paris", "Time (+05:30)": "+05:30", "Time (GMT+2)": "+02:00",
		"Date (CST)": "?America/Chicago Asia/Shanghai America/Havana", "delivery_est": "?-05:00", "Sent (Pacific Time)": "?America/Los_Angeles", "Sent (ET)": "?America/New_York",
		"est_delivery": "", "cat": "", "Date (dd/mm/yyyy)": "", "Date/Time": "", "name_pt": "", "time": "", "()": "", "": "",
	} {
		zone, candidates := zoneInName(name)
		got := ""
		if zone != nil {
			got = zone.Name()
		} else if candidates != nil {
			got = "?" + strings.Join(candidates, " ")
		}
		if got != want {
			t.Errorf("%q: %q, want %q", name, got, want)
		}
	}
}
