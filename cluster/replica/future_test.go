package replica

import (
	"errors"
	"io"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
)

// The bubble reports a future that never ends as a deadlock.
func TestAQueuedFutureEndsWithItsGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		config := raft.DefaultConfig()
		config.LocalID = "n1"
		config.LogOutput = io.Discard
		store := raft.NewInmemStore()
		_, transport := raft.NewInmemTransport("n1")
		r, err := raft.NewRaft(config, &raft.MockFSM{}, store, store, raft.NewInmemSnapshotStore(), transport)
		if err != nil {
			t.Fatal(err)
		}
		if err := r.Shutdown().Error(); err != nil {
			t.Fatal(err)
		}
		closing := make(chan struct{})
		close(closing)
		// Raft chooses at random between refusing a transfer and queueing it.
		for range 64 {
			if err := endingWith(closing, r.LeadershipTransfer()).Error(); !errors.Is(err, raft.ErrRaftShutdown) {
				t.Fatal(err)
			}
		}
	})
}
