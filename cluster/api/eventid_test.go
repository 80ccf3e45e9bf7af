package api

import (
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/schema"
)

const repeatsStay = "drops repeated ids from now on; repeats that are stored stay"

func TestDropEventID(t *testing.T) {
	t.Parallel()
	says(t, openService(t),
		"CREATE EVENT sale (no INT, line INT, id TEXT)", "event sale created",
		"TRACK sale FOR 'a' (no = 1, id = 'x')", "1 contact created, 1 event stored",
		"TRACK sale FOR 'a' ID '77'", "1 event stored",
		"ALTER EVENT sale ID no", "event sale "+repeatsStay,
		"ALTER EVENT sale DROP ID line", "INVALID: the ID of sale is no, not line",
		"CREATE SEGMENT one AS DID sale[event_id = '1']", "segment one created",
		"ALTER EVENT sale DROP ID no", "CONFLICT: the event_id of sale cannot be changed: it is used by the segment one",
		"DROP SEGMENT one", "segment one dropped",
		"COUNT DID sale[event_id = '1']", "1",

		// DROP id is about the property, and never about the ID.
		"ALTER EVENT sale DROP id", "event sale changed",
		"ALTER EVENT sale DROP id", "UNKNOWN_NAME: there is no property id of the event sale",
		"TRACK sale FOR 'a' (no = 1)", "1 duplicate dropped",

		"ALTER EVENT sale DROP ID no", "event sale has no ID now, and keeps every event that comes",
		"ALTER EVENT sale DROP ID no", "INVALID: sale has no ID no",
		"COUNT DID sale[event_id = '1']", "0",
		"COUNT DID sale[event_id = '77'] AND DID sale[no = 1]", "1",
		"TRACK sale FOR 'a' (no = 1)", "1 event stored",

		// Line 1 is no repeat of order 1.
		"ALTER EVENT sale ID line", "event sale "+repeatsStay,
		"TRACK sale FOR 'a' (no = 2, line = 1)", "1 event stored",
		"TRACK sale FOR 'a' (no = 2, line = 1)", "1 duplicate dropped",
		"TRACK sale FOR 'a' (no = 3, line = 1)", "EXISTS: the contact has an event sale with this line and other values",

		"CREATE EVENT mail (n INT) ID event_id", "event mail created",
		"TRACK mail FOR 'a' ID 'm1'", "1 event stored",
		"ALTER EVENT mail DROP ID event_id", "event mail has no ID now, and keeps every event that comes",
		"TRACK mail FOR 'a' ID 'm1'", "1 event stored",
		"COUNT count(mail[event_id = 'm1']) = 2", "1",
	)
}

func TestSharedIDsAreCountedForThoseWhoMayCount(t *testing.T) {
	t.Parallel()
	root := openService(t)
	converse(t, root, strings.Repeat(`TRACK "my sale" FOR 'a' (no = 1)
		TRACK "my sale" FOR 'b' (no = NULL)
		`, 3)+strings.Repeat(`TRACK "my sale" FOR 'c' (no = 1)
		`, 2)+`TRACK "my sale" FOR 'a' (no = 2)
		TRACK "my sale" FOR 'b' (no = 1)`)
	const shared = ` events of 2 contacts share an id with another event of their contact; if they are different events, write ALTER EVENT "my sale" DROP ID no`
	for token, want := range map[string]string{
		"reads ROLES define, read ON shop":                     ": 5" + shared,
		"counts ROLES define, count ON shop":                   ": at least 4" + shared,
		"two ROLES define, count ON shop WITH (minimum = 2)":   ": at least 4" + shared,
		"three ROLES define, count ON shop WITH (minimum = 3)": "",
		"defines ROLES define ON shop":                         "",
	} {
		says(t, withToken(t, root, token), `ALTER EVENT "my sale" ID no`, "event my sale "+repeatsStay+want)
	}
}

// TestOlderTypeIsExamined has types as release 0.3.0 left them: without a rule, and with whatever their senders had repeated.
func TestOlderTypeIsExamined(t *testing.T) {
	t.Parallel()
	const stored, dropped = "1 event stored", "1 duplicate dropped"
	for _, c := range []struct{ event, second, want string }{
		{"retried", "AT '2026-01-01' ID 'o1' (sku = 'a', n = 1)", dropped},
		{"lines", "AT '2026-01-01' ID 'o1' (sku = 'b', n = 1)", stored},
		{"visits", "AT '2026-01-01 00:00:01' ID 'o1' (sku = 'a', n = 1)", stored},
		{"gaps", "AT '2026-01-01' ID 'o1' (sku = 'a')", stored},
	} {
		s := openService(t)
		track := "TRACK " + c.event + " FOR 'a' AT '2026-01-01' ID 'o1' "
		mustDo(t, s, "CREATE EVENT "+c.event+" (sku TEXT, n INT, f FLOAT, b BOOL, k KEY, d DATE, at TIMESTAMP, x DECIMAL(2))")
		mustDo(t, s, "ALTER EVENT "+c.event+" DROP ID event_id")
		mustDo(t, s, track+"(sku = 'a', n = 1)")
		mustDo(t, s, "TRACK "+c.event+" FOR 'a' "+c.second)
		_, err := s.node.ChangeSchema(t.Context(), "shop", func(now *schema.Schema) (*schema.Schema, error) {
			next := now.Clone()
			next.Events[0].Repeats = schema.RepeatsUnexamined
			return next, nil
		})
		if err != nil {
			t.Fatal(err)
		}
		says(t, s, track+"(sku = 'a', n = 1)", c.want, track+"(sku = 'a', n = 1)", c.want)
	}
}
