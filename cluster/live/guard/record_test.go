package guard

import (
	"testing"

	"github.com/musterdb/muster/query/calendar"
)

func TestCapOfEventsCountsMailsInFlight(t *testing.T) {
	for recorded, want := range map[string]int{"sent": 2, "other": 3} {
		f := newFixture(t, Rules{Record: recorded, CapOf: "sent", Cap: Quota{Count: 2, Per: calendar.Day}})
		for range 3 {
			f.do(Step{Sender: 1, Arrivals: f.arrival(0, Wanted)})
		}
		if r := f.do(Step{Sender: 1, Take: 3}); len(r.Offered) != want || r.Waiting != 3 {
			t.Errorf("with record = %s, %d are offered and %d wait; want %d, and none held back before the answer", recorded, len(r.Offered), r.Waiting, want)
		}
	}
}
