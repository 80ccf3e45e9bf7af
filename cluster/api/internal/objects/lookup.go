package objects

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// CreateLookup runs CREATE LOOKUP.
func (k *Keeper) CreateLookup(ctx context.Context, b Base, stmt *ast.CreateLookup) error {
	_, err := k.change(ctx, b, func(now *schema.Schema, opt bind.Options) (*schema.Schema, error) {
		t, err := write.CreateLookup(stmt, now, opt)
		if err != nil {
			return nil, err
		}
		return withTable(now, t), nil
	})
	return err
}

// FillLookup creates the look-up of CREATE LOOKUP … AS AFFINITY atomically: after an error the old look-up stays.
func (k *Keeper) FillLookup(ctx context.Context, b Base, stmt *ast.CreateLookup, a *plan.Affinity, rows []tables.Row) (replaced bool, err error) {
	key, replaced, err := k.beginTable(ctx, b, stmt.Name, func(now *schema.Schema, opt bind.Options) (*schema.Table, error) {
		return write.AffinityLookup(stmt, a, now, opt)
	})
	if err != nil {
		return false, err
	}
	defer k.builds.End(key)
	if len(rows) > 0 {
		_, err = k.node.ChangeRows(ctx, key.base, key.id, &tables.Change{Rows: rows})
	}
	return replaced, k.endTable(ctx, key, stmt.Replace, err)
}

// withTable returns the schema with a table, in place of the one with its id if there is one.
func withTable(now *schema.Schema, t *schema.Table) *schema.Schema {
	next := now.Clone()
	i := slices.IndexFunc(next.Tables, func(o schema.Table) bool { return o.ID == t.ID })
	if i < 0 {
		next.Tables = append(next.Tables, *t)
		next.NextTable = catalog.NextTable(now) + 1
		return next
	}
	next.Tables[i] = *t
	return next
}

// DropTable runs DROP LOOKUP and DROP LIST.
func (k *Keeper) DropTable(ctx context.Context, b Base, stmt *ast.Drop) error {
	_, err := k.change(ctx, b, func(now *schema.Schema, _ bind.Options) (*schema.Schema, error) {
		id, err := write.DropTable(stmt, now)
		if err != nil {
			return nil, err
		}
		next := now.Clone()
		next.Tables = slices.DeleteFunc(next.Tables, func(t schema.Table) bool { return t.ID == id })
		return next, nil
	})
	return err
}

// UpsertLookup runs UPSERT LOOKUP.
func (k *Keeper) UpsertLookup(ctx context.Context, b Base, stmt *ast.UpsertLookup, warn func(string)) (tables.Done, error) {
	sch, opt, err := k.schema(b)
	if err != nil {
		return tables.Done{}, err
	}
	p, err := write.UpsertLookup(stmt, sch, opt)
	if err != nil {
		return tables.Done{}, err
	}
	row := tables.Row{Key: p.Key}
	for _, set := range p.Sets {
		v, err := Constant(sch, opt.Clock, set.Value)
		if err != nil {
			return tables.Done{}, ColumnError(p.Table.Columns[set.Column].Name, err)
		}
		row.Cells = append(row.Cells, tables.Cell{Column: set.Column, Value: v})
	}
	done, err := k.node.ChangeRows(ctx, sch.Base, p.Table.ID, &tables.Change{Rows: []tables.Row{row}, Extended: p.Table.HasInferred()})
	if warning, widens := write.WidensKey(&p.Table, p.Key); widens && err == nil {
		warn(warning)
	}
	return done, err
}

// DeleteLookup runs DELETE LOOKUP.
func (k *Keeper) DeleteLookup(ctx context.Context, b Base, stmt *ast.DeleteLookup) (tables.Done, error) {
	sch, opt, err := k.schema(b)
	if err != nil {
		return tables.Done{}, err
	}
	p, err := write.DeleteLookup(stmt, sch, opt)
	if err != nil {
		return tables.Done{}, err
	}
	return k.node.ChangeRows(ctx, sch.Base, p.Table.ID, &tables.Change{Delete: true, Rows: []tables.Row{{Key: p.Key}}})
}
