package load

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/storage/testseed"
)

// newWinback is a shop with a trigger on the contacts whose last purchase is old.
func newWinback(t *testing.T) *shop {
	s := newShop(t, "DROP BASE shop", "CREATE BASE shop WITH (spread = 4)", "CREATE EVENT buy (n INT)",
		"CREATE LIVE SEGMENT winback AS DID buy BEFORE '2025-06-01' AND DID NOT buy SINCE '2025-06-01'")
	s.ask("CREATE TRIGGER mail ON SEGMENT winback ENTERED POST '" + s.receiver + "'")
	return s
}

// purchases has an old purchase of ann and of bob in its first block, and a new one of ann in its second, before some more lines.
func purchases(more string) string {
	return "contact,time,n\nann,2025-01-01,1\nbob,2025-01-01,1\n" + strings.Repeat("regular,2025-07-01,1\n", 9000) + "ann,2025-07-01,1\n" + more
}

const entered = "SELECT id FROM contacts WHERE ENTERED SEGMENT winback WITHIN 1h ORDER BY id"

func TestCopyGivesItsNetTransitions(t *testing.T) {
	t.Parallel()
	s := newWinback(t)
	s.file("in.csv", purchases(""))
	s.says("COPY buy FROM '@/in.csv'", "\n  trigger mail gets 1 transition (1 entered)")
	s.is(entered, "bob")
	s.file("in.csv", purchases("cleo,2025-01-01,1\n"))
	s.posts("bob/load")
	s.says("COPY buy FROM '@/in.csv' WITH (triggers = false)", "1 new, 9,003 already in", "1 transition (1 entered) kept from trigger mail")
	s.file("in.csv", purchases("cleo,2025-01-01,1\ndan,2025-02-01,1\n"))
	s.says("COPY buy FROM '@/in.csv'")
	s.is("SELECT count(*) FROM buy", "9005")
	s.posts("dan/load")
}

func TestCopyThatFailsEndsItsOperation(t *testing.T) {
	t.Parallel()
	s := newWinback(t)
	s.file("in.csv", purchases("x,never,1\n"))
	report, err := s.copy(t.Context(), "COPY buy FROM '@/in.csv'")
	if err == nil || !strings.Contains(report.String(), "trigger mail gets 2 transitions") {
		t.Errorf("%v, %v", report, err)
	}
	s.is(entered, "ann\nbob")
}

func TestCopyThatIsInterruptedEndsItsOperation(t *testing.T) {
	t.Parallel()
	s := newWinback(t)
	s.file("in.csv", "contact,time\nbob,2025-01-01\n")
	ctx, interrupt := context.WithCancel(t.Context())
	s.intercept(func(w http.ResponseWriter, r *http.Request, handler http.Handler) {
		if handler.ServeHTTP(w, r); r.URL.Query().Has("load") {
			interrupt()
		}
	})
	if _, err := s.copy(ctx, "COPY buy FROM '@/in.csv'"); err == nil {
		t.Error("the load was not interrupted")
	}
	s.is(entered, "bob")
}

func TestCopyGoesOnInTheSameOperation(t *testing.T) {
	t.Parallel()
	s := newWinback(t)
	s.file("in.csv", "contact,time,n\nann,2025-01-01,1\n")
	s.killed("COPY buy FROM '@/in.csv'")
	s.is("COUNT IN SEGMENT winback", "1")
	s.file("in.csv", purchases(""))
	s.says("COPY buy FROM '@/in.csv'", "trigger mail gets 1 transition")
	s.is(entered, "bob")
}

func TestDryRunCountsWhatTheCopyGives(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	s := newShop(t, "UPSERT CONTACT 'a' SET ltv = 1, email = 'a@x'", "UPSERT CONTACT 'b' SET ltv = 5", "CREATE LOOKUP product (kind TEXT) KEY sku",
		"TRACK sale FOR 'c' (sku = 'x')", "CREATE OBJECT pet ()", "CREATE EVENT buy ()",
		"CREATE LIVE SEGMENT s AS ltv > 1 OR DID buy ONCE OR DID sale[product.kind = 'toy'] OR HAS pet")
	s.ask("CREATE TRIGGER t ON SEGMENT s POST '" + s.receiver + "'")
	late := "id,ltv,unheard_of\nb,0,x\nfleeting,9,x\n" + strings.Repeat("other,0,x\n", 9000) + "fleeting,0,x\na,1.5,x\n"
	for _, c := range []struct{ file, rows, statement, want string }{
		{"contacts.csv", late, "COPY contacts FROM '@/contacts.csv'", "2 transitions (1 entered, 1 left)"},
		{"by.csv", "mail,ltv\na@x,0\n", "COPY contacts FROM '@/by.csv' (id BY email = mail, ltv = ltv)", "1 transition (1 left)"},
		{"product.csv", "sku,kind\nx,toy\n", "COPY product FROM '@/product.csv'", "1 transition (1 entered)"},
		{"pet.csv", "contact,id,name\nd,1,Rex\n", "COPY pet FROM '@/pet.csv'", "1 transition (1 entered)"},
		{"buy.csv", purchases(""), "COPY buy FROM '@/buy.csv'", "1 transition (1 entered)"},
		{"buy.csv", purchases("e,2025-01-01,1\nf,2025-01-01,1\n"), "COPY buy FROM '@/buy.csv'", "2 transitions (2 entered)"},
	} {
		s.file(c.file, c.rows)
		before := s.state()
		s.says(c.statement+" WITH (dry_run) ON ERROR SKIP REJECTS TO '@/rejects.csv'", "Nothing was written", "\ntrigger t would get "+c.want)
		if _, err := os.Stat(filepath.Join(s.dir, "rejects.csv")); s.state() != before || err == nil {
			t.Errorf("the dry run of %s has left something", c.statement)
		}
		s.says(c.statement, "trigger t gets "+c.want)
	}
	s.says("COPY buy FROM '@/buy.csv' WITH (dry_run)", "0 new, 9,005 already in")
	s.says("COPY buy FROM '@/buy.csv' WITH (dry_run, triggers = false) AGAIN", "3 transitions (3 left) would be kept from trigger t")
	s.file("bad.csv", "contact,time\ng,2025-01-01\n"+strings.Repeat("regular,2025-07-01\n", 9000)+"x,never\n")
	s.says("COPY buy FROM '@/bad.csv' WITH (dry_run)", "would end early", "would get 1 transition")
}

