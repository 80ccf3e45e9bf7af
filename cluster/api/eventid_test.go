package api

import (
	"strings"
	"testing"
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
		"ALTER EVENT sale DROP ID no", "INVALID: sale has no ID",
		"COUNT DID sale[event_id = '1']", "0",
		"COUNT DID sale[event_id = '77'] AND DID sale[no = 1]", "1",
		"TRACK sale FOR 'a' (no = 1)", "1 event stored",

		// Line 1 is no repeat of order 1.
		"ALTER EVENT sale ID line", "event sale "+repeatsStay,
		"TRACK sale FOR 'a' (no = 2, line = 1)", "1 event stored",
		"TRACK sale FOR 'a' (no = 3, line = 1)", "1 duplicate dropped",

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
