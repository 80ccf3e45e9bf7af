package load

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/testseed"
)

const (
	createBuy = "CREATE EVENT buy (n INT, note TEXT)"
	copyBuy   = "COPY buy FROM '@/o.csv'"
	head      = "contact,time,n\n"
	totals    = "SELECT count(*), count(DISTINCT n) FROM buy"
)

// orders returns the rows with the numbers from one up to another. Those that are named do not fit.
func orders(from, to int, bad ...int) string {
	var b strings.Builder
	for i := from; i < to; i++ {
		n := fmt.Sprint(i)
		if slices.Contains(bad, i) {
			n = "many"
		}
		fmt.Fprintf(&b, "c%d,%s,%s\n", i%50, time.Unix(1.7e9+int64(i)*61, 0).UTC().Format(time.DateTime), n)
	}
	return b.String()
}

func (s *shop) has(events int) {
	s.t.Helper()
	s.is(totals, fmt.Sprintf("%d,%[1]d", events))
}

func TestMendedAndGrown(t *testing.T) {
	t.Parallel()
	s := newShop(t, createBuy)
	const listing = copyBuy + " ON ERROR SKIP REJECTS TO '@/bad.csv'"
	s.file("o.csv", head+orders(0, 5, 1, 3)+"short\n")
	s.says(listing, "3 rows in, 3 rejected")
	s.says(listing, "0 rows in, 3 rejected", "0 new, 3 already in")
	s.file("o.csv", head+strings.TrimSpace(orders(0, 6, 3)))
	s.says(copyBuy, "error:", "line 5")
	s.says(listing, "2 rows in, 1 rejected", "2 new, 3 already in")
	if list, _ := os.ReadFile(filepath.Join(s.dir, "bad.csv")); strings.Count(string(list), "\n") != 2 || !strings.Contains(string(list), "\n5,n,") {
		t.Errorf("the rejected rows are\n%s", list)
	}
	s.file("o.csv", head+orders(0, 9))
	s.says(copyBuy, "4 new, 5 already in")
	s.has(9)
	s.says(copyBuy+" AGAIN", "9 rows in")
	s.is(totals, "18,9")
}

func TestDeletedEventsAreNotCalledStored(t *testing.T) {
	t.Parallel()
	s := newShop(t, createBuy)
	s.file("o.csv", head+orders(0, 20))
	s.says(copyBuy)
	s.file("o.csv", head+orders(0, 30))
	for deletion, want := range map[string]string{
		"DELETE FROM buy WHERE TRUE":  "30 rows in",
		"DROP EVENT buy":              "30 rows in",
		"DELETE FROM buy WHERE n < 7": "7 new, 23 already in",
		"DELETE CONTACT 'c3'":         "1 new, 29 already in",
	} {
		s.says(copyBuy)
		s.ask(deletion)
		s.says(copyBuy, want)
		s.has(30)
	}
}

func TestOtherEventsFromTheSameRows(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for _, when := range []string{"now()", "'2026-01-01'", "day"} {
		s.ask("DROP EVENT IF EXISTS buy")
		send := func(campaign string) string {
			return fmt.Sprintf("COPY buy FROM '@/r.csv' (contact = contact, time = %s, campaign = '%s', loaded = now())", when, campaign)
		}
		s.file("r.csv", "contact,day\na,2026-01-01\nb,2026-01-01\n")
		s.says(send("one"), "2 rows in")
		s.file("r.csv", "contact,day\na,2026-01-01\nb,2026-01-01\nc,2026-01-01\n")
		if when == "now()" { // such rows are never compared
			s.says(send("two"), "3 rows in")
		} else {
			s.declares(send("two"), asSource, "3 rows in")
		}
		if when != "now()" {
			s.says(send("two"), "0 new, 3 already in")
		}
		s.is("SELECT campaign, count(*) FROM buy GROUP BY 1 ORDER BY 1", "one,2\ntwo,3")
	}
}

