package load

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/storage/testseed"
)

const (
	replacesAll = "replace_since = '2020-01-01'"
	byKey       = "rows = 'corrected', key = (no)"
)

// Two stores have the same customers at the same times. Each night brings new orders, ships those of the night before, and cancels one.
func TestNightsUnderBatchLabels(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	s := newShop(t)
	const nights, perNight = 5, 10
	for _, c := range []struct {
		create, options string
		want            int
	}{
		{"", "replace_since = '$since'", nights*perNight - (nights - 1)},
		{"ID no", "replace_since = '$since'", nights*perNight - (nights - 1)},
		{"", "rows = 'corrected', key = (no)", nights * perNight},
		{"", "rows = 'repeat'", nights * perNight},
	} {
		s.ask("DROP EVENT IF EXISTS buy")
		s.ask("CREATE EVENT buy (no INT, shipped BOOL, store INT, batch TEXT) " + c.create)
		s.ask("ALTER EVENT buy WITH (batch_labels = (batch), sources = (store))")
		for night := range nights {
			first := max(0, night-2) * perNight
			options := strings.ReplaceAll(c.options, "$since", instant(first).Format(time.RFC3339))
			for store := range 2 {
				file := "contact,time,no,shipped\n"
				for i := first; i < (night+1)*perNight; i++ {
					isOld := i < night*perNight
					if !isOld || i%perNight != 3 {
						file += fmt.Sprintf("c%d,%s,%d,%t\n", i%7, stamp(instant(i)), 1000*store+i, isOld)
					}
				}
				s.file("o.csv", file)
				s.says(fmt.Sprintf("%s (*, store = %d, batch = '2026-02-1%d') WITH (%s)", copyBuy, store, night, options))
			}
		}
		s.is("SELECT count(*), count(DISTINCT no) FROM buy GROUP BY store", fmt.Sprintf("%d,%[1]d\n%[1]d,%[1]d", c.want))
	}
}

func TestCorrectionsGetTheNewestLabel(t *testing.T) {
	t.Parallel()
	s := newShop(t, "CREATE EVENT buy (batch TEXT) WITH (batch_labels = (batch))")
	for night, rows := range []int{20, 40, 40, 60} {
		s.file("o.csv", head+orders(0, rows))
		s.says(fmt.Sprintf("%s (*, batch = 'run %d') WITH (rows = 'corrected')", copyBuy, night))
		s.is("SELECT batch, count(*) FROM buy GROUP BY 1", fmt.Sprintf("run %d,%d", night, rows))
	}
	s.says(copyBuy+" (*, batch = 'again') WITH (rows = 'corrected', key = (n))", "0 new")
	s.says(copyBuy+" (*, batch = 'other') WITH (key = (batch, n))", "60 rows in")
}
