package kafka

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var anHourAgo = time.Now().Add(-time.Hour)

// at gives a record a time, in seconds after anHourAgo.
func at(second int, r *kgo.Record) *kgo.Record {
	r.Timestamp = anHourAgo.Add(time.Duration(second) * time.Second)
	return r
}

func consent(id, value string) *kgo.Record {
	return kgo.KeyStringRecord(id, fmt.Sprintf(`{"id":%q,"consent":%q}`, id, value))
}

func withKey(key []byte, r *kgo.Record) *kgo.Record {
	r.Key = key
	return r
}

// consume stores some records with a consumer of their own, which knows nothing of earlier ones.
func (f *fixture) consume(records ...*kgo.Record) {
	f.Helper()
	f.transact(true, records...)
	stop := f.read(0)
	f.awaitEnd()
	stop()
}

func (f *fixture) want(statement, want string) {
	f.Helper()
	if got := f.ask(statement); got != want {
		f.Errorf("%s gives %q, want %q", statement, got, want)
	}
}

func TestTheLaterOffsetOfAKeyWins(t *testing.T) {
	for _, onDelete := range []string{"delete", "clear"} {
		for _, oneBlock := range []bool{true, false} {
			t.Run(fmt.Sprint(onDelete, oneBlock), func(t *testing.T) {
				f := start(t, alone)
				f.ask("CREATE ATTRIBUTE consent TEXT")
				f.ask("CREATE SOURCE s FROM URL INTO contacts (id = id, consent = consent) WITH (on_delete = " + onDelete + ")")
				f.ask("UPSERT CONTACT 'back' SET n = 1")
				first := []*kgo.Record{
					at(60, consent("keyed", "yes")), at(60, withKey(nil, consent("keyless", "yes"))), at(9999, consent("ahead", "yes")),
					at(60, consent("gone", "yes")), at(60, tombstone("back")), at(60, consent("two keys", "newer")),
				}
				second := []*kgo.Record{
					at(5, consent("keyed", "no")), at(5, withKey(nil, consent("keyless", "no"))), at(5, consent("ahead", "no")),
					at(5, tombstone("gone")), at(5, consent("back", "no")), at(5, withKey([]byte("other"), consent("two keys", "older"))),
				}
				if oneBlock {
					f.consume(append(first, second...)...)
				} else {
					f.consume(first...)
					f.consume(second...)
				}
				const all = "SELECT id, consent FROM contacts WHERE consent IS NOT NULL ORDER BY id"
				const want = "ahead no\nback no\nkeyed no\nkeyless no\ntwo keys newer"
				f.want(all, want)
				f.ask("RESUME SOURCE s FROM START")
				f.read(0)
				f.awaitEnd()
				f.want(all, want)
			})
		}
	}
}

func TestTimesDecideAgainstOtherWriters(t *testing.T) {
	f := start(t, alone)
	f.ask("CREATE SOURCE s FROM URL INTO contacts (id = id, consent = consent) WITH (on_delete = delete)")
	f.consume(at(60, consent("set", "first")), at(60, consent("deleted", "first")), at(60, tombstone("twice")))
	f.ask("UPSERT CONTACT 'set' SET consent = 'statement'")
	f.ask("DELETE CONTACT 'deleted'")
	f.ask("DELETE CONTACT 'twice'")
	f.consume(at(70, consent("set", "late")), at(70, tombstone("deleted")), at(80, consent("deleted", "late")), at(5, consent("twice", "late")))
	f.want("SELECT id, consent FROM contacts", "set statement")
}

func TestTheOptionTimeOrdersAKey(t *testing.T) {
	f := start(t, alone)
	f.ask("CREATE SOURCE s FROM URL INTO contacts (id = id, consent = consent) WITH (time = consent)")
	f.consume(consent("1", "2025-01-02T00:00:00Z"), consent("1", "2025-01-01T00:00:00Z"))
	f.want("SELECT day(consent) FROM contacts", "2")
}

func TestChangesDuringASnapshot(t *testing.T) {
	f := start(t, alone)
	f.ask("CREATE SOURCE s FROM URL INTO contacts (id = no, notes = notes) WITH (envelope = debezium)")
	f.ask("CREATE OBJECT account (notes TEXT)")
	f.ask("CREATE SOURCE o FROM URL INTO account (contact = 'owner', id = no, notes = notes) WITH (envelope = debezium)")
	const before, after = `,"notes":"before"`, `,"notes":"after"`
	f.consume(at(60, changeOf("r", 1, before)), at(60, changeOf("r", 2, before)), at(60, changeOf("r", 4, before)))
	f.consume(at(5, changeOf("u", 1, after)), at(6, keyChange(2, `{"no":3}`)), at(6, changeOf("c", 3, after)), at(7, changeOf("d", 4, "")))
	f.want("SELECT id, notes FROM contacts WHERE id != 'owner' ORDER BY id", "1 after\n3 after")
	f.read(0)
	f.await("SELECT id, notes FROM account ORDER BY id", "1 after\n3 after")
}

func TestAParkedRecordKeepsItsPlace(t *testing.T) {
	f := start(t, alone)
	f.ask("CREATE ATTRIBUTE consent INT")
	f.ask("CREATE SOURCE s FROM URL INTO contacts (id = id, consent = consent) WITH (on_delete = delete)")
	f.consume(
		at(60, consent("a", "earlier")), at(5, consent("a", "1")),
		at(60, consent("b", "1")), at(5, consent("b", "later")),
		at(60, tombstone("c")), at(5, consent("c", "later")))
	f.ask("ALTER ATTRIBUTE consent TYPE TEXT")
	f.ask("RESEND PARKED OF SOURCE s")
	f.want("SELECT id, consent FROM contacts ORDER BY id", "a 1\nb later\nc later")
}
