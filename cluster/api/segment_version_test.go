package api

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/write"
)

// lastVersionID returns the version_id in the last row of SHOW SEGMENTS.
func lastVersionID(t *testing.T, s *Session) string {
	t.Helper()
	shown := mustDo(t, s, "SHOW SEGMENTS")
	cells := strings.Split(shown, " | ")
	return cells[max(0, len(cells)-3)]
}

func wantStale(t *testing.T, what string, err error) {
	t.Helper()
	if known, ok := errors.AsType[*diag.Error](err); !ok || known.Code != diag.Conflict || known.Reason != diag.StaleVersion {
		t.Errorf("%s: got %v, want a stale version", what, err)
	}
}

func TestReplacementNamesItsVersion(t *testing.T) {
	t.Parallel()
	s := openService(t)
	manyContacts(t, s, 10)
	for _, kind := range []struct{ create, drop string }{
		{"SEGMENT s AS", "SEGMENT"}, {"LIVE SEGMENT s AS", "SEGMENT"}, {"STATIC SEGMENT s AS", "SEGMENT"}, {"WATERFALL s AS low:", "WATERFALL"},
	} {
		replace := func(version, more string) error {
			_, err := do(s, fmt.Sprintf("CREATE OR REPLACE %s n < 2 WITH (if_version = '%s'%s)", kind.create, version, more))
			return err
		}
		refused := func(when, version string) {
			t.Helper()
			before := mustDo(t, s, "SHOW SEGMENTS")
			wantStale(t, kind.create+" "+when, replace(version, ""))
			wantStale(t, kind.create+" "+when+", as a dry run", replace(version, ", dry_run"))
			if before != "" && !strings.Contains(before, lastVersionID(t, s)) {
				t.Errorf("%s %s: the refused statement has changed the segment", kind.create, when)
			}
		}
		mustDo(t, s, "CREATE "+kind.create+" n < 1")
		first := lastVersionID(t, s)
		refused("with an empty version", "")

		// None of these is a new definition.
		mustDo(t, s, "RENAME "+kind.drop+" s TO other")
		mustDo(t, s, "RENAME "+kind.drop+" other TO s")
		mustDo(t, s, "CREATE ATTRIBUTE unrelated INT")
		mustDo(t, s, "DROP ATTRIBUTE unrelated")
		if err := errors.Join(replace(first, ", dry_run"), replace(first, "")); err != nil {
			t.Fatalf("%s at its version: %v", kind.create, err)
		}
		refused("after a replacement", first)

		second := lastVersionID(t, s)
		mustDo(t, s, "DROP "+kind.drop+" s")
		refused("after DROP", second)
		mustDo(t, s, "CREATE "+kind.create+" n < 2")
		refused("made anew with the same condition", second)
		mustDo(t, s, "DROP "+kind.drop+" s")
	}
	says(t, s,
		"CREATE SEGMENT s AS n < 1 WITH (if_version = 'v1')", "INVALID: if_version names the definition that is replaced, and this statement replaces none",
		"CREATE OR REPLACE LIST l ('a') WITH (if_version = 'v1')", "SYNTAX: there is no option if_version",
		"CREATE OR REPLACE STATIC SEGMENT s FROM 'f.csv' WITH (if_version = 'v1')", "SYNTAX: there is no option if_version",
	)
}

func TestStaticSegmentChecksItsVersionAfterFilling(t *testing.T) {
	t.Parallel()
	s := openService(t)
	manyContacts(t, s, 10)
	mustDo(t, s, "CREATE SEGMENT s AS n < 1")
	stmt, err := parse.Statement("CREATE OR REPLACE STATIC SEGMENT s () WITH (if_version = '" + lastVersionID(t, s) + "')")
	if err != nil {
		t.Fatal(err)
	}
	op, err := s.beginFilling("shop", "", write.Effects{})
	if err != nil {
		t.Fatal(err)
	}
	b, err := op.beginStatic(t.Context(), stmt.(*ast.CreateSegment), nil)
	if err != nil {
		t.Fatal(err)
	}
	b.fill = func() (node.Written, error) {
		_, err := do(s, "CREATE OR REPLACE SEGMENT s AS n < 7")
		return node.Written{}, err
	}
	_, err = b.finish(t.Context())
	wantStale(t, "replaced while it was filled", err)
	says(t, s, "COUNT IN SEGMENT s", "7")
}
