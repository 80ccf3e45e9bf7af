package intake

import (
	"context"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// keepOrder must precede the write of rows that the option time has dated. All shards then begin at once to record when attributes are
// written. Otherwise a contact's shard would decide whether a statement in between has its own write time.
func (w *Writer) keepOrder(ctx context.Context, sch *schema.Schema, parts ...change.Part) error {
	for _, part := range parts {
		if contacts, isContacts := part.(*change.Upsert); !isContacts || contacts.Messages.Times == nil {
			continue
		}
		if _, isKept := w.keepingOrder.Load(sch.Base); isKept {
			return nil
		}
		_, err := w.node.Write(ctx, sch, &change.Change{Parts: []change.Part{&change.KeepOrder{}}}, node.Batch{})
		if err != nil {
			return err
		}
		w.keepingOrder.Store(sch.Base, true)
	}
	return nil
}
