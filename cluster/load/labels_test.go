package load

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

const replacesAll = "replace_since = '2020-01-01'"

func TestConstantNamesABatchOrASource(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	const byKey = "rows = 'corrected', key = (no)"
	for _, c := range []struct{ name, columns, first, second, options, want string }{
		{"a replaced event", ",no", "a,05,1", "a,05,1", replacesAll, "two,1"},
		{"a cancelled order", ",no", "a,05,1 b,06,2 c,07,3", "a,05,1 c,07,3 d,08,4", replacesAll, "two,3"},
		{"events without values", "", "a,05 b,06", "a,05 b,06 c,07", replacesAll, "two,3"},
		{"a key", ",no", "a,05,1", "a,05,1", byKey, "two,1"},
		{"a key alone", ",no", "a,05,1", "a,05,1", "key = (no)", "one,1"},
		{"a corrected amount", ",no,eur", "a,05,1,10 b,05,2,7", "a,05,1,20", byKey, "one,1 two,1"},
		{"a corrected time", ",no,eur", "a,05,1,10", "a,06,1,10", byKey, "two,1"},
		{"an overlap", ",no", "a,05,1 b,06,2", "b,06,2 c,07,3", "rows = 'overlap'", "one,2 two,1"},

		{"stores with one equal sale", ",no", "a,05,1 b,06,2", "a,05,1 c,06,3", replacesAll, "one,2 two,2"},
		{"stores that number alike", ",no,eur", "a,05,1,10 b,06,2,7", "a,05,1,20 b,06,2,8", replacesAll, "one,2 two,2"},
		{"stores that share a key", ",no,eur", "a,05,1,10", "a,06,1,20", byKey, "one,1 two,1"},
		{"stores that share a key and a day", ",no,eur", "a,05,1,1 b,05,2,2 c,05,3,3", "a,05,1,4 c,05,2,5 d,05,3,6", byKey, "one,3 two,3"},
		{"stores in the key", ",no", "a,05,1", "a,05,1", "rows = 'corrected', key = (tag, no)", "one,1 two,1"},
		{"daily totals of stores", ",eur", "a,05,10 a,06,7", "a,05,20 a,06,8", "rows = 'corrected', key = (time)", "one,2 two,2"},
		{"campaigns with one audience", "", "a,05 b,05", "a,05 b,05", replacesAll, "one,2 two,2"},
		{"nothing declared", ",no", "a,05,1", "a,05,1", "triggers", "one,1 two,1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s.t = t
			s.ask("DROP EVENT IF EXISTS buy")
			asLines := strings.NewReplacer(" ", "\n", ",0", ",2026-01-0")
			s.file("o.csv", asLines.Replace("contact,time"+c.columns+" "+c.first))
			s.says(copyBuy + " (*, tag = 'one')")
			s.file("o.csv", asLines.Replace("contact,time"+c.columns+" "+c.second))
			s.says(copyBuy + " (*, tag = 'two') WITH (" + c.options + ")")
			s.is("SELECT tag, count(*) FROM buy GROUP BY 1 ORDER BY 1", asLines.Replace(c.want))
		})
	}
}

// Two stores have the same customers at the same times. Each night brings new orders, ships those of the night before, and cancels one.
func TestNightsUnderBatchLabels(t *testing.T) {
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
				s.says(fmt.Sprintf("%s (*, store = %d, batch = 'night %d') WITH (%s)", copyBuy, store, night, options))
			}
		}
		s.is("SELECT count(*), count(DISTINCT no) FROM buy GROUP BY store", fmt.Sprintf("%d,%[1]d\n%[1]d,%[1]d", c.want))
	}
}
