package main

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// TestKillDuringSmallBatches kills the server while the batches of 16 clients share entries of its logs. After a start each batch
// that was answered is whole, and no event is there twice.
func TestKillDuringSmallBatches(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: kills processes")
	}
	const clients, rows = 16, 10
	data := filepath.Join(t.TempDir(), "data")
	p := startProcess(t, data)
	muster(t, exitOK, "query", "--url", p.URL, "-c", "CREATE BASE shop; USE shop; CREATE EVENT seen (batch INT)")
	killAt := 100 + rand.New(rand.NewPCG(testseed.Draw(t), 0)).Int64N(200)

	var next atomic.Int64
	var answered sync.Map // of the numbers of batches
	var all sync.WaitGroup
	enough := make(chan struct{})
	tell := sync.OnceFunc(func() { close(enough) })
	for range clients {
		all.Go(func() {
			defer tell() // also if the server fails before it is killed
			for {
				batch := next.Add(1)
				if batch == killAt {
					tell()
				}
				var body strings.Builder
				for i := range rows {
					fmt.Fprintf(&body, `{"contact":"c%d","time":"2026-01-01T00:00:00Z","batch":%d}`+"\n", batch+int64(i), batch)
				}
				res, err := http.Post(p.URL+"/v1/bases/shop/events/seen", "application/x-ndjson", strings.NewReader(body.String()))
				if err != nil {
					return
				}
				_, _ = io.Copy(io.Discard, res.Body)
				res.Body.Close()
				if res.StatusCode != http.StatusOK {
					t.Errorf("batch %d: %s", batch, res.Status)
					return
				}
				answered.Store(strconv.FormatInt(batch, 10), true)
			}
		})
	}
	<-enough
	p.Kill()
	all.Wait()
	if next.Load() < killAt {
		t.Fatalf("the clients ended after %d batches", next.Load())
	}

	p = startProcess(t, data)
	defer p.Kill()
	stored := muster(t, exitOK, "query", "--url", p.URL, "--base", "shop", "--format", "csv", "-c",
		"SELECT batch, count(*), count(DISTINCT contact) FROM seen GROUP BY 1")
	for _, line := range strings.Split(stored, "\n") {
		if cells := strings.Split(line, ","); len(cells) == 3 && cells[0] != "batch" {
			if cells[1] != cells[2] {
				t.Errorf("batch %s has %s events of %s contacts", cells[0], cells[1], cells[2])
			}
			if cells[1] == strconv.Itoa(rows) {
				answered.Delete(cells[0])
			}
		}
	}
	for batch := range answered.Range {
		t.Errorf("batch %s was answered, and is not whole", batch)
	}
}
