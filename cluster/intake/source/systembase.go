package source

import (
	"context"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/systembase"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// The system base of a base is a hidden base with a fixed schema and the same contact ids. The attributes of a contact there are its
// alias, and its events are its parked messages. So both are replicated, backed up and erased like any other data, and are read with
// ordinary SELECTs. The exported names of cluster/catalog call it the annex.

// The attributes of an alias. The names in quotes are the stored column names, which the queries of this package use.
const (
	attrOwner       = catalog.AnnexOwner   // "owner": the contact that gets the visitor's new messages
	attrFormer      = catalog.AnnexFormer  // "former": the previous owner, who gets the messages from before attrLinked
	attrMergeTarget = catalog.AnnexHeir    // "heir": the first owner, into which the visitor is merged
	attrLinked      = catalog.AnnexLinked  // "linked": the time of the message that named the owner
	attrPending     = catalog.AnnexPending // "pending": since when the merge may be unfinished
	attrSeen        = catalog.AnnexSeen    // "seen": about when a visitor without an owner last sent a message
	attrSource      = catalog.AnnexSource  // "source": the id of the source that got that message
)

// idsPerScan is how many ids go into the IN list of one query.
const idsPerScan = 10_000

// eventParked is the event type "parked", which has one event for each parked message.
const eventParked = catalog.AnnexParked

// systemBaseOf returns the system base of a base, or nil if the base has none.
func (w *Writer) systemBaseOf(base schema.BaseID) *schema.Schema { return w.node.Catalog().Annex(base) }

var (
	textType    = schema.Type{Kind: schema.KindText}
	intType     = schema.Type{Kind: schema.KindInt}
	instantType = schema.Type{Kind: schema.KindTimestamp}
)

func textValue(s string) schema.Value    { return schema.Value{Kind: schema.KindText, S: s} }
func intValue(n uint64) schema.Value     { return schema.Value{Kind: schema.KindInt, I: int64(n)} }
func instantValue(ms int64) schema.Value { return schema.Value{Kind: schema.KindTimestamp, I: ms} }

// query is systembase.Query on the writer's node.
func (w *Writer) query(ctx context.Context, systemBase *schema.Schema, text string, values ...schema.Value) ([][]schema.Value, error) {
	return systembase.Query(ctx, w.node, systemBase, text, values...)
}

// upsertBuilder collects attribute writes, one contact after another: begin starts a contact, and set writes to it.
type upsertBuilder struct {
	ids  change.Strings
	rows change.Rows
}

func (u *upsertBuilder) begin(id string) {
	u.ids.AppendString(id)
	u.rows.Begin()
}

func (u *upsertBuilder) set(attr schema.AttrID, v schema.Value) {
	u.rows.Put(uint32(attr), v.Type(), change.OpSet, v)
}

// applyUpserts writes what a builder has collected. With existing, it updates only the contacts that exist, and creates none.
func (w *Writer) applyUpserts(ctx context.Context, systemBase *schema.Schema, u *upsertBuilder, existing bool) error {
	if u.ids.Len() == 0 {
		return nil
	}
	_, err := w.apply(ctx, systemBase, &change.Upsert{Existing: existing, IDs: u.ids, Cols: u.rows.Columns()})
	return err
}

func (w *Writer) apply(ctx context.Context, sch *schema.Schema, parts ...change.Part) (node.Written, error) {
	return w.node.Write(ctx, sch, &change.Change{Parts: parts}, node.Batch{})
}

func deletion(ids ...string) *change.Delete {
	part := &change.Delete{}
	for _, id := range ids {
		part.IDs.AppendString(id)
	}
	return part
}
