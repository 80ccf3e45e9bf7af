package kafka

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/musterdb/muster/cluster/transport/broker"
)

func (f *fixture) wantAll(got string, parts ...string) {
	f.Helper()
	for _, part := range parts {
		if !strings.Contains(got, part) {
			f.Errorf("%q is missing in\n%.2000s", part, got)
		}
	}
}

func TestBadRecordsAreParkedAndForeignOnesPause(t *testing.T) {
	f := start(t, alone)
	f.ask("CREATE SOURCE s FROM URL INTO visit")
	f.produce(visit(1), "no JSON", `{"contact":"c1","time":"2026-01-01T00:00:00Z","n":"many"}`, "", strings.Repeat("x", maxRecordBytes+1),
		strings.ReplaceAll(visit(2), ",", ",\n"), "\x00\x00\x00\x00\x01avro", visit(3))
	f.read(0)
	f.awaitPause("offset 6 of partition 0: it begins with the byte 0")
	f.await("SELECT n FROM visit ORDER BY n", "1\n2")
	f.ask("RESUME SOURCE s")
	f.await("SELECT n FROM visit ORDER BY n", "1\n2\n3")
	f.wantAll(f.ask("SHOW PARKED OF SOURCE s"), "no JSON object", `"many"`, "the limit is 1048576", "avro")
}

func TestTopicWaitsForRoomToPark(t *testing.T) {
	f := start(t, alone)
	f.ask("CREATE SOURCE s FROM URL INTO visit WITH (parked_mib = 1)")
	f.read(0)
	f.produce(slices.Repeat([]string{strings.Repeat("x", 30_000)}, 35)...) // the last goes beyond 1 MiB
	f.awaitEnd()
	f.produce("one too many", visit(1))
	f.until(func() (string, bool) {
		return "no error", strings.Contains(f.ask("SHOW SOURCES"), "until DROP PARKED")
	})
	f.ask("DROP PARKED OF SOURCE s")
	f.await("SELECT n FROM visit", "1")
	f.wantAll(f.ask("SHOW PARKED OF SOURCE s"), "one too many")
}

func TestWhereASourceBegins(t *testing.T) {
	f := start(t, alone)
	f.read(0)
	f.produce(visit(1))
	f.ask("CREATE SOURCE s FROM URL INTO visit WITH (begin = now)")
	f.awaitEnd()
	f.produce(visit(2))
	f.await("SELECT n FROM visit", "2")
	f.ask("PAUSE SOURCE s")
	f.produce(visit(3))
	f.ask("RESUME SOURCE s FROM NOW")
	f.awaitEnd()
	f.await("SELECT n FROM visit", "2")
	f.ask("RESUME SOURCE s FROM START")
	f.await("SELECT n FROM visit ORDER BY n", "1\n2\n2\n3")
}

func TestRecordsThatAreGoneAreAskedAbout(t *testing.T) {
	f := start(t, alone)
	f.ask("CREATE SOURCE s FROM URL INTO visit")
	stop := f.read(0)
	f.awaitEnd()
	stop()
	f.produce(visit(1))
	f.must(f.brokers.DeleteRecords("t", 0, 2))
	f.produce(visit(2))
	stop = f.read(0)
	f.awaitPause("partition 0 begins at offset 2, so the records from 0 on were removed")
	f.ask("RESUME SOURCE s")
	f.await("SELECT n FROM visit", "2")
	stop()

	f.must(f.brokers.DeleteTopic("t"))
	f.read(0)
	f.until(func() (string, bool) {
		return "no error", strings.Contains(f.ask("SHOW SOURCES"), "the brokers have no topic t")
	})
	f.must(f.brokers.CreateTopic("t", partitions, nil))
	f.awaitPause("it was made anew")
}

func TestPartitionsThatAreAddedLater(t *testing.T) {
	f := start(t, alone)
	f.ask("CREATE SOURCE s FROM URL INTO visit WITH (begin = now)")
	stop := f.read(0)
	f.awaitEnd()
	f.addPartition(visit(1))
	f.await("SELECT n FROM visit", "1")
	stop()
	f.must(f.brokers.DeleteRecords("t", f.addPartition(visit(2), visit(3)), 1))
	f.read(0)
	f.awaitPause("partition 4 begins at offset 1, so the records from 0 on were removed")
	f.ask("RESUME SOURCE s")
	f.await("SELECT n FROM visit ORDER BY n", "1\n3")
}

// addPartition returns a new partition with some values.
func (f *fixture) addPartition(values ...string) int32 {
	added, req := int32(len(f.brokers.PartitionInfos("t"))), kmsg.NewPtrCreatePartitionsRequest()
	req.Topics = []kmsg.CreatePartitionsRequestTopic{{Topic: "t", Count: added + 1}}
	_, err := req.RequestWith(f.Context(), f.producer)
	f.must(err)
	c := f.client(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0))
	for _, v := range values {
		f.must(c.ProduceSync(f.Context(), &kgo.Record{Topic: "t", Partition: added, Value: []byte(v)}).FirstErr())
	}
	return added
}

