package api

import (
	"context"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// This file has the statements that describe definitions, and those about the earlier versions of segments.

// alterOptions runs ALTER … WITH (options).
func (x *execution) alterOptions(ctx context.Context, stmt *ast.AlterOptions) error {
	edit := func(stmt *ast.AlterOptions, now *schema.Schema) (*schema.Schema, error) {
		return schemaWithOptions(x, stmt, now, x.bindOptions(now))
	}
	sch, err := changeSchema(ctx, x, stmt, edit)
	changesRoles := slices.ContainsFunc(stmt.Options, func(o ast.Option) bool { return slices.Contains(ast.RoleOptions, strings.ToLower(o.Key.Name)) })
	if err == nil && stmt.Kind == ast.KindEvent && changesRoles {
		if ev, exists := sch.Event(stmt.Name.Name); exists {
			warnOfUnappliedEvents(ctx, x, sch, []schema.EventType{*ev}, sch.Channels)
		}
	}
	return x.confirm(err, "%s %s changed", kindName(stmt.Kind), stmt.Name.Name)
}

func checkShowVersions(_ *execution, stmt *ast.ShowVersions, sch *schema.Schema, _ bind.Options) error {
	_, err := write.SegmentOfKind(stmt.Name, stmt.Kind, "SHOW VERSIONS OF", sch)
	return err
}

func segmentOfDropVersions(stmt *ast.DropVersions, sch *schema.Schema) (*schema.Segment, error) {
	return write.SegmentOfKind(stmt.Name, stmt.Kind, "DROP VERSIONS OF", sch)
}

// dropVersions runs DROP VERSIONS OF.
func (x *execution) dropVersions(ctx context.Context, stmt *ast.DropVersions) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	seg, err := segmentOfDropVersions(stmt, sch)
	if err != nil {
		return err
	}
	dropped, err := x.node.DropVersions(ctx, sch.Base, func(version *schema.Segment) bool { return version.ID == seg.ID })
	return x.confirm(err, "%s of %s %s dropped", phrase.Counted(uint64(dropped), "earlier version"), kindName(stmt.Kind), seg.Name)
}
