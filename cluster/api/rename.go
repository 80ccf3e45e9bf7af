package api

import (
	"context"

	"github.com/musterdb/muster/cluster/api/internal/follow"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// This file has the statements that definitions follow, but for changes of type (retype.go).

// redefine edits a schema together with the definitions that follow it. The note says which those are, for the statement's answer.
func (x *execution) redefine(ctx context.Context, base string, edit func(*schema.Schema) (*schema.Schema, *follow.Renaming, error)) (_ *schema.Schema, note string, err error) {
	next, err := x.node.Redefine(ctx, base, func(before catalog.Definitions) (*schema.Schema, *catalog.Rewrite, error) {
		edited, renaming, err := edit(before.Schema)
		if err != nil || edited == before.Schema {
			return edited, nil, err
		}
		if !x.tracksPersonalValues() {
			forgetPersonalTracks(edited)
			edited.FormerNames = nil
		}
		if err := relational.CheckNamesOfViews(edited); err != nil {
			return nil, nil, err
		}
		plan, err := follow.Plan(ctx, x.changeOf(before, edited, renaming))
		if err != nil {
			return nil, nil, err
		}
		note = plan.Note()
		// Until the upgrade is final, the older commands rename what no definition names.
		if !plan.HasFollowers() && (renaming == nil || x.node.NeedVersion(catalog.VersionOfSafeDefaults) != nil) {
			return edited, nil, nil
		}
		if !edited.Converting() {
			plan.Rewrite.ApplyTo(edited)
		}
		return edited, &plan.Rewrite, nil
	})
	return next, note, err
}

func (x *execution) changeOf(before catalog.Definitions, edited *schema.Schema, renaming *follow.Renaming) follow.Change {
	return follow.Change{
		Before: before, Edited: edited, Renaming: renaming,
		Clock: x.node.Clock(before.Schema), Tables: x.node.Tables, Mask: x.policy(before.Schema).Mask,
	}
}

// checkFollowers returns the refusal that redefine would.
func (x *execution) checkFollowers(sch, edited *schema.Schema, renaming *follow.Renaming) error {
	before, exists := x.node.Catalog().Definitions(sch.Base)
	if !exists || edited == sch || before.Schema.Version != sch.Version {
		return nil
	}
	_, err := follow.Plan(x.planning, x.changeOf(before, edited, renaming))
	return err
}

// rename runs RENAME, and ALTER … RENAME.
func (x *execution) rename(ctx context.Context, stmt *ast.Rename) error {
	if stmt.Kind == ast.KindBase {
		return x.renameBase(ctx, stmt)
	}
	sch, err := x.schema()
	if err != nil {
		return err
	}
	if stmt.Column != nil && stmt.Kind == ast.KindLookup {
		if err := x.node.NeedVersion(catalog.VersionOfSafeDefaults); err != nil {
			return err
		}
	}
	next, followers, err := x.redefine(ctx, sch.Name, func(now *schema.Schema) (*schema.Schema, *follow.Renaming, error) {
		next, err := write.Rename(stmt, now)
		return next, follow.RenamingOf(stmt), err
	})
	if err == nil {
		x.warnOfInheritedNames(sch, next)
	}
	return x.confirm(err, "%s%s", renamedMessage(stmt), followers)
}

func checkRename(x *execution, stmt *ast.Rename, sch *schema.Schema, _ bind.Options) error {
	next, err := write.Rename(stmt, sch)
	if err != nil {
		return err
	}
	return x.checkFollowers(sch, next, follow.RenamingOf(stmt))
}

func renamedMessage(stmt *ast.Rename) string {
	what := kindName(stmt.Kind) + " " + stmt.Name.Name
	if stmt.Column != nil {
		what = stmt.Column.Name + " of " + what
	}
	return what + " is called " + stmt.To.Name + " now"
}

// alterLookup runs ALTER LOOKUP … ADD. No definition follows it, but the name of a column could make one ambiguous.
func (x *execution) alterLookup(ctx context.Context, stmt *ast.AlterLookup) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	if err := x.node.NeedVersion(catalog.VersionOfSafeDefaults); err != nil {
		return err
	}
	_, _, err = x.redefine(ctx, sch.Name, func(now *schema.Schema) (*schema.Schema, *follow.Renaming, error) {
		next, err := write.AlterLookup(stmt, now)
		return next, nil, err
	})
	return x.confirm(err, "look-up %s changed", stmt.Name.Name)
}

func checkAlterLookup(x *execution, stmt *ast.AlterLookup, sch *schema.Schema, _ bind.Options) error {
	next, err := write.AlterLookup(stmt, sch)
	if err != nil {
		return err
	}
	return x.checkFollowers(sch, next, nil)
}
