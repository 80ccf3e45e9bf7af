package api

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// versions returns the author, the kind and the condition of each version of a segment.
func versions(t *testing.T, s *Session, of string) string {
	t.Helper()
	var rows []string
	for line := range strings.Lines(mustDo(t, s, "SHOW VERSIONS OF "+of)) {
		rows = append(rows, strings.Join(strings.Split(line, " | ")[2:5], " "))
	}
	return strings.Join(rows, "; ")
}

func wantVersions(t *testing.T, s *Session, of, want string) {
	t.Helper()
	if got := versions(t, s, of); got != want {
		t.Errorf("the versions of %s are\n%s, want\n%s", of, got, want)
	}
}

func openConfigured(t *testing.T, cfg node.Config) (s *Session, stop func()) {
	t.Helper()
	n := fixture.OpenNode(t, cfg)
	return New(n, Config{}).Local(), func() {
		if err := n.Close(context.Background()); err != nil {
			t.Error(err)
		}
	}
}

func TestVersionsOutlastRenamesRestartsAndBackups(t *testing.T) {
	t.Parallel()
	dir, backup := t.TempDir(), t.TempDir()
	root, stop := openConfigured(t, node.Config{Dir: dir})
	converse(t, root, "CREATE BASE shop WITH (spread = 1)\nCREATE ATTRIBUTE n INT")
	ann, bob := withToken(t, root, "ann ROLES define, export ON shop"), withToken(t, root, "bob ROLES define, export ON shop")
	converse(t, ann, "CREATE SEGMENT s AS n > 1 WITH (description = 'Big', labels = ('b', 'a', 'b'))")
	first := lastVersionID(t, ann)
	converse(t, bob, `CREATE OR REPLACE SEGMENT s AS n > 9 WITH (dry_run)
		CREATE OR REPLACE SEGMENT s AS n > 2
		CREATE OR REPLACE STATIC SEGMENT s AS n > 3
		RENAME SEGMENT s TO renamed
		ALTER SEGMENT renamed WITH (description = 'Bigger')`)
	converse(t, root, "CREATE OR REPLACE STATIC SEGMENT renamed AS n > 4")
	if err := root.Backup(t.Context(), backup); err != nil {
		t.Fatal(err)
	}
	stop()
	for _, folder := range []string{dir, backup} {
		s, stop := openConfigured(t, node.Config{Dir: folder})
		wantVersions(t, s, "SEGMENT renamed", "null static n > 4; bob static n > 3; bob condition n > 2; ann condition n > 1")
		if got := mustDo(t, s, "SHOW VERSIONS OF SEGMENT renamed"); !strings.Contains(got, "\n"+first+" | ") {
			t.Errorf("%s lacks the first version_id %s", got, first)
		}
		if got := mustDo(t, s, "DESCRIBE renamed"); !strings.Contains(got, "description | Bigger | null | null\nlabel | a | null | null\nlabel | b | null | null") {
			t.Errorf("DESCRIBE says %s", got)
		}
		converse(t, s, "DROP SEGMENT renamed\nCREATE WATERFALL renamed AS a: n > 5, b\nCREATE OR REPLACE WATERFALL renamed AS c: n > 6")
		wantVersions(t, s, "WATERFALL renamed", "null waterfall c: n > 6; null waterfall a: n > 5, b")
		if sch, _ := s.node.Schema("shop"); len(s.node.Catalog().EarlierVersions(sch.Base)) != 1 {
			t.Error("the versions of a dropped segment are kept")
		}
		stop()
	}
}

func TestVersionsAreBounded(t *testing.T) {
	t.Parallel()
	s := openService(t)
	count := func() int { return strings.Count(versions(t, s, "SEGMENT s"), ";") }
	for i := range catalog.MaxEarlierVersions + 5 {
		mustDo(t, s, fmt.Sprintf("CREATE OR REPLACE SEGMENT s AS id = '%d'", i))
	}
	for range 5 {
		mustDo(t, s, "CREATE OR REPLACE SEGMENT s AS id = 'same'")
	}
	if got := versions(t, s, "SEGMENT s"); count() != catalog.MaxEarlierVersions || strings.Count(got, "same") > 2 || !strings.Contains(got, "'24'") {
		t.Errorf("the versions are %s", got)
	}
	for i := range 4 {
		mustDo(t, s, fmt.Sprintf("CREATE OR REPLACE SEGMENT s AS id = '%0100000d'", i))
	}
	if count() != 2 {
		t.Errorf("%d earlier versions of 100,000 bytes are kept", count())
	}
	says(t, s, "DROP VERSIONS OF SEGMENT s", "2 earlier versions of segment s dropped", "DROP VERSIONS OF SEGMENT s", "0 earlier versions of segment s dropped")
}

