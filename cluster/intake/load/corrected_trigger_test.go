package load

import (
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
)

func TestCorrectedEventsKeepTheirMails(t *testing.T) {
	for name, c := range map[string]struct{ id, options, day string }{
		"by id":              {" ID no", "replace_by_id", "05"},
		"by id, another day": {" ID no", "replace_by_id", "09"},
		"range with id":      {" ID no", "replace_since = '2026-01-01'", "09"},
		"range":              {"", "replace_since = '2026-01-01'", "05"},
		"corrected":          {"", "rows = 'corrected'", "05"},
		"by key":             {"", "rows = 'corrected', key = (no)", "09"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newShop(t, "CREATE EVENT buy (no TEXT, status TEXT)"+c.id, "CREATE EVENT sent (no TEXT, status TEXT)")
			s.ask("CREATE TRIGGER t ON EVENT buy POST '" + s.receiver + "' WITH (causes = (write, load), record = sent)")
			s.ask("PAUSE TRIGGER t")
			load := func(rows string) {
				s.file("o.csv", "contact,time,no,status\n"+strings.ReplaceAll(rows, "DAY", "2026-01-"+c.day))
				s.says(copyBuy + " WITH (" + c.options + ")")
			}
			load("a,2026-01-05,A,paid\na,2026-01-05,B,paid\n")
			load("a,DAY,B,shipped\na,DAY,A,packed\n")
			load("a,DAY,A,delivered\na,DAY,B,shipped\nb,DAY,C,paid\n")
			s.ask("RESUME TRIGGER t")
			if !fixture.Eventually(func() bool { return strings.Contains(s.ask("SHOW TRIGGERS"), ",0,,0,,3,") }) {
				t.Fatalf("want three that have fired, and none that waits or is held back:\n%s", s.ask("SHOW TRIGGERS"))
			}
			s.is("SELECT no, status FROM sent ORDER BY no", "A,delivered\nB,shipped\nC,paid")
		})
	}
}
