package readtest

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
)

// TestFault30StatementsReserveMemory empties the pool of the node that computes a share, then that of the node that merges it.
func TestFault30StatementsReserveMemory(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		const (
			holder, coordinator, neither = 1, 0, 2 // the first node has no data, and the others are holders
			limit, watermark             = 1000 << 20, 880 << 20
		)
		items := []byte("n")
		for i := range 40 {
			items = fmt.Appendf(items, ", count(*) + %d", i)
		}
		wideAnswerOfSmallTable := "SELECT " + string(items) + " FROM contacts WHERE n < 2000000 GROUP BY n"
		var short atomic.Int64
		short.Store(neither)
		c := clustertest.Start(t, clustertest.Options{Nodes: nodes, Configure: func(i int, cfg *node.Config) {
			cfg.Leaves, cfg.Memory, cfg.Resident = 0, limit, func() int64 {
				if short.Load() == int64(min(i, holder)) {
					return watermark
				}
				return 0
			}
		}})
		c.Operate(node.Operation{Op: "drain", Node: clustertest.Name(coordinator)})
		c.Settle()
		fillOneShard(t, c.Service(holder))
		for _, at := range []int64{holder, coordinator, neither} {
			short.Store(at)
			time.Sleep(20 * time.Millisecond) // the last sample of resident memory expires
			for text, refusedAt := range map[string][3]bool{
				"COUNT n > 5":                                         {},
				"SELECT count(*), max(n) FROM contacts":               {},
				"SELECT id FROM contacts ORDER BY n LIMIT 3":          {},
				"SELECT n, count(*) FROM contacts GROUP BY n LIMIT 1": {holder: true, coordinator: true},
				"SELECT count(DISTINCT n) FROM contacts":              {holder: true, coordinator: true},
				wideAnswerOfSmallTable:                                {coordinator: true},
				"SELECT id FROM contacts ORDER BY n":                  {holder: true, coordinator: true},
				"COUNT IN TOP 10 BY n * n":                            {holder: true},
				"SELECT id FROM contacts WHERE IN TOP 10 BY n * n":    {holder: true},
			} {
				err := new(result).of(t.Context(), c.Service(coordinator), shop(text)).err
				switch named := strings.Contains(fmt.Sprint(err), "on the node n"); {
				case !refusedAt[at] && err == nil:
				case !refusedAt[at] || !admission.IsRefusal(err) || named != (at == holder):
					t.Errorf("%s, with no memory on node %d: %v", text, at, err)
				}
				if err := new(result).of(t.Context(), c.Service(holder), shop(text)).err; (err != nil) != (at == holder && refusedAt != [3]bool{}) {
					t.Errorf("%s through a holder, with no memory on node %d: %v", text, at, err)
				}
			}
			c.Await("the release of all memory", func(node.Status) bool {
				return !slices.ContainsFunc(c.Running(), func(i int) bool { return c.Node(i).ReservedMemory() != 0 })
			})
		}
	})
}

func fillOneShard(t *testing.T, s *api.Service) {
	if got := new(result).of(t.Context(), s, shop("CREATE BASE shop WITH (spread = 1)")); got.err != nil {
		t.Fatal(got)
	}
	rows := []byte("id,n\n")
	for i := range 40_000 {
		rows = fmt.Appendf(rows, "c%d,%d\n", i, i*1000)
	}
	if w := post(t, s, "/v1/bases/shop/contacts", "text/csv", string(rows)); w.Code != http.StatusOK {
		t.Fatal(w.Body)
	}
}
