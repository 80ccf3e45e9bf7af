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

func TestDatedConstantNamesABatchOrASource(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for _, c := range []struct{ name, columns, first, second, options, want string }{
		{"a replaced event", ",no", "a,05,1", "a,05,1", replacesAll, "two,1"},
		{"a cancelled order", ",no", "a,05,1 b,06,2 c,07,3", "a,05,1 c,07,3 d,08,4", replacesAll, "two,3"},
		{"events without values", "", "a,05 b,06", "a,05 b,06 c,07", replacesAll, "two,3"},
		{"a key", ",no", "a,05,1", "a,05,1 b,06,2", byKey, "two,2"},
		{"a key alone", ",no", "a,05,1", "a,05,1 b,06,2", "key = (no)", "one,1 two,1"},
		{"a corrected amount and a new order", ",no,eur", "a,05,1,10 b,05,2,7", "a,05,1,20 c,06,3,5", byKey, "one,1 two,2"},
		{"a corrected amount and an equal order", ",no,eur", "a,05,1,10 b,05,2,7", "a,05,1,20 b,05,2,7", byKey, "two,2"},
		{"a corrected time", ",no", "a,05,1 b,05,2 c,05,3", "a,06,1 b,05,2 c,05,3", byKey, "two,3"},
		{"an overlap", ",no", "a,05,1 b,06,2", "b,06,2 c,07,3", "rows = 'overlap'", "one,2 two,1"},

		{"a fee", ",no,eur", "a,05,1,10 b,05,2,7", "a,05,1,20", byKey, "one,2 two,1"},
		{"a refund", ",no,eur", "a,05,1,10", "a,06,1,10", byKey, "one,1 two,1"},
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
			s.says(copyBuy + " (*, tag = 'one 2026-02-01')")
			s.file("o.csv", asLines.Replace("contact,time"+c.columns+" "+c.second))
			s.says(copyBuy + " (*, tag = 'two 2026-02-02') WITH (" + c.options + ")")
			s.is("SELECT split_part(tag, ' ', 1), count(*) FROM buy GROUP BY 1 ORDER BY 1", asLines.Replace(c.want))
		})
	}
}

func TestSecondStateOfTheSameRowsIsNoBatch(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	load := func(state, options string) string {
		return copyBuy + " (*, state = '" + state + "') WITH (" + options + ")"
	}
	const keyed = "rows = 'corrected', key = (n)"
	for _, rows := range []string{"auto", "overlap", "corrected"} {
		options := "rows = '" + rows + "'"
		s.ask("DROP EVENT IF EXISTS buy")
		s.file("o.csv", head+orders(0, 12))
		s.says(load("ordered", options))
		s.asks(load("paid", keyed), "sources = (state)")
		s.says(load("paid", options), "both are kept")
		s.says(load("shipped", options), "both are kept")
	}
	// Once a value has events, neither a key nor a range takes it for a batch.
	for night, options := range []string{keyed, replacesAll} {
		s.file("o.csv", head+orders(0, 40+60*night))
		s.says(load("ordered", options))
		s.says(load("paid", options))
	}
	s.is("SELECT count(*) FROM buy GROUP BY state ORDER BY state", "100\n100\n12")
}

func TestUndeclaredNightsUnderBatchLabels(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.file("o.csv", head+orders(0, 20))
	s.says(copyBuy + " (*, batch = '2026-02-01')")
	s.says(copyBuy+" (*, batch = '2026-02-02') WITH (dry_run)", "both are kept", "ALTER EVENT buy WITH (rows = 'overlap')")
	s.file("o.csv", head+orders(10, 30))
	for _, batch := range []string{"2026-02-02", "2026-02-02", "2026-02-03"} {
		s.says(copyBuy+" (*, batch = '"+batch+"')", "the label of a batch", "ALTER EVENT buy WITH (rows = 'repeat')")
		s.is("SELECT count(*) FROM buy", "30")
	}
}