func TestOverlaps(t *testing.T) {
	t.Parallel()
	all := orders(1000, 2000)
	respelt := func(layout string, zone *time.Location) string {
		var b strings.Builder
		for line := range strings.Lines(all) {
			f := strings.Split(line, ",")
			at, _ := time.Parse(time.DateTime, f[1])
			fmt.Fprintf(&b, "%s;%s;%s", f[0], at.In(zone).Format(layout), f[2])
		}
		return "contact;time;n\n" + b.String()
	}
	s := newShop(t, createBuy, "ALTER EVENT buy WITH (rows = 'repeat')")
	for _, c := range []struct {
		name, text, says string
		events           int
	}{
		{"newest on top", head + orders(2000, 2100) + all, "100 new, 1,000 already in", 1100},
		{"a window", head + orders(1999, 3000), "1,000 new, 1 already in", 2000},
		{"a row removed", head + orders(1000, 1501) + orders(1502, 2010), "10 new, 999 already in", 1010},
		{"a row changed", head + strings.Replace(all, ",1501\n", ",7\n", 1), "0 new, 999 already in, 1 differs\n  line 503 differs from its stored event in n", 1000},
		{"a column added", "contact,time,n,note\n" + strings.ReplaceAll(orders(1900, 2050), "\n", ",x\n"), "50 new, 0 already in, 100 differ", 1050},
		{"another offset", respelt(time.RFC3339, time.FixedZone("", 7200)), "0 new, 1,000 already in", 1000},
		{"names of months", respelt("02-Jan-2006 3:04:05 PM", time.UTC), "0 new, 1,000 already in", 1000},
		{"a spreadsheet", respelt("02.01.2006 15:04", time.UTC), "0 new, 1,000 already in", 1000},
		{"a spreadsheet and a column", strings.ReplaceAll(respelt("02.01.2006 15:04", time.UTC), "\n", ";note\n"), "0 new, 0 already in, 1,000 differ", 1000},
	} {
		t.Log(c.name)
		s.ask("DELETE FROM buy WHERE TRUE")
		s.file("o.csv", head+all)
		s.says(copyBuy, "1,000 rows in")
		s.file("o (1).csv.gz", c.text)
		s.says("COPY buy FROM '@/o (1).csv.gz' WITH (dry_run)", strings.Split(c.says, "\n")[0])
		s.says("COPY buy FROM '@/o (1).csv.gz'", c.says)
		s.has(c.events)
	}
}

// TestEqualRowsAreCounted has equal rows in blocks that lie far apart.
func TestEqualRowsAreCounted(t *testing.T) {
	t.Parallel()
	s := newShop(t, createBuy)
	const twin = "twin,2023-11-15,1\n"
	s.file("o.csv", head+twin+orders(0, tabular.BatchRows)+twin)
	s.says(copyBuy, "8,194 rows in")
	s.file("o.csv", head+twin+orders(0, tabular.BatchRows)+twin+twin)
	s.says(copyBuy, "1 new, 8,194 already in")
	s.is("SELECT count(*) FROM buy WHERE contact = 'twin'", "3")
}

func TestWhatTheStatementAdds(t *testing.T) {
	t.Parallel()
	s := newShop(t, createBuy)
	load := func(store, options string, words ...string) {
		t.Helper()
		s.says(copyBuy+" (*, line = row_number(), loaded = now(), store = '"+store+"')"+options, words...)
	}
	s.file("o.csv", head+"a,2026-01-01,1\na,2026-01-01,2\n")
	load("Berlin", "")
	s.file("o.csv", head+"b,2026-01-05,3\na,2026-01-01,1\na,2026-01-01,2\n")
	load("Berlin", "", "1 new, 2 already in")
	load("Berlin", " WITH (replace_since = '2026-01-01')", "0 new, 3 already in")
	s.ask("ALTER EVENT buy WITH (sources = (store))")
	load("Paris", " WITH (replace_since = '2026-01-05')", "3 new, 0 already in")
	s.is("SELECT store, count(*) FROM buy GROUP BY 1 ORDER BY 1", "Berlin,3\nParis,3")
}

