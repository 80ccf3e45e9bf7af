package api

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
)

func TestCheckAndCompletionKnowWhatIsHidden(t *testing.T) {
	t.Parallel()
	receiver := fixture.NewReceiver(t, http.NotFound)
	n := fixture.Node(t, node.Config{TriggerGuard: receiver.Guard})
	root := New(n, Config{}).Local()
	converse(t, root, `CREATE BASE shop WITH (spread = 1)
		UPSERT CONTACT 'c' SET email = 'a@b.c', country = 'PL'
		TRACK visit FOR 'c'
		CREATE LIVE SEGMENT nobody AS email = 'x'
		CREATE LIVE SEGMENT idle AS country = 'x'
		CREATE TRIGGER mailing ON SEGMENT nobody POST '`+receiver.URL+`'
		CREATE TRIGGER welcome ON SEGMENT idle POST '`+receiver.URL+`'
		ALTER ATTRIBUTE country NOT PERSONAL
		ALTER ATTRIBUTE email PERSONAL => attribute email changed; triggers that depend on it go on sending until PAUSE or DROP TRIGGER: mailing`)
	s, admin := withToken(t, root, "k ROLES export, ingest, define, erase ON shop"), withToken(t, root, "a ROLES admin ON shop")
	for _, text := range []string{
		"UPDATE contacts SET country = email WHERE TRUE", "UPDATE contacts SET country = $c WHERE email IS NULL", "DELETE FROM visit WHERE contact.email = 'x'",
		"CREATE SEGMENT s AS email = 'x'", "CREATE STATIC SEGMENT s AS email = 'x'", "CREATE WATERFALL w AS a: email = 'x', rest",
		"COUNT email = $e", "SHOW PARKED OF TRIGGER mailing",
	} {
		if err := s.Check(t.Context(), "shop", text).Err; !hasCode(err, diag.Forbidden) {
			t.Errorf("%s: %v", text, err)
		}
		if err := admin.Check(t.Context(), "shop", text).Err; err != nil {
			t.Errorf("%s, with the role: %v", text, err)
		}
	}
	if _, err := do(s, "PAUSE TRIGGER mailinq"); err == nil || strings.Contains(fmt.Sprint(err), "mailing") {
		t.Errorf("a hidden trigger is suggested: %v", err)
	}
	const begun = "PAUSE TRIGGER "
	for who, want := range map[*Session][2]bool{admin: {true, true}, s: {false, true}, withToken(t, root, "c ROLES count ON shop"): {false, false}} {
		got := fmt.Sprint(who.Complete(t.Context(), "shop", begun, len(begun)))
		if [2]bool{strings.Contains(got, "mailing"), strings.Contains(got, "welcome")} != want {
			t.Errorf("%s is offered %s", who.name(), got)
		}
	}
}
