package api

import (
	"testing"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/query/parse"
)

func TestDeleteFromContacts(t *testing.T) {
	t.Parallel()
	s := openService(t)
	manyContacts(t, s, 1000)
	says(t, s,
		"CREATE LIVE SEGMENT low AS n < 100", "live segment low created",
		"TRACK visit FOR 'c5'", "1 event stored",
		"TRACK visit FOR 'c50'", "1 event stored",
		"DELETE FROM contacts WHERE n < 0", "0 contacts deleted",
		"DELETE FROM contacts WHERE n < 10", "10 contacts deleted",
		"SELECT contact FROM visit", "c50",
		"DELETE FROM contacts WHERE IN SEGMENT low AND DID NOT visit", "89 contacts deleted",
		"COUNT IN SEGMENT low", "1",
		"DELETE FROM contacts WHERE IN TOP 100 BY n", "100 contacts deleted",
		"SELECT count(*), min(n), max(n) FROM contacts", "801 | 50 | 899",
		"DELETE FROM contacts WHERE nothing = 1", "UNKNOWN_NAME: there is no attribute nothing",
		"DELETE FROM contacts WHERE TRUE", "801 contacts deleted",
		"COUNT", "0",
	)
}

func TestAlterEventID(t *testing.T) {
	t.Parallel()
	says(t, openService(t),
		"CREATE EVENT sale (no INT, total FLOAT)", "event sale created",
		"TRACK sale FOR 'a' (no = 1)", "1 contact created, 1 event stored",
		"TRACK sale FOR 'a' (no = 1)", "1 event stored",
		"ALTER EVENT sale ID total", "TYPE_MISMATCH: an ID is TEXT, KEY or INT; total is FLOAT",
		"ALTER EVENT sale ID nr", "UNKNOWN_NAME: there is no property nr of the event sale",
		"CREATE SEGMENT one AS DID sale[event_id = '1']", "segment one created",
		"ALTER EVENT sale ID no", "CONFLICT: the event_id of sale cannot be changed: it is used by the segment one",
		"DROP SEGMENT one", "segment one dropped",
		"ALTER EVENT sale ID no", "event sale drops repeated ids from now on; repeats that are stored stay: 2 events of 1 contact share an id "+
			"with another event of their contact; if they are different events, write ALTER EVENT sale DROP ID no",
		"COUNT DID sale[event_id = '1']", "1",
		"TRACK sale FOR 'a' (no = 1)", "1 duplicate dropped",
		"ALTER EVENT sale no TYPE TEXT", "no is TEXT now",
		"TRACK sale FOR 'a' (no = '1')", "1 duplicate dropped",
		"SELECT count(*) FROM sale", "2",
		"ALTER EVENT sale ID no", "event sale drops repeated ids from now on; repeats that are stored stay: 2 events of 1 contact share an id "+
			"with another event of their contact; if they are different events, write ALTER EVENT sale DROP ID no",
		"ALTER EVENT sale ID event_id", "INVALID: sale has the ID no already",
		"TRACK mail FOR 'a' ID 'm1'", "1 event stored",
		"ALTER EVENT mail ID event_id", "event mail drops repeated ids from now on; repeats that are stored stay",
		"TRACK mail FOR 'a' ID 'm1'", "1 duplicate dropped",
	)
}

func TestASourceThatMayDeleteNeedsErase(t *testing.T) {
	for rest, want := range map[string]bool{
		"INTO contacts WITH (ENVELOPE = debezium)": true, "INTO contacts": false, "INTO visit WITH (envelope = debezium)": false,
	} {
		stmt, err := parse.Statement("CREATE SOURCE s FROM $url " + rest)
		if err != nil || ruleOf(stmt).Roles.Has(auth.Erase) != want {
			t.Errorf("%s: %v, or erase is not %t", rest, err, want)
		}
	}
}
