package load

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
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
	s := newShop(t, createBuy)
	const listing = copyBuy + " ON ERROR SKIP REJECTS TO '@/bad.csv'"
	s.file("o.csv", head+orders(0, 5, 1, 3)+"short\n")
	s.says(listing, "3 rows in, 3 rejected")
	s.says(listing, "error:", "loaded before", "6 rows were read, 3 of them rejected")
	s.says(copyBuy, "error:", "loaded before")
	s.file("o.csv", head+strings.TrimSpace(orders(0, 6, 3)))
	s.says(copyBuy, "error:", "line 5", "3 rows of the file are in")
	s.says(listing, "2 rows in, 1 rejected, after 3 rows", "only its new and fixed rows")
	if list, _ := os.ReadFile(filepath.Join(s.dir, "bad.csv")); strings.Count(string(list), "\n") != 2 || !strings.Contains(string(list), "\n5,n,") {
		t.Errorf("the rejected rows are\n%s", list)
	}
	s.file("o.csv", head+orders(0, 9))
	s.says(copyBuy, "4 rows in, after 5 rows")
	s.has(9)
	s.says(copyBuy+" (contact = contact, time = time, n = n + 0)", "error:", "loaded before, with other columns or options")
	s.says(copyBuy+" AGAIN", "9 rows in")
	s.ask("DROP EVENT buy")
	s.file("o.csv", head+orders(0, 10))
	s.says(copyBuy, "10 rows in")
}

// TestGrowsAtRandom lets a file grow over the ends of blocks, mends some of its rows, and kills some of its loads.
func TestGrowsAtRandom(t *testing.T) {
	seed := testseed.Draw(t)
	r, s := rand.New(rand.NewPCG(seed, 0)), newShop(t, createBuy)
	var bad []int
	rows := 0
	for _, to := range []int{100, tabular.BatchRows - 1, tabular.BatchRows, tabular.BatchRows + 1, 9000, 17_000, 17_050} {
		for range 3 {
			bad = append(bad, rows+r.IntN(to-rows))
		}
		bad = slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(bad))), func(i int) bool { return r.IntN(3) == 0 || i == to-1 })
		rows = to
		s.file("o.csv", head+orders(0, rows, bad...))
		if to == 9000 || to < 17_000 && r.IntN(2) == 0 {
			s.killed(copyBuy + " ON ERROR SKIP")
			if to == 9000 { // and it grows meanwhile
				rows += 500
				s.file("o.csv", head+orders(0, rows, bad...))
			}
		}
		s.says(copyBuy + " ON ERROR SKIP")
		s.has(rows - len(bad))
	}
}

func TestCutOffAndChanged(t *testing.T) {
	s := newShop(t, createBuy)
	s.file("o.csv", head+orders(0, 200))
	s.killed(copyBuy)
	s.says(copyBuy+" (contact = lower(contact), time = time)", "error:", "other columns or options was cut off")
	s.file("o.csv", head+orders(1, 201))
	s.says(copyBuy, "error:", "has changed since")
	s.file("o.csv", head+orders(0, 200))
	s.says(copyBuy, "200 rows in")
	s.has(200)
}

func TestSharedRows(t *testing.T) {
	s := newShop(t, createBuy)
	all := orders(1000, 2000)
	s.file("o.csv", head+all)
	s.says(copyBuy)
	var saved strings.Builder
	for line := range strings.Lines(all) {
		f := strings.Split(line, ",")
		at, _ := time.Parse(time.DateTime, f[1])
		fmt.Fprintf(&saved, "%s;%s;%s", f[0], at.Format("02.01.2006 15:04"), f[2])
	}
	for name, text := range map[string]string{
		"newest on top":    head + orders(2000, 2010) + all,
		"a window":         head + orders(1999, 3000),
		"a row removed":    head + orders(1000, 1501) + orders(1502, 2010),
		"a row changed":    head + strings.Replace(all, ",1501\n", ",7\n", 1),
		"shorter":          head + orders(1000, 1010),
		"a column added":   "contact,time,n,note\n" + strings.ReplaceAll(orders(1900, 3000), "\n", ",x\n"),
		"all rows changed": head + strings.ReplaceAll(all, "\n", "0\n"),
		"a spreadsheet":    "contact;time;n\n" + saved.String(),
	} {
		t.Log(name)
		s.file("o.csv", text)
		s.says(copyBuy, "error:", "shares events", "AGAIN", "an ID")
	}
	s.file("o.csv", head+"c1,soon,1\n") // of which nothing goes in, so it takes nobody's place
	s.says(copyBuy+" ON ERROR SKIP", "0 rows in")
	s.file("o.csv", head+orders(1000, 2001))
	s.says(copyBuy, "1 row in")
	s.file("o.csv", head+orders(2001, 2100))
	s.says(copyBuy, "99 rows in")
	s.file("o.csv", head+all)
	s.says(copyBuy, "error:", "an earlier one of its name")
	s.has(1100)

	s.file("to.csv", "contact\nc1\n")
	s.says("COPY sent FROM '@/to.csv' (contact = contact, time = '2026-01-01')", "1 row in")
	s.says("COPY sent FROM '@/to.csv' (contact = contact, time = '2026-01-02')", "1 row in")
}

