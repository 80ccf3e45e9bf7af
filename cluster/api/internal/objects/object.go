package objects

import (
	"context"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// UpsertObject runs UPSERT OBJECT.
func (k *Keeper) UpsertObject(ctx context.Context, b Base, stmt *ast.UpsertObject) (node.Written, error) {
	for {
		sch, opt, err := k.schema(b)
		if err != nil {
			return node.Written{}, err
		}
		p, err := write.UpsertObject(stmt, sch, opt)
		if err != nil {
			return node.Written{}, err
		}
		// Under an open schema the type or some properties may be new. They are added first, and the statement is bound again with their
		// ids.
		if p.NewType || len(p.NewProps) > 0 {
			if err := k.AddObject(ctx, b.Name, p.Type.Name, p.NewProps); err != nil {
				return node.Written{}, err
			}
			continue
		}
		part, err := objectPart(sch, opt.Clock, p)
		if err != nil {
			return node.Written{}, err
		}
		return k.node.Write(ctx, sch, &change.Change{Parts: []change.Part{part}}, b.Batch)
	}
}

// AddObject adds a type of objects or properties that were inferred under an open schema. It skips those that another writer has just
// added.
func (k *Keeper) AddObject(ctx context.Context, base, object string, props []schema.Property) error {
	_, err := k.change(ctx, Base{Name: base}, func(now *schema.Schema, _ bind.Options) (*schema.Schema, error) {
		return write.AddObject(now, object, props)
	})
	return err
}

// objectPart evaluates the assignments of a bound UPSERT OBJECT, and returns them as a change of one row.
func objectPart(sch *schema.Schema, clock int64, p *write.ObjectPlan) (*change.Objects, error) {
	part := &change.Objects{Event: p.Type.ID}
	part.IDs.AppendString(p.Contact)
	part.Objects.AppendString(p.ID)
	var rows change.Rows
	rows.Begin()
	for _, set := range p.Sets {
		v, err := Constant(sch, clock, set.Value)
		if err != nil {
			return nil, ColumnError(set.Prop.Name, err)
		}
		rows.Put(uint32(set.Prop.ID), set.Prop.Type, change.OpSet, v)
	}
	part.Props = rows.Columns()
	return part, nil
}

// DeleteObject runs DELETE OBJECT.
func (k *Keeper) DeleteObject(ctx context.Context, b Base, stmt *ast.DeleteObject) (node.Written, error) {
	sch, opt, err := k.schema(b)
	if err != nil {
		return node.Written{}, err
	}
	ref, err := write.DeleteObject(stmt, sch, opt)
	if err != nil {
		return node.Written{}, err
	}
	part := &change.Objects{Event: ref.Type.ID, Delete: true}
	part.IDs.AppendString(ref.Contact)
	part.Objects.AppendString(ref.ID)
	return k.node.Write(ctx, sch, &change.Change{Parts: []change.Part{part}}, b.Batch)
}
