package clustertest

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/query/diag"
)

// TestOneReplacementOfAVersionWins: each node gets a replacement of the same version at once, each of another kind.
func TestOneReplacementOfAVersionWins(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := Start(t, Options{Nodes: 3})
		c.Ask(0, "", "CREATE BASE shop WITH (spread = 1)")
		c.Ask(0, "shop", "UPSERT CONTACT 'a' SET n = 1")
		kinds := []string{"", "LIVE", "STATIC"}
		for round := range len(kinds) {
			c.Ask(round, "shop", "DROP SEGMENT IF EXISTS s") // only a plain segment can become one of any kind
			c.Ask(round, "shop", "CREATE SEGMENT s AS n > 0")
			version := regexp.MustCompile(`v[0-9a-f]{16}`).FindString(c.Ask(round, "shop", "SHOW SEGMENTS"))
			condition := func(node int) string { return fmt.Sprintf("n > %d%d", round+1, node) }
			outcomes := make([]error, len(kinds))
			var racing sync.WaitGroup
			for i := range kinds {
				kind := kinds[(i+round)%len(kinds)]
				racing.Go(func() {
					_, outcomes[i] = c.Try(i, "shop", fmt.Sprintf("CREATE OR REPLACE %s SEGMENT s AS %s WITH (if_version = '%s')", kind, condition(i), version))
				})
			}
			racing.Wait()
			var winners []int
			for i, err := range outcomes {
				if err == nil {
					winners = append(winners, i)
				} else if known, ok := errors.AsType[*diag.Error](err); !ok || known.Reason != diag.StaleVersion {
					t.Fatalf("round %d, node %d: %v", round, i, err)
				}
			}
			if stored := c.Ask(0, "shop", "SHOW SEGMENTS"); len(winners) != 1 || !strings.Contains(stored, condition(winners[0])) {
				t.Fatalf("round %d: the nodes %v have succeeded, and the segment is %s", round, winners, stored)
			}
			for node := range kinds {
				if versions := strings.TrimSpace(c.Ask(node, "shop", "SHOW VERSIONS OF SEGMENT s")); strings.Count(versions, "\n") != 1 || !strings.Contains(versions, version) {
					t.Fatalf("round %d: node %d has the versions\n%s", round, node, versions)
				}
			}
		}
	})
}
