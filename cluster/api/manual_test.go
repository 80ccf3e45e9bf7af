package api

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/tabular/rowtext"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/manual"
	"github.com/musterdb/muster/storage/testseed"
)

// csvSink keeps an answer as CSV shows it.
type csvSink struct {
	enc  *rowtext.Encoder
	text []byte
}

func (c *csvSink) Begin(s *arrow.Schema) (err error) {
	c.enc, err = rowtext.New(rowtext.CSV, s)
	return err
}

func (c *csvSink) Record(r arrow.Record) (err error) {
	c.text, err = c.enc.Append(c.text, r)
	return err
}

func (c *csvSink) Message(string) error { return nil }

// asCSV answers a statement of one cell as CSV shows it; nothing is NULL.
func asCSV(s *Session, text string) (string, error) {
	return asCSVInDialect(s, ast.Muster, text)
}

func asCSVInDialect(s *Session, dialect ast.Dialect, text string) (string, error) {
	to := &csvSink{}
	_, err := s.Query(context.Background(), Request{Base: "shop", Text: text, Dialect: dialect}, to)
	got := strings.Trim(string(to.text), "\r\n\"")
	if got == "" {
		got = "NULL"
	}
	return got, err
}

// openSample returns a session on the base that the examples of the reference query.
func openSample(t *testing.T) *Session {
	t.Helper()
	s := openService(t)
	for _, text := range manual.Sample {
		mustDo(t, s, text)
	}
	return s
}

// TestManual runs every example of query/manual, which the reference and the help show.
func TestManual(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	s := openSample(t)
	for _, section := range slices.Concat(manual.OperatorSections, manual.FunctionSections) {
		for _, e := range section.Entries {
			got, err := asCSVInDialect(s, section.Dialect, section.Query(e))
			if err != nil {
				t.Errorf("%s: %s: %v", e.Name, e.Example, err)
			} else if got != strings.ReplaceAll(e.Answer, `"`, `""`) {
				t.Errorf("%s: %s is %s, the manual says %s", e.Name, e.Example, got, e.Answer)
			}
			// Only this function is one that PostgreSQL defines otherwise, and that its dialect lacks.
			if _, err := asCSVInDialect(s, ast.PostgreSQL, section.Query(e)); err != nil && e.Name != "regexp_matches" {
				t.Errorf("%s in the dialect postgresql: %v", e.Example, err)
			}
		}
	}
	for _, words := range []string{
		"COUNT", "SELECT", "WITH", "CREATE SEGMENT", "CREATE WATERFALL", "CREATE VIEW", "RENAME VIEW", "ALTER VIEW", "DROP VIEW", "OVERLAP", "FUNNEL", "AFFINITY", "ALTER SEGMENT", "ALTER WATERFALL", "SHOW VERSIONS", "DROP VERSIONS",
		"CREATE OBJECT", "CREATE LOOKUP", "ALTER LOOKUP", "CREATE LIST", "ALTER LIST",
		"ALTER OBJECT", "UPSERT OBJECT", "UPSERT LOOKUP", "EXPLAIN CONTACT", "EXPLAIN", "DESCRIBE", "SHOW CONTACT", "SHOW SEGMENTS", "SHOW HISTORY", "SHOW", "CREATE BASE", "ALTER BASE",
		"CREATE ATTRIBUTE", "CREATE ATTRIBUTE AS", "ALTER ATTRIBUTE", "CREATE EVENT", "ALTER EVENT", "INSERT", "UPSERT CONTACT", "TRACK", "TRACK FOR contacts", "UPDATE", "DELETE FROM", "DELETE OBJECT", "DELETE LOOKUP", "RENAME",
		"CREATE CHANNEL", "ALTER CHANNEL", "UNSUBSCRIBE", "SUBSCRIBE", "SHOW CHANNELS", "SHOW REFUSALS", "DROP CHANNEL",
		"MERGE CONTACT", "DELETE CONTACT", "UNSUPPRESS", "DROP", "CREATE TOKEN", "CREATE USER", "ALTER TOKEN", "ALTER USER", "GRANT", "REVOKE", "SHOW AUDIT", "DROP TOKEN", "DROP USER",
		"CREATE SOURCE", "PAUSE SOURCE", "RESUME SOURCE", "ROTATE KEY", "SHOW PARKED OF SOURCE", "RESEND PARKED OF SOURCE", "DROP PARKED OF SOURCE", "DROP SOURCE",
	} {
		for _, text := range manual.Examples[words] {
			mustDo(t, s, text)
		}
		delete(manual.Examples, words)
	}
	for words := range manual.Examples {
		t.Errorf("the examples of %s are not run: add it to the list above, behind what it needs", words)
	}
}
