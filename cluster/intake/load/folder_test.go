package load

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/storage/testseed"
)

func TestPathsHaveColumns(t *testing.T) {
	t.Parallel()
	s := newShop(t, "UPSERT CONTACT 'a' SET ok = TRUE", "UPSERT CONTACT 'b' SET city = 'Rome'", "CREATE ATTRIBUTE month DATE")
	s.file("run=7/ok=false/city=New%20York/month=x/plan=path/p.csv", "id,Plan\na,pro\n")
	s.file("run=7/ok=true/city=__HIVE_DEFAULT_PARTITION__/p.json", `{"id":"b"}`)
	s.file("run=7/empty.csv.gz", "")
	for _, source := range []string{"'@/run=7'", "'@/run=7/*'", "'@/run=7' WHERE NOT ok"} {
		s.says("COPY contacts FROM "+source, "left out: month of the paths")
		s.is("SELECT id, ok, city, Plan FROM contacts ORDER BY id", "a,false,New York,pro\nb,true,,")
	}
	if defined := s.ask("SHOW DEFINITIONS"); strings.Contains(defined, "run") {
		t.Errorf("the folder that was named has become a column:\n%s", defined)
	}
	s.file("e/time=2026-01-05/p.json", `{"contact":"a"}`)
	s.says("COPY buy FROM '@/e' WHERE time > '2026-01-01'", "1 row in")

	s.ask("DROP BASE shop")
	s.ask("CREATE BASE shop WITH (schema = 'strict')")
	s.says("COPY contacts FROM '@/run=*/ok=true'", "1 row in", "left out: run of the paths")
}

func TestPathsDoubleNoEvent(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.file("plain.csv", head+orders(0, 20))
	s.file("d/dt=2026-01-05/p.csv", head+orders(0, 20))
	s.file("e/dt=2026-01-06/p.csv", head+orders(0, 30))
	for options, labelled := range map[string]string{"triggers": "10", "rows = 'overlap'": "10", "rows = 'corrected', key = (n)": "30", replacesAll: "30"} {
		s.ask("DROP EVENT IF EXISTS buy")
		s.ask("CREATE EVENT buy (dt DATE) WITH (batch_labels = (dt))")
		for _, source := range []string{"plain.csv", "d/dt=2026-01-05", "d", "e"} {
			s.says("COPY buy FROM '@/" + source + "' WITH (" + options + ")")
		}
		s.is("SELECT count(*), count(dt) FROM buy", "30,"+labelled)
	}
	s.says("COPY twice FROM '@/d', '@/e' WITH (accept = 'repeated_rows')", "50 rows in", "20 rows equal rows of an earlier file")
	s.ask("DROP EVENT buy")
	s.ask("CREATE EVENT buy")
	s.declares("COPY buy FROM '@/d', '@/e' WITH (key = (n))", asLabel, "30 rows in")
}

func TestFolderNamesASourceOrAnExport(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.file("a/campaign=spring/p.csv", "contact,time\na,2026-01-05\nb,2026-01-05\n")
	s.file("b/campaign=sale/p.csv", "contact,time\na,2026-01-05\nc,2026-01-05\n")
	s.file("c/export=full/p.csv", head+orders(0, 20))
	s.file("d/export=delta/p.csv", head+orders(18, 20))
	for _, rows := range []string{"auto", "overlap", "corrected"} {
		load := func(folder string) string { return "COPY buy FROM '@/" + folder + "' WITH (rows = '" + rows + "')" }
		s.ask("DROP EVENT IF EXISTS buy")
		s.says(load("a"))
		s.declares(load("b"), asSource)
		s.says(load("b"), "0 new")
		s.says(load("c"))
		s.asks(load("d"), "batch_labels = (export)")
		s.is("SELECT count(*) FROM buy GROUP BY campaign ORDER BY 1", "2\n2\n20")
		s.ask("DELETE FROM buy WHERE export IS NULL")
		s.says(load("c"), "0 new")
		s.declares(load("d"), asLabel, "0 new")
	}
}

func TestTableWithALogIsRefused(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for i, log := range []string{"_delta_log/0.json", ".hoodie/hoodie.properties", "metadata/v1.metadata.json"} {
		lake := fmt.Sprint("lake", i)
		s.file(lake+"/t/"+log, "{}")
		s.file(lake+"/t/data/k=1/p.csv", "id\na\n")
		for _, source := range []string{"", "/t", "/t/data/k=1", "/t/*/*/*.csv"} {
			s.says("COPY contacts FROM '@/"+lake+source+"'", "error:", "export its current rows")
		}
	}
	s.is("COUNT", "0")
	s.says("COPY contacts FROM '@/lake0/t/data/k=1/p.csv'", "1 row in")
}

func TestFolderNameBringsNobodyBack(t *testing.T) {
	t.Parallel()
	s := newShop(t, "UPSERT CONTACT 'b' SET n = 1", "DELETE CONTACT 'b' NOW")
	s.later.Add((72 * time.Hour).Milliseconds())
	folder := "out/created_at=" + time.Now().AddDate(0, 0, 2).Format(time.DateOnly)
	if err := os.MkdirAll(filepath.Join(s.dir, folder), 0o700); err != nil {
		t.Fatal(err)
	}
	s.file(folder+"/0.csv", "id,n\na,1\nb,1\n")
	s.says("COPY contacts FROM '@/out'", "day of the export")
	s.is("SELECT id FROM contacts", "a")
}

