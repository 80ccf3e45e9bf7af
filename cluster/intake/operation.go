package intake

import (
	"context"
	"fmt"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Running is a COPY under way. All runs of a load are one operation until one of them ends it, so a run that was killed leaves its
// contacts to the next.
type Running struct {
	Key    string `json:"load"`             // as OpenLoad has answered it
	Silent bool   `json:"silent,omitempty"` // no trigger sends its transitions
}

// Operation returns that of the load in a base, given its OriginID.
func (r Running) Operation(origin schema.BaseID) live.Operation {
	_, name, _ := strings.Cut(r.Key, "/")
	firstKey := fmt.Sprintf("%d/%s", origin, name)
	return live.Operation{ID: operationID("load", origin, firstKey), Cause: transition.Load, Silent: r.Silent}
}

// OperationID returns that of a batch with a key, which goes on in the same operation when it is sent again; else 0.
func (req *Request) OperationID(origin schema.BaseID) uint64 {
	if req.BatchKey == "" {
		return 0
	}
	return operationID("batch", origin, req.Target+"\x00"+req.BatchKey)
}

// operationID is never 0. It is the same in a restored base, whose shards have the operations that were open in the backup.
func operationID(kind string, origin schema.BaseID, key string) uint64 {
	return xxh3.HashString(fmt.Sprintf("%s\x00%d\x00%s", kind, origin, key)) | 1
}

// withLoad returns the context in which a block is written.
func (w *Writer) withLoad(ctx context.Context, sch *schema.Schema, b Block) context.Context {
	l, _ := w.node.Catalog().LoadOf(b.Producer)
	return node.WithOperation(ctx, Running{l.Key, b.Silent}.Operation(sch.OriginID()))
}

// Through returns a writer that changes bases through another store, such as a rehearsal. Metrics are not told of what it does.
func (w *Writer) Through(store node.Store) *Writer {
	other := *w
	other.store, other.wrote = store, func(change.Result, int) {}
	return &other
}
