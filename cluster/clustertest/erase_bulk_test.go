package clustertest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/storage/testseed"
)

func TestErasureByConditionDeletesWhileANodeIsAway(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startShop(t, Options{Nodes: 3})
		c.wantWrites(time.Now(), "some", 0)
		c.Kill(2)
		c.wantWrites(time.Now(), "more", 0)
		for i, left := range []string{"49", "48"} {
			_, err := c.Try(0, "shop", fmt.Sprintf("DELETE FROM contacts WHERE id = 'c%d' NOW", i))
			if err == nil || !strings.Contains(err.Error(), "not yet erased") {
				t.Errorf("the erasure ends with %v", err)
			}
			c.want(0, "COUNT", left)
		}
	})
}
