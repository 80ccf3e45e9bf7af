package source

import (
	"context"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
)

// Once the replacement of a source is acknowledged, no row is stored under its old definition. An UPDATE that fills a newly mapped
// attribute relies on that. A write takes the definition only when its body has arrived, and the statement waits for those that have.

// replacedBroadcast returns when a node has no write under an earlier revision of a source.
const replacedBroadcast node.Broadcast[catalog.SourceRef, bool] = "source-replaced"

// openWrites counts the writes of this node that are under way, by the state of the source that they use.
type openWrites struct {
	mu     sync.Mutex
	counts map[*catalog.Source]int
}

func (o *openWrites) add(src *catalog.Source, n int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.counts == nil {
		o.counts = map[*catalog.Source]int{}
	}
	o.counts[src] += n
	if o.counts[src] == 0 {
		delete(o.counts, src)
	}
}

func (o *openWrites) hasOlderThan(src *catalog.Source) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	for used := range o.counts {
		if used.Ref() == src.Ref() && used.Revision < src.Revision {
			return true
		}
	}
	return false
}

// BeginWrite returns the present state of a source. Unless it fails, end must follow within Patience.
func (w *Writer) BeginWrite(opened *catalog.Source) (_ *catalog.Source, end func(), _ error) {
	// The write is counted first, so that a replacement either waits for it or is seen by it.
	w.writes.add(opened, 1)
	end = func() { w.writes.add(opened, -1) }
	src := w.node.Catalog().SourceByID(opened.Base, opened.ID)
	if src == nil {
		end()
		return nil, nil, diag.New(diag.Unavailable, diag.Span{}, "the source %q was dropped or restored during the request", opened.Name)
	}
	return src, end, nil
}

// AwaitReplaced returns when no node writes under an earlier definition of a source.
func (w *Writer) AwaitReplaced(ctx context.Context, ref catalog.SourceRef) error {
	// The requests of a node that does not answer end by themselves.
	expiring, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	for _, reply := range replacedBroadcast.AskOthers(expiring, w.node, ref) {
		if reply.Err != nil {
			<-expiring.Done()
		}
	}
	if _, err := w.awaitReplacedHere(ctx, ref); err != nil {
		return diag.New(diag.Unavailable, diag.Span{}, "earlier requests to the source may still be under way: %v", err).
			AfterChanges("the source is replaced; repeat the statement to wait for them")
	}
	return nil
}

func (w *Writer) awaitReplacedHere(ctx context.Context, ref catalog.SourceRef) (bool, error) {
	err := w.node.SyncCatalog(ctx)
	src := w.node.Catalog().SourceByID(ref.Base, ref.ID)
	for err == nil && src != nil && w.writes.hasOlderThan(src) {
		err = wait.For(ctx, 5*time.Millisecond)
	}
	return err == nil, err
}
