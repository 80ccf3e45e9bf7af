package node

import (
	"context"
	"errors"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/storage/schema"
)

// Redefine is ChangeSchema for an edit that definitions follow. If the edit begins a change of type, they follow at its end. Otherwise
// the edited schema must have them in their new words. The rewrite may be nil.
func (n *Node) Redefine(ctx context.Context, name string, edit func(catalog.Definitions) (*schema.Schema, *catalog.Rewrite, error)) (*schema.Schema, error) {
	var rewrite *catalog.Rewrite
	editSchema := func(now *schema.Schema) (next *schema.Schema, err error) {
		all, _ := n.cat.Definitions(now.Base)
		if all.Schema == nil || all.Schema.Version != now.Version {
			return nil, catalog.ErrStale
		}
		all.Schema = now
		next, rewrite, err = edit(all)
		if err == nil && rewrite != nil {
			err = n.needVersion(catalog.VersionOfSafeDefaults)
		}
		if err != nil || next == now {
			return next, err
		}
		followed := next.Clone()
		rewrite.ApplyTo(followed)
		return next, n.checkViews(ctx, now, followed)
	}
	commandOf := func(now, next *schema.Schema) (*catalogCommand, error) { return rewriteCommand(rewrite)(now, next) }
	for {
		next, err := n.changeSchemaWith(ctx, name, editSchema, commandOf)
		if !errors.Is(err, catalog.ErrStale) {
			return next, err
		}
	}
}

// rewriteCommand returns how an edit with a rewrite, which may be nil, becomes a command.
func rewriteCommand(rewrite *catalog.Rewrite) commandFunc {
	if rewrite == nil {
		return schemaCommand
	}
	return func(now, next *schema.Schema) (*catalogCommand, error) {
		return &catalogCommand{Op: catalog.OpRewrite, Base: now.Base, Schema: withoutDefinitions(next), Rewrite: rewrite}, nil
	}
}
