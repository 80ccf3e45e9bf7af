package load

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/print"
)

// chooses runs a statement with a file, and returns the addresses that were sent, and what the user is told.
func (s *shop) chooses(text string) (sent []string, told string) {
	cfg := Config{Client: s.client, Base: "shop", Text: text, Progress: silent{}}
	report, err := Choices(s.t.Context(), cfg, s.statement(text).(*ast.Subscription), func(part *ast.Subscription) (string, []string, error) {
		for _, address := range part.Addresses {
			sent = append(sent, address.(*ast.Literal).Text)
		}
		answer, err := s.client.Query(s.t.Context(), "shop", print.Stmt(part), "csv")
		if err != nil {
			return "", nil, err
		}
		return answer.Message, answer.Warnings(), answer.Body.Close()
	})
	if err != nil {
		return sent, err.Error()
	}
	return sent, strings.Join(append([]string{report.Message}, report.Notes...), "\n")
}

func shopWithChannels(t *testing.T) *shop {
	return newShop(t, "UPSERT CONTACT 'a' SET mobile = '+48123', email = 'a@x.example', token = 'x:1'", "UPSERT CONTACT 'b' SET email = 'b@x.example'",
		"UPSERT CONTACT 'c' SET email = 'Cy <c@x.example>'", "CREATE CHANNEL sms ADDRESS mobile CONSENT (TRUE)",
		"CREATE CHANNEL mail ADDRESS email CONSENT (TRUE)", "CREATE CHANNEL push ADDRESS token CONSENT (TRUE)")
}

func TestAddressesOfAFile(t *testing.T) {
	s := shopWithChannels(t)
	for _, c := range []struct{ content, rest, sent, told string }{
		{"a@x.example\nO'b@x.example\nA@x.example\n", "FROM mail", "a@x.example O'b@x.example", "1 address matches no contact"},
		{"+48123\n0048124\n", "FROM sms", "+48123 0048124", "2 addresses unsubscribed from sms"},
		{"Number\n48123\n", "FROM sms", "48123", "1 address matches no contact"},
		{"Phone 1\n+48123\n", "FROM sms", "+48123", "name of the column"},
		{"id,Mobile\n1,+48123\n2,\n", "FROM sms", "+48123", "1 row without an address"},
		{"id,Number\n1,0123\n", "(address = Number) FROM sms", "0123", ""},
		{"id#Number\n1#48123\n", "(mobile = concat('+', Number)) FROM sms WITH (delimiter = '#', format = csv)", "+48123", ""},
		{"id,Number\n1,0123\n", "FROM sms", "", "has no column mobile"},
		{"mobile\n4.8123E+10\n", "FROM sms", "", "not one phone number"},
		{"token\nany:thing\n", "FROM push", "any:thing", ""},
		{"email\ncy <c@x.example>\n", "FROM mail", "cy <c@x.example>", ""},
		{"email\na@x.example\nBo <b@x.example>\n", "FROM mail", "", "line 3"},
		{"id\na\nb\n", "FROM mail", "", "not one email address"},
		{"email\n", "FROM mail", "", "has no addresses"},
		{"", "FROM mail", "", "no.csv"},
		{"email\na@x.example\nb\n", "FROM mail WITH (dry_run)", "", "1 row with an address; 1 row rejected"},
		{"email\na@x.example\n", "FROM mail WITH (only_new)", "", "no option"},
		{"email,day\na@x.example,2024-01-01\nb@x.example,soon\n", "(time = day) FROM mail", "", "line 3"},
	} {
		sent, told := s.chooses("UNSUBSCRIBE FILE '" + s.file("no.csv", c.content) + "' " + c.rest)
		if strings.Join(sent, " ") != c.sent || !strings.Contains(told, c.told) {
			t.Errorf("%q %s sends %q, and says %q; want %q and %q", c.content, c.rest, sent, told, c.sent, c.told)
		}
	}
}

func TestRowsOfRefusalsHaveTheirTimes(t *testing.T) {
	const strangers = 6000 // two statements
	s := shopWithChannels(t)
	var rows strings.Builder
	rows.WriteString("email,day\na@x.example,13.01.2024\nb@x.example,13.03.2024\nB@x.example,13.01.2024\nundated@x.example,\n")
	for _, malformed := range []string{"mailto:d@x.example", "d@x.example;", "d@x.example e@x.example"} {
		rows.WriteString(malformed + ",13.01.2024\n")
	}
	for i := range strangers {
		fmt.Fprintf(&rows, "stranger%d@x.example,13.01.2024\n", i)
	}
	file, rejects := s.file("no.csv", rows.String()), s.file("rejects.csv", "")
	s.ask("SUBSCRIBE ADDRESS 'a@x.example', 'b@x.example' TO mail AT '2024-02-01'")
	_, told := s.chooses("UNSUBSCRIBE FILE '" + file + "' (time = day) FROM mail ON ERROR SKIP REJECTS TO '" + rejects + "'")
	for _, want := range []string{"6002 addresses unsubscribed from mail; 1 left as before", "3 rows rejected", "6001 addresses match no contact", "1 row without a time"} {
		if !strings.Contains(told, want) {
			t.Errorf("the report lacks %q:\n%s", want, told)
		}
	}
	if listed, _ := os.ReadFile(rejects); strings.Count(string(listed), "not one email address") != 3 {
		t.Errorf("the rejected rows are:\n%s", listed)
	}
	s.is("SELECT id FROM contacts WHERE NOT REACHABLE BY mail", "b")
	if sent, told := s.chooses("SUBSCRIBE FILE '" + file + "' (time = day) TO mail"); sent != nil || !strings.Contains(told, "the time is empty") {
		t.Errorf("a subscription without its time: %s", told)
	}
}