func TestLongInvoiceWithARowNumber(t *testing.T) {
	t.Parallel()
	s := newShop(t, createBuy)
	s.file("o.csv", "contact,time,n,note\n"+numbered("a,2026-01-01,%d,first %[1]d\n", 100))
	s.says(copyBuy)
	rows := strings.SplitAfter(numbered("a,2026-01-01,%d,second %[1]d\n", 105), "\n")
	slices.Reverse(rows)
	s.file("o.csv", "contact,time,n,note\n"+strings.Join(rows, ""))
	s.asks(copyBuy)
	s.answers(copyBuy+" WITH (rows = 'repeat')", diff.QuestionSimilarEvents, "most_similar", "5 new, 0 already in, 100 differ")
	s.has(105)
}

func TestRowsOlderThanKeepAreNamed(t *testing.T) {
	t.Parallel()
	s := newShop(t, createBuy+" KEEP 30d")
	s.file("o.csv", head+orders(0, 2))
	s.says(copyBuy, "2 rows are older than KEEP allows")
}

// TestOvertakenLoadDoesNotGoOn changes the base under a load that would go on by position.
func TestOvertakenLoadDoesNotGoOn(t *testing.T) {
	t.Parallel()
	s := newShop(t, createBuy)
	s.file("c.csv", "id\n"+numbered("c%d\n", 50))
	s.says("COPY contacts FROM '@/c.csv'")
	const byID, rows = " (*, contact BY id = contact)", tabular.BatchRows + 10
	s.file("good.csv", head+orders(0, rows))
	for _, between := range []func(){
		func() { s.ask("DELETE FROM buy WHERE n < 100") },
		func() { s.says("COPY buy FROM '@/good.csv'") },
	} {
		s.ask("DELETE FROM buy WHERE TRUE")
		s.file("o.csv", head+orders(0, rows, rows-1))
		s.says(copyBuy+byID, "error:", "8192 rows before")
		between()
		s.file("o.csv", head+orders(0, rows))
		s.says(copyBuy + byID)
		s.has(rows)
	}
}

func TestEventsThatFollowCloselyAreOthers(t *testing.T) {
	t.Parallel()
	s := newShop(t, createBuy)
	s.file("o.csv", head+"a,2026-01-01 10:00:00,1\na,2026-01-01 11:00:00,1\n")
	s.says(copyBuy)
	s.file("o.csv", head+"a,2026-01-01 10:00:01,1\na,2026-01-01 11:00:01,1\n")
	s.says(copyBuy, "2 rows in", "of another event; counted as new, first line 2")
}

func TestMatchesByChance(t *testing.T) {
	t.Parallel()
	days := func(shop string, rows int) string {
		var b strings.Builder
		for i := range rows {
			fmt.Fprintf(&b, "%s%d,2026-01-%02d,%d\n", shop, i, 1+i%28, i)
		}
		return b.String()
	}
	const shared = "a5,2026-01-06,5\na6,2026-01-07,99\n"
	s := newShop(t, createBuy)
	load := func(text string, words ...string) {
		t.Helper()
		s.file("o.csv", head+text)
		s.says(copyBuy, words...)
	}
	load(days("a", 200))
	s.file("o.csv", head+days("b", 200)+shared)
	s.asks(copyBuy)
	s.says(copyBuy+" WITH (rows = 'new')", "202 rows in")
	load(days("b", 200)+shared, "0 new, 202 already in")

	t.Log("the file has all the few events that are stored")
	s.ask("DELETE FROM buy WHERE contact NOT IN ('a7', 'a8')")
	load(days("a", 200), "198 new, 2 already in")

	t.Log("it begins where the last one ended, beside the events of another source")
	load("z,2025-12-31,0\n")
	load("z,2025-12-31,0\n"+days("c", 200), "200 new, 1 already in")
	load("y1,2025-12-01,0\ny2,2025-12-02,0\ny3,2025-12-03,0\n")
	s.file("o.csv", head+"y1,2025-12-01,1\ny2,2025-12-02,1\ny3,2025-12-03,1\n"+days("e", 200))
	s.answers(copyBuy, diff.QuestionChangedRows, "overlap", "203 rows in")

	t.Log("a load that was cut off has left a few of its rows")
	s.file("first.csv", head+"d5,2026-01-06,5\n")
	s.killed("COPY buy FROM '@/first.csv'")
	load(days("d", 200), "199 new, 1 already in")
}

