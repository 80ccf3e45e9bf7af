package load

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// rowsOf writes so many lines.
func rowsOf(header string, n int, line func(i int) string) string {
	lines := []string{header}
	for i := range n {
		lines = append(lines, line(i))
	}
	return strings.Join(lines, "\n") + "\n"
}

// instant is the time of order i, with seconds that vary.
func instant(i int) time.Time { return time.Unix(1.7e9+int64(i)*4007, 0).UTC() }

func stamp(at time.Time) string { return at.Format("2006-01-02 15:04:05.000") }

// TestWhatAFileIs loads some files without saying what they are. The last one gets a question, unless
// the case has no answer, and leaves so many events.
func TestWhatAFileIs(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	f := fmt.Sprintf
	numberedAt := func(n int, at func(i int) time.Time) string {
		return rowsOf("contact,time,no,amount", n, func(i int) string { return f("c%d,%s,%d,%d", i%40, stamp(at(i)), 100+i, i*37%90) })
	}
	precise := func(i int) time.Time { return instant(i).Add(time.Duration(i*131%1000) * time.Millisecond) }
	campaign := func(name string, from int) string {
		return rowsOf("contact,time,campaign,country", 80, func(i int) string { return f("c%d,2026-01-05,%s,L%d", from+i, name, (from+i)%3) })
	}
	store := func(firstNo int) string {
		return rowsOf("contact,time,no,amount", 200, func(i int) string { return f("c%d,2026-01-%02d,%d,%d", i%30, 1+i/20, firstNo+i, i*firstNo%97) })
	}
	withID := func(prefix string) string {
		return rowsOf("contact,time,event_id", 30, func(i int) string { return f("c%d,2026-01-%02d,%s%d", i, 1+i/10, prefix, i) })
	}
	mails := func(column, value string, delay int) string {
		return rowsOf("contact,time,mail"+column, 50, func(i int) string {
			return f("c%d,%s,m%d%s", i, stamp(instant(i).Truncate(time.Minute).Add(time.Duration(delay*(2+i%38))*time.Second)), i, value)
		})
	}
	window := func(from int, column string, value func(i int) any) string {
		return rowsOf("contact,time,no,"+column, 60, func(i int) string { return f("c%d,%s,N%d,%v", (from+i)%9, stamp(instant(from+i)), from+i, value(i)) })
	}
	always := func(v any) func(int) any { return func(int) any { return v } }
	lineNumber := func(i int) any { return i + 1 }
	status := func(i int) any {
		return []string{"delivered", "delivered", "delivered", "delivered", "shipped", "paid"}[i/10]
	}
	creditNotes := func(n int) string {
		return rowsOf("contact,time,no,amount", n, func(i int) string { return f("c%d,%s,%d,%d", 5*i%40, stamp(instant(5*i)), 100+5*i, -1-i) })
	}
	hourly := func(day int) string {
		return rowsOf("contact,time,plan", 72, func(i int) string { return f("c%d,2026-01-%02d %02d:00,p%[1]d", i%3, day, i/3) })
	}
	orders := numberedAt(200, instant)
	drawn := func(run, i int) string { return f("r%x", xxh3.HashString(f("%d/%d", run, i))) }
	dlt := func(run int) func(int) any {
		return func(i int) any { return f("%s,176700000%d.123456", drawn(run, i), run) }
	}

	const changed, shifted = diff.QuestionChangedRows, diff.QuestionShiftedTimes
	s := newShop(t)
	for _, c := range []struct {
		name   string
		files  []string // each may have the rest of its statement after a |
		code   diag.QuestionCode
		answer string
		events int
	}{
		{"other event ids", []string{withID("a"), withID("b")}, "", "", 60},
		{"sends and deliveries", []string{mails(",status", ",sent", 0), mails(",status", ",delivered", 1)}, changed, "overlap", 100},
		{"deliveries with a new column", []string{mails("", "", 0), mails(",status", ",delivered", 1)}, changed, "overlap", 100},
		{"an hourly series", []string{hourly(1), hourly(2)}, "", "", 144},
		{"a few rows were tried", []string{store(1000), rowsOf("contact,time", 500, func(i int) string { return f("x%d,%s", i, stamp(instant(i/3))) }), numberedAt(5, instant), orders}, "", "", 900},
		{"nothing but contacts and days", []string{"contact,time\na,2026-01-05\nb,2026-01-05", "contact,time\nb,2026-01-05\nc,2026-01-05"}, "", "", 3},
		{"an order gains a line", []string{"contact,time,sku\na,2026-01-05,x", "contact,time,sku\na,2026-01-05,y\na,2026-01-05,x"}, "", "", 2},

		{"two campaigns of one day", []string{campaign("one", 0), campaign("two", 40)}, changed, "overlap", 160},
		{"two stores", []string{store(1000), store(5000)}, changed, "new", 400},
		{"a row number", []string{window(0, "line", lineNumber), window(20, "line", lineNumber)}, changed, "repeat", 80},
		{"the day of the export", []string{window(0, "day", always("2026-01-01")), window(20, "day", always("2026-01-02"))}, changed, "repeat", 80},
		{"statuses that move on", []string{window(0, "status", status), window(30, "status", status)}, changed, "corrected", 90},
		{"a loader's columns", []string{window(0, "row,load", dlt(1)), window(20, "row,load", dlt(2))}, changed, "corrected", 80},
		{"one refund among many", []string{orders, strings.Replace(orders, ",101,37", ",101,0", 1)}, changed, "corrected", 200},
		{"credit notes", []string{orders, creditNotes(20)}, changed, "overlap", 220},
		{"a job that gains a constant", []string{numberedAt(100, instant), orders + "|(*, store = 'B')"}, diff.QuestionLabelOrSource, asLabel, 200},

		{"rounded seconds", []string{numberedAt(500, precise), numberedAt(510, func(i int) time.Time { return precise(i).Round(time.Second) })}, shifted, "repeat", 510},
		{"rounded minutes first", []string{numberedAt(190, func(i int) time.Time { return instant(i).Round(time.Minute) }), orders}, shifted, "corrected", 200},
		{"rounded minutes, as an overlap", []string{orders, numberedAt(210, func(i int) time.Time { return instant(i).Truncate(time.Minute) }) + "|WITH (rows = 'overlap')"}, shifted, "repeat", 210},
		{"deliveries without a status", []string{mails("", "", 0), mails("", "", 1)}, shifted, "overlap", 100},
		{"a forgotten zone", []string{orders, orders + "|WITH (timezone = 'Asia/Kolkata')"}, shifted, "repeat", 200},
		{"a forgotten zone in corrections", []string{orders, orders + "|WITH (timezone = 'Asia/Kolkata', rows = 'corrected')"}, shifted, "corrected", 200},
		{"a forgotten zone in an overlap", []string{orders, orders + "|WITH (timezone = 'Asia/Kolkata', rows = 'overlap')"}, shifted, "repeat", 200},
		{"days in the place of times", []string{orders, numberedAt(210, func(i int) time.Time { return instant(i).Truncate(24 * time.Hour) })}, shifted, "repeat", 210},
	} {
		t.Run(c.name, func(t *testing.T) {
			s.t = t
			s.ask("DROP EVENT IF EXISTS buy")
			for i, file := range c.files {
				text, rest, _ := strings.Cut(file, "|")
				s.file("o.csv", text)
				if i == len(c.files)-1 && c.code != "" {
					s.answers(copyBuy+" "+rest, c.code, c.answer)
				} else {
					s.says(copyBuy + " " + rest)
				}
			}
			s.is("SELECT count(*) FROM buy", fmt.Sprint(c.events))
		})
	}
}

