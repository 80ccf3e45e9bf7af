package api

import (
	"context"

	"github.com/musterdb/muster/cluster/api/internal/describe"
	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/complete"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lint"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// Checked is what can be said of a statement without carrying it out.
type Checked struct {
	Canonical string         // its canonical text; empty if it does not parse
	Err       error          // a *diag.Error with its place in the text, or nil
	Warnings  []diag.Warning // of what is legal but rarely meant
}

// Check parses and binds a statement and runs nothing. What depends on data, such as whether a contact or a
// file is there, is not looked at, and neither are the values of parameters.
func (s *Session) Check(ctx context.Context, base, text string) Checked {
	req := Request{Base: base, Text: text}
	stmt, err := parse.Statement(text)
	if err != nil {
		return Checked{Err: s.explain(ctx, req, err)}
	}
	x := &execution{Session: s, req: req}
	if err = x.admit(stmt); err == nil {
		err = x.bound(stmt)
	}
	c := Checked{Canonical: print.Stmt(stmt), Err: s.explain(ctx, req, err)}
	if c.Err == nil {
		c.Warnings = x.lint(&parsed{stmt: stmt}).Warnings
	}
	return c
}

// bound says why a statement does not bind.
func (x *execution) bound(stmt ast.Stmt) error {
	if _, exists := x.existing(stmt); exists || baseless(stmt) || len(bind.Parameters(stmt)) > 0 {
		return nil
	}
	sch, err := x.schema()
	if err != nil {
		return err
	}
	opt := x.options(sch)
	switch stmt := stmt.(type) {
	case *ast.Explain:
		return x.bound(stmt.Stmt)
	case *ast.ExplainContact:
		return x.bound(&ast.Count{Where: stmt.Where, AsOf: stmt.AsOf})
	case *ast.CopyTo:
		return x.bound(stmt.Query)
	case *ast.Count, *ast.Select, *ast.Overlap:
		_, err = x.plan(stmt, sch, opt)
	case *ast.MergeContact:
		_, _, err = write.MergeContact(stmt, opt)
	case *ast.Watch:
		_, err = bindWatch(stmt, sch)
	case *ast.Describe:
		err = describe.Check(stmt, sch, x.basesWith(auth.Read))
	case *ast.ShowHistory:
		_, err = bind.ShowHistory(stmt, sch)
	case *ast.CreateTrigger:
		_, _, err = x.boundTrigger(stmt, sch)
	case *ast.ControlTrigger:
		_, _, err = x.boundControl(stmt, sch)
	case *ast.ShowParked:
		_, err = describe.FindTrigger(x.node.Catalog(), sch, stmt.Trigger)
	case *ast.Upsert, *ast.Track, *ast.Update, *ast.DeleteEvents, *ast.UpsertObject, *ast.DeleteObject, *ast.UpsertLookup, *ast.DeleteLookup, *ast.AlterList:
		err = boundWrite(stmt, sch, opt)
	default:
		err = boundChange(stmt, sch, opt)
	}
	return err
}

// baseless tells the statements that are over no base, or that need none to be looked at.
func baseless(stmt ast.Stmt) bool {
	switch stmt := stmt.(type) {
	case *ast.CreateBase, *ast.Use, *ast.Kill, *ast.CreatePrincipal, *ast.AlterPrincipal, *ast.DropPrincipal, *ast.Grant, *ast.ShowAudit:
		return true
	case *ast.Show:
		return policy.RuleOf(stmt).Scope != policy.OnBase
	case *ast.Drop:
		return stmt.Kind == ast.KindBase
	case *ast.Rename:
		return stmt.Kind == ast.KindBase
	}
	return false
}

func boundWrite(stmt ast.Stmt, sch *schema.Schema, opt bind.Options) (err error) {
	switch stmt := stmt.(type) {
	case *ast.Upsert:
		_, err = write.Upsert(stmt, sch, opt)
	case *ast.Track:
		_, err = write.Track(stmt, sch, opt)
	case *ast.Update:
		_, err = write.Update(stmt, sch, opt)
	case *ast.DeleteEvents:
		_, err = write.DeleteEvents(stmt, sch, opt)
	case *ast.UpsertObject:
		_, err = write.UpsertObject(stmt, sch, opt)
	case *ast.DeleteObject:
		_, err = write.DeleteObject(stmt, sch, opt)
	case *ast.UpsertLookup:
		_, err = write.UpsertLookup(stmt, sch, opt)
	case *ast.DeleteLookup:
		_, err = write.DeleteLookup(stmt, sch, opt)
	case *ast.AlterList:
		_, err = write.AlterList(stmt, sch, opt)
	}
	return err
}

// boundChange looks at the statements that change a schema.
func boundChange(stmt ast.Stmt, sch *schema.Schema, opt bind.Options) (err error) {
	switch stmt := stmt.(type) {
	case *ast.CreateSegment:
		_, err = write.CreateSegment(stmt, sch, opt)
	case *ast.AlterSegment:
		_, err = write.AlterSegment(stmt, sch, opt)
	case *ast.CreateWaterfall:
		_, err = write.CreateWaterfall(stmt, sch, opt)
	case *ast.CreateLookup:
		_, err = write.CreateLookup(stmt, sch, opt)
	case *ast.CreateList:
		_, err = write.CreateList(stmt, sch, opt)
	case *ast.CreateAttribute, *ast.CreateEvent, *ast.CreateObject, *ast.AlterEvent, *ast.AlterAttribute, *ast.MarkPersonal, *ast.AlterBase:
		_, err = edited(stmt, sch, opt)
	case *ast.Drop:
		err = boundDrop(stmt, sch, opt)
	case *ast.Rename:
		err = boundRename(stmt, sch, opt)
	}
	return err
}

func boundDrop(stmt *ast.Drop, sch *schema.Schema, opt bind.Options) (err error) {
	switch stmt.Kind {
	case ast.KindSegment, ast.KindWaterfall:
		_, err = write.DropSegment(stmt, sch)
	case ast.KindLookup, ast.KindList:
		_, err = write.DropTable(stmt, sch)
	default:
		_, err = edited(stmt, sch, opt)
	}
	return err
}

func boundRename(stmt *ast.Rename, sch *schema.Schema, opt bind.Options) (err error) {
	switch stmt.Kind {
	case ast.KindSegment, ast.KindWaterfall:
		_, err = write.RenameSegment(stmt, sch)
	case ast.KindLookup, ast.KindList:
		_, err = write.RenameTable(stmt, sch)
	default:
		_, err = edited(stmt, sch, opt)
	}
	return err
}

// lint returns the warnings of a statement, which it looks for once under each schema. A mistake in finding them is logged and costs the warnings, never the
// statement.
func (x *execution) lint(t *parsed) (found lint.Found) {
	sch, err := x.node.Schema(x.req.Base)
	if err != nil {
		return lint.Found{}
	}
	if l := t.linted.Load(); l != nil && l.under == sch {
		return l.found
	}
	defer func() {
		if cause := recover(); cause != nil {
			x.cfg.Logger.Error("looking for warnings panicked", "cause", cause, "statement", complete.WithoutValues(x.req.Text))
			found = lint.Found{}
		}
	}()
	found = lint.Look(t.stmt, sch)
	t.linted.Store(&linted{sch, found})
	return found
}

// warn looks for warnings and tells the sink before the answer begins, if it wants to know.
func (x *execution) warn(ctx context.Context, t *parsed) {
	found := x.lint(t)
	x.warnings, x.equals = found.Warnings, found.Equals
	if len(found.Ordered) > 0 {
		x.numbersAsTexts(ctx, found.Ordered)
	}
	x.tell(x.warnings)
}

// tell hands warnings to the sink, if it wants to know.
func (x *execution) tell(found []diag.Warning) {
	if to, ok := x.to.Sink.(Warner); ok && len(found) > 0 {
		to.Warn(found)
	}
}

// Warner is a Sink that wants the warnings: before the answer, and those of an answer of nothing behind it.
type Warner interface {
	Warn([]diag.Warning)
}