func TestBatchLabelNeedsStrongEvidence(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	s := newShop(t)
	rows := func(from, to int, row func(int) string) string {
		var text strings.Builder
		for i := from; i < to; i++ {
			text.WriteString(row(i) + "\n")
		}
		return text.String()
	}
	mail := func(i int) string { return fmt.Sprintf("c%d,2026-01-05,m%[1]d@example.com", i) }
	sale := func(i int) string { return fmt.Sprintf("c%d,2026-01-05T10:%02[1]d:07,%[1]d,%d", i, 3*i+5) }
	refund := func(i int) string { return strings.Replace(sale(i), "05T10", "09T11", 1) }
	shipping := func(i int) string { return fmt.Sprintf("c%d,2026-01-05T10:%02[1]d:07,%[1]d,2", i) }
	someShipping := func(i int) string { return shipping(2 * i) }
	oneDay := func(i int) string { return fmt.Sprintf("c%d,2026-01-05,%d", i, i%3) }
	daily := func(i, qty int) string { return fmt.Sprintf("c%d,2026-01-%02d,%d", i%40, 5+i/40, qty) }
	usage := func(i int) string { return daily(i, i%3) }
	otherUsage := func(i int) string { return daily(i, i/3%3) }
	restated := func(i int) string {
		if i%7 == 0 {
			return daily(i, 5)
		}
		return usage(i)
	}
	const twoOrders = "a,2026-01-05,1,10\nb,2026-01-06,2,20"
	const source, label = "of tag, which counts as the name of a source", "of tag, so it counts as the label"
	for _, c := range []struct{ name, columns, first, second, options, note, want string }{
		{"campaigns, replaced", "email", rows(0, 100, mail), rows(10, 110, mail), replacesAll, source, "100\n100"},
		{"campaigns, overlapping", "email", rows(0, 100, mail), rows(10, 110, mail), "rows = 'overlap'", source, "100\n100"},
		{"campaigns, repeated", "email", rows(0, 100, mail), rows(10, 110, mail), "rows = 'repeat'", source, "100\n100"},
		{"campaigns with one audience", "email", rows(0, 100, mail), rows(0, 100, mail), replacesAll, source, "100\n100"},
		{"campaigns in the key", "email", rows(0, 100, mail), rows(10, 110, mail), replacesAll + ", key = (tag, email)", "100 new", "100\n100"},
		{"refunds", "no,eur", rows(0, 50, sale), rows(0, 3, refund), byKey, source, "50\n3"},
		{"shipping", "no,eur", rows(0, 50, sale), rows(0, 50, shipping), byKey, source, "50\n50"},
		{"shipping that is exported later", "no,eur", rows(0, 50, sale), rows(0, 52, shipping), byKey, source, "50\n52"},
		{"goods after some shipping", "no,eur", rows(0, 25, someShipping), rows(0, 50, sale), replacesAll, source, "25\n50"},
		{"shipping that goes on", "no,eur", rows(0, 40, sale), rows(0, 59, shipping), byKey, source, "40\n59"},
		{"another meter", "qty", rows(0, 120, usage), rows(0, 160, otherUsage), replacesAll, source, "120\n160"},
		{"restated days", "qty", rows(0, 120, usage), rows(0, 160, restated), replacesAll, label, "160"},
		{"an overlap", "no,eur", rows(0, 30, sale), rows(10, 50, sale), "rows = 'overlap'", label, "30\n20"},

		// These may be batches, but two sources would look the same.
		{"one of two orders kept", "no,eur", twoOrders, "a,2026-01-05,1,10\nc,2026-01-07,3,30", replacesAll, source, "2\n2"},
		{"all amounts changed", "no,eur", twoOrders, "a,2026-01-05,1,11\nb,2026-01-06,2,21", replacesAll, source, "2\n2"},
		{"one day again", "qty", rows(0, 100, oneDay), rows(0, 100, oneDay), replacesAll, source, "100\n100"},
	} {
		s.ask("DROP EVENT IF EXISTS buy")
		s.file("o.csv", "contact,time,"+c.columns+"\n"+c.first)
		s.says(copyBuy + " (*, tag = '2026-02-01') WITH (" + c.options + ")")
		s.file("o.csv", "contact,time,"+c.columns+"\n"+c.second)
		t.Log(c.name)
		report, err := s.copy(t.Context(), copyBuy+" (*, tag = '2026-02-02') WITH ("+c.options+")")
		said := fmt.Sprintf("%+v", report)
		if err != nil || !strings.Contains(said, c.note) || strings.Contains(said, "WITH ("+c.options+")") {
			t.Errorf("want %q and no advice to write the same options: %s, %v", c.note, said, err)
		}
		s.is("SELECT count(*) FROM buy GROUP BY tag ORDER BY tag", c.want)
	}

	t.Log("the advice for a batch undoes the doubling, and holds from then on")
	for _, options := range []string{replacesAll + ", allow_removal", replacesAll} {
		s.says(copyBuy + " (*, loaded = now()) WITH (" + options + ")")
		s.is("SELECT count(*) FROM buy", "100")
	}
}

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

