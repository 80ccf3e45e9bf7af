package load

import (
	"cmp"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/musterdb/muster/engine/tabular"
)

// refusesStrictly returns the error of a COPY that must fail without beginning a load or changing the schema.
func (s *shop) refusesStrictly(text, want string) string {
	s.t.Helper()
	before := s.ask("SHOW DEFINITIONS") + s.ask("COUNT")
	report, err := s.copy(s.t.Context(), text)
	if err == nil || report != nil || !strings.Contains(err.Error(), want) {
		s.t.Fatalf("%s is not refused for %q: %v, %v", text, want, report, err)
	}
	if s.ask("SHOW DEFINITIONS")+s.ask("COUNT") != before {
		s.t.Errorf("%s has changed the base", text)
	}
	return err.Error()
}

func TestStrictLoadPassesAfterItsAdvice(t *testing.T) {
	t.Parallel()
	s := newShop(t, "CREATE OBJECT card", "UPSERT CONTACT 'z' SET grows = 1, city = 'Rome'")
	for _, c := range []struct{ want, target, path, rows, mapping, options string }{
		{"CREATE ATTRIBUTE age INT WITH (inferred);", "contacts", "", "id,age,First Name,select\na,1,Al,x", "", ""},
		{"ALTER ATTRIBUTE grows TYPE DECIMAL", "contacts", "", "id,grows\na,1.25", "", ""},
		{"or even that key", "contacts", "f.json", `{"id":"a"}`, ", city = town", ""},
		{"ALTER OBJECT card ADD (points INT);", "card", "", "contact,id,points\na,1,5", "", ""},
		{"CREATE LOOKUP product (name TEXT) KEY sku WITH (inferred);", "product", "", "sku,name\nx,hat", "", ", lookup_key = sku"},
		{"CREATE EVENT visit;", "visit", "", "contact,time\na,2026-01-05", "", ""},
	} {
		t.Run(c.want, func(t *testing.T) {
			s.t = t
			path := cmp.Or(c.path, "f.csv")
			s.file(strings.Replace(path, "*", "1.csv", 1), c.rows+"\n")
			load := fmt.Sprintf("COPY %s FROM '@/%s' (*%s) WITH (strict%s)", c.target, path, c.mapping, c.options)
			s.says(s.follow(load, s.refusesStrictly(load, c.want)))
		})
	}
}

func manyPeople() string {
	var rows strings.Builder
	rows.WriteString("id,n\n")
	for i := range tabular.BatchRows {
		fmt.Fprintf(&rows, "c%d,1\n", i)
	}
	return rows.String()
}

func TestStrictLoadWritesNothingBeforeItsLastRow(t *testing.T) {
	t.Parallel()
	s := newShop(t, "UPSERT CONTACT 'stays' SET n = 1")
	pipe := filepath.Join(s.dir, "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	for last, want := range map[string]string{"x,1.5": "would become DECIMAL", "x,1,2": "no row is in"} {
		s.file("f.csv", manyPeople()+last)
		s.refusesStrictly("COPY contacts FROM '@/f.csv' WITH (strict)", want)
		go os.WriteFile(pipe, []byte(manyPeople()+last), 0o600)
		s.refusesStrictly("COPY contacts FROM '@/pipe' WITH (strict)", want)
	}
	s.file("f.csv", "id,n\na,1\n")
	s.refusesStrictly("COPY contacts FROM '@/f.csv' WITH (strict, delete_missing = 0)", "delete_missing = 1")
	s.says("COPY contacts FROM '@/f.csv' WITH (strict, delete_missing = 1, dry_run)", "would be deleted")
	s.says("COPY contacts FROM '@/f.csv' WITH (strict, delete_missing = 1)", "1 contact deleted")
	s.file("f.csv", "id,n\na,1\nb,1,2\n")
	s.says("COPY contacts FROM '@/f.csv' WITH (strict) ON ERROR SKIP", "1 rejected")
	s.file("f.csv", "id,n\n")
	s.refusesStrictly("COPY contacts FROM '@/f.csv' WITH (strict, header, delete_missing = 1)", "add allow_empty")
	s.says("COPY contacts FROM '@/f.csv' WITH (strict, header, delete_missing = 1, allow_empty)", "1 contact deleted")
}

func TestStrictLoadAddsOnlyTheStopAtColumns(t *testing.T) {
	t.Parallel()
	s := newShop(t, "CREATE EVENT buy (no INT, amount INT, store TEXT)")
	s.file("o.csv", "contact,time,No,amount\na,2026-01-05,1,7\nb,2026-01-05,2,5\n")
	const load = copyBuy + " (*, store = 'Paris') WITH (strict)"
	s.says(load, "2 rows in")
	s.says(load, "0 new, 2 already in")
}

func TestStrictLoadNoticesChangesAfterItsCheck(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for _, c := range []struct {
		want   string
		change func()
	}{
		{"has changed since", func() { s.file("f.csv", "contact,time,no\na,2026-01-05T10:00,2\n") }},
		{"has changed since", func() { s.ask("ALTER EVENT visit DROP no") }},
		{"but for seconds", func() { s.ask("INSERT INTO visit (contact, time, no) VALUES ('a', '2026-01-05T10:00:07', 1)") }},
	} {
		s.ask("DROP EVENT IF EXISTS visit")
		s.ask("CREATE EVENT visit (no INT)")
		s.file("f.csv", "contact,time,no\na,2026-01-05T10:00,1\n")
		var runs atomic.Int32
		s.intercept(func(w http.ResponseWriter, r *http.Request, handler http.Handler) {
			if strings.HasSuffix(r.URL.Path, "/schema") && runs.Add(1) == 2 {
				c.change()
			}
			handler.ServeHTTP(w, r)
		})
		s.says("COPY visit FROM '@/f.csv' WITH (strict, rows = 'overlap')", "error:", c.want)
		s.is("SELECT count(*) FROM visit WHERE time < '2026-01-05T10:00:01'", "0")
	}
}
