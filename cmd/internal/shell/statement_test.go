package shell

import (
	"strings"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
)

func mustParse(t *testing.T, text string) ast.Stmt {
	t.Helper()
	stmt, err := parse.Statement(text)
	if err != nil {
		t.Fatal(err)
	}
	return stmt
}

func TestLastConditionIsNeverWiderThanItsQuery(t *testing.T) {
	const refused = ""
	for text, want := range map[string]string{
		"COUNT":                   "TRUE",
		"SELECT id FROM contacts": "TRUE",
		"SELECT id FROM public.contacts c WHERE c.age > 70": "(age > 70)",
		"SELECT qty FROM buy WHERE qty > 1":                 "(qty > 1)",
		"SELECT id FROM segments.vip":                       "(IN SEGMENT vip)",
		"SELECT id FROM segments.vip WHERE vip.a OR b":      "(IN SEGMENT vip AND (a OR b))",

		"SELECT c.id FROM contacts c JOIN buy b ON b.contact = c.id WHERE c.age > 70": refused,
		"WITH old AS (SELECT id FROM contacts WHERE age > 70) SELECT id FROM old":     refused,
		"SELECT id FROM (SELECT id FROM contacts WHERE age > 70) t":                   refused,
		"SELECT id FROM contacts EXCEPT SELECT contact FROM buy":                      refused,
		"SELECT email FROM contacts GROUP BY 1 HAVING count(*) > 1":                   refused,
		"SELECT contact FROM buy": refused,
		"SELECT 1":                refused,
	} {
		s := &Shell{where: "(earlier)"}
		s.remember(mustParse(t, text))
		if got, err := s.substituted("_"); got != want || (err != nil) != (want == refused) {
			t.Errorf("%s: %q (%v), want %q", text, got, err, want)
		}
	}
}

func TestLastConditionWarnsOfItsClock(t *testing.T) {
	for text, warns := range map[string]bool{"COUNT _": true, "COUNT _ AS OF '2025-06-01'": false, "COUNT name = '_'": false} {
		var said strings.Builder
		s := &Shell{cfg: Config{Err: &said}}
		s.remember(mustParse(t, "COUNT DID buy WITHIN 30d AS OF '2025-06-01'"))
		s.warnOfClock(text, mustParse(t, text))
		if strings.Contains(said.String(), "AS OF '2025-06-01'") != warns {
			t.Errorf("%s: %q", text, said.String())
		}
	}
}
