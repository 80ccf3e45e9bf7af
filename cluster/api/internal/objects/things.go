// Package objects owns the statements about what contacts and events refer to: objects, and the rows of look-ups and
// lists. It binds a statement under the newest schema (package query/write says what it means), makes what open
// schema infers, computes the constants and writes through the node. It does not answer questions and does not talk
// to clients (package api).
package objects

import (
	"context"
	"fmt"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Keeper carries statements out. Its methods are safe for concurrent use. Errors are *diag.Error without the
// statement's text.
type Keeper struct {
	node    node.Store
	filling filling
}

// New returns a keeper over a node, or over a rehearsal.
func New(n node.Store) *Keeper { return &Keeper{node: n} }

// Base is where a statement is carried out, and what its parameters are.
type Base struct {
	Name   string
	Params map[string]schema.Value
	Batch  node.Batch // of a write of an object
}

// schema returns the base's newest schema, and what a statement under it means besides its text.
func (k *Keeper) schema(b Base) (*schema.Schema, bind.Options, error) {
	sch, err := k.node.Schema(b.Name)
	if err != nil {
		return nil, bind.Options{}, err
	}
	return sch, k.options(b, sch), nil
}

func (k *Keeper) options(b Base, sch *schema.Schema) bind.Options {
	return bind.Options{Clock: k.node.Clock(sch), Params: b.Params, Tables: k.node.Tables(sch)}
}

// change edits the base's schema until nobody else does at the same time.
func (k *Keeper) change(ctx context.Context, b Base, edit func(*schema.Schema, bind.Options) (*schema.Schema, error)) (*schema.Schema, error) {
	return k.node.ChangeSchema(ctx, b.Name, func(now *schema.Schema) (*schema.Schema, error) { return edit(now, k.options(b, now)) })
}

// Constant computes a value that does not depend on a row, nil being null.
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

// counted writes a number of things.
func counted(n uint64, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}
