package node

import (
	"context"

	"github.com/musterdb/muster/cluster/node/internal/datadir"
)

// Recovery makes a node that is alone of what is left of a cluster that has lost its quorum for good.
type Recovery struct {
	Dir    string   // of a stopped node, which becomes the new one
	Others []string // data folders of other stopped nodes; they stay usable
	// Confirmed carries it out. Without it, Run only says what it would do.
	Confirmed bool
}

// Run takes the most advanced replica of each group, with all entries of its log, committed or not. It returns what was found and
// what is lost. The node gets a new id, so the old nodes cannot talk to it.
func (r Recovery) Run(ctx context.Context) (found []string, err error) {
	found, err = datadir.Recover(r.Dir, r.Others, r.Confirmed)
	if err != nil || !r.Confirmed {
		return found, err
	}
	n, err := Open(Config{Dir: r.Dir, Recover: true, ManualFinalize: true, offline: true})
	if err != nil {
		return found, err
	}
	return append(found, n.Notes()...), n.Close(ctx)
}
