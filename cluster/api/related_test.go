package api

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/storage/testseed"
)

// TestRowsOfAContactWithManyEvents would look at 10^10 pairs, for minutes, if a row were compared with each event.
func TestRowsOfAContactWithManyEvents(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	s := openService(t)
	mustDo(t, s, "CREATE EVENT tick (n INT, pair INT)")
	var file strings.Builder
	file.WriteString("contact,time,n,pair\n")
	for i := range int64(100_000) {
		fmt.Fprintf(&file, "robot,%s,%d,%d\n", time.Unix(1_700_000_000+i, 0).UTC().Format(time.RFC3339), i, i/2)
	}
	_, err := s.Ingest(t.Context(), intake.Request{Base: "shop", Target: "tick", Event: true, Body: strings.NewReader(file.String()), Options: tabular.Options{Format: tabular.CSV}})
	if err != nil {
		t.Fatal(err)
	}
	converse(t, s, `SELECT count(*) FROM tick AS t WHERE DID tick[pair = t.pair AND n > t.n] => 50000
		SELECT sum(count(tick[time < t.time])) FROM tick AS t => 4999950000
		SELECT count(*) FROM tick AS t WHERE sum(tick[time <= t.time].n) = n * (n + 1) / 2 => 100000
		SELECT count(*) FROM tick AS t WHERE distinct(tick[time <= t.time].pair) = pair + 1 => 100000
		SELECT count(*) FROM tick AS t WHERE median(tick[time <= t.time].n) = pair => 100000
		SELECT count(*) FROM tick AS t WHERE last(tick[time < t.time] WITHIN 1d BEFORE t.time).n = n - 1 => 99999
		SELECT count(tick PER pair [sum(n) > 1]), mode(tick.pair, 2 BY sum(n)) FROM contacts => 49999 | 49998`)

	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	if _, err := s.Query(ctx, Request{Base: "shop", Text: "SELECT sum(count(tick[n + t.n = 7])) FROM tick AS t"}, &answers{}); err == nil {
		t.Error("a statement that looks at all pairs was not stopped")
	}
}

func TestLiveSegmentsCalculateWithEvents(t *testing.T) {
	t.Parallel()
	var now atomic.Int64
	now.Store(time.Date(2030, time.July, 9, 8, 30, 0, 0, time.UTC).UnixMilli())
	s := serve(t, node.Config{Clock: now.Load})
	converse(t, s, `CREATE BASE shop
		CREATE EVENT open (campaign TEXT)
		CREATE LIVE SEGMENT due AS hour(now()) = mode(hour(open.time))
		CREATE LIVE SEGMENT twice AS DID open[time <= now()] PER campaign [count(*) > 1] WITHIN 7d
		TRACK open FOR 'ann' AT '2030-07-02 10:10' (campaign = 'a')
		TRACK open FOR 'ann' AT '2030-07-03 09:10' (campaign = 'a')
		TRACK open FOR 'ann' AT '2030-07-04 09:50' (campaign = 'b')
		TRACK open FOR 'bob' AT '2030-07-04 10:00' (campaign = 'b')
		COUNT IN SEGMENT due => 0
		SELECT id FROM contacts WHERE IN SEGMENT twice => ann`)
	now.Add(30 * time.Minute.Milliseconds())
	converse(t, s, "SELECT id FROM contacts WHERE IN SEGMENT due => ann")
	now.Add(70 * time.Minute.Milliseconds())
	converse(t, s, `SELECT id FROM contacts WHERE IN SEGMENT due => bob
		COUNT IN SEGMENT twice => 0
		TRACK open FOR 'ann' (campaign = 'b')
		TRACK open FOR 'ann' (campaign = 'c')
		SELECT id FROM contacts WHERE IN SEGMENT due ORDER BY id => ann; bob
		SELECT id FROM contacts WHERE IN SEGMENT twice => ann`)
}

