package api

import (
	"cmp"
	"context"

	"github.com/musterdb/muster/cluster/api/internal/objects"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
)

// withBase hands the request's base to what carries out a statement about objects, look-ups or lists.
func withBase[S ast.Stmt](run func(*execution, context.Context, objects.Base, S) error) runFunc[S] {
	return func(x *execution, ctx context.Context, stmt S) error {
		sch, err := x.schema()
		if err != nil {
			return err
		}
		return run(x, ctx, objects.Base{Name: sch.Name, Params: x.req.Params, Batch: x.batch(sch)}, stmt)
	}
}

func (x *execution) createLookup(ctx context.Context, b objects.Base, stmt *ast.CreateLookup) error {
	if stmt.Affinity != nil {
		return x.createAffinityLookup(ctx, b, stmt)
	}
	return x.done(x.things.CreateLookup(ctx, b, stmt), "look-up %s created", stmt.Name.Name)
}

func (x *execution) dropTable(ctx context.Context, b objects.Base, stmt *ast.Drop) error {
	return x.done(x.things.DropTable(ctx, b, stmt), "%s", droppedMessage(stmt))
}

func (x *execution) renameTable(ctx context.Context, b objects.Base, stmt *ast.Rename) error {
	return x.done(x.things.RenameTable(ctx, b, stmt), "%s", renamedMessage(stmt))
}

func (x *execution) upsertObject(ctx context.Context, b objects.Base, stmt *ast.UpsertObject) error {
	widening := widening{target: stmt.Object.Name, set: stmt.Set}
	for {
		res, err := x.things.UpsertObject(ctx, b, stmt)
		if err == nil {
			return x.wrote(res)
		}
		sch, failed := x.schema()
		if failed != nil {
			return failed
		}
		made, failed := widening.done(ctx, x, sch, func(a ast.Assign) error {
			one := &ast.UpsertObject{Object: stmt.Object, ID: stmt.ID, Contact: stmt.Contact, Set: []ast.Assign{a}}
			p, err := write.UpsertObject(one, sch, x.part(sch, one))
			if err == nil && len(p.Sets) > 0 {
				_, err = x.constant(sch, p.Sets[0].Value)
			}
			return err
		})
		if !made {
			return cmp.Or(failed, err)
		}
	}
}

func (x *execution) deleteObject(ctx context.Context, b objects.Base, stmt *ast.DeleteObject) error {
	res, err := x.things.DeleteObject(ctx, b, stmt)
	if err != nil {
		return err
	}
	return x.wrote(res)
}

func (x *execution) upsertLookup(ctx context.Context, b objects.Base, stmt *ast.UpsertLookup) error {
	done, err := x.things.UpsertLookup(ctx, b, stmt)
	x.written.Add(&change.Result{Created: done.Created, Updated: done.Updated, Deleted: done.Deleted})
	return x.done(err, "%s", rowsText(done))
}

func (x *execution) deleteLookup(ctx context.Context, b objects.Base, stmt *ast.DeleteLookup) error {
	done, err := x.things.DeleteLookup(ctx, b, stmt)
	x.written.Add(&change.Result{Created: done.Created, Updated: done.Updated, Deleted: done.Deleted})
	return x.done(err, "%s", rowsText(done))
}

// rowsText says what became of the row of a statement.
func rowsText(done tables.Done) string {
	switch {
	case done.Created > 0:
		return "1 row created"
	case done.Updated > 0:
		return "1 row updated"
	case done.Deleted > 0:
		return "1 row deleted"
	}
	return "1 key did not exist"
}

func (x *execution) createList(ctx context.Context, b objects.Base, stmt *ast.CreateList) error {
	op, err := x.beginDefinition(stmt.Options)
	if err != nil {
		return err
	}
	res, err := op.makeList(ctx, stmt.Name.Name, func(ctx context.Context, k *objects.Keeper) (ListResult, error) { return k.CreateList(ctx, b, stmt) })
	x.query.done.Add(rowsWritten(res))
	return x.done(err, "%s", res)
}

func (x *execution) alterList(ctx context.Context, b objects.Base, stmt *ast.AlterList) error {
	done, values, err := x.things.AlterList(ctx, b, stmt)
	x.query.done.Add(int64(done.Created + done.Deleted))
	text := ""
	if n := done.Updated; n > 0 {
		text = "; " + phrase.Counted(n, "value") + " had been in it"
	}
	if n := done.Missing; n > 0 {
		text = "; " + phrase.Counted(n, "value") + " had not been in it"
	}
	return x.done(err, "list %s has %s now%s", stmt.Name.Name, phrase.Counted(uint64(values), "value"), text)
}
