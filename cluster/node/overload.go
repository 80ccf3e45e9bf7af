package node

import (
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/query/diag"
)

// Back-pressure on writes: a node refuses new batches while too many of its earlier ones wait to be replicated.

// maxPendingBytes bounds the commands of this node that wait for their groups.
const maxPendingBytes = 64 << 20

func payloadBytes(commands []replica.Proposal) (size int64) {
	for i := range commands {
		size += int64(len(commands[i].Payload))
	}
	return size
}

// AdmitRows refuses a new batch while the groups of a cluster do not keep up. It is called before any of the batch is written.
func (n *Node) AdmitRows() error {
	if n.pendingBytes.Load() < maxPendingBytes || n.network == nil {
		return n.limiters.writes.Admit(writesPerWorker * n.cfg.Workers)
	}
	return diag.New(diag.Unavailable, diag.Span{}, "%d MiB of writes through this node are waiting to be replicated", n.pendingBytes.Load()>>20).
		WithHint("nothing of this batch was written; send it again after a second").Because(diag.Overloaded)
}