// state returns the version of the schema, what the base holds, and the loads that the catalog has.
func (s *shop) state() string {
	sch, _ := s.node.Schema("shop")
	text := fmt.Sprint(sch.Version, s.ask("SELECT *, count(buy), HAS pet, IN SEGMENT s FROM contacts ORDER BY id"))
	var catalog strings.Builder
	if image, err := s.node.Catalog().Snapshot(); err == nil {
		_, _ = image.WriteTo(&catalog)
	}
	return fmt.Sprint(text, regexp.MustCompile(`"producer":\d+`).FindAllString(catalog.String(), -1))
}

func TestFilesReplaceSegmentsAndLists(t *testing.T) {
	t.Parallel()
	s := newShop(t, "UPSERT CONTACT 'a' SET n = 1", "UPSERT CONTACT 'b' SET n = 2", "CREATE STATIC SEGMENT p ('a')", "CREATE LIST l ('a')",
		"CREATE LIVE SEGMENT s AS IN SEGMENT p AND id IN LIST l")
	s.ask("CREATE TRIGGER t ON SEGMENT s POST '" + s.receiver + "'")
	s.file("in.csv", "id,n\nb,2\nnobody,3\n")
	for _, how := range []string{"", "(n = n)"} {
		stmt := s.statement("CREATE OR REPLACE STATIC SEGMENT p FROM '@/in.csv' " + how + " WITH (dry_run)").(*ast.CreateSegment)
		made, _, err := Segment(t.Context(), SegmentConfig{s.client, "shop", stmt, silent{}})
		if err != nil || !made.DryRun || made.Members != 1 || made.Unknown != 1 || made.Triggers.Text(true) != "; trigger t would get 1 transition (1 left)" {
			t.Errorf("%s: %+v, %v", how, made, err)
		}
	}
	s.is("COUNT IN SEGMENT s", "1")
	s.says("CREATE OR REPLACE LIST l FROM '@/in.csv' WITH (triggers = false)")
	s.says("CREATE OR REPLACE STATIC SEGMENT p FROM '@/in.csv'")
	s.posts("b/definition")
}

func TestConsecutiveLoadsAreOneStep(t *testing.T) {
	t.Parallel()
	s := newShop(t, createBuy, "CREATE LIVE SEGMENT winback AS NEVER DID buy")
	s.ask("CREATE TRIGGER mail ON SEGMENT winback ENTERED POST '" + s.receiver + "'")
	script := func(texts ...string) (said string) {
		var all []Config
		for _, text := range texts {
			all = append(all, Config{Client: s.client, Base: "shop", Stmt: s.statement(text).(*ast.CopyFrom)})
		}
		err := CopyAll(t.Context(), all, func() Progress { return silent{} }, func(r *Report) { said += r.String() })
		return fmt.Sprint(said, err)
	}
	for night, second := range []string{copyBuy, copyBuy + " WITH (triggers = false)"} {
		s.file("c.csv", fmt.Sprintf("id\nbuyer%d\nidle%[1]d\n", night))
		s.file("o.csv", fmt.Sprintf("contact,time\nbuyer%d,2026-01-05\n", night))
		if said := script("COPY contacts FROM '@/c.csv'", second); !strings.Contains(said, "trigger mail gets 1 transition (1 entered)") {
			t.Error(said)
		}
		s.posts(fmt.Sprintf("idle%d/load", night))
	}

	s.file("c.csv", "id\nlate\n")
	script("COPY contacts FROM '@/c.csv'", "COPY buy FROM 'postgresql://127.0.0.1/a@b' WITH (query = 'SELECT 1')")
	s.is("COUNT id = 'late'", "0")
	s.file("p.csv", "sku,n\n1,1\n")
	s.ask("CREATE LOOKUP p (n INT) KEY sku")
	script("COPY p FROM '@/p.csv'", "COPY contacts FROM 'postgresql://127.0.0.1/a@b' WITH (query = 'SELECT 1', delete_missing = 5)")
	s.is("SELECT count(*) FROM p", "0")
	script("COPY contacts FROM '@/c.csv'", "COPY buy FROM '@/missing.csv'")
	s.is(entered, "idle0\nidle1\nlate")
}