func TestEventsWithAnID(t *testing.T) {
	t.Parallel()
	const head = "contact,time,no,amount\n"
	s := newShop(t, "CREATE EVENT buy (no INT, amount INT) ID no")
	s.file("o.csv", head+"a,2026-01-01,1,10\nc,2026-01-01,3,1\nc,2026-01-01,3,2\n")
	s.answers(copyBuy+" WITH (dry_run)", diff.QuestionRepeatedIDs, "repeat", "2 new, 0 already in, 1 repeats an id", "line 4 repeats")
	s.says(copyBuy, "2 rows in", "2 new, 0 already in, 1 repeats an id", "line 4 repeats")
	s.file("o.csv", head+"b,2026-01-02,2,5\nb,2026-01-02,2,7\na,2026-01-01,1,0\nc,2025-06-01,3,1\n")
	s.says(copyBuy, "1 new, 0 already in, 2 differ, 1 repeats an id", "line 4 differs from its stored event in amount", "line 3 repeats")
	s.is("SELECT sum(amount) FROM buy", "16")
	s.says(copyBuy+" WITH (replace_by_id, dry_run)", "0 new, 0 already in, 3 replaced, 1 repeats an id")
	s.says(copyBuy+" WITH (replace_by_id)", "3 rows in", "0 new, 0 already in, 3 replaced, 1 repeats an id")
	s.says(copyBuy+" WITH (replace_by_id)", "0 new, 3 already in")
	s.is("SELECT no, amount, time < '2026-01-01' FROM buy ORDER BY no", "1,0,false\n2,7,false\n3,1,true")
}

func TestIDThatCameLater(t *testing.T) {
	t.Parallel()
	s := newShop(t, "CREATE EVENT buy (no INT, amount INT)")
	s.file("o.csv", "contact,time,no,amount\na,2026-01-01,,10\nb,2026-01-02,2,5\nb,2026-01-02,2,7\n")
	s.says(copyBuy)
	s.ask("ALTER EVENT buy ID no")
	s.file("o.csv", "contact,time,no,amount\na,2026-01-01,1,10\nb,2026-01-02,2,5\nb,2026-01-02,2,7\n")
	s.answers(copyBuy, diff.QuestionChangedRows, "repeat", "0 new, 2 already in, 1 differs")
	s.file("o.csv", "contact,time,no,amount\nb,2026-01-02,2,0\n")
	s.says(copyBuy+" WITH (replace_by_id)", "error:", "line 2", "2 stored events", "nothing was changed", "DROP ID no")
	s.is("SELECT sum(amount) FROM buy", "22")
}

