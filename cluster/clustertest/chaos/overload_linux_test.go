package chaos

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// wideInsert returns an INSERT of so many events that have one number.
func wideInsert(number, events int) string {
	rows := make([]string, events)
	for i := range rows {
		rows[i] = fmt.Sprintf("('c%d', '2026-01-01T00:00:00Z', %d)", (number*events+i)%100_000, number)
	}
	return "INSERT INTO ping (contact, time, n) VALUES " + strings.Join(rows, ", ")
}

// atOnce sends a burst, and returns how many requests succeeded. Any other must be told to come again.
func atOnce(t *testing.T, nodes []*process, requests int, send func(context.Context, *process, int) error) int {
	var stored atomic.Int64
	var all sync.WaitGroup
	for i := range requests {
		all.Go(func() {
			if err := send(t.Context(), nodes[i%len(nodes)], i); err == nil {
				stored.Add(1)
			} else if !hasStatus(err, http.StatusTooManyRequests) {
				t.Error(err)
			}
		})
	}
	all.Wait()
	return int(stored.Load())
}

// The gate runs this short form of TestFault31Overload. Its machine is busy, so only make chaos judges elections and refusals.
func TestFault31BurstOfWrites(t *testing.T) {
	const limit = 512 // MiB
	const batchRows, insertRows = 10_000, 500
	batches, inserts := 400, 150
	if full {
		inserts = 900
	}
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			c := newCluster(t, "--memory", fmt.Sprint(limit), "--slow", "0")
			c.direct = true
			start(c.add())
			if nodes > 1 {
				c.form(nodes)
			}
			first := c.nodes[0]
			first.ask("CREATE BASE wide")
			first.ask("CREATE EVENT ping (n INT)", "base=wide")
			first.ask("UPSERT CONTACT 'leaving'", "base=wide")
			must(t, first.send(t.Context(), "wide/contacts", "", wideContacts(0, 8)))
			before := first.status()

			// Each batch also has a contact of its own, which shows whether it was stored.
			rows := wideContacts(0, 8)
			var erasure sync.WaitGroup
			erasure.Go(func() {
				time.Sleep(time.Second)
				_, err := first.query(t.Context(), "DELETE CONTACT 'leaving'", "base=wide")
				if err != nil {
					t.Errorf("an erasure during the burst: %v", err)
				}
			})
			storedBatches := atOnce(t, c.nodes, batches, func(ctx context.Context, p *process, i int) error {
				return p.send(ctx, "wide/contacts", "", fmt.Sprintf("%sown%d,x,x\n", rows, i))
			})
			erasure.Wait()
			if got := first.ask("COUNT", "base=wide"); got != fmt.Sprint(batchRows+storedBatches) || storedBatches == 0 {
				t.Errorf("%d batches were acknowledged, and there are %s contacts", storedBatches, got)
			}

			httpClient.CloseIdleConnections() // the first burst has left unused ones, which the server is about to close for their silence
			storedInserts := atOnce(t, c.nodes, inserts, func(ctx context.Context, p *process, i int) error {
				_, err := p.query(ctx, wideInsert(i, insertRows), "base=wide")
				return err
			})
			if got := first.ask("SELECT count(*) FROM ping", "base=wide"); got != fmt.Sprint(insertRows*storedInserts) || storedInserts == 0 {
				t.Errorf("%d INSERTs were acknowledged, and there are %s events", storedInserts, got)
			}

			elections := mostElections(before, first.status())
			t.Logf("%d of %d batches and %d of %d INSERTs were stored; %d elections", storedBatches, batches, storedInserts, inserts, elections)
			if full && (storedInserts < inserts || elections > 0) {
				t.Error("want all INSERTs, and no election")
			}
			for _, p := range c.nodes {
				if peak := p.mebibytes("VmHWM"); peak > limit {
					t.Errorf("%s has used %d MiB of %d", p.name, peak, limit)
				}
			}
		})
	}
}
