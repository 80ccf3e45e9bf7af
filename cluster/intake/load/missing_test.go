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

func TestDeleteMissingMirrorsEveryKindOfTable(t *testing.T) {
	t.Parallel()
	s := newShop(t, "CREATE OBJECT card", "TRACK buy FOR '1' (sku = 1)")
	for _, c := range []struct{ table, key, stays, goes, options string }{
		{"contacts", "id", "1", "2", ""},
		{"card", "contact,id", "a,bc", "ab,c", ""},
		{"product", "sku", "1", "2", ", lookup_key = sku"},
	} {
		load := "COPY " + c.table + " FROM '@/all.csv' WITH (json = 'prefs', delete_missing = 1" + c.options + ")"
		const both, one = `,"{""x"":1,""y"":2}"` + "\n", `,"{""x"":1}"` + "\n"
		s.file("all.csv", c.key+",prefs\n"+c.stays+both+c.goes+both)
		s.says(load, "2 rows in")
		s.file("all.csv", c.key+",prefs\n"+c.stays+one)
		s.says(load, "1 updated", "deleted that the source lacks")
		s.is("SELECT "+c.key+`, "prefs.x", "prefs.y" FROM `+c.table, c.stays+",1,")
	}
	s.says("COPY buy FROM '@/all.csv' WITH (delete_missing = 1)", "error:", "takes contacts")
}

func TestDeleteMissingSparesTheTargetOfAMergeBesideIt(t *testing.T) {
	t.Parallel()
	s := newShop(t, fivePeople)
	s.file("all.csv", "id,n\na,1\n")
	s.before(firstBlock, "MERGE CONTACT 'a' INTO 'b'")
	s.says("COPY contacts FROM '@/all.csv' WITH (delete_missing = 9)", "3 contacts deleted")
	s.is("SELECT id, n FROM contacts", "b,1")
}
