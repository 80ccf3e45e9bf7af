package intake

import (
	"sync"

	"github.com/musterdb/muster/cluster/intake/finder"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/storage/change"
)

// Writer takes rows into the bases of a node. Its methods are safe for concurrent use.
type Writer struct {
	node    *node.Node
	store   node.Store // the node, unless the writer goes Through another
	wrote   func(done change.Result, rejected int)
	finders *finder.Loads

	outlines     *ingest.OutlineCache
	keepingOrder *sync.Map // the ids of the bases whose shards are known to record write times
}

// New returns the writer of a node. wrote is told what each write did and how many rows were rejected, for metrics.
func New(n *node.Node, wrote func(done change.Result, rejected int)) *Writer {
	return &Writer{node: n, store: n, wrote: wrote, finders: finder.NewLoads(n), outlines: new(ingest.OutlineCache), keepingOrder: new(sync.Map)}
}