func TestReplaceARange(t *testing.T) {
	t.Parallel()
	s := newShop(t, createBuy, "CREATE LIVE SEGMENT buyers AS DID buy", "CREATE LIVE SEGMENT big AS sum(buy.n) > 10")
	const replace = copyBuy + " WITH (replace_since = '2026-01-02', replace_before = '2026-01-04', accept = 'missing_columns'"
	s.file("o.csv", "contact,time,n,note\nold,2026-01-01,1,\nsame,2026-01-02,2,\nfixed,2026-01-02,6,\ngone,2026-01-03,4,\nnoted,2026-01-03,1,x\nlate,2026-01-04,5,\n")
	s.says(copyBuy)
	s.file("o.csv", head+"new,2026-01-03,7\nfixed,2026-01-02,8\nsame,2026-01-02,2\nnoted,2026-01-03,1\nlate,2026-01-04,9\n")
	const counts = "1 new, 1 already in, 1 differs, 2 replaced, 1 stored event removed"
	s.answers(replace+", dry_run)", diff.QuestionChangedRows, "repeat", counts) // about the row after the range
	s.says(replace+")", "3 rows in", counts)
	s.says(replace+")", "0 new, 4 already in, 1 differs\n")
	const all, want = "SELECT contact, n, note FROM buy ORDER BY 1", "fixed,8,\nlate,5,\nnew,7,\nnoted,1,\nold,1,\nsame,2,"
	s.is(all, want)
	s.is("SELECT id FROM contacts WHERE LEFT SEGMENT buyers WITHIN 1h OR ENTERED SEGMENT big WITHIN 1h", "gone")

	s.file("o.csv", head+orders(0, tabular.BatchRows)+"x,never,1\n")
	s.says(replace+")", "error:", "no row is in")
	s.file("o.csv", head)
	s.says(replace+")", "error:", "nothing was changed", "allow_empty")
	s.file("o.csv", head+"old,2026-01-01,1\n")
	s.says(replace+")", "error:", "nothing was changed", "allow_empty")
	s.is(all, want)
	s.says(replace+", allow_empty)", "4 stored events removed")
}

// TestReplaceALongRow has a removal and its replacement that do not fit into one command.
func TestReplaceALongRow(t *testing.T) {
	t.Parallel()
	s := newShop(t, createBuy+" ID n")
	for _, letter := range []string{"x", "y"} {
		s.file("o.csv", "contact,time,n,note\na,2026-01-01,1,"+strings.Repeat(letter, 1<<20)+"\n")
		s.says(copyBuy+" WITH (replace_by_id)", "1 row in")
		s.is("SELECT count(*) FROM buy WHERE note LIKE '"+letter+"%'", "1")
	}
}

func TestOptionsThatDoNotFit(t *testing.T) {
	t.Parallel()
	s := newShop(t, createBuy)
	s.file("o.csv", "id,contact,time\na,a,2026-01-01\n")
	for statement, want := range map[string]string{
		copyBuy + " WITH (replace_by_id)":                                               "has no ID",
		copyBuy + " WITH (replace_since = 'soon')":                                      "a day or an instant",
		copyBuy + " WITH (replace_since = '2026-01-02', replace_before = '2026-01-02')": "has no instant",
		copyBuy + " WITH (replace_since = '2026-01-02') AGAIN":                          "cannot replace",
		copyBuy + " WITH (allow_empty)":                                                 "removes nothing",
		copyBuy + " WITH (allow_removal)":                                               "removes nothing",
		copyBuy + " WITH (rows = 'old')":                                                "write one of 'new'",
		copyBuy + " WITH (rows = 'repeat') AGAIN":                                       "without a comparison",
		copyBuy + " WITH (rows = 'new', key = n)":                                       "without a comparison",
		copyBuy + " WITH (key = (contact))":                                             "1 to 32 properties",
		copyBuy + " WITH (key = (n))":                                                   "the rows do not fill",
		copyBuy + " WITH (replace_since = time)":                                        "cannot depend on the rows",
		copyBuy + " WITH (replace_since = row_number())":                                "cannot depend on the rows",
		copyBuy + " WITH (replace_since = NULL)":                                        "a day or an instant",
		copyBuy + " WITH (replace_since = $since)":                                      "$since",
		"COPY contacts FROM '@/o.csv' WITH (rows = 'new')":                              "an option for events",
		copyBuy + " WITH (only_new)":                                                    "for rows of contacts",
		"COPY contacts FROM '@/o.csv' WITH (replace_before = '2026-01-02')":             "an option for events",
		"COPY contacts FROM '@/o.csv' WITH (only_new, only_existing)":                   "no row would do anything",
		"CREATE LIST l FROM '@/o.csv' WITH (replace_by_id)":                             "an option for events",
	} {
		s.says(statement, "error:", want)
	}
	s.is("COUNT", "0")
}

func numbered(format string, rows int) string {
	var b strings.Builder
	for i := range rows {
		fmt.Fprintf(&b, format, i)
	}
	return b.String()
}

