package shell

import (
	"strings"
	"testing"

	"github.com/musterdb/muster/cmd/internal/session"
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
		s := &Shell{session: &session.Session{}, where: selection{table: contactsTable}}
		s.remember(mustParse(t, text))
		if got, err := s.substituted("_"); got != want || (err != nil) != (want == refused) {
			t.Errorf("%s: %q (%v), want %q", text, got, err, want)
		}
	}
}

func TestLastConditionWarnsOfItsClock(t *testing.T) {
	for text, warns := range map[string]bool{"COUNT _": true, "COUNT _ AS OF '2025-06-01'": false, "COUNT name = '_'": false} {
		var said strings.Builder
		s := &Shell{session: &session.Session{}, cfg: Config{Err: &said}}
		s.remember(mustParse(t, "COUNT DID buy WITHIN 30d AS OF '2025-06-01'"))
		s.warnOfClock(text, mustParse(t, text))
		if strings.Contains(said.String(), "AS OF '2025-06-01'") != warns {
			t.Errorf("%s: %q", text, said.String())
		}
	}
}

func TestLastConditionKeepsItsTable(t *testing.T) {
	const (
		refused    = ""
		ofBuy      = "SELECT contact FROM buy WHERE n = 1"
		correlated = "SELECT id FROM contacts c WHERE EXISTS (SELECT 1 FROM buy WHERE contact = c.id)"
	)
	for _, c := range []struct{ first, then, want string }{
		{"COPY (SELECT id FROM contacts WHERE n = 1) TO 'x.csv'", "DELETE FROM contacts WHERE _", "(n = 1)"},
		{ofBuy, "SELECT id FROM contacts WHERE _", refused},
		{ofBuy, "DELETE FROM contacts WHERE _", refused},
		{ofBuy, "CREATE SEGMENT s AS _", refused},
		{ofBuy, "DELETE FROM buy WHERE _", "(n = 1)"},
		{ofBuy, "COUNT DID buy[_]", "(n = 1)"},
		{ofBuy, "COUNT id IN (SELECT contact FROM buy WHERE _)", "(n = 1)"},
		{"COUNT n = 1", "DELETE FROM buy WHERE _", refused},
		{"COUNT n = 1", "SELECT n FROM buy WHERE contact IN (_)", "(n = 1)"},
		{"COUNT DID buy", "SELECT n FROM buy WHERE _", "(DID buy)"},
		{correlated, "COUNT _", "= contacts.id"},
		{correlated, "SELECT id FROM contacts c WHERE _", "= c.id"},
		{strings.Replace(correlated, "buy", "buy, contacts", 1), "COUNT _", "= c.id"},
	} {
		s := &Shell{session: &session.Session{}, where: selection{table: contactsTable}}
		s.remember(mustParse(t, c.first))
		if got, err := s.substituted(c.then); !strings.Contains(got, c.want) || (err != nil) != (c.want == refused) {
			t.Errorf("%s; %s: %q (%v), want %q", c.first, c.then, got, err, c.want)
		}
	}
}
