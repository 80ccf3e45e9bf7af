package load

import (
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/complete"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
)

func TestFilesUnderAPrefixAreOneLoad(t *testing.T) {
	store := s3mem.New()
	err := store.CreateBucket("exports")
	for key, text := range map[string]string{
		"day/part-2.csv": "id,plan\na,free\nb,free\n", "day/part-10.csv": "id,plan\na,pro\n", "day/_SUCCESS": "done", "day/_tmp/x.csv": "id\nhidden\n",
		"out/plan=gone/0.csv": "id\nb\n", "lake/t/_delta_log/0.json": "{}", "lake/t/k=1/p.csv": "id\nold\n",
		"day2/a.csv": "id\nother\n", "day2/denied.csv": "id\na\n", "day/part-3.csv": "",
	} {
		_, failed := store.PutObject("exports", key, map[string]string{"Last-Modified": "Mon, 05 Jan 2026 10:00:00 GMT"}, strings.NewReader(text), int64(len(text)), nil)
		err = errors.Join(err, failed)
	}
	if err != nil {
		t.Fatal(err)
	}
	routes := http.NewServeMux()
	routes.Handle("/", gofakes3.New(store).Server())
	routes.HandleFunc("/exports/day2/denied.csv", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) })
	bucket := httptest.NewServer(routes)
	defer bucket.Close()
	for name, value := range map[string]string{"AWS_ENDPOINT_URL": "no URL", "AWS_ENDPOINT_URL_S3": bucket.URL, "AWS_ACCESS_KEY_ID": "key", "AWS_SECRET_ACCESS_KEY": "secret", "AWS_SESSION_TOKEN": "", "MUSTER_S3_CREDENTIALS": ""} {
		t.Setenv(name, value)
	}
	s := newShop(t)
	s.says("COPY contacts FROM 's3://exports/day/part-2.csv'", "2 rows in from 1 file")
	for _, prefix := range []string{"day", "day/", "d*/part-*"} {
		s.says("COPY contacts FROM 's3://exports/"+prefix+"'", "3 rows in from 2 files")
	}
	s.says("COPY contacts FROM 's3://exports/day/' WITH (delete_missing = 9)", "1 file without rows: s3://exports/day/part-3.csv;")
	s.says("COPY contacts FROM 's3://exports/day2/' WITH (delete_missing = 9)", "error:", "nothing was changed")
	s.says("COPY contacts FROM 's3://exports/da' WITH (delete_missing = 9, allow_empty)", "error:", "no such file")
	s.is("SELECT id, plan FROM contacts ORDER BY id", "a,pro\nb,free")
	for _, prefix := range []string{"lake", "lake/t/", "lake/t/k=1/p*"} {
		s.says("COPY contacts FROM 's3://exports/"+prefix+"'", "error:", "export its current rows")
	}
	s.says("COPY contacts FROM 's3://exports/out/'")
	s.is("SELECT id, plan FROM contacts ORDER BY id", "a,pro\nb,gone")
}

func TestNoPasswordIsShown(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	database, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer database.Close()
	go func() {
		for conn, err := database.Accept(); err == nil; conn, err = database.Accept() {
			conn.Close()
		}
	}()
	const query = " WITH (query = 'SELECT 1')"
	for _, source := range []string{
		"'postgresql://a:sesame@HOST/db'" + query, "'postgresql://a@HOST/db?password=sesame'" + query, "'postgresql://a:sesame%@HOST/db'" + query,
		"'postgresql://HOST/sesame@HOST/db'" + query, "'postgresql://a:sesame@HOST/db'", "'postgresql://a:sesame@HOST/db' WITH (querry = 'x')",
		"'postgresql+psycopg://a:sesame@HOST/db'", `"postgresql://a:sesame@HOST/db"`, "'postgresql://a:sesame@HOST/db", "postgresql://a:sesame@HOST/db",
	} {
		text := "COPY contacts FROM " + strings.ReplaceAll(source, "HOST", database.Addr().String())
		stmt, err := parse.Statement(text)
		if err == nil {
			_, err = Copy(t.Context(), Config{Client: s.client, Base: "shop", Text: text, Stmt: stmt.(*ast.CopyFrom), Progress: silent{}})
		}
		refusal, ok := errors.AsType[*diag.Error](err)
		if !ok || strings.Contains(refusal.Render()+complete.WithoutSecrets(text), "sesame") {
			t.Errorf("%s: %#v", text, err)
		}
	}
}