func TestOtherEventsKeepMasksAndMinimums(t *testing.T) {
	t.Parallel()
	root := openService(t)
	converse(t, root, `CREATE ATTRIBUTE tags SET
		CREATE ATTRIBUTE card TEXT PERSONAL
		CREATE ATTRIBUTE pay INT PERSONAL
		CREATE EVENT buy (sku TEXT, n INT)
		TRACK buy FOR 'a' (sku = 'x', n = 1)
		TRACK buy FOR 'a' (sku = 'x', n = 2)
		TRACK buy FOR 'a' (sku = 'x', n = 3)
		TRACK buy FOR 'b' (sku = 'y', n = 1)
		TRACK buy FOR 'c' (sku = 'z', n = 1)`)
	converse(t, withToken(t, root, "k ROLES count ON shop WITH (minimum = 3)"), `SELECT count(*) FROM buy AS b WHERE DID buy[sku = b.sku] => 5
		SELECT count(*) FROM buy AS b WHERE DID buy[sku = b.sku] AT LEAST 2 TIMES =>
		SELECT count(buy[sku = b.sku]), count(*) FROM buy AS b GROUP BY 1 =>
		SELECT last(buy[n = b.n]).sku FROM buy AS b => FORBIDDEN
		SELECT mode(buy.sku, 1 BY sum(n)) FROM contacts => FORBIDDEN
		COUNT DID buy PER sku [sum(n) > 5] => null`)
	reader := withToken(t, root, "r ROLES read ON shop")
	for text := range strings.Lines(`SELECT count(*) FROM buy AS b WHERE DID buy[contact.card = b.sku]
		SELECT count(*) FROM buy AS b WHERE DID buy[sku = b.sku AND n < contact.pay]
		SELECT count(*) FROM buy AS b WHERE DID buy WITHIN 1d AFTER b.time + contact.pay * 1d
		SELECT max(buy.n + b.n + contact.pay) FROM buy AS b
		SELECT sum(buy.n + pay) FROM contacts
		SELECT values(buy.sku || card) FROM contacts
		SELECT mode(buy.sku || card, 2) FROM contacts
		SELECT mode(buy.sku, 1 BY sum(n * contact.pay)) FROM contacts
		COUNT DID buy[contact.pay > 1] PER sku
		COUNT DID buy PER sku [sum(n) > contact.pay]
		COUNT DID buy PER sku [sum(n * contact.pay) > 1]
		COUNT tags HAS card`) {
		mustDo(t, root, text)
		converse(t, reader, strings.TrimSpace(text)+" => FORBIDDEN")
	}
}

func TestOtherEventsAreExplained(t *testing.T) {
	t.Parallel()
	s := openService(t)
	converse(t, s, `CREATE ATTRIBUTE tags SET
		CREATE EVENT buy (sku TEXT, n INT)
		TRACK buy FOR 'a' (sku = 'x', n = 1)
		TRACK buy FOR 'a' (sku = 'x', n = 2)
		SELECT b.n, max(buy[sku = b.sku].n - b.n) FROM buy b ORDER BY b.n => 1 | 1; 2 | 0
		SELECT sum(b.n) FILTER (WHERE DID buy[n > b.n]) FROM buy b => 1
		COUNT DID buy PER sku [sum(n) FILTER (WHERE n > 1) = 2 AND count(*) FILTER (WHERE n > 2) = 0] => 1
		FUNNEL (buy PER sku [sum(n) = 3] THEN buy[n = 2])
		AFFINITY buy PER n.sku => INVALID
		COUNT DID buy PER sku [variance(n) > 0] => INVALID
		COUNT DID buy PER sku [rank() OVER (ORDER BY sum(n)) = 1] => INVALID`)
	for _, cond := range []string{"DID buy[time <= now()] PER sku [sum(n) > 2] WITHIN 1d", "sum(buy.n * buy.n WITHIN 1d) = 5", "mode(buy.n, 2 BY max(time)) > 0", "tags HAS mode(buy.sku)"} {
		mustDo(t, s, "EXPLAIN CONTACT 'a' WHERE "+cond)
		for _, mode := range []string{"ANALYZE", "ENGLISH", "FORMAT JSON"} {
			mustDo(t, s, "EXPLAIN "+mode+" SELECT count(*) FROM buy AS b WHERE DID buy[n > b.n] AND contact IN ("+cond+")")
		}
	}
}
