package kafka

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/cluster/intake/source/debezium"
	"github.com/musterdb/muster/query/diag"
)

func keyChange(from int, newKey string) *kgo.Record {
	r := changeOf("d", from, "")
	r.Headers = []kgo.RecordHeader{{Key: debezium.NewKeyHeader, Value: []byte(newKey)}}
	return r
}

func tombstone(key string) *kgo.Record { return &kgo.Record{Key: []byte(key)} }

func TestASideTableClearsItsAttributes(t *testing.T) {
	f := start(t, alone)
	f.ask("UPSERT CONTACT '1' SET email = 'a@example.com'")
	f.ask("TRACK visit FOR '1'")
	f.ask("CREATE SOURCE s FROM URL INTO contacts (*, id = no, worth = ltv) WITH (envelope = debezium, on_delete = clear)")
	f.ask("CREATE SOURCE i FROM URL INTO contacts (id = no, kept = notes) WITH (envelope = debezium, on_delete = ignore)")
	f.read(0)
	f.transact(true, changeOf("c", 1, `,"notes":"gold","ltv":"AQ=="`), changeOf("c", 2, `,"notes":"blue"`))
	f.await("SELECT notes, worth > 0, kept FROM contacts WHERE id = '1'", "gold true gold")
	f.transact(true, changeOf("d", 1, ""), keyChange(2, `{"no":3}`), changeOf("c", 3, `,"notes":"blue"`), changeOf("d", 4, ""))
	f.await("SELECT id, notes IS NULL AND worth IS NULL, kept, email IS NULL, count(visit) FROM contacts ORDER BY id",
		"1 true gold false 1\n2 true blue true 0\n3 false blue true 0")
}

func TestAChangedKeyMerges(t *testing.T) {
	f := start(t, alone)
	f.ask("TRACK visit FOR '1'")
	f.ask("TRACK visit FOR '5'")
	f.ask("CREATE SOURCE s FROM URL INTO contacts (*, id = no) WITH (envelope = debezium)")
	f.transact(true,
		changeOf("c", 1, `,"notes":"long","ltv":"AQ=="`), keyChange(1, `{"no":2}`), tombstone(`{"no":1}`), changeOf("c", 2, `,"notes":"__debezium_unavailable_value"`),
		changeOf("c", 1, `,"notes":"another"`),
		keyChange(2, `{"schema":{},"payload":{"no":3}}`), changeOf("c", 3, `,"ltv":"Ag=="`),
		changeOf("c", 5, `,"notes":"stays"`), keyChange(5, "Struct{no=6}"))
	f.read(0)
	f.awaitEnd()
	f.await("SELECT id, notes, count(visit) FROM contacts ORDER BY id", "1 another 0\n3 long 1\n5 stays 1")
	f.await("SELECT ltv = 0.02 FROM contacts WHERE id = '3'", "true") // though its record is older than the merge
	f.wantAll(f.ask("SHOW PARKED OF SOURCE s"), "MERGE CONTACT joins the two")
}

func TestObjectsFollowTheirTable(t *testing.T) {
	f := start(t, alone)
	for _, name := range []string{"subs", "parks", "shared"} {
		f.ask("CREATE OBJECT " + name + " (ltv DECIMAL(2))")
	}
	f.ask("CREATE SOURCE s FROM URL INTO subs (contact = notes, id = no) WITH (envelope = debezium)")
	f.ask("CREATE SOURCE p FROM URL INTO parks (contact = notes, id = no) WITH (envelope = debezium, on_delete = park)")
	// Many rows have this id, so it says nothing of the objects of other contacts.
	f.ask("CREATE SOURCE h FROM URL INTO shared (contact = concat('k', no), id = notes) WITH (envelope = debezium)")
	f.read(0)
	owned := func(op string, id int, owner string) *kgo.Record {
		return changeOf(op, id, fmt.Sprintf(`,"notes":%q`, owner))
	}
	f.transact(true, owned("c", 1, "a"), owned("c", 2, "a"), owned("c", 3, "b"))
	f.await("SELECT contact, id FROM subs ORDER BY id", "a 1\na 2\nb 3")
	f.await("SELECT count(*) FROM parks", "3")
	f.await("SELECT count(*) FROM shared", "3")
	f.transact(true, owned("u", 1, "c"), owned("u", 1, "d"), changeOf("d", 3, ""), owned("c", 4, "a"))
	f.await("SELECT contact, id FROM subs ORDER BY id", "d 1\na 2\na 4")
	f.await("SELECT count(*) FROM parks", "6")
	f.await("SELECT contact FROM shared WHERE id = 'a' ORDER BY contact", "k1\nk2\nk4")
	f.transact(true, changeOf("u", 1, ""), changeOf("u", 2, `,"notes":null`), changeOf("u", 4, `,"notes":null`), owned("u", 4, "e"))
	f.await("SELECT contact, id FROM subs ORDER BY id", "d 1\ne 4")
	f.wantAll(f.ask("SHOW PARKED OF SOURCE p"), "on_delete = delete")
	f.wantAll(f.ask("SHOW PARKED OF SOURCE h"), "its key names no object")
}

func TestASourceFromBeforeTheOptionKeepsItsObjects(t *testing.T) {
	f := start(t, alone)
	f.ask("CREATE OBJECT subs (n INT)")
	old := &catalog.Source{SourceDefinition: catalog.SourceDefinition{Kind: catalog.Kafka, Target: "subs", Options: map[string]string{"envelope": "debezium"}}}
	d := &old.SourceDefinition
	source.FollowTable(d, old, f.Schema(0, "shop"))
	if source.OnDelete(d) != source.OnDeletePark || source.HowMapped(d) != `"subs" "" "debezium"` {
		t.Errorf("the definition has become %+v", d)
	}
	source.FollowTable(d, nil, f.Schema(0, "shop"))
	if source.OnDelete(d) != source.OnDeleteDelete {
		t.Errorf("a new definition is %+v", d)
	}
}

