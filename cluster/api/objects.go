package api

import (
	"cmp"
	"context"

	"github.com/musterdb/muster/cluster/api/internal/objects"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// withBase adapts the handler of a statement about objects, look-ups or lists. It fetches the schema, which checks the caller's access,
// and passes the base on.
func withBase[S ast.Stmt](run func(*execution, context.Context, objects.Base, S) error) runFunc[S] {
	return func(x *execution, ctx context.Context, stmt S) error {
		sch, err := x.schema()
		if err != nil {
			return err
		}
		return run(x, ctx, objects.Base{Name: sch.Name, Params: x.req.Params, Batch: x.idempotentBatch(sch)}, stmt)
	}
}

func (x *execution) createLookup(ctx context.Context, b objects.Base, stmt *ast.CreateLookup) error {
	if stmt.Affinity != nil {
		return x.createAffinityLookup(ctx, b, stmt)
	}
	return x.confirm(x.objects.CreateLookup(ctx, b, stmt), "look-up %s created", stmt.Name.Name)
}

func (x *execution) dropTable(ctx context.Context, b objects.Base, stmt *ast.Drop) error {
	return x.confirm(x.objects.DropTable(ctx, b, stmt), "%s", droppedMessage(stmt))
}

// upsertObject runs UPSERT OBJECT.
func (x *execution) upsertObject(ctx context.Context, b objects.Base, stmt *ast.UpsertObject) error {
	widening := widening{target: stmt.Object.Name, set: stmt.Set}
	for {
		res, err := x.objects.UpsertObject(ctx, b, stmt)
		if err == nil {
			return x.answerWrite(res)
		}
		// The write may have failed because a value needs a wider type. If so, widen it and try again.
		sch, failed := x.schema()
		if failed != nil {
			return failed
		}
		widened, failed := widening.widen(ctx, x, sch, func(a ast.Assign) error {
			one := &ast.UpsertObject{Object: stmt.Object, ID: stmt.ID, Contact: stmt.Contact, Set: []ast.Assign{a}}
			p, err := write.UpsertObject(one, sch, x.optionsFor(sch, one))
			if err != nil || len(p.Sets) == 0 {
				return err
			}
			return x.checkConstant(sch, a, p.Sets[0].Value)
		})
		if !widened {
			return cmp.Or(failed, err)
		}
	}
}

func (x *execution) deleteObject(ctx context.Context, b objects.Base, stmt *ast.DeleteObject) error {
	res, err := x.objects.DeleteObject(ctx, b, stmt)
	if err != nil {
		return err
	}
	return x.answerWrite(res)
}

func (x *execution) upsertLookup(ctx context.Context, b objects.Base, stmt *ast.UpsertLookup) error {
	widening := widening{target: stmt.Lookup.Name, set: stmt.Set}
	done, err := x.objects.UpsertLookup(ctx, b, stmt, x.warnOf)
	for err != nil {
		sch, failed := x.schema()
		if failed != nil {
			return failed
		}
		if t, ok := sch.Table(widening.target, false); !ok || !t.HasInferred() {
			break
		}
		widened, failed := widening.widen(ctx, x, sch, func(a ast.Assign) error {
			one := &ast.UpsertLookup{Lookup: stmt.Lookup, Key: stmt.Key, Set: []ast.Assign{a}}
			p, err := write.UpsertLookup(one, sch, x.optionsFor(sch, one))
			if err != nil {
				return err
			}
			return x.checkConstant(sch, a, p.Sets[0].Value)
		})
		if !widened {
			err = cmp.Or(failed, err)
			break
		}
		done, err = x.objects.UpsertLookup(ctx, b, stmt, x.warnOf)
	}
	x.written.Add(&change.Result{Created: done.Created, Updated: done.Updated, Deleted: done.Deleted})
	return x.confirm(err, "%s", rowsText(done))
}

func (x *execution) deleteLookup(ctx context.Context, b objects.Base, stmt *ast.DeleteLookup) error {
	done, err := x.objects.DeleteLookup(ctx, b, stmt)
	x.written.Add(&change.Result{Created: done.Created, Updated: done.Updated, Deleted: done.Deleted})
	return x.confirm(err, "%s", rowsText(done))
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
	x.status.rowsChanged.Add(rowsWritten(res))
	return x.confirm(err, "%s", res)
}

func (x *execution) alterList(ctx context.Context, b objects.Base, stmt *ast.AlterList) error {
	done, values, err := x.objects.AlterList(ctx, b, stmt)
	x.status.rowsChanged.Add(int64(done.Created + done.Deleted))
	text := ""
	if n := done.Updated; n > 0 {
		text = "; " + phrase.Counted(n, "value") + " had been in it"
	}
	if n := done.Missing; n > 0 {
		text = "; " + phrase.Counted(n, "value") + " had not been in it"
	}
	return x.confirm(err, "list %s has %s now%s", stmt.Name.Name, phrase.Counted(uint64(values), "value"), text)
}

// checkConstant returns the error that computing the bound value of an assignment gives, if any.
func (x *execution) checkConstant(sch *schema.Schema, a ast.Assign, value plan.Expr) error {
	if _, err := x.constant(sch, value); err != nil {
		return objects.ColumnError(ast.Dotted(a.Name.Parts), err)
	}
	return nil
}
