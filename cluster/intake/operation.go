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

// Running identifies a COPY in progress. All runs of a load share one operation until one of them ends it, so the next run
// inherits a killed run's pending transitions.
type Running struct {
	Key    string `json:"load"`             // as OpenLoad has answered it
	Silent bool   `json:"silent,omitempty"` // no trigger sends its transitions
}

// Operation returns the load's operation in the base with the given OriginID.
func (r Running) Operation(origin schema.BaseID) live.Operation {
	_, name, _ := strings.Cut(r.Key, "/")
	firstKey := fmt.Sprintf("%d/%s", origin, name)
	return live.Operation{ID: operationID("load", origin, firstKey), Cause: transition.Load, Silent: r.Silent}
}

// OperationID returns a stable id for a keyed batch, so that a retry continues the same operation. It is 0 without a key.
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

// Through returns a writer that uses another store, such as that of a dry run. It reports no metrics.
func (w *Writer) Through(store node.Store) *Writer {
	other := *w
	other.store = store
	other.wrote = func(change.Result, int) {}
	return &other
}