func TestTombstones(t *testing.T) {
	f := start(t, alone)
	f.ask("CREATE OBJECT plan (n INT)")
	f.ask("CREATE SOURCE s FROM URL INTO contacts (id = who, n = n) WHERE _record.headers.kind IS NULL WITH (on_delete = delete)")
	f.ask("CREATE SOURCE i FROM URL INTO contacts (id = concat('i', who))")
	f.ask("CREATE SOURCE c FROM URL INTO contacts (id = concat('x', _record.key), n = n) WITH (on_delete = clear)")
	f.ask("CREATE SOURCE o FROM URL INTO plan (contact = concat('o', n), id = who) WITH (on_delete = delete)")
	f.read(0)
	row := func(who string, n int) *kgo.Record {
		return kgo.KeyStringRecord(who, fmt.Sprintf(`{"who":%q,"n":%d}`, who, n))
	}
	f.transact(true, row("c1", 1), row("c2", 2), row("c3", 3))
	f.await("SELECT count(*) FROM contacts", "12")
	other := tombstone("c3")
	other.Headers = []kgo.RecordHeader{{Key: "Kind", Value: []byte("order")}}
	f.transact(true, tombstone(`"c1"`), row("c2", 3), other, tombstone("\xff"))
	f.await("SELECT id FROM contacts WHERE n IS NOT NULL ORDER BY id", "c2\nc3\nxc2")
	f.await("SELECT contact, id FROM plan", "o3 c2")
	f.awaitEnd()
	f.await("SELECT count(*) FROM contacts", "11")
	f.wantAll(f.ask("SHOW PARKED OF SOURCE s"), "no key in text or JSON")
	if c := f.Service(0).Sources().Meter(f.source()).Counts(); c.Deleted != 1 || c.Skipped != 1 {
		t.Errorf("the counts are %+v", c)
	}
	for statement, want := range map[string]string{
		"contacts WITH (on_delete = clear)":     "name them all",
		"visit WITH (on_delete = delete)":       "deletes no events",
		"contacts WITH (on_delete = soon)":      "delete, clear, ignore or park",
		"contacts WITH (on_key_change = merge)": "for Debezium's changes",
	} {
		_, err := f.Try(0, "shop", f.withURL("CREATE SOURCE x FROM URL INTO "+statement))
		f.wantAll(hinted(err), want)
	}
}

func TestKeyTimeAndHeadersOfRecords(t *testing.T) {
	f := start(t, alone)
	f.ask("CREATE SOURCE s FROM URL INTO visit (*, contact = coalesce(_record.key.user, _record.key), time = _record.time, via = _record.headers.via)")
	const frame = "\x00\x00\x00\x00\x07"
	for n, key := range []string{"plain", frame + `"framed"`, `{"schema":{},"payload":{"user":"member"}}`} {
		f.transact(true, &kgo.Record{
			Key: []byte(key), Value: fmt.Appendf(nil, frame+`{"n":%d}`, n), Timestamp: time.Date(2026, 1, 1+n, 12, 0, 0, 0, time.UTC),
			Headers: []kgo.RecordHeader{{Key: "via", Value: []byte("app")}},
		})
	}
	f.read(0)
	f.await("SELECT contact, day(time), via FROM visit ORDER BY n", "plain 1 app\nframed 2 app\nmember 3 app")
}

// hinted returns an error's message with its hint.
func hinted(err error) string {
	if known, ok := errors.AsType[*diag.Error](err); ok {
		return known.Msg + "; " + known.Hint
	}
	return fmt.Sprint(err)
}

func TestOnlyANullValueDeletes(t *testing.T) {
	f := start(t, alone)
	f.ask("CREATE SOURCE s FROM URL INTO contacts (id = id) WITH (on_delete = delete)")
	f.transact(true, kgo.KeyStringRecord("a", `{"id":"a"}`), kgo.KeyStringRecord("b", `{"id":"b"}`), kgo.KeyStringRecord("c", `{"id":"c"}`))
	f.transact(true, &kgo.Record{Key: []byte("a"), Value: []byte{}}, &kgo.Record{Key: []byte("b"), Value: []byte("\uFEFF")}, tombstone("c"))
	f.read(0)
	f.awaitEnd()
	f.await("SELECT id FROM contacts ORDER BY id", "a\nb")
	if parked := f.ask("SHOW PARKED OF SOURCE s"); strings.Count(parked, "no JSON object") != 2 {
		t.Errorf("parked: %s", parked)
	}
}

func TestIntegerKeysSayWhatToDelete(t *testing.T) {
	f := start(t, alone)
	f.ask("CREATE SOURCE s FROM URL INTO contacts (id = no) WITH (on_delete = delete, key_format = integer)")
	for no, key := range map[int]string{7: "\x00\x00\x00\x00\x00\x00\x00\x07", -2: "\xff\xff\xff\xfe", 1633837924: "abcd"} {
		f.ask(fmt.Sprintf("UPSERT CONTACT '%d' SET n = 1", no))
		f.transact(true, tombstone(key))
	}
	f.transact(true, kgo.KeyStringRecord("\x00\x00\x00\x09", `{"no":9}`), tombstone("9"))
	f.read(0)
	f.awaitEnd()
	f.await("SELECT id FROM contacts", "9")
	f.wantAll(f.ask("SHOW PARKED OF SOURCE s"), "no key")
}
