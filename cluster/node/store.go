package node

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Store is what a statement changes a base through: a Node, or for a dry run a Rehearsal. The methods are described at Node.
type Store interface {
	Schema(name string) (*schema.Schema, error)
	Clock(sch *schema.Schema) int64
	Tables(sch *schema.Schema) catalog.Tables
	ChangeSchema(ctx context.Context, name string, edit func(*schema.Schema) (*schema.Schema, error)) (*schema.Schema, error)
	Write(ctx context.Context, sch *schema.Schema, ch *change.Change, batch Batch) (Written, error)
	Rewrite(ctx context.Context, q *plan.Query, sch *schema.Schema, part func(arrow.Record) (*change.Upsert, error)) (Written, error)

	ChangeRows(ctx context.Context, base schema.BaseID, id schema.TableID, ch *tables.Change) (tables.Done, error)
	ChangeEncodedRows(ctx context.Context, base schema.BaseID, id schema.TableID, pieces tables.Pieces) (tables.Done, error)
	PublishTable(ctx context.Context, base schema.BaseID, id schema.TableID, replace bool) (*schema.Schema, error)
	DropBuildingTable(ctx context.Context, base schema.BaseID, id schema.TableID) error

	WriteMembers(ctx context.Context, sch *schema.Schema, attr schema.AttrID, ids []string, op change.Op, clock int64) (Written, error)
	CountMembers(ctx context.Context, attr schema.AttrID, sch *schema.Schema) (uint64, error)
	KeepInstants(ctx context.Context, sch *schema.Schema, old, built schema.AttrID) error
	PublishSegment(ctx context.Context, base schema.BaseID, id schema.SegmentID, replace bool) (*schema.Schema, error)
	DropBuilding(ctx context.Context, base schema.BaseID, id schema.SegmentID) error
}
