package chaos

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	browsing    = 5000 // contacts
	transaction = 2500 // events
	httpBatch   = 8192
)

func visit(n int, committed bool) string {
	return fmt.Sprintf(`{"contact":"c%d","time":"2026-01-%02dT10:00:00Z","n":%d,"page":"/p/%d","committed":%t}`, n%browsing, 1+n%28, n, n%100, committed)
}

// produceVisits produces the events from one number to before another in transactions, and before every fourth one that is aborted.
func produceVisits(t *testing.T, c *kgo.Client, topic string, from, to int) {
	send := func(from int, commit bool) {
		var records []*kgo.Record
		for n := from; n < min(from+transaction, to); n++ {
			records = append(records, &kgo.Record{Topic: topic, Key: fmt.Append(nil, n%browsing), Value: []byte(visit(n, commit))})
		}
		must(t, c.BeginTransaction())
		must(t, c.ProduceSync(t.Context(), records...).FirstErr())
		must(t, c.EndTransaction(t.Context(), kgo.TransactionEndTry(commit)))
	}
	for i := 0; from < to; i, from = i+1, from+transaction {
		if i%4 == 0 {
			send(from, false)
		}
		send(from, true)
	}
}

// awaitEvents returns how many events a type has, once that is at least so many. It waits as long as they grow.
func awaitEvents(p *process, event string, least int) (n int) {
	for n < least {
		before := n
		eventually(p.t, "more events of "+event, func() (err error) {
			if n, err = p.number(p.t.Context(), "SELECT count(*) FROM "+event); err == nil && n == before {
				return fmt.Errorf("there are %d of %d: %s", n, least, p.ask("SHOW SOURCES"))
			}
			return err
		})
		time.Sleep(10 * time.Millisecond)
	}
	return n
}

// startBesideKafka returns a broker and three nodes whose base has some types of visits.
func startBesideKafka(t *testing.T, types ...string) (_ *cluster, _ *realKafka, events int) {
	k := startKafka(t)
	c := newCluster(t, "--trigger-hosts", k.address())
	c.direct = true
	start(c.add())
	c.form(3)
	c.nodes[0].ask("CREATE BASE " + base + " WITH (spread = 16)")
	for _, name := range types {
		c.nodes[0].ask("CREATE EVENT " + name + " (n INT, page TEXT, committed BOOL)")
	}
	return c, k, int(setting("MUSTER_KAFKA", 0, 0))
}

// TestRealKafkaThroughKills lets a share of the events wait in the topic, and kills as soon as the first of them are stored.
func TestRealKafkaThroughKills(t *testing.T) {
	c, k, events := startBesideKafka(t, "visit")
	kills := int(setting("MUSTER_KAFKA_KILLS", 12, 12))
	k.createTopic("visits")
	k.createTopic("visitors")
	c.nodes[0].ask("CREATE LIVE SEGMENT visitor AS DID visit")
	c.nodes[0].ask("CREATE TRIGGER told ON SEGMENT visitor PRODUCE '" + k.url("visitors") + "'")
	c.nodes[0].ask("CREATE SOURCE visits FROM '" + k.url("visits") + "' INTO visit")
	producer := k.client(kgo.TransactionalID("visits"))
	for round := range kills {
		from, to := round*events/kills, (round+1)*events/kills
		awaitEvents(c.nodes[0], "visit", from)
		c.nodes[0].ask("PAUSE SOURCE visits")
		produceVisits(t, producer, "visits", from, to)
		victims := []*process{c.catalogLeader()}
		switch round % 4 {
		case 1:
			victims = c.nodes
		case 3:
			victims = c.others(victims[0])[:1] // it leads only groups with data
		}
		c.nodes[0].ask("RESUME SOURCE visits")
		stored := awaitEvents(c.nodes[0], "visit", from+1)
		for _, p := range victims {
			p.kill()
		}
		t.Logf("killed %d nodes with %d of %d events stored", len(victims), stored, to)
		if len(victims) == 1 { // the others must go on without it
			awaitEvents(c.serving()[0], "visit", to)
		}
		start(victims...)
		c.settle()
	}
	checkVisits(c.nodes[0], events)
	checkVisitors(k, min(events, browsing))
}

func checkVisits(p *process, events int) {
	awaitEvents(p, "visit", events)
	const slice = 100_000
	for from := 0; from < events; from += slice {
		n := min(slice, events-from)
		got := p.ask(fmt.Sprintf("SELECT count(*), count(DISTINCT n) FROM visit WHERE n >= %d AND n < %d AND committed", from, from+slice))
		if want := fmt.Sprintf("%d,%[1]d", n); got != want {
			p.t.Errorf("from event %d on, stored and different are %s, not %s", from, got, want)
		}
	}
	if got := p.ask("SELECT count(*) FROM visit"); got != fmt.Sprint(events) {
		p.t.Errorf("%s events are stored, not %d", got, events)
	}
	p.t.Logf("%d events are each stored once", events)
}

func checkVisitors(k *realKafka, want int) {
	ctx, cancel := context.WithTimeout(k.t.Context(), 2*time.Minute)
	defer cancel()
	c, told, records := k.client(kgo.ConsumeTopics("visitors")), map[string]bool{}, 0
	for len(told) < want && ctx.Err() == nil {
		c.PollFetches(ctx).EachRecord(func(r *kgo.Record) { told[string(r.Key)], records = true, records+1 })
	}
	if k.t.Logf("the trigger has produced %d records of %d contacts", records, len(told)); len(told) != want {
		k.t.Errorf("%d contacts have entered", want)
	}
}

// TestRealKafkaRate stores the same events from a topic that has them all, and as batches of NDJSON from one sender and from four.
func TestRealKafkaRate(t *testing.T) {
	c, k, events := startBesideKafka(t, "by_kafka", "by_1", "by_4")
	k.createTopic("rates")
	produceVisits(t, k.client(kgo.TransactionalID("rates")), "rates", 0, events)
	p := c.catalogLeader()
	rate := func(store func()) float64 {
		began := time.Now()
		store()
		return float64(events) / time.Since(began).Seconds()
	}
	lines := make([]string, events)
	for n := range lines {
		lines[n] = visit(n, true)
	}
	var batches []string
	for some := range slices.Chunk(lines, httpBatch) {
		batches = append(batches, strings.Join(some, "\n"))
	}
	one := rate(func() { postBatches(p, batches, 1) })
	kafka := rate(func() {
		p.ask("CREATE SOURCE rates FROM '" + k.url("rates") + "' INTO by_kafka")
		awaitEvents(p, "by_kafka", events)
	})
	four := rate(func() { postBatches(p, batches, 4) })
	share := kafka / max(one, four)
	t.Logf("events a second: Kafka %.0f, NDJSON from one sender %.0f, from four %.0f; Kafka has %.0f %% of the better", kafka, one, four, 100*share)
	if share < 0.5 && events >= 500_000 { // fewer measure how long a source takes to begin
		t.Error("that is less than half")
	}
}

func postBatches(p *process, batches []string, senders int) {
	var running sync.WaitGroup
	for s := range senders {
		running.Go(func() {
			for i := s; i < len(batches); i += senders {
				header := http.Header{"Content-Type": {"application/x-ndjson"}, "Muster-Batch": {fmt.Sprint(i)}}
				if _, err := p.request(p.t.Context(), http.MethodPost, fmt.Sprintf("/v1/bases/%s/events/by_%d", base, senders), header, batches[i]); err != nil {
					p.t.Error(err)
				}
			}
		})
	}
	running.Wait()
}
