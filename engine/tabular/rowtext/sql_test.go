package rowtext

import (
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/testseed"
)

func TestSQLInstants(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	for _, name := range []string{"UTC", "Europe/Berlin", "America/Los_Angeles", "Australia/Lord_Howe", "Africa/Monrovia", "+14:00"} {
		for _, withOffset := range []bool{false, true} {
			zone := calendar.Find(name)
			p := NewSQLInstants(zone, withOffset)
			for range 300 {
				drawn := r.Int64N((tabledDays+2000)*dayMS) - 1000*dayMS
				change := min(zone.NextOffset(drawn), calendar.LastInstant)
				for _, ms := range []int64{drawn, drawn / 100 * 100, drawn / 10_000 * 10_000, change - 1, change, change - 1} {
					if got, want := p.Append([]byte("x"), ms), zone.AppendSQL([]byte("x"), ms, withOffset); string(got) != string(want) {
						t.Fatalf("%d in %s: %s, want %s", ms, name, got, want)
					}
				}
			}
		}
	}
}