func TestContactsThatComeAgain(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	const copyContacts = "COPY contacts FROM '@/c.csv'"
	s.file("c.csv", "id,v\n"+numbered("c%d,1\n", 9000)+"x,1,2\n")
	s.says(copyContacts, "error:", "8192 rows before")
	s.file("c.csv", "id,v\n"+numbered("c%d,2\n", 9001))
	s.says(copyContacts+" WITH (dry_run)", "809 new, 8,192 updated, 0 unchanged, 0 rejected")
	s.says(copyContacts, "9,001 rows in", "809 contacts created; 8,192 updated, 0 unchanged")
	s.ask("UPDATE contacts SET v = 3 WHERE id = 'c7'")
	s.says(copyContacts, "1 updated, 9,000 unchanged")
	s.is("COUNT v = 2", "9001")

	t.Log("the last row of an id wins, also if it is what was stored")
	s.file("c.csv", "id,v\nc1,5\nc1,2\n")
	s.says(copyContacts)
	s.is("COUNT v = 2", "9001")

	s.file("c.csv", "id,v\nc1,5\nfresh,6\nfresh,7\n")
	s.says(copyContacts+" WITH (dry_run, only_new)", "1 new, 2 exist and stay as they are")
	s.says(copyContacts+" WITH (only_new)", "1 contact created", "2 rows named a contact that exists")
	s.is("SELECT id, v FROM contacts WHERE v != 2", "fresh,6")
}

func TestObjectsAndLookupsThatComeAgain(t *testing.T) {
	t.Parallel()
	s := newShop(t, "CREATE OBJECT pet (kind TEXT)", "CREATE LOOKUP product (kind TEXT) KEY sku")
	for target, head := range map[string]string{"pet": "contact,id,kind\n", "product": "sku,kind\n"} {
		rows := func(text string) string {
			if target == "product" {
				text = strings.ReplaceAll(text, "a,", "")
			}
			return head + text
		}
		statement := "COPY " + target + " FROM '@/r.csv'"
		s.file("r.csv", rows("a,1,cow\na,2,dog\n"))
		s.says(statement)
		s.file("r.csv", rows("a,1,cow\na,2,fox\na,3,owl\n"))
		s.says(statement+" WITH (dry_run)", "1 new, 1 updated, 1 unchanged")
		s.says(statement, "1 updated, 1 unchanged")
		s.says(statement, "0 updated, 3 unchanged")
	}
}

func TestDryRunCountsRejectionsByReason(t *testing.T) {
	t.Parallel()
	s := newShop(t, createBuy)
	s.file("o.csv", head+orders(0, 9000, 1, 8500)+",2026-01-01,1\n")
	s.says(copyBuy+" WITH (dry_run)", "Of 9,001 rows: 8,998 new, 0 already in, 3 rejected", ": 2 rows", "the contact is empty: 1 row", "without it the COPY stops")
	s.has(0)
}

// TestTypesThatChangeBetweenNights also has a dry run, which compares values in a type that the base does not have.
func TestTypesThatChangeBetweenNights(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	const first = `{"contact":"a","time":"2026-01-01","n":1,"tags":["x","y"],"ratio":0.1234567}` + "\n"
	s.file("o.ndjson", first)
	s.says("COPY buy FROM '@/o.ndjson'")
	s.file("o.ndjson", `{"note":"later","contact":"a","time":"2026-01-01","n":2.5}`+"\n"+strings.Replace(first, `"x","y"`, `"y","x"`, 1))
	s.says("COPY buy FROM '@/o.ndjson' WITH (dry_run)", "1 new, 1 already in,")
	s.says("COPY buy FROM '@/o.ndjson'", "1 new, 1 already in\n")
	s.is("SELECT n = 1, note FROM buy ORDER BY n", "true,\nfalse,later")
}