func TestOptionAfterStop(t *testing.T) {
	s := newShop(t, createBuy)
	in := strings.ReplaceAll(orders(0, tabular.BatchRows), "\n", ",many\n")
	s.file("o.csv", "contact,time,n,note\n"+in+"c1,2026-01-01,many,\n")
	s.says(copyBuy, "error:", "8192 rows before row 8193 are in")
	s.says(copyBuy+" WITH (null = 'many')", "1 row in, after 8,192", "other columns or options")
	s.file("o.csv", "contact,time,n,note\n"+in+"c1,2026-01-01,many,\nc2,2026-01-01,,\n")
	s.says(copyBuy+" WITH (null = 'many')", "1 row in, after 8,193")
	s.is("SELECT count(*) FROM buy", "8194")
}

func TestGrownInOtherFormats(t *testing.T) {
	s := newShop(t, createBuy, "CREATE EVENT was (n INT, tags SET)")
	const first = `{"contact":"a","time":"2026-01-01","n":1}` + "\n"
	s.file("o.ndjson.gz", first+"{broken\n")
	s.says("COPY buy FROM '@/o.ndjson.gz' ON ERROR SKIP", "1 row in")
	s.file("o.ndjson.gz", first+`{"note":"later","contact":"a","time":"2026-01-01","n":2}`+"\n"+`{"contact":"a","time":"2026-01-01","n":3}`)
	s.says("COPY buy FROM '@/o.ndjson.gz'", "2 rows in")
	s.is("SELECT n, note FROM buy ORDER BY n", "1,\n2,later\n3,")
	for n := 1; n <= 3; n++ {
		s.file("one.ndjson", fmt.Sprintf(`{"contact":"a","time":"2026-01-0%d","n":%[1]d,"tags":["x","%[1]d"]}`, n))
		s.says("COPY was FROM '@/one.ndjson'")
		if _, err := Export(t.Context(), s.client, "shop", s.statement("COPY (SELECT contact, time, n, tags FROM was ORDER BY n) TO '@/o.parquet'").(*ast.CopyTo), nil); err != nil {
			t.Fatal(err)
		}
		s.says("COPY copied FROM '@/o.parquet'", "1 row in")
	}
	s.is("SELECT n, tags FROM copied ORDER BY n", s.ask("SELECT n, tags FROM was ORDER BY n"))
}

func TestPipe(t *testing.T) {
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
	pipe(copyBuy, head+orders(0, 3), "error:", "loaded before")
	pipe(copyBuy, head+orders(3, 5), "2 rows in")
	pipe(copyBuy, head+orders(3, 6), "1 row in")
	s.has(6)
	pipe("COPY contacts FROM '@/o.csv'", "id\nx\n", "1 row in")
	pipe("COPY contacts FROM '@/o.csv'", "id\ny\n", "1 row in")
	pipe("CREATE STATIC SEGMENT s FROM '@/o.csv'", "x\ny\n", "Members:2")
}

// TestLoadWithoutTrace has a load recorded as a release without traces does.
func TestLoadWithoutTrace(t *testing.T) {
	s := newShop(t, createBuy)
	loaded := func(name string, rows, rejected uint64) string {
		text := "COPY buy FROM '" + s.file(name, head+orders(0, int(rows))) + "'"
		l := &loader{Config: Config{Stmt: s.statement(text).(*ast.CopyFrom)}}
		l.file = &input{name: l.Stmt.File}
		var whole content
		err := l.readThrough(t.Context(), func(b *tabular.Batch) { whole.add(b.Hash) })
		if err == nil {
			l.session, err = s.client.OpenLoad(t.Context(), "shop", l.formerKeys()[0], false)
		}
		if err == nil {
			err = s.client.AdvanceLoad(t.Context(), "shop", &client.Advance{Key: l.session.Key, Producer: l.session.Producer, Rows: rows, Rejected: rejected, Done: true, Content: whole.sum()})
		}
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	grown := loaded("grown.csv", 70, 0)
	s.says(grown, "error:", "loaded before")
	s.says(grown+" WITH (decimal = '.')", "error:", "loaded before")
	for _, rows := range []int{75, 80} {
		s.file("grown.csv", head+orders(0, rows))
		s.says(grown, "5 rows in")
	}
	mended := loaded("mended.csv", 5, 1)
	s.file("mended.csv", head+orders(0, 5, 2))
	s.says(mended, "error:", "grown or was fixed", "AGAIN")
	other := loaded("other.csv", 5, 0)
	s.file("other.csv", head+orders(100, 110))
	s.says(other, "10 rows in", "another file of this name")
}

func TestTraceIsBounded(t *testing.T) {
	var tr trace
	r := rand.New(rand.NewPCG(1, 2))
	hashes, rejected := make([]uint64, 100_000), map[int64]bool{}
	for i := range hashes {
		hashes[i], rejected[int64(i)+1] = r.Uint64(), i%2 == 0
	}
	tr.add(1, hashes, rejected, func(int64) uint64 { return r.Uint64() })
	back, err := decodeTrace(tr.encode())
	if size := len(tr.encode()); err != nil || size > catalog.MaxTrace/2 || !slices.Equal(back.Gaps, tr.Gaps) {
		t.Errorf("a trace of %d bytes: %v", size, err)
	}
	if tr.Count != 50_000 || tr.Unlisted != 50_000-maxGaps || len(tr.Samples) < maxSamples/2 || len(tr.Samples) > maxSamples {
		t.Errorf("%d rows, %d unlisted, %d samples", tr.Count, tr.Unlisted, len(tr.Samples))
	}
}
