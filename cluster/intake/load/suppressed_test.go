package load

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

func TestSuppressedRowsAreNamed(t *testing.T) {
	s := newShop(t, "UPSERT CONTACT 'u' SET email = 'a@x.de', n = 1", "UPSERT CONTACT 'v' SET email = 'a@x.de'", "CREATE ATTRIBUTE age INT",
		"DELETE CONTACT 'u' NOW SUPPRESS (id, email)")
	wantRejects := func(pattern string) {
		t.Helper()
		got, err := os.ReadFile(filepath.Join(s.dir, "bad.csv"))
		if err != nil || !regexp.MustCompile(`^line,column,reason\n`+pattern+`$`).Match(got) {
			t.Errorf("the rejected rows are %q, %v", got, err)
		}
	}
	s.file("x.csv", "id,email,age\nu,q@x.de,1\nbad,c@x.de,old\nv,a@x.de,2\nw,A@x.de,3\nok,b@x.de,4\n")
	s.says("COPY contacts FROM '@/x.csv' WITH (dry_run)", "1 new", "3 rejected", "line 5 does not fit: the email was suppressed")
	s.says("COPY contacts FROM '@/x.csv' ON ERROR SKIP REJECTS TO '@/bad.csv'", "2 rows in, 3 rejected")
	wantRejects(`2,,the id was suppressed.*\n3,age,.*\n5,,the email was suppressed.*\n`)
	s.is("SELECT id, age FROM contacts ORDER BY id", "ok,4\nv,2")

	s.file("e.csv", "contact,time\nv,2026-01-01\nu,2026-01-02\n")
	for _, again := range []string{"", " AGAIN"} {
		s.says("COPY visit FROM '@/e.csv' ON ERROR SKIP REJECTS TO '@/bad.csv'"+again, "1 row in, 1 rejected")
		wantRejects(`3,,the id was suppressed.*\n`)
	}
}

func TestSuppressionOutlastsAChangeOfType(t *testing.T) {
	s := newShop(t, "UPSERT CONTACT 'u' SET email = 'a@x.de', phone = '4912'", "UPSERT CONTACT 'v' SET email = 'a@x.de'",
		"DELETE CONTACT 'u' NOW SUPPRESS (email, phone)", "ALTER ATTRIBUTE email TYPE SET", "ALTER ATTRIBUTE phone TYPE INT")
	s.file("x.jsonl", `{"id":"v","email":["a@x.de","b@x.de"]}
{"id":"w","email":["c@x.de","A@x.de"]}
{"id":"x","phone":4912}
{"id":"y","phone":4913}
`)
	s.says("COPY contacts FROM '@/x.jsonl' WITH (dry_run)", "2 rejected")
	for _, options := range []string{"", " WITH (add_to_sets)"} {
		s.says("COPY contacts FROM '@/x.jsonl'"+options, "2 rejected")
	}
	s.ask("MERGE CONTACT 'v' INTO 'y'")
	s.is("SELECT id, email HAS 'a@x.de', email HAS 'b@x.de' FROM contacts", "y,false,true")

	s.ask("DELETE CONTACT 'y' NOW SUPPRESS (email)")
	s.ask("UNSUPPRESS (email = 'a@x.de', phone = '4912')")
	s.says("COPY contacts FROM '@/x.jsonl' WITH (reuse_ids)", "1 rejected")
	s.is("SELECT id FROM contacts ORDER BY id", "w\nx\ny")
}