// Corrections give all events the newest label, so the events alone do not show that it is one.
func TestLabelledCorrectionsWithoutNewRows(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for _, create := range []string{"COUNT", "CREATE EVENT buy (batch TEXT)"} {
		s.ask("DROP EVENT IF EXISTS buy")
		s.ask(create)
		for night, rows := range []int{20, 40, 40, 40, 60} {
			s.file("o.csv", head+orders(0, rows))
			s.says(fmt.Sprintf("%s (*, batch = 'of 2026-02-1%d') WITH (rows = 'corrected')", copyBuy, night))
			s.is("SELECT batch, count(*) FROM buy GROUP BY 1", fmt.Sprintf("of 2026-02-1%d,%d", night, rows))
		}
		s.says(copyBuy+" (*, batch = 'again') WITH (rows = 'corrected', key = (n))", "0 new")
		s.says(copyBuy+" (*, batch = 'other') WITH (key = (batch, n))", "60 rows in")
	}
}

func TestRememberedLabelNeedsLittleEvidence(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	sales := func(from, to, surcharge int) (rows string) {
		for i := from; i < to; i++ {
			rows += fmt.Sprintf("c%d,2026-01-05T10:%02[1]d:07,%[1]d,%d\n", i, 3*i+surcharge)
		}
		return rows
	}
	for _, c := range []struct{ name, options, label, rows, want string }{
		{"corrections and new orders", byKey, "wed", sales(30, 35, 1) + sales(40, 50, 0), "50"},
		{"one correction", byKey, "wed", sales(30, 31, 1), "40"},
		{"all amounts restated", byKey + ", replace_since = '2026-01-05 10:10'", "wed", sales(10, 40, 1), "40"},
		{"a label used again", "rows = 'corrected'", "of 2026-02-01", sales(25, 40, 0), "40"},
		{"a quiet night", "rows = 'repeat'", "wed", sales(25, 40, 0), "40"},
		{"an undeclared quiet night", "triggers", "wed", sales(25, 40, 0), "40"},
		{"a file that repeats nothing", "replace_since = '2026-01-05 10:10'", "other", sales(50, 55, 0), "45"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s.t = t
			load := func(label, rows string) {
				s.file("o.csv", "contact,time,no,eur\n"+rows)
				s.says(copyBuy + " (*, batch = '" + label + "') WITH (" + c.options + ")")
			}
			s.ask("DROP EVENT IF EXISTS buy")
			load("of 2026-02-01", sales(0, 20, 0))
			load("of 2026-02-02", sales(10, 40, 0))
			load(c.label, c.rows)
			s.is("SELECT count(*) FROM buy", c.want)
		})
	}
}