func TestEachAnswerDoesWhatItSays(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	const head = "contact,time,no,amount\n"
	const refund, moved = "a,2026-01-01 10:00,1,-10.5\nc,2026-01-09 10:00,3,0\n", "a,2026-01-01 12:00,1,10\nb,2026-01-02 12:00,2,20\n"
	const lines = "c,2026-01-09 10:00,3,20\nc,2026-01-09 10:00,3,5\n"
	s := newShop(t)
	s.file("first.csv", head+"a,2026-01-01 10:00,1,10\nb,2026-01-02 10:00,2,20\n")
	for _, c := range []struct {
		identity, file string
		code           diag.QuestionCode
		results        map[string]string
	}{
		{"", refund, diff.QuestionChangedRows, map[string]string{"new": "4,19.50,40", "overlap": "4,19.50,40", "repeat": "3,30.00,30", "corrected": "3,9.50,30"}},
		{"", moved, diff.QuestionShiftedTimes, map[string]string{"new": "4,60.00,44", "overlap": "4,60.00,44", "repeat": "2,30.00,20", "corrected": "2,30.00,24"}},
		{"ID no", lines, diff.QuestionRepeatedIDs, map[string]string{"separate": "4,55.00,40", "repeat": "3,50.00,30", "corrected": "3,35.00,30"}},
		{"WITH (key = (no))", lines, diff.QuestionRepeatedIDs, map[string]string{"separate": "4,55.00,40", "repeat": "3,50.00,30", "corrected": "3,35.00,30"}},
		{"ID no", moved, diff.QuestionChangedRows, map[string]string{"repeat": "2,30.00,20", "corrected": "2,30.00,24"}},
	} {
		s.file("o.csv", head+c.file)
		for name, want := range c.results {
			s.recreate("(no INT, amount DECIMAL(2)) " + c.identity)
			s.says("COPY buy FROM '@/first.csv'")
			s.answers(copyBuy, c.code, name)
			s.says(copyBuy, "0 new") // the question comes once
			s.is("SELECT count(*), sum(amount), sum(hour(time)) FROM buy", want)
		}
	}
}