func TestPipe(t *testing.T) {
	t.Parallel()
	s := newShop(t, createBuy)
	path := filepath.Join(s.dir, "o.csv")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Skip(err)
	}
	pipe := func(statement, text string, words ...string) {
		t.Helper()
		go func() { _ = os.WriteFile(path, []byte(text), 0o600) }()
		s.says(statement, words...)
	}
	pipe(copyBuy, head+orders(0, 3), "3 rows in")
	pipe(copyBuy, head+orders(0, 3), "0 new, 3 already in")
	pipe(copyBuy, head+orders(2, 6), "3 new, 1 already in")
	s.has(6)
	pipe("COPY contacts FROM '@/o.csv'", "id\nx\n", "1 row in")
	pipe("COPY contacts FROM '@/o.csv'", "id\ny\n", "1 row in")
	pipe("CREATE STATIC SEGMENT s FROM '@/o.csv'", "x\ny\n", "Members:2")
}

func TestPositionalLoadsGoOn(t *testing.T) {
	t.Parallel()
	s := newShop(t, createBuy)
	s.file("o.csv", head+orders(0, 200))
	s.says(copyBuy)
	s.killed(copyBuy + " AGAIN")
	s.says(copyBuy, "200 rows in", "had arrived before the cut")
	s.is(totals, "400,200")

	const atNow = "COPY sent FROM '@/o.csv' (contact = contact, time = now() - 1h, n = n)"
	s.killed(atNow)
	s.says(atNow)
	s.is("SELECT count(*) FROM sent", "200")
	s.killed(atNow + " WITH (accept = 'repeated_rows')")
	s.file("o.csv", head+orders(200, 210))
	s.says(atNow, "error:", "has changed since a load of it was cut off")
	s.says(atNow+" WITH (accept = 'repeated_rows')", "10 rows in", "has changed since a load of it was cut off")
}

// TestBlocksOfAKilledRunAreFencedOff holds a block back inside the server until the next run has stored its rows.
func TestBlocksOfAKilledRunAreFencedOff(t *testing.T) {
	t.Parallel()
	s := newShop(t, createBuy)
	s.file("o.csv", head+orders(0, 1))
	var producer atomic.Uint64
	var late atomic.Pointer[[]byte]
	s.intercept(func(w http.ResponseWriter, r *http.Request, handler http.Handler) {
		if !r.URL.Query().Has("blocks") {
			handler.ServeHTTP(w, r)
			return
		}
		body, _ := io.ReadAll(r.Body)
		number, _ := strconv.ParseUint(r.URL.Query().Get("load"), 10, 64)
		producer.Store(number)
		late.Store(&body)
		panic(http.ErrAbortHandler)
	})
	s.says(copyBuy, "error:")
	s.between.Store(nil)
	s.says(copyBuy, "1 row in")

	const blockHead = 12
	sch, _ := s.node.Schema("shop")
	ch, err := change.Decode((*late.Load())[blockHead:])
	if err != nil {
		t.Fatal(err)
	}
	id := xxh3.HashString128(fmt.Sprintf("load\x00%d\x00%d", sch.Base, producer.Load()))
	batch := node.Batch{Purpose: command.ForLoad}
	binary.LittleEndian.PutUint64(batch.Producer[:8], id.Lo)
	binary.LittleEndian.PutUint64(batch.Producer[8:], id.Hi|1)
	if _, err := s.node.WriteBlocks(t.Context(), sch, []node.Block{{Change: ch, Batch: batch}}); err == nil || !strings.Contains(err.Error(), "begun again") {
		t.Errorf("the late block was answered %v", err)
	}
	s.has(1)
}

