// Package objects implements the statements that write objects, look-ups and lists. It binds a statement under the newest schema
// (query/write), adds what an open schema infers, evaluates the constants, and writes through the node. cluster/api checks the caller's
// access and words the answer.
//
// An object belongs to a contact, and is written to that contact's shard. Look-ups and lists are tables in the catalog. One that is
// created with rows takes three steps (list.go):
//
//  1. Begin: add the table to the schema, marked as Building, which hides it from queries.
//  2. Fill: write its rows, in as many commands as it takes.
//  3. Publish: clear the mark, and replace the old table of its name, in one change of the schema.
//
// Invariants:
//
//   - A query sees the old table or the whole new one, never a part.
//   - A table that is not published is dropped: by the failing request, else by the next CREATE of its name or the next start.
package objects

import (
	"context"
	"fmt"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Keeper runs the statements. Its methods are safe for concurrent use. Errors are *diag.Error without the statement's text.
type Keeper struct {
	node   node.Store
	builds Builds[tableKey]
}

// New returns a keeper that writes to a node, or to the store of a dry run.
func New(n node.Store) *Keeper { return &Keeper{node: n} }

// Base names the base of a statement, and has its parameters.
type Base struct {
	Name   string
	Params map[string]schema.Value
	Batch  node.Batch // deduplicates the write of an object
}

// schema returns the base's newest schema, and the binder's options under it.
func (k *Keeper) schema(b Base) (*schema.Schema, bind.Options, error) {
	sch, err := k.node.Schema(b.Name)
	if err != nil {
		return nil, bind.Options{}, err
	}
	return sch, k.options(b, sch), nil
}

func (k *Keeper) options(b Base, sch *schema.Schema) bind.Options {
	return bind.Options{Clock: k.node.Clock(sch), Params: b.Params, ReadCell: tabular.ReadCell, Tables: k.node.Tables(sch)}
}

// change edits the base's schema. edit is called again if another statement changes the schema first.
func (k *Keeper) change(ctx context.Context, b Base, edit func(*schema.Schema, bind.Options) (*schema.Schema, error)) (*schema.Schema, error) {
	return k.node.ChangeSchema(ctx, b.Name, func(now *schema.Schema) (*schema.Schema, error) { return edit(now, k.options(b, now)) })
}

// Constant evaluates an expression that does not depend on a row. A nil expression is null.
func Constant(sch *schema.Schema, clock int64, e plan.Expr) (schema.Value, error) {
	if e == nil {
		return schema.Value{}, nil
	}
	zone, err := bind.Zone(sch)
	if err != nil {
		return schema.Value{}, err
	}
	compiled, err := scalar.Compile(e, scalar.Env{Clock: clock, Zone: zone})
	if err != nil {
		return schema.Value{}, err
	}
	v, err := compiled.Value(nil)
	if err != nil {
		return schema.Value{}, err
	}
	return scalar.Output(v, e.Type())
}

// ColumnError words an error of Constant as that of a query would be, and names the column that the value was for.
func ColumnError(column string, err error) error {
	return answer.Failure(fmt.Errorf("%s: %w", column, err))
}