func TestResumePassesOverOneBatchThatIsTooLarge(t *testing.T) {
	f := start(t, alone)
	f.ask("CREATE SOURCE s FROM URL INTO visit")
	f.produceBatch(kgo.NoCompression(), visit(1))
	f.produceBatch(kgo.Lz4Compression(), visit(2), strings.Repeat("x", broker.MaxBatchBytes))
	f.produceBatch(kgo.NoCompression(), visit(3))
	f.read(0)
	f.awaitPause("the batch with the offsets 1 to 2 of partition 0 cannot be read: it unpacks to more than 16 MiB")
	f.ask("RESUME SOURCE s")
	f.await("SELECT n FROM visit ORDER BY n", "1\n3")
}

func TestLagIsWhatIsNotStored(t *testing.T) {
	f := start(t, alone)
	f.ask("CREATE SOURCE s FROM URL INTO visit")
	meter := f.Service(0).Sources().Meter(f.source())
	awaitLag := func(lag int64, waited time.Duration) {
		t.Helper()
		f.until(func() (string, bool) {
			c := meter.Counts()
			return fmt.Sprintf("%+v", c), c.Lag == lag && c.Behind.Truncate(time.Hour) == waited
		})
	}
	produceOld := func(n int, age time.Duration) { // two offsets, with the end of the transaction
		f.transact(true, &kgo.Record{Value: []byte(visit(n)), Timestamp: time.UnixMilli(f.Node(0).Wall()).Add(-age)})
	}
	produceOld(1, time.Hour)
	stop := f.background(f.dispatcher(0, &dying{Writer: f.Service(0).Sources(), died: make(chan struct{})}).run)
	awaitLag(2, time.Hour)
	stop()
	awaitLag(0, 0) // another node has it now

	f.read(0)
	f.awaitEnd()
	f.ask("PAUSE SOURCE s")
	produceOld(2, 3*time.Hour)
	awaitLag(2, 3*time.Hour)
	produceOld(3, 0)
	awaitLag(4, 3*time.Hour)
	f.ask("RESUME SOURCE s")
	f.awaitEnd()
	awaitLag(0, 0)
}

// TestAByteOrderMarkIsPassedOver: producers in .NET write one before each value.
func TestAByteOrderMarkIsPassedOver(t *testing.T) {
	f := start(t, alone)
	f.ask("CREATE SOURCE s FROM URL INTO visit")
	f.produce("\uFEFF" + visit(0))
	f.visits++
	f.read(0)
	f.wantVisitsOnce()
}

// changeOf returns a record of Debezium about a table of customers.
func changeOf(op string, id int, columns string) *kgo.Record {
	const row = `{"type":"struct","field":"after","fields":[{"type":"int32","field":"no"},{"type":"string","field":"notes"},` +
		`{"type":"bytes","name":"org.apache.kafka.connect.data.Decimal","parameters":{"scale":"2"},"field":"ltv"}]}`
	return kgo.KeyStringRecord(fmt.Sprintf(`{"no":%d}`, id),
		fmt.Sprintf(`{"schema":{"fields":[%s,{"type":"string","field":"op"}]},"payload":{"after":{"no":%d%s},"op":%q}}`, row, id, columns, op))
}

func TestDebeziumKeepsContactsLikeTheirTable(t *testing.T) {
	f := start(t, alone)
	f.ask("CREATE ATTRIBUTE ltv DECIMAL(2)")
	f.ask("CREATE SOURCE s FROM URL INTO contacts (id = no, notes = notes, ltv = ltv) WITH (envelope = debezium)")
	f.ask("CREATE OBJECT account (notes TEXT, ltv DECIMAL(2))")
	f.ask("CREATE SOURCE o FROM URL INTO account (*, contact = 'owner', id = no) WITH (envelope = debezium)")
	f.ask("CREATE SOURCE e FROM URL INTO visit (contact = concat('e', no), time = now(), n = no) WITH (envelope = debezium)")
	f.read(0)
	f.transact(true, changeOf("r", 1, `,"notes":"long","ltv":"AQ=="`), changeOf("r", 2, `,"notes":"two"`), changeOf("r", 3, `,"notes":"old","ltv":"AQ=="`))
	f.await("SELECT count(*) FROM contacts WHERE notes IS NOT NULL", "3")
	f.transact(true,
		changeOf("u", 1, `,"notes":"__debezium_unavailable_value","ltv":"AeI6"`),
		changeOf("u", 2, `,"notes":"going"`), changeOf("d", 2, ""), &kgo.Record{Key: []byte(`{"no":2}`)},
		changeOf("d", 3, ""), changeOf("c", 3, `,"notes":"new"`),
		kgo.StringRecord(`{"after":{"no":4},"op":"c"}`))
	f.awaitPause("schemas.enable=true")
	f.await("SELECT id, notes, coalesce(ltv, 0) = 1234.50, ltv IS NULL FROM contacts WHERE notes IS NOT NULL ORDER BY id", "1 long true false\n3 new false true")
	f.await("SELECT n FROM visit ORDER BY n", "1\n2\n3\n3")
	f.await("SELECT id, notes FROM account ORDER BY id", "1 long\n3 new")
	f.wantAll(f.ask("SHOW PARKED OF SOURCE e"), "the row was updated", "the row was deleted")
	f.ask("DELETE CONTACT 'e1'")
	if parked := f.ask("SHOW PARKED OF SOURCE e"); strings.Contains(parked, `"no":1`) {
		t.Errorf("the update of a contact that is deleted is still parked:\n%s", parked)
	}
}

