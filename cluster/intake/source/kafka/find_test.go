package kafka

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestATopicFindsContactsByAnAttribute(t *testing.T) {
	f := start(t, alone)
	f.ask("UPSERT CONTACT 'ann' SET number = 1")
	f.ask("UPSERT CONTACT 'bob' SET number = 2")
	f.ask("CREATE SOURCE s FROM URL INTO contacts (id BY number = no, tier = notes) WITH (envelope = debezium, on_delete = clear)")
	f.ask("CREATE SOURCE p FROM URL INTO contacts (id BY number = no, kept = notes) WITH (envelope = debezium)")
	f.read(0)
	f.transact(true, changeOf("c", 1, `,"notes":"gold"`), changeOf("c", 2, `,"notes":"blue"`), changeOf("c", 3, `,"notes":"red"`))
	f.await("SELECT id, tier, kept FROM contacts ORDER BY id", "ann gold gold\nbob blue blue")
	f.transact(true, changeOf("d", 3, ""), changeOf("d", 1, ""))
	f.await("SELECT id, tier IS NULL, kept FROM contacts ORDER BY id", "ann true gold\nbob false blue")
	if parked := f.ask("SHOW PARKED OF SOURCE s"); parked != "" {
		t.Errorf("parked: %s", parked)
	}
}

// TestABlockIsNotRepeatedForOtherContacts gives an address to another contact while a block may be partly stored.
func TestABlockIsNotRepeatedForOtherContacts(t *testing.T) {
	f := start(t, alone)
	f.ask("UPSERT CONTACT 'ann' SET email = 'a@example.com'")
	f.ask("CREATE SOURCE s FROM URL INTO visit (contact BY email = to, time = now(), n = n)")
	f.produce(`{"to":"a@example.com","n":1}`)
	f.die(0, spread)
	f.ask("UPSERT CONTACT 'ann' SET email = NULL")
	f.ask("UPSERT CONTACT 'bob' SET email = 'a@example.com'")
	f.read(0)
	f.awaitPause("their contacts have changed")
	f.await("SELECT contact, n FROM visit", "ann 1")
}

func TestOnlyRowsOfATopicAreResent(t *testing.T) {
	f := start(t, alone)
	f.ask("CREATE ATTRIBUTE size INT")
	f.ask("CREATE SOURCE s FROM URL INTO contacts WITH (on_delete = park)")
	record := func(age time.Duration, value string) *kgo.Record {
		return &kgo.Record{Value: []byte(value), Timestamp: time.Now().Add(-age)}
	}
	f.transact(true, record(2*time.Hour, `{"id":"ann","opt_in":true,"size":"L"}`), record(time.Hour, `{"id":"ann","opt_in":false}`), tombstone("bob"))
	f.read(0)
	f.awaitEnd()
	f.ask("ALTER ATTRIBUTE size TYPE TEXT")
	f.ask("RESEND PARKED OF SOURCE s")
	f.await("SELECT id, opt_in, size FROM contacts", "ann false L")
	f.wantAll(f.ask("SHOW PARKED OF SOURCE s"), "the row was deleted")
}

func TestAChangeEventIsResent(t *testing.T) {
	f := start(t, alone)
	f.ask("CREATE EVENT note (notes INT)")
	f.ask("CREATE SOURCE s FROM URL INTO note (contact = no, time = now(), notes = notes) WITH (envelope = debezium)")
	f.transact(true, changeOf("c", 1, `,"notes":"gold"`), changeOf("u", 1, `,"notes":"blue"`), changeOf("d", 1, ""))
	f.read(0)
	f.awaitEnd()
	f.ask("ALTER EVENT note notes TYPE TEXT")
	f.ask("RESEND PARKED OF SOURCE s")
	f.await("SELECT contact, notes FROM note", "1 gold")
}
