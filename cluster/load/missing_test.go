package load

import (
	"net/http"
	"strings"
	"sync"
	"testing"
)

func TestDeleteMissing(t *testing.T) {
	t.Parallel()
	s := newShop(t, "CREATE ATTRIBUTE n INT", "INSERT INTO contacts (id) VALUES ('a'), ('merged'), ('target'), ('erased'), ('x'), ('y')",
		"MERGE CONTACT 'merged' INTO 'target'", "DELETE CONTACT 'erased' NOW")
	s.file("all.csv", "id,n\na,1\nmerged,2\nerased,3\n")
	s.file("bad.csv", "id,n\na,1\nx,many\n")
	s.file("torn.csv", "id,n\na,1\nx,1,2\n")
	s.file("none.csv", "id,n\n")
	s.says("COPY contacts FROM '@/all.csv' WITH (delete_missing = 2, dry_run)", "2 contacts that the source lacks would be deleted")
	for rest, want := range map[string]string{
		"all.csv' WITH (delete_missing = 1)":                   "lacks 2 contacts, and at most 1",
		"all.csv' WITH (delete_missing = true)":                "largest number",
		"all.csv' WHERE n = 1 WITH (delete_missing = 9)":       "not clear",
		"all.csv' WITH (delete_missing = 9, triggers = false)": "kept from triggers",
		"bad.csv' WITH (delete_missing = 9)":                   "does not fit",
		"bad.csv' WITH (delete_missing = 9) ON ERROR SKIP":     "rejected rows",
		"torn.csv' WITH (delete_missing = 9) ON ERROR SKIP":    "rejected rows",
		"none.csv' WITH (delete_missing = 9)":                  "has no rows",
	} {
		s.says("COPY contacts FROM '@/"+rest, "error:", want)
		s.is("COUNT", "4")
	}
	var signUp sync.Once
	s.intercept(func(w http.ResponseWriter, r *http.Request, handler http.Handler) {
		if strings.Contains(r.URL.Path, "/loads") {
			signUp.Do(func() { s.ask("UPSERT CONTACT 'meanwhile'") })
		}
		handler.ServeHTTP(w, r)
	})
	s.says("COPY contacts FROM '@/all.csv' WITH (delete_missing = 2, only_new)", "2 contacts deleted")
	s.is("SELECT id FROM contacts ORDER BY id", "a\nmeanwhile\ntarget")
}

func TestDeleteMissingInSeveralBatches(t *testing.T) {
	t.Parallel()
	s := newShop(t, "INSERT INTO contacts (id) SELECT n::text FROM generate_series(1, 2500) n")
	s.file("few.csv", "id\n7\n")
	s.says("COPY contacts FROM '@/few.csv' WITH (delete_missing = 2499)", "2,499 contacts deleted")
	s.is("SELECT id FROM contacts", "7")
}
