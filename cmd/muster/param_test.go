package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

func TestParamValues(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]any{
		"30": json.Number("30"), "-3": json.Number("-3"), "12.50": json.Number("12.50"), "1e3": json.Number("1e3"),
		"'30'": "30", "'it''s'": "it's", "PL": "PL", "007": "007", "": "", "true": true, "FALSE": false, "null": nil,
		"2026-04-01": "2026-04-01", "a b": "a b", "30d": "30d", "1 + 1": "1 + 1", "'": "'", "x = 1": "x = 1",
	} {
		if got := paramValue(text); !reflect.DeepEqual(got, want) {
			t.Errorf("%q is %#v, want %#v", text, got, want)
		}
	}
}

// TestParamsOfQuery gives parameters to statements, to those over files too.
func TestParamsOfQuery(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.run(exitOK, "UPSERT CONTACT 'c1' SET country = 'PL', age = 31; UPSERT CONTACT 'c2' SET country = 'DE', age = 30")
	out := muster(t, exitOK, "query", "--url", s.url, "--base", "shop", "--format", "csv", "--param", "country=PL", "--param", "$age=30", "--param", "1=c2",
		"-c", "SELECT id FROM contacts WHERE country = $country AND age > $age; SELECT age FROM contacts WHERE id = $1; COPY (SELECT id FROM contacts WHERE age = $age) TO '"+s.dir+"/x.csv'")
	mustSay(t, out, "id\nc1\n", "age\n30\n", "1 row written")
	out = muster(t, exitFailed, "query", "--url", s.url, "--base", "shop", "--param", "x=1", "-c", "COUNT age = $y")
	mustSay(t, out, "no value for the parameter $y")
}

// TestFileNamesAsParameters uses a name that would be a statement if it were pasted into one.
func TestFileNamesAsParameters(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	in := s.file("it's'; DROP BASE shop; --.csv", "id,email\nc1,a@example.com\nc2,\n,b@example.com\n")
	out, bad := filepath.Join(s.dir, "out $in.csv"), filepath.Join(s.dir, "bad.csv")
	query := func(status int, script string) string {
		t.Helper()
		return muster(t, status, "query", "--url", s.url, "--base", "shop", "--format", "csv", "-c", script,
			"--param", "in="+in, "--param", "out="+out, "--param", "bad="+bad, "--param", "id=c1", "--param", "none=", "--param", "n=5")
	}
	mustSay(t, query(exitOK, "COPY contacts FROM $in (*, origin = $in) ON ERROR SKIP REJECTS TO $bad; COUNT origin = $in"), "1 rejected", "count\n2\n")
	mustSay(t, query(exitOK, "COPY (SELECT id, email FROM contacts WHERE id = $id) TO $out"), "1 row written to "+out)
	for path, want := range map[string]string{out: "c1,a@example.com", bad: "the id is empty"} {
		written, _ := os.ReadFile(path)
		mustSay(t, string(written), want)
	}
	mustSay(t, query(exitOK, "CREATE STATIC SEGMENT one FROM $out; CREATE STATIC SEGMENT IF NOT EXISTS one FROM $out; CREATE LIST ids FROM $out"),
		"with 1 member", "with 1 value")
	mustSay(t, query(exitOK, "CREATE CHANNEL mail ADDRESS email CONSENT (TRUE); UNSUBSCRIBE FILE $out FROM mail; COUNT REACHABLE BY mail"), "count\n0\n")
	mustSay(t, query(exitFailed, "COPY contacts FROM $other"), "no value for the parameter $other")
	mustSay(t, query(exitFailed, "COPY contacts FROM $none"), "the name of a file stands here")
	mustSay(t, query(exitFailed, "COPY (SELECT id FROM contacts) TO $n"), "the name of a file stands here")
}

// TestSegmentsOfFiles makes static segments of files of ids.
func TestSegmentsOfFiles(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.run(exitOK, "UPSERT CONTACT 'c1'; UPSERT CONTACT 'c2'; UPSERT CONTACT 'c 3'; UPSERT CONTACT '\"4'; UPSERT CONTACT '7'")
	from := func(name, text, want string) {
		t.Helper()
		path := s.file(name, text)
		out := muster(t, exitOK, "query", "--url", s.url, "--base", "shop", "-c", "CREATE OR REPLACE STATIC SEGMENT list FROM '"+path+"'")
		if strings.TrimSpace(out) != want {
			t.Errorf("%s: %s, want %s", name, out, want)
		}
	}
	from("a.csv", "contact,x\nc1,1\nc2,2\nnobody,3\n", "segment list created with 2 members; of 1 id there is no contact (nobody)\n"+
		"  hint: contact in the first line was taken for the name of the column; if it is a value write WITH (header = false)")
	from("b.csv", "x,id\n1,c1\n2,\"c 3\"\n3,\"\"\"4\"\n4,\n", "segment list replaced with 3 members; 1 row without an id")
	from("c.ndjson", "{\"id\": 7}\n{\"id\": \"c1\"}\n{\"x\": 1}\n", "segment list replaced with 2 members; 1 row without an id")
	from("d.csv.gz", string(gzipOf("id\nc2\n")), "segment list replaced with 1 member")
	empty := "CREATE OR REPLACE STATIC SEGMENT list FROM '" + s.file("e.csv", "id\n") + "'"
	mustSay(t, s.run(exitFailed, empty), "keeps its 1 member")
	mustSay(t, s.run(exitOK, empty+" WITH (allow_empty)"), "replaced with 0 members")
	out := muster(t, exitFailed, "query", "--url", s.url, "--base", "shop", "-c", "CREATE STATIC SEGMENT list FROM '"+s.dir+"/a.csv'")
	mustSay(t, out, "there is a segment list already")
	out = muster(t, exitFailed, "query", "--url", s.url, "--base", "shop", "-c", "CREATE STATIC SEGMENT l2 FROM '"+s.dir+"/a.cvs'")
	mustSay(t, out, "there is no file", "did you mean", "a.csv")
}

func TestIfNotExistsFromFile(t *testing.T) {
	t.Parallel()
	address, file := testServer(t), filepath.Join(t.TempDir(), "ids.csv")
	if err := os.WriteFile(file, []byte("id\na\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	muster(t, exitOK, "query", "--url", address, "-c", "CREATE BASE shop; USE shop; UPSERT CONTACT 'a'")
	for _, kind := range []string{"LIST", "STATIC SEGMENT"} {
		for _, want := range []string{"created", "exists already"} {
			mustSay(t, muster(t, exitOK, "query", "--url", address, "--base", "shop", "-c", "CREATE "+kind+" IF NOT EXISTS x FROM '"+file+"'"), want)
		}
	}
}