// TestTracedLoadIsRefused has the record that the program of data format 8 left of this statement and this upload, with its only
// block in but not yet marked as done.
func TestTracedLoadIsRefused(t *testing.T) {
	t.Parallel()
	s := newShop(t, "CREATE EVENT sent ()", "TRACK sent FOR 'a'", "TRACK sent FOR 'b'")
	ctx := t.Context()
	was, err := s.client.OpenLoad(ctx, "shop", tracedKey, false)
	trace, _ := base64.StdEncoding.DecodeString(tracedTrace)
	if err == nil {
		err = s.client.AdvanceLoad(ctx, "shop", &client.Advance{Key: was.Key, Producer: was.Producer, Hashes: []uint64{tracedBlockHash}, In: 1, Rows: 3, Rejected: 1, Trace: trace})
	}
	if err != nil {
		t.Fatal(err)
	}
	const file = "contact,x\na,1\n,2\nb,3\n"
	if got := s.upload("COPY sent FROM 'r.csv' (contact = contact, time = now(), other = 1) ON ERROR SKIP", file); got.Stored != 2 {
		t.Errorf("another statement stored %d rows, want 2", got.Stored)
	}
	const cutOff = "COPY sent FROM 'r.csv' (contact = contact, time = now()) ON ERROR SKIP"
	if _, err := s.tryUpload(cutOff, file); err == nil || !strings.Contains(err.Error(), "cannot resume: some rows from row 4 on") {
		t.Errorf("the statement that was cut off ends with %v", err)
	}
	s.is("SELECT count(*) FROM sent", "4")
	s.upload(cutOff+" AGAIN", file)
	if got := s.upload(cutOff, "contact,x\nc,1\n"); got.Stored != 1 {
		t.Errorf("after AGAIN the statement stored %d rows of a new file, want 1", got.Stored)
	}
}

const (
	tracedKey       = "sent-c393e743a75e624a1f241b5bf6cc77a4-file"
	tracedBlockHash = 9680708352373791843
	tracedTrace     = "/71/AwEBBXRyYWNlAf+AAAEPAQVFdmVudAEGAAEJU3RhdGVtZW50AQYAAQhTcGVsbGluZwH/hAABB0NvbHVtbnMBBgABBFJvd3MBBAABBEdhcHMB/4YAAQhVbmxpc3RlZAEEAAEFQ291bnQBBAABA1N1bQEGAAEFV2hvbGUBBgABCUFubm91bmNlZAEEAAEHU2FtcGxlcwH/igABBlN0cmlkZQEEAAEETGFzdAH/iAABB0VhcmxpZXIB/4wAAAAc/4MCAQENW11sb2FkLm9wdGlvbgH/hAAB/4IAACf/gQMBAQZvcHRpb24B/4IAAQIBBE5hbWUBDAABBVZhbHVlAQwAAAAQ/4UFAQEEZ2FwcwH/hgAAAA//jQMBAQNnYXAB/44AAAAc/4kCAQENW11sb2FkLnNhbXBsZQH/igAB/4gAACf/hwMBAQZzYW1wbGUB/4gAAQIBA1JvdwEGAAEGTW9tZW50AQYAAAAW/4sCAQEIW111aW50NjQB/4wAAQYAABP/gAEBAfg2CJcH0Af8FwkGAwAA"
)

// TestFailedComparisonStoresNoHeldRow loses the answer to a question that is asked while the file is still read.
func TestFailedComparisonStoresNoHeldRow(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	s := newShop(t)
	var columns, cells strings.Builder // so many that a question has room for one block
	for i := range 130 {
		fmt.Fprintf(&columns, ",p%d", i)
		cells.WriteString(",1")
	}
	s.ask("CREATE EVENT buy (" + strings.ReplaceAll(columns.String()[1:], ",", " INT,") + " INT)")
	s.file("o.csv", "contact,time"+columns.String()+"\n"+strings.Repeat("a,2026-01-01"+cells.String()+"\n", 3*tabular.BatchRows))
	s.ask("TRACK buy FOR 'a' AT '2026-01-01'")
	var questions atomic.Int32
	s.intercept(func(w http.ResponseWriter, r *http.Request, handler http.Handler) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		if q, err := diff.DecodeQuestion(body); err == nil && q.Kind == match.AskEvents && questions.Add(1) == 1 {
			http.NotFound(w, r)
			return
		}
		handler.ServeHTTP(w, r)
	})
	s.says(copyBuy, "error:")
	s.is("SELECT count(*) FROM buy", "1")
}
