package clustertest

import (
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

// A statement that loses a race runs again for its stale rows. That round may read groups that the first has not, and whose newest writes
// are later than its clock.
func TestGuardedWritesThatLoseARaceGoOn(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		const contacts, versions, workers = 24, 3, 6
		c := Start(t, Options{Nodes: 3, Configure: func(i int, cfg *node.Config) {
			// Virtual time stands still while statements run. With clocks that differ and creep, stamps are later than statements all the same.
			var readings atomic.Int64
			cfg.Clock = func() int64 { return time.Now().UnixMilli() + int64(i)*20 + min(readings.Add(1)/500, 400) }
		}})
		c.Ask(0, "", "CREATE BASE shop")
		c.Ask(0, "shop", "CREATE ATTRIBUTE v INT")
		for _, statement := range []string{
			"UPDATE contacts SET v = %[2]d WHERE id = 'c%[1]d' AND v < %[2]d",
			"UPDATE contacts SET v = %[2]d WHERE id IN ('c%[1]d', 'c1') AND v < %[2]d",
			"UPDATE contacts SET v = %[2]d WHERE id = 'c%[1]d' AND v < %[2]d RETURNING v",
			"INSERT INTO contacts (id, v) VALUES ('c%[1]d', %[2]d) ON CONFLICT (id) DO UPDATE SET v = excluded.v WHERE contacts.v < excluded.v",
		} {
			queue := make(chan string, contacts*versions)
			for i := range contacts {
				c.Ask(0, "shop", fmt.Sprintf("UPSERT CONTACT 'c%d' SET v = 0", i))
				for v := range versions {
					queue <- fmt.Sprintf(statement, i, v+1)
				}
			}
			close(queue)
			var all sync.WaitGroup
			for i := range workers {
				all.Go(func() {
					for text := range queue {
						if _, err := c.Try(i%3, "shop", text); err != nil {
							t.Errorf("%s: %v", text, err)
						}
					}
				})
			}
			all.Wait()
			if got := c.Ask(1, "shop", fmt.Sprint("COUNT v = ", versions)); got != strconv.Itoa(contacts) {
				t.Errorf("%s: %s of %d contacts have the last version", statement, got, contacts)
			}
		}
	})
}