func TestOverlappingFilesAreAskedAbout(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.file("p/1.csv", head+"a,2026-01-01,5\na,2026-01-02,6\n")
	s.file("p/2.csv", head+"a,2026-01-02,6\na,2026-01-03,7\n")
	for _, options := range []string{"triggers", "strict, rows = 'overlap'"} {
		s.recreate("(n INT)")
		s.answers("COPY buy FROM '@/p' WITH ("+options+")", diff.QuestionOverlappingFiles, "parts", "4 rows in")
	}
}

func TestFirstLoadAsksAboutItsLastRow(t *testing.T) {
	t.Parallel()
	s := newShop(t, "CREATE EVENT buy (no INT) ID no")
	rows := rowsOf("contact,time,no,amount", tabular.BatchRows+1, func(i int) string { return fmt.Sprintf("c%d,2026-01-05,%[1]d,1", i) })
	s.file("o.csv", rows+"c0,2026-01-05,0,2\n")
	q := s.asks(copyBuy, `with no "0"`)
	if want := []int64{tabular.BatchRows + 3}; q == nil || !slices.Equal(q.Rows, want) || q.RowCount != 1 || !slices.Equal(q.Columns, []string{"no"}) {
		t.Errorf("the question is %+v", q)
	}
	s.file("o.csv", rows+"c0,2026-01-05,0,1\n")
	s.says(copyBuy, "1 repeats an id")
}

// TestPartWithEqualRowsGoesOnAfterAKill has a part that no comparison could finish: some of its rows equal those of the first.
func TestPartWithEqualRowsGoesOnAfterAKill(t *testing.T) {
	t.Parallel()
	s := newShop(t, createBuy)
	part := func(offset int) string {
		return rowsOf("contact,time,n", 300, func(i int) string {
			n := offset + 2*i
			if i%100 < 2 {
				n = -1
			}
			return fmt.Sprintf("c%d,%s,%d", i/10, stamp(instant(i/10)), n)
		})
	}
	s.file("o.csv", part(0))
	s.says(copyBuy)
	s.file("o.csv", part(1))
	load := s.answered(copyBuy, diff.QuestionChangedRows, "new")
	s.killed(load)
	s.says(load, "had arrived before the cut")
	s.says(copyBuy, "0 new, 300 already in")
	s.is(totals, "600,589")
}

