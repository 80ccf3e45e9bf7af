package load

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/query/ast"
)

func TestSeveralFilesAreOneLoad(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	if err := os.Mkdir(filepath.Join(s.dir, "later[1]"), 0o700); err != nil {
		t.Fatal(err)
	}
	// Only the last file shows that the day comes first, and that a zip is no number.
	s.file("a-1.csv", "contact,time,zip\na,01/02/2026,10115\n")
	s.file("a-2.csv.gz", "zip;time;contact\n10115;01/02/2026;a\n1;01/02/2026;\n")
	s.file("a-3.csv", "contact,time,zip\n")
	s.file("later[1]/b.csv", "contact,time,zip,note\nb,13/02/2026,01067,x\n")
	s.file("_SUCCESS", "done")
	s.file("empty.csv", "")
	const skipping = " WITH (accept = 'repeated_rows') ON ERROR SKIP REJECTS TO '@/bad.csv'"
	s.says("COPY buy FROM '@/'"+skipping, "3 rows in from 4 files, 1 rejected")
	s.lists("line,column,reason,file\n3,contact,the contact is empty,@/a-2.csv.gz\n")
	s.is("SELECT month(time), zip, note FROM buy ORDER BY 2", "2,01067,x\n2,10115,\n2,10115,")
	for _, files := range []string{"'@/'", "'@/*'", "'@/a-*', '@/later[1]/*.csv'"} {
		s.says("COPY buy FROM "+files+skipping, "0 new, 3 already in")
	}

	s.file("people.csv", "id,name\na,Ann\n")
	for files, want := range map[string]string{
		"'@/a-*'":                     "line 3 of " + s.dir + "/a-2.csv.gz does not fit",
		"'@/z*.csv'":                  "no file with rows",
		"'@/a-*', '@/a-1.csv'":        "named twice",
		"'@/a-1.csv', '@/a-4.csv'":    "there is no file",
		"'@/a-1.csv', '@/people.csv'": "people.csv cannot be read: it has the column",
		"'@/a-*' ON ERROR SKIP REJECTS TO '@/a-1.csv'": "cannot go into the file that is read",
	} {
		s.says("COPY buy FROM "+files, "error:", want)
	}
	s.is("SELECT count(*) FROM buy", "3")
}

func TestLaterFileOfContactsWins(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.file("page-2.csv", "id,plan,city\na,free,Rome\n")
	s.file("page-10.csv", "id,plan\na,pro\n")
	s.file("page-11.ndjson", `{"id":"a","age":3}`)
	s.says("COPY contacts FROM '@/page-*'")
	s.is("SELECT plan, city, age FROM contacts", "pro,Rome,3")
}

func TestPartsWithOtherTypes(t *testing.T) {
	t.Parallel()
	s := newShop(t, "UPSERT CONTACT 'a' SET whole = 2, part = 1.25, tags = ('x', 'y')")
	for _, column := range []string{"whole", "part"} {
		text := "COPY (SELECT id AS contact, created_at AS time, tags, " + column + " AS n FROM contacts) TO '" + s.dir + "/" + column + ".parquet'"
		if _, _, err := Export(t.Context(), s.client, client.Statement{Base: "shop", Text: text}, s.statement(text).(*ast.CopyTo)); err != nil {
			t.Fatal(err)
		}
	}
	s.file("more.csv", "contact,time,n,tags\nb,2026-01-01,4,\n")
	s.says("COPY typed FROM '@/*.parquet'")
	s.is("SELECT round(sum(n), 2) FROM typed WHERE tags HAS 'y'", "3.25")
	s.says("COPY mixed FROM '@/'")
	s.is("SELECT round(sum(n), 2), count(*) FILTER (WHERE tags HAS 'y') FROM mixed", "7.25,2")
}

func TestLockFilesAndEmptyPartsAreSkipped(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.file("0.txt.gz", "")
	s.file("1.txt.gz", "1|Ann\n")
	s.file("~$1.txt.gz", "\x05admin")
	s.file(".~lock.1.txt.gz#", ",admin,host")
	for _, files := range []string{"'@/'", "'@/*.gz'"} {
		s.says("COPY contacts FROM "+files+" (id = column1, name = column2) WITH (header = false)", "1 row")
	}
	s.is("SELECT id, name FROM contacts", "1,Ann")
	if namesObject("out/*.xlsx", "out/~$a.xlsx") {
		t.Error("a pattern in a bucket stands for a lock file")
	}
}

func TestOnlyLocalFilesAreWritten(t *testing.T) {
	t.Parallel()
	s := newShop(t, "UPSERT CONTACT 'a' SET age = 2")
	for _, name := range []string{"s3://bucket/a.csv", "s3://bucket/a.parquet"} {
		text := "COPY (SELECT id FROM contacts) TO '" + name + "'"
		_, _, err := Export(t.Context(), s.client, client.Statement{Base: "shop", Text: text}, s.statement(text).(*ast.CopyTo))
		if err == nil || !strings.Contains(err.Error(), "COPY writes only local files") {
			t.Errorf("%s: %v", text, err)
		}
	}
	s.file("more.csv", "id,age\nb,3\n")
	_, err := s.copy(t.Context(), "COPY contacts FROM '"+s.dir+"/more.csv' ON ERROR SKIP REJECTS TO 's3://bucket/rejects.csv'")
	if err == nil || !strings.Contains(err.Error(), "COPY writes only local files") {
		t.Errorf("REJECTS TO a bucket: %v", err)
	}
}
