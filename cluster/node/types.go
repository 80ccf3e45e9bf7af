package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// gates keep writes out of bases whose values are getting another type. Bases share them, which costs one of them a wait
// now and then.
type gates [64]sync.RWMutex

func (g *gates) of(base schema.BaseID) *sync.RWMutex { return &g[int(base)%len(g)] }

// MisfitError is returned by ChangeTypes when values do not fit their new type. Nothing was changed then.
type MisfitError struct {
	Schema  *schema.Schema // with the changes of types as they were begun
	Misfits []change.Misfits
}

// Error says how many values of how many attributes or properties do not fit.
func (e *MisfitError) Error() string {
	n := uint64(0)
	for _, m := range e.Misfits {
		n += m.N
	}
	return fmt.Sprintf("%d values of %d attributes or properties do not fit their new type", n, len(e.Misfits))
}

// ChangeTypes edits the schema of a base as ChangeSchema does, where the edit may begin changes of types
// (schema.Convert). The groups write the values under new ids first, while statements read the old ones and writes wait;
// then the names go over to the new ids. If a value does not fit, and its change is not Lossy, all stays as it was and the
// error is a *MisfitError.
func (n *Node) ChangeTypes(ctx context.Context, name string, edit func(*schema.Schema) (*schema.Schema, error)) (*schema.Schema, error) {
	return n.edit(name, edit, func(now, next *schema.Schema) (*schema.Schema, error) {
		if next.Converting() {
			return n.convert(ctx, now, next)
		}
		return n.replace(ctx, now, next)
	})
}

// convert carries out the changes of types that a schema begins, with the base's writes kept out.
func (n *Node) convert(ctx context.Context, now, next *schema.Schema) (*schema.Schema, error) {
	gate := n.gates.of(now.Base)
	gate.Lock()
	defer gate.Unlock()
	begun, err := n.replace(ctx, now, next)
	if err != nil {
		return nil, err
	}
	// What was begun is ended, one way or the other, whoever still waits for it.
	ctx = context.WithoutCancel(ctx)
	done, err := n.tellSchema(ctx, n.groupsOf(begun), begun)
	if err == nil {
		err = misfit(begun, done.Misfits)
	}
	if err == nil {
		next = begun.Clone()
		next.FinishConversions()
		if next, err = n.replace(ctx, begun, next); err == nil {
			return next, nil
		}
	}
	return nil, errors.Join(err, n.undoConversions(ctx, begun))
}

// misfit returns the error of values that do not fit where they must.
func misfit(sch *schema.Schema, all []change.Misfits) error {
	all = slices.DeleteFunc(all, func(m change.Misfits) bool {
		return slices.ContainsFunc(sch.Conversions, func(c schema.Conversion) bool { return c.Event == m.Event && c.To == m.To && c.Lossy })
	})
	if len(all) == 0 {
		return nil
	}
	return &MisfitError{sch, all}
}

// undoConversions takes back the changes of types that are under way in a base, and what the groups made for them.
func (n *Node) undoConversions(ctx context.Context, sch *schema.Schema) error {
	for {
		now, ok := n.cat.Base(sch.Name)
		if !ok || !now.Converting() {
			return nil
		}
		next := now.Clone()
		next.UndoConversions()
		if _, err := n.replace(ctx, now, next); !errors.Is(err, catalog.ErrStale) {
			return err
		}
	}
}

// newest returns the base's schema of now, if it is known under the name that it had.
func (n *Node) newest(sch *schema.Schema) *schema.Schema {
	if now, ok := n.cat.Base(sch.Name); ok && now.Base == sch.Base && now.Version > sch.Version {
		return now
	}
	return sch
}
