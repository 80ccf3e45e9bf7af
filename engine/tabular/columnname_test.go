package tabular

import (
	"strings"
	"testing"
)

func TestZonesInNames(t *testing.T) {
	const pacific, eastern = "?America/Los_Angeles -08:00 seasonal", "?America/New_York -05:00 seasonal"
	for name, want := range map[string]string{
		"Date (PST)": pacific, "date (pst)": pacific, "created_pst": pacific, "orderedJst": "+09:00", "Time EST": eastern, "DATE [EST]": eastern,
		"Lieferung (Ist)": "", "Visit (cat)": "", "Visit (CAT)": "+02:00",
		"Date (America/New_York)": "America/New_York", "Time Europe/Paris": "Europe/Paris", "Time (+05:30)": "+05:30", "Time (GMT+2)": "+02:00",
		"Date (CST)": "?America/Chicago Asia/Shanghai America/Havana", "delivery_est": "", "Delivery (est)": "", "created_at_est": "?America/New_York -05:00", "Sent (Pacific Time)": "?America/Los_Angeles", "Sent (ET)": "?America/New_York",
		"est_delivery": "", "cat": "", "Date (dd/mm/yyyy)": "", "Date/Time": "", "name_pt": "", "time": "", "()": "", "": "",
	} {
		zone, candidates, isSeasonal := zoneInName(name)
		got := ""
		if zone != nil {
			got = zone.Name()
		} else if candidates != nil {
			got = "?" + strings.Join(candidates, " ")
		}
		if isSeasonal {
			got += " seasonal"
		}
		if got != want {
			t.Errorf("%q: %q, want %q", name, got, want)
		}
	}
}