func TestTypeRemembersWhatItsRowsAre(t *testing.T) {
	t.Parallel()
	const head, all = "contact,time,no,line,status\n", "SELECT no, line, status FROM buy ORDER BY 1, 2, 3"
	s := newShop(t, "CREATE EVENT buy (no INT, line INT, status TEXT) WITH (rows = 'corrected', key = (no, line))")
	s.file("o.csv", head+"a,2026-01-01,1,1,open\na,2026-01-01,1,2,open\na,2026-01-02,1,1,paid\n")
	s.says(copyBuy, "2 new, 0 already in, 1 repeats an id")
	s.file("o.csv", head+"a,2026-03-01,1,2,back\na,2026-01-01,1,3,open\n")
	s.says(copyBuy+" WITH (rows = 'repeat') ON ERROR SKIP REJECTS TO '@/bad.csv'", "1 new, 0 already in, 1 differs")
	s.lists("line,column,reason\n2,,left out: it differs from its stored event in status\n")
	s.says(copyBuy, "0 new, 1 already in, 1 replaced")
	s.is(all, "1,1,paid\n1,2,back\n1,3,open")

	s.file("blank.csv", head+"a,2026-01-01,7,1,x\na,2026-01-01,,,x\n")
	s.says("COPY buy FROM '@/blank.csv'", "error:", "line 3 has no value for the key")
	for _, change := range []string{"DROP line", "ID no", "WITH (key = (nothing))"} {
		if _, err := s.client.Query(t.Context(), "shop", "ALTER EVENT buy "+change, "csv"); err == nil {
			t.Errorf("%s was accepted", change)
		}
	}

	s.ask("ALTER EVENT buy WITH (rows = 'new', key = ())")
	s.says(copyBuy, "2 rows in")
	s.says(copyBuy, "error:", "has loaded the same file before")
	s.says(copyBuy+" WITH (accept = 'repeated_rows')", "2 rows in")
	s.says(copyBuy+" WITH (rows = 'auto')", "0 new, 2 already in")
}

func (s *shop) lists(want string) {
	s.t.Helper()
	list, _ := os.ReadFile(filepath.Join(s.dir, "bad.csv"))
	if got := strings.ReplaceAll(string(list), s.dir, "@"); got != want {
		s.t.Errorf("the list of rejected rows is\n%s\nwant\n%s", got, want)
	}
}

func TestRepeatedFileAtNowIsAskedAboutOnce(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.file("o.csv", "contact\na\n")
	s.says(copyBuy + " (*, time = now())")
	s.says(copyBuy+" (*, time = now())", "error:", "has loaded the same file before")
	s.says(copyBuy + " (*, time = now()) WITH (accept = 'repeated_rows')")
	s.says(copyBuy + " (*, time = now())")
	s.is("SELECT count(*) FROM buy", "3")
}

func TestReplacementRemovesNothingByAccident(t *testing.T) {
	t.Parallel()
	s := newShop(t, createBuy, "ALTER EVENT buy WITH (sources = (note))")
	const since = " WITH (replace_since = '2020-01-01'"
	const replace = copyBuy + " (*, note = 'B')" + since
	const stores = "SELECT note, count(*) FROM buy GROUP BY 1 ORDER BY 2"
	s.file("o.csv", head+orders(200, 203))
	s.says(copyBuy)
	s.file("o.csv", head+orders(0, 2)+orders(300, 305))
	s.says(copyBuy + " (*, note = 'P')")
	s.file("o.csv", head+orders(0, 100))
	s.says(replace+")", "100 new")

	for file, why := range map[string]string{
		orders(0, 10) + orders(60, 100): "cut short",
		orders(0, 93):                   "7 of them lie outside",
		orders(0, 100, 50):              "1 row was rejected",
	} {
		s.file("o.csv", head+file)
		s.asks(replace+") ON ERROR SKIP", why, "allow_removal")
	}
	s.ask("ALTER EVENT buy WITH (sources = ())")
	s.file("o.csv", "contact,time,n,note\n"+strings.ReplaceAll(orders(0, 100), "\n", ",B\n"))
	s.asks(copyBuy+since+")", "(*, note = '…')")
	s.file("o.csv", "contact,time,n,note\n"+strings.ReplaceAll(orders(50, 100), "\n", "00,C\n"))
	s.asks(copyBuy+" WITH (replace_since = '2023-11-14 23:04', replace_before = '2023-11-15')", "0 of 50", "(*, note = '…')")

	s.ask("ALTER EVENT buy WITH (sources = (note))")
	s.file("o.csv", head+orders(0, 10))
	s.answers(replace+")", diff.QuestionRemoval, "allow_removal", "90 stored events removed")
	s.is(stores, ",3\nP,7\nB,10")
	s.file("o.csv", head)
	s.says(replace+", allow_empty)", "10 stored events removed")
	s.is(stores, ",3\nP,7")
}