func TestVersionsUnderAMask(t *testing.T) {
	t.Parallel()
	root := openService(t)
	converse(t, root, `CREATE ATTRIBUTE n INT
		CREATE ATTRIBUTE email TEXT
		CREATE ATTRIBUTE phone TEXT PERSONAL
		CREATE SEGMENT hidden AS email = 'h' WITH (description = 'tells')
		CREATE SEGMENT s AS n > 1
		CREATE OR REPLACE SEGMENT s AS email = 'e'
		CREATE OR REPLACE SEGMENT s AS phone = 'p'
		CREATE OR REPLACE SEGMENT s AS IN SEGMENT hidden
		CREATE OR REPLACE SEGMENT s AS n > 2
		CREATE OR REPLACE STATIC SEGMENT s AS email = 'static'
		ALTER ATTRIBUTE email PERSONAL
		DROP ATTRIBUTE phone`)
	masked := withToken(t, root, "m ROLES define, read, erase ON shop")
	wantVersions(t, masked, "SEGMENT s", "null static null; null condition n > 2; null condition null; null condition null; null condition null; null condition n > 1")
	if got := mustDo(t, masked, "SHOW VERSIONS OF SEGMENT s"); strings.Count(got, "\nnull | ") != 3 {
		t.Errorf("hidden conditions have their version_id: %s", got)
	}
	if got := mustDo(t, masked, "SHOW SEGMENTS"); strings.Contains(got, "tells") {
		t.Errorf("a hidden segment has its description: %s", got)
	}
	converse(t, masked, `SHOW VERSIONS OF SEGMENT hidden => FORBIDDEN
		DROP VERSIONS OF SEGMENT hidden => FORBIDDEN
		ALTER SEGMENT hidden WITH (labels = ()) => FORBIDDEN
		ALTER ATTRIBUTE email WITH (display_name = 'x') => FORBIDDEN
		CREATE SEGMENT mine AS n > 0`)
	reader := withToken(t, root, "r ROLES read ON shop")
	converse(t, reader, "SHOW VERSIONS OF SEGMENT s => FORBIDDEN")
	for who, want := range map[*Session]string{masked: "m", reader: ""} {
		sch, _ := who.Schema("shop")
		if mine, _ := sch.Segment("mine"); mine.Author != want {
			t.Errorf("%s sees the author %q", who.name(), mine.Author)
		}
	}
}

