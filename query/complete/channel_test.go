package complete

import (
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/schema"
)

func TestChannelsAreOffered(t *testing.T) {
	sch := &schema.Schema{Channels: []schema.Segment{{Name: "mail", Address: "email"}}}
	for text, want := range map[string]string{"COUNT REA": "REACHABLE BY", "COUNT REACHABLE BY ": "mail", "COUNT REACHABLE BY mail ": "AND", "ALTER CHANNEL ": "mail"} {
		got := Complete(text, len(text), Names{Schema: sch}).Candidates
		if !slices.ContainsFunc(got, func(c Candidate) bool { return c.Text == want }) {
			t.Errorf("%q is offered %v; want %s", text, got, want)
		}
	}
}

func TestSecretsOfChannelsAreHidden(t *testing.T) {
	const text = "ALTER CHANNEL mail POST 'https://x.example/token' SET (headers = ('A' = 'token'))"
	if got := WithoutSecrets(text); strings.Contains(got, "token") {
		t.Errorf("it shows %s", got)
	}
}
