//go:build !quick

package node_test

import (
	"errors"
	"testing"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/replica"
)

// TestOnlyTheLeaderSavesProgress: a sender that outlives its node's term must not reach the catalog.
func TestOnlyTheLeaderSavesProgress(t *testing.T) {
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Nodes: 2})
		if err := c.Node(1-c.Leader("meta")).SaveProgress(t.Context(), &catalog.Progress{}); !errors.Is(err, replica.ErrNotLeader) {
			t.Errorf("a follower's save: %v", err)
		}
	})
}
