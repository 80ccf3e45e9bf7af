package httpd

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/testseed"
)

// TestErrorsTellWhatIsIn holds that an error never calls a row written that is not.
func TestErrorsTellWhatIsIn(t *testing.T) {
	t.Parallel()
	var free atomic.Uint64
	free.Store(1 << 40)
	n, err := node.Open(node.Config{Dir: t.TempDir(), Disk: replica.DiskConfig{
		Ballast: -1, Every: -1, Free: func(string) (uint64, error) { return free.Load(), nil },
	}})
	if err != nil {
		t.Fatal(err)
	}
	srv := httptest.NewServer(New(api.New(n, api.Config{}), Config{Version: "test"}))
	t.Cleanup(func() {
		srv.Close()
		if err := n.Close(context.Background()); err != nil {
			t.Error(err)
		}
	})
	d := &frontend{t, srv.URL}
	d.must("", "CREATE BASE shop")
	d.must("shop", "CREATE ATTRIBUTE n INT")
	free.Store(1)
	full := d.post(contactsPath, jsonType, []byte(`[{"id":"n0"},{"id":"n1"},{"id":"n2"}]`))
	full.wants(t, 507, "UNAVAILABLE", "disk", "no row is in")
	free.Store(1 << 40)
	d.is("COUNT", "0")

	// Two batches of the reader are in, with one row that does not fit, when the third turns out to be no JSON.
	var body strings.Builder
	for i := range 17_000 {
		fmt.Fprintf(&body, "{\"id\":\"c%d\",\"n\":%q},", i, fmt.Sprint(i))
	}
	text := "[" + strings.Replace(body.String(), `"n":"7"`, `"n":"x"`, 1) + "nonsense"
	d.post(contactsPath, jsonType, []byte(text)).wants(t, 400, "INVALID", "the first 16384 rows are in, but for 1 that do not fit")
	d.is("COUNT", "16383")
}

// TestMendedRows sends batches with a key again and again, each time with some of their rejected rows mended: each row
// counts once, as soon as it fits.
func TestMendedRows(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	d, stop := newFrontend(t, dir)
	d.must("", "CREATE BASE shop")
	d.must("shop", "CREATE EVENT visit (n INT)")
	seed := testseed.Draw(t)
	r := rand.New(rand.NewPCG(seed, 0))
	const rows = 9000 // two batches of the reader
	good, in := make([]bool, rows), make([]bool, rows)
	for i := range good {
		good[i] = r.IntN(10) > 0
	}
	for sending := range 6 {
		var list []map[string]any
		fresh, repeated := uint64(0), uint64(0)
		for i := range good {
			n := any("bad")
			if good[i] = good[i] || r.IntN(3) == 0 && sending > 1; good[i] {
				n = i
				if in[i] {
					repeated++
				} else {
					fresh++
				}
				in[i] = true
			}
			list = append(list, map[string]any{"contact": fmt.Sprintf("c%d", i%500), "time": "2026-01-01", "n": n})
		}
		body, _ := json.Marshal(list)
		res := d.post(visitsPath, jsonType, body, "Muster-Batch", "k7").result(t)
		if res.Events != fresh || res.Repeated != repeated || uint64(res.Rejected) != rows-fresh-repeated {
			t.Errorf("sending %d: %+v, want %d new and %d repeated", sending, res, fresh, repeated)
		}
		d.is("SELECT count(*), count(DISTINCT n) FROM visit", fmt.Sprintf("%d,%[1]d", fresh+repeated))
		if sending == 3 {
			stop()
			d, stop = newFrontend(t, dir)
		}
	}
}