func TestErasureReachesVersions(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s, stop := openConfigured(t, node.Config{Dir: dir})
	defer stop()
	converse(t, s, `CREATE BASE shop WITH (spread = 1)
		UPSERT CONTACT 'zenobia' SET email = 'Quirin@example.com'
		CREATE SEGMENT s AS id <> 'other'
		CREATE OR REPLACE SEGMENT s AS id <> 'zenobia'
		CREATE OR REPLACE SEGMENT s AS email <> 'quirin@example.com'
		CREATE OR REPLACE SEGMENT s AS TRUE
		DELETE CONTACT 'zenobia' NOW SUPPRESS (email)`)
	wantVersions(t, s, "SEGMENT s", "null condition TRUE; null condition id <> 'other'")
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		if bytes.Contains(content, []byte("zenobia")) || bytes.Contains(content, []byte("quirin")) {
			t.Errorf("%s has the contact", path)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}

func TestDisplayNames(t *testing.T) {
	t.Parallel()
	s := openService(t)
	converse(t, s, `CREATE ATTRIBUTE n INT WITH (display_name = 'Number')
		CREATE EVENT buy (amount INT, other INT) WITH (display_name = 'Order')
		ALTER EVENT buy amount WITH (display_name = 'Value')
		RENAME ATTRIBUTE n TO m
		ALTER ATTRIBUTE m TYPE TEXT
		ALTER EVENT buy amount TYPE FLOAT
		CREATE ATTRIBUTE v AS 1 WITH (display_name = 'One')
		CREATE OR REPLACE ATTRIBUTE v AS 2
		SHOW ATTRIBUTES => id | TEXT | no | null | null; created_at | TIMESTAMP | no | null | null; m | TEXT | no | null | Number; v | INT | no | 2 | One
		SHOW EVENTS => buy | null | null | 0 | Order; buy | amount | FLOAT | null | Value; buy | other | INT | null | null`)
	for text, want := range map[string]string{
		"DESCRIBE contacts": "| Number", "DESCRIBE m": "display name | Number", "DESCRIBE v": "display name | One",
		"DESCRIBE buy": "| Order | Value", "DESCRIBE buy.amount": "display name | Value",
	} {
		if got := mustDo(t, s, text); !strings.Contains(got, want) {
			t.Errorf("%s lacks %q: %s", text, want, got)
		}
	}
	converse(t, s, `ALTER ATTRIBUTE m WITH (display_name = '')
		ALTER ATTRIBUTE v WITH (display_name = '')
		SHOW ATTRIBUTES => id | TEXT | no | null; created_at | TIMESTAMP | no | null; m | TEXT | no | null; v | INT | no | 2
		ALTER ATTRIBUTE id WITH (display_name = 'x') => INVALID
		ALTER EVENT buy nope WITH (display_name = 'x') => UNKNOWN_NAME
		ALTER EVENT buy WITH (display_name = '`+strings.Repeat("x", 256)+`') => LIMIT
		CREATE SEGMENT s AS TRUE WITH (labels = ('')) => INVALID
		CREATE SEGMENT s AS TRUE WITH (description = '`+strings.Repeat("x", 4097)+`') => LIMIT
		CREATE ATTRIBUTE email TEXT PERSONAL WITH (inferred) => INVALID
		CREATE ATTRIBUTE widens INT WITH (inferred)
		UPSERT CONTACT 'a' SET widens = 1.5
		ALTER ATTRIBUTE widens WITH (inferred = false)
		UPSERT CONTACT 'a' SET widens = 'x' => TYPE_MISMATCH`)
}

func TestOptionsTakeParameters(t *testing.T) {
	t.Parallel()
	s := openService(t)
	text := func(s string) schema.Value { return schema.Value{Kind: schema.KindText, S: s} }
	ask := func(statement string, values ...schema.Value) error {
		params := map[string]schema.Value{}
		for i, v := range values {
			params[fmt.Sprint(i+1)] = v
		}
		_, err := s.Query(t.Context(), Request{Base: "shop", Text: statement, Params: params}, &answers{})
		return err
	}
	const create = "CREATE BASE b WITH (timezone = $1, spread = $2, widen_to_text = $3)"
	four, no := schema.Value{Kind: schema.KindInt, I: 4}, schema.Value{Kind: schema.KindBool}
	wantCode(t, ask(create, text("UTC'), spread = (1"), four, no), diag.Invalid)
	wantCode(t, ask(create, schema.Value{}, four, no), diag.Type)
	wantCode(t, ask(create, text("UTC"), four, no, no), diag.Invalid)
	if err := ask(create, text("Asia/Tokyo"), four, no); err != nil {
		t.Fatal(err)
	}
	if got := dumpOf(t, s, "b"); !strings.Contains(got, "(timezone = 'Asia/Tokyo', schema = open, spread = 4, widen_to_text = false)") {
		t.Errorf("the base is %s", got)
	}
	for _, kind := range []string{"SEGMENT s AS", "STATIC SEGMENT t AS", "WATERFALL w AS a:"} {
		mustDo(t, s, "CREATE "+kind+" TRUE")
		replace := "CREATE OR REPLACE " + kind + " id = $4 WITH (if_version = $1, description = $2, labels = $3)"
		values := []schema.Value{text(lastVersionID(t, s)), text("it's"), {Kind: schema.KindSet, Set: []string{"a", "b"}}, text("x")}
		if err := ask(replace, values...); err != nil {
			t.Fatal(err)
		}
		wantStale(t, kind, ask(replace, values...))
	}
	if got := dumpOf(t, s, "shop"); strings.Count(got, "WITH (description = 'it''s', labels = ('a', 'b'))") != 3 {
		t.Errorf("the segments are %s", got)
	}
}