// TestADeletionNeedsAllColumnsOfTheID: concat makes an id of the others too, and that is somebody else's.
func TestADeletionNeedsAllColumnsOfTheID(t *testing.T) {
	f := start(t, alone)
	f.ask("CREATE SOURCE s FROM URL INTO contacts (id = concat(notes, no)) WITH (envelope = debezium)")
	f.ask("UPSERT CONTACT '1' SET created_at = now()")
	f.read(0)
	f.transact(true, changeOf("c", 1, `,"notes":"a"`))
	f.awaitEnd()
	f.transact(true, changeOf("d", 1, ""))
	f.awaitEnd()
	f.await("SELECT id FROM contacts ORDER BY id", "1\na1")
	f.wantAll(f.ask("SHOW PARKED OF SOURCE s"), "finds no contact in its key")
}

func TestStatementsAboutTopics(t *testing.T) {
	f := start(t, alone)
	f.ask("CREATE LIVE SEGMENT seen AS DID visit")
	const login = " WITH (sasl = 'plain', user = 'me', password = 'hunter2')"
	f.ask("CREATE SOURCE s FROM URL INTO visit" + login)
	f.ask("CREATE TRIGGER out ON SEGMENT seen PRODUCE URL" + login)
	for _, show := range []string{"SHOW SOURCES", "SHOW TRIGGERS"} {
		got := f.ask(show)
		if f.wantAll(got, strings.Trim(f.withURL("URL"), "'"), "password = '…'", "user = 'me'"); strings.Contains(got, "hunter2") {
			t.Errorf("%s shows the password", show)
		}
	}
	for statement, want := range map[string]string{
		"CREATE SOURCE x FROM 'kafka://127.0.0.1:1/t' INTO visit":                   "--trigger-hosts 127.0.0.1:1",
		"CREATE TRIGGER x ON SEGMENT seen PRODUCE 'kafka://127.0.0.1:1/t'":          "--trigger-hosts 127.0.0.1:1",
		"CREATE SOURCE x FROM URL INTO visit WITH (password = 'hunter2')":           "needs the mechanism",
		"CREATE SOURCE x FROM URL INTO visit WITH (password = Hunter2)":             "in single quotes",
		"CREATE TRIGGER x ON SEGMENT seen PRODUCE URL WITH (user = Me)":             "in single quotes",
		"CREATE SOURCE x FROM URL INTO visit WITH (begin = soon)":                   "the option begin",
		"CREATE TRIGGER x ON SEGMENT seen PRODUCE 'http://127.0.0.1:1/t'":           "such as kafka://",
		"CREATE TRIGGER x ON SEGMENT seen POST URL":                                 "such as https://",
		"CREATE TRIGGER x ON SEGMENT seen POST URL WITH (tls = true)":               "is for a trigger that produces",
		"CREATE TRIGGER x ON SEGMENT seen PRODUCE URL WITH (headers = ('a' = 'b'))": "neither a secret nor headers",
		"ROTATE SECRET OF TRIGGER out":                                              "has no secret",
	} {
		_, err := f.Try(0, "shop", f.withURL(statement))
		f.wantAll(fmt.Sprint(err), want)
	}
}

func TestAPasswordIsKeptOnlyForItsBrokers(t *testing.T) {
	f := start(t, alone)
	const replace = "CREATE OR REPLACE SOURCE s FROM URL INTO visit WITH (sasl = 'plain', user = 'me'"
	f.ask(replace + ", password = 'hush')")
	f.ask(replace + ", parked_mib = 1)")
	for _, elsewhere := range []string{strings.Replace(f.withURL(replace), "/t'", "/u'", 1), strings.Replace(f.withURL(replace), "'me'", "'you'", 1)} {
		if _, err := f.Try(0, "shop", elsewhere+")"); err == nil || !strings.Contains(err.Error(), "password") {
			t.Errorf("%s: %v", elsewhere, err)
		}
	}
	if got := f.source().Secrets["password"]; got != "hush" {
		t.Errorf("the password is %q", got)
	}
}
