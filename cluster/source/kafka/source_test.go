package kafka

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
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
	f.read(0, nil, nil)
	f.awaitPause("offset 6 of partition 0: it begins with the byte 0")
	f.await("SELECT n FROM visit ORDER BY n", "1\n2")
	f.ask("RESUME SOURCE s")
	f.await("SELECT n FROM visit ORDER BY n", "1\n2\n3")
	f.wantAll(f.ask("SHOW PARKED OF SOURCE s"), "no JSON object", `"many"`, "the most is 1048576", "avro")
}

func TestWhereASourceBegins(t *testing.T) {
	f := start(t, alone)
	f.read(0, nil, nil)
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
	stop := f.read(0, nil, nil)
	f.awaitEnd()
	stop()
	f.produce(visit(1))
	f.must(f.brokers.DeleteRecords("t", 0, 2))
	f.produce(visit(2))
	stop = f.read(0, nil, nil)
	f.awaitPause("partition 0 begins at offset 2, so the records from 0 on were removed")
	f.ask("RESUME SOURCE s")
	f.await("SELECT n FROM visit", "2")
	stop()

	f.must(f.brokers.DeleteTopic("t"))
	f.read(0, nil, nil)
	f.until(func() (string, bool) {
		return "no error", strings.Contains(f.ask("SHOW SOURCES"), "the brokers have no topic t")
	})
	f.must(f.brokers.CreateTopic("t", partitions, nil))
	f.awaitPause("it was made anew")
}

func TestLagIsWhatIsNotStored(t *testing.T) {
	f := start(t, alone)
	f.ask("CREATE SOURCE s FROM URL INTO visit")
	f.produce(visit(1), visit(2))
	f.die(0, 0)
	meter := f.Service(0).Sources().Meter(f.source())
	if lag := meter.Counts().Lag; lag < 2 {
		t.Errorf("the lag is %d", lag)
	}
	f.read(0, nil, nil)
	f.until(func() (string, bool) {
		c := meter.Counts()
		return fmt.Sprint(c), c.Lag == 0 && c.Behind == 0 && c.Received == 2
	})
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
	f.read(0, nil, nil)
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
	f.await("SELECT id, notes FROM account ORDER BY id", "1 long\n2 going\n3 new")
	f.wantAll(f.ask("SHOW PARKED OF SOURCE e"), "the row was updated", "the row was deleted")
}

func TestATriggerProduces(t *testing.T) {
	f := start(t, alone)
	f.ask("CREATE ATTRIBUTE plan TEXT")
	f.ask("CREATE LIVE SEGMENT pro AS plan = 'pro'")
	f.must(f.brokers.DeleteTopic("t"))
	f.ask("CREATE TRIGGER out ON SEGMENT pro PRODUCE URL WITH (fields = (plan), retry = 1ms)")
	f.ask("UPSERT CONTACT 'c1' SET plan = 'pro'")
	f.until(func() (string, bool) {
		return "nothing parked", strings.Contains(f.ask("SHOW PARKED OF TRIGGER out"), "the brokers have no topic t")
	})
	f.ask("UPSERT CONTACT 'c1' SET plan = 'free'")
	f.must(f.brokers.CreateTopic("t", partitions, nil))
	f.ask("RESEND PARKED OF TRIGGER out")
	var got []string
	seen, consumer := map[string]bool{}, f.client(kgo.ConsumeTopics("t"))
	ctx, cancel := context.WithTimeout(t.Context(), 90*time.Second)
	defer cancel()
	for len(got) < 2 && ctx.Err() == nil {
		consumer.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
			var v struct {
				Key, Base, Trigger, Segment, Contact, Transition string
				Fields                                           struct{ Plan string }
			}
			if f.must(json.Unmarshal(r.Value, &v)); !seen[v.Key] {
				seen[v.Key], got = true, append(got, fmt.Sprintln(string(r.Key), v.Base, v.Trigger, v.Segment, v.Contact, v.Transition, v.Fields.Plan))
			}
		})
	}
	if want := "c1 shop out pro c1 entered free\nc1 shop out pro c1 left free\n"; strings.Join(got, "") != want {
		t.Errorf("the topic has %q", got)
	}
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