func TestReplacementRemovesAFewEvents(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	const header = "contact,time,cur,n\n"
	const kept = "a,2026-01-05,EUR,1\nc,2026-01-07,EUR,3\n"
	const replace = copyBuy + " WITH (" + replacesAll + ") ON ERROR SKIP"
	for further, loads := range map[string]bool{
		"d,2026-01-08,EUR,4":    true,
		",2026-01-06,EUR,4":     true,
		"d,2026-01-06,EUR,many": true,
		"b,2026-01-06,USD,many": false,
		"b,2026-01-06,USD,2,5":  false,
	} {
		s.ask("DROP EVENT IF EXISTS buy")
		s.ask("CREATE EVENT buy (cur TEXT, n INT)")
		s.file("o.csv", header+kept+"b,2026-01-06,USD,2")
		s.says(copyBuy)
		s.file("o.csv", header+kept+further)
		if loads {
			s.says(replace, "1 stored event removed")
			s.is("SELECT contact FROM buy WHERE n < 4 ORDER BY 1", "a\nc")
		} else {
			s.asks(replace, "1 row was rejected")
		}
	}

	named := header + kept + numbered("p%d,2026-01-05,EUR,1\n", 50)
	s.file("o.csv", named+numbered("q%d,2026-01-06,EUR,1\n", 6))
	s.says(replace)
	s.file("o.csv", named+numbered(",2026-01-06,EUR,%d\n", 6))
	s.asks(replace, "6 rows were rejected")
}

func TestRejectedRowProtectsItsMergeTarget(t *testing.T) {
	t.Parallel()
	s := newShop(t, "CREATE EVENT buy (no INT)", "UPSERT CONTACT 'y'", "UPSERT CONTACT 'z'")
	const kept = "contact,time,no\na,2026-01-05,1\nc,2026-01-07,3\n"
	const replace = copyBuy + " WITH (" + replacesAll + ") ON ERROR SKIP"
	s.file("o.csv", kept+"b,2026-01-06,2\nd,2026-01-06,4")
	s.says(copyBuy)
	for _, merge := range []string{"'b' INTO 'y'", "'y' INTO 'z'"} {
		s.ask("MERGE CONTACT " + merge)
		for _, rejected := range []string{"b,2026-01-06,oops", "b,never,2"} {
			s.file("o.csv", kept+"d,2026-01-06,4\n"+rejected)
			s.asks(replace, "1 row was rejected")
		}
	}
	s.file("o.csv", kept+"b,2026-01-06,2\nb,2026-01-07,oops")
	s.says(replace, "1 stored event removed")
	s.is("SELECT contact FROM buy ORDER BY 1", "a\nc\nz")
}