// A folder grows in each order of its partitions. After every load, the events are its rows.
func TestGrowingFolderKeepsEachPartition(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	s := newShop(t)
	for i, options := range []string{"triggers", "rows = 'overlap'", "rows = 'repeat'", "rows = 'corrected'", replacesAll, "rows = 'overlap', " + replacesAll} {
		for _, order := range []string{"cba", "acb", "213"} {
			folder := fmt.Sprint("f", i, order)
			s.ask("CREATE EVENT " + folder + " (campaign TEXT) WITH (sources = (campaign))")
			var want []string
			for _, campaign := range order {
				s.file(fmt.Sprintf("%s/campaign=%c/p.csv", folder, campaign), "contact,time\nx,2026-01-05\ny,2026-01-05\n")
				want = append(want, fmt.Sprintf("%c,2", campaign))
				slices.Sort(want)
				s.says(fmt.Sprintf("COPY %s FROM '@/%[1]s' WITH (%s)", folder, options))
				s.is("SELECT campaign, count(*) FROM "+folder+" GROUP BY 1 ORDER BY 1", strings.Join(want, "\n"))
			}
		}
	}
}

func TestOnePartitionLeavesTheOthers(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for _, store := range []string{"store=s", "shop="} {
		folder, _, _ := strings.Cut(store, "=")
		s.file(folder+"/"+store+"1/p.csv", head+orders(0, 40))
		s.file(folder+"/"+store+"2/p.csv", head+orders(40, 48))
		load := "COPY " + folder + " FROM '@/" + folder
		s.says(load + "'")
		for _, part := range []string{"*1", store + "1", store + "1/p.csv"} {
			s.says(load+"/"+part+"' WITH ("+replacesAll+")", "error:", "sources = ("+folder)
			s.says(load+"/"+part+"' WITH (rows = 'corrected')", "40 already in")
		}
	}
}

func TestRangeOfOnePartitionSparesASmallOne(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for _, folder := range []string{"a/store=s", "b/store=", "c/Store=s"} {
		s.ask("DROP EVENT IF EXISTS buy")
		s.file(folder+"1/p.csv", head+orders(0, 40))
		s.file(folder+"2/p.csv", head+orders(40, 42))
		if strings.Contains(folder, "Store") {
			s.ask("CREATE EVENT buy (store TEXT)")
		}
		s.says("COPY buy FROM '@/" + filepath.Dir(folder) + "'")
		load := "COPY buy FROM '@/" + folder + "1' WITH ("
		s.says(load+"rows = 'corrected', key = (n))", "40 already in")
		s.asks(load+replacesAll+")", "sources = (store)")
		s.file(folder+"1/p.csv", head+orders(1, 40))
		s.says(load + replacesAll + ", key = (store, n))")
		s.is("SELECT count(store) FROM buy GROUP BY store ORDER BY store", "39\n2")
	}
}

func TestNamedFolderOfContactsIsReported(t *testing.T) {
	t.Parallel()
	s := newShop(t, "UPSERT CONTACT 'a' SET country = 'FR'")
	s.file("c/Country=DE/p.csv", "id,n\na,1\n")
	s.says("COPY contacts FROM '@/c/Country=DE'", "(*, country = Country)")
	s.is("SELECT country FROM contacts", "FR")
}

func TestRangeOfSeveralPartitionsSparesTheRest(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.file("h/store=a/p.csv", head+orders(0, 20))
	s.file("h/store=c/p.csv", head+orders(20, 22))
	s.file("h/store=b/p.csv", head+orders(22, 40))
	s.says("COPY buy FROM '@/h'")
	for _, source := range []string{"'@/h/store=a', '@/h/store=b'", "'@/h/store=[ab]/*'"} {
		s.asks("COPY buy FROM "+source+" WITH ("+replacesAll+")", "sources = (store)")
		s.says("COPY buy FROM " + source + " WITH (" + replacesAll + ", key = (store, n))")
		s.has(40)
	}
	// A partition that the whole table has lost is to go.
	if err := os.RemoveAll(filepath.Join(s.dir, "h/store=c")); err != nil {
		t.Fatal(err)
	}
	s.says("COPY buy FROM '@/h/store=*' WITH ("+replacesAll+")", "2 stored events removed")
	s.file("h/store=a/p.csv", head+orders(1, 20))
	s.says("COPY buy FROM '@/h/store=a', '@/h/store=b' WITH ("+replacesAll+")", "1 stored event removed")
}

func TestRangeOfANewPartitionSparesALoneEvent(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	const fromOrder10 = " WITH (replace_since = '2023-11-14 22:23')"
	prepare := func(old, next, rows string) string {
		s.ask("DROP EVENT IF EXISTS buy")
		s.file(old+"/p.csv", head+orders(0, 11))
		s.says("COPY buy FROM '@/" + filepath.Dir(old) + "'")
		s.file(next+"/p.csv", head+rows)
		return "COPY buy FROM '@/" + next + "'"
	}
	load := prepare("a/store=x", "a/store=y", orders(11, 20))
	s.declares(load+fromOrder10, asSource)
	s.has(20)

	// These folders may name exports, from which a cancelled order has gone.
	load = prepare("b/run=20260105", "b/run=20260106", orders(11, 20))
	s.declares(load+fromOrder10, asLabel, "1 stored event removed")
	load = prepare("c/export=full", "c/export=delta", orders(5, 10)+orders(11, 20))
	s.declares(load+fromOrder10, asLabel, "1 stored event removed")
}

func TestRangeOfADatedPartitionSparesTheOthers(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.file("d/run=20260105/p.csv", head+orders(0, 40))
	s.file("d/run=20260106/p.csv", head+orders(40, 42))
	s.says("COPY buy FROM '@/d'")
	s.asks("COPY buy FROM '@/d/run=20260105' WITH ("+replacesAll+")", "sources = (run)")
	s.says("COPY buy FROM '@/d/run=20260105'", "0 new")
}
