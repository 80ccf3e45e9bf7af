package consent

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/schema"
)

const commonTable = tables.CommonRefusals

// Record is the choices of one base.
type Record struct {
	node *node.Node
	base *schema.Schema
}

// Of returns the record of a base.
func Of(n *node.Node, sch *schema.Schema) Record { return Record{n, sch} }

// schema returns the newest schema that this node has.
func (r Record) schema() *schema.Schema {
	return cmp.Or(r.node.Catalog().BaseByID(r.base.Base), r.base)
}

// tableNames returns the names of the record's tables, the common one first. A table outlasts its channel.
func tableNames(sch *schema.Schema) (names []string) {
	for i := range sch.Tables {
		switch t := &sch.Tables[i]; {
		case !t.Refusals:
		case t.Name == commonTable:
			names = slices.Insert(names, 0, t.Name)
		default:
			names = append(names, t.Name)
		}
	}
	return names
}

func (r Record) table(name string) *tables.Table {
	sch := r.schema()
	return r.node.Tables(sch).Table(sch.Refusals(name))
}

func (r Record) createTable(ctx context.Context, name string) error {
	if r.schema().Refusals(name) != 0 {
		return nil
	}
	_, err := r.node.ChangeSchema(ctx, r.schema().Name, func(now *schema.Schema) (*schema.Schema, error) {
		if now.Refusals(name) != 0 {
			return now, nil
		}
		next := now.Clone()
		id := catalog.NextTable(now)
		next.Tables = append(next.Tables, schema.NewRefusals(id, name, r.node.Clock(now)))
		next.NextTable = id + 1
		return next, nil
	})
	return err
}

// editAll changes each table in turn, including those that are created meanwhile.
func (r Record) editAll(ctx context.Context, apply func(*edit) error) error {
	for i := 0; i < len(tableNames(r.schema())); i++ {
		if err := r.edit(ctx, tableNames(r.schema())[i], apply); err != nil {
			return err
		}
	}
	return nil
}

// edit changes one table.
func (r Record) edit(ctx context.Context, name string, apply func(*edit) error) error {
	e := r.newEdit(name)
	if err := apply(e); err != nil {
		return err
	}
	return r.store(ctx, name, e.rows())
}

func (r Record) newEdit(name string) *edit {
	return &edit{
		name: name, stored: r.table(name), changed: map[int64]tables.Choices{}, clock: r.node.Clock(r.base),
		isUpgrading: r.needsUpgrade(),
	}
}

// rows returns the changed ones. They may take several commands. Those of persons, whose keys are negative, come last, because a
// repetition goes by them to tell whether a choice is recorded.
func (e *edit) rows() (rows []tables.Row) {
	rows = slices.Clone(e.retractions)
	for _, key := range slices.Backward(slices.Sorted(maps.Keys(e.changed))) {
		if choices := e.changed[key]; len(choices.Stored()) > 0 { // a retraction may have emptied it
			rows = append(rows, choices.Row(key))
		}
	}
	return rows
}

func (r Record) store(ctx context.Context, table string, rows []tables.Row) error {
	if len(rows) == 0 {
		return nil
	}
	return inCommands(ctx, rows, func(rows []tables.Row) error {
		// A refusal does not wait for the end of the load or the merge that has brought it.
		_, err := r.node.ChangeRows(node.OutsideOperation(ctx), r.base.Base, r.schema().Refusals(table), &tables.Change{Rows: rows})
		return err
	})
}
