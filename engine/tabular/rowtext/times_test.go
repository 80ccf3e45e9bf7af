package rowtext

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/testseed"
)

func TestTimesAreThoseOfTheCalendar(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	instants := []int64{math.MinInt64 + dayMS, -1, 0, tabledDays*dayMS - 1, tabledDays * dayMS, math.MaxInt64}
	for day := int64(-2); day < tabledDays+2; day++ {
		ms := day*dayMS + rng.Int64N(dayMS)
		instants = append(instants, ms, ms/1000*1000)
		if got, want := string(appendDate(nil, day)), calendar.FormatDate(day); got != want {
			t.Fatalf("%s, want %s", got, want)
		}
	}
	for _, ms := range instants {
		if got, want := appendTimestamp([]byte("x"), ms), calendar.AppendTimestamp([]byte("x"), ms); string(got) != string(want) {
			t.Fatalf("%s, want %s", got, want)
		}
	}
}