func TestWhereAndAMovingRange(t *testing.T) {
	t.Parallel()
	s := newShop(t, createBuy)
	day := func(ago int) string { return time.Now().AddDate(0, 0, -ago).Format(time.DateOnly) }
	s.file("o.csv", fmt.Sprintf("contact,time,n,note\na,%s,1,ok\n,never,many,void\nb,%s,2,ok\nc,%[2]s,30,ok\n", day(20), day(3)))
	s.says(copyBuy+" WHERE note != 'void' WITH (dry_run)", "3 new, 0 already in, 1 left out by WHERE, 0 rejected")
	s.says(copyBuy+" (contact = contact, time = time, n = n) WHERE note != 'void'", "3 rows in (", "1 left out by WHERE")
	s.says(copyBuy+" WHERE nothing = 1", "error:", "nothing")

	s.file("o.csv", fmt.Sprintf(head+"b,%s,2\nc,%[1]s,30\n", day(3)))
	s.says(copyBuy+" WHERE n > 4 WITH (replace_since = today() - 7d)", "1 already in, 1 stored event removed")
	s.is("SELECT n FROM buy ORDER BY n", "1\n30")
	_, err := Copy(t.Context(), Config{
		Client: s.client, Base: "shop", Progress: silent{}, Stmt: s.statement(copyBuy + " WHERE n > $least WITH (replace_since = $since)").(*ast.CopyFrom),
		Params: map[string]schema.Value{"since": {Kind: schema.KindText, S: day(30)}, "least": {Kind: schema.KindInt, I: 1}},
	})
	if err != nil {
		t.Fatal(err)
	}
	s.is("SELECT n FROM buy ORDER BY n", "2\n30")
}

func TestFloatsThatAnEarlierReleaseWidenedAreIn(t *testing.T) {
	t.Parallel()
	s := newShop(t, "CREATE EVENT buy (price FLOAT)", "TRACK buy FOR 'a' AT '2026-01-01' (price = 1.9900000095367432e0)")
	s.file("o.csv", "contact,time,price\na,2026-01-01,1.99\n")
	s.says(copyBuy, "0 new, 1 already in")
	s.says(copyBuy+" WITH (rows = 'corrected')", "1 replaced")
	s.is("COUNT DID buy[price = 1.99]", "1")
}

func TestPartThatWidensATypeLoads(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	const rows = tabular.BatchRows + 8
	for part := range 2 {
		s.file("o.csv", rowsOf("contact,time,n", rows, func(i int) string {
			n := fmt.Sprint(part + 2*i)
			if i%100 < 2 {
				n = "-1"
			} else if part == 1 && i == rows-1 {
				n += ".5"
			}
			return fmt.Sprintf("c%d,%s,%s", i/10, stamp(instant(i/10)), n)
		}))
		if part == 0 {
			s.says(copyBuy)
		} else {
			s.answers(copyBuy, diff.QuestionChangedRows, "new")
		}
	}
	s.is("SELECT count(*) FROM buy", fmt.Sprint(2*rows))
}

func TestOrderThatHasMovedIsNotDoubled(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for _, identity := range []string{"ID no", "WITH (key = (no))", "WITH (key = (store, no))"} {
		s.ask("DROP EVENT IF EXISTS buy")
		s.ask("CREATE EVENT buy (no INT, store TEXT) " + identity)
		const load = copyBuy + " (*, store = 'A') WITH (rows = 'corrected')"
		s.file("o.csv", "contact,time,no\nguest,2026-01-05T09:00:07,1\n")
		s.says(load)
		s.file("o.csv", "contact,time,no\nann,2026-01-05T09:00:07,2\nann,2026-01-05T09:00:07,1\n")
		s.asks(load, "1 new row has", "that another contact has, first line 3")
		s.asks(strings.Replace(load, "corrected", "repeat", 1), "that another contact has, first line 3")
		s.says(strings.Replace(load, "'corrected'", "'repeat', accept = 'shared_keys'", 1), "2 rows in")

		// Now the base shows that these numbers count within a contact.
		s.file("o.csv", "contact,time,no\nbob,2026-01-05T09:00:07,2\n")
		s.says(load, "1 new")
	}
}

func TestPeopleMayShareAKeyOnOneDay(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for _, night := range []struct{ row, answer string }{
		{"ann,2026-01-05,go", ""}, {"bob,2026-01-05,go", ", accept = 'shared_keys'"}, {"cy,2026-01-05,go", ""},
	} {
		s.file("o.csv", "contact,time,course\n"+night.row+"\n")
		s.says(copyBuy + " WITH (rows = 'corrected', key = (course)" + night.answer + ")")
	}
	s.is("COUNT DID buy", "3")
}
