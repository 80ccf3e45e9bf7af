package api

import (
	"context"

	"github.com/musterdb/muster/cluster/api/internal/describe"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/complete"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lint"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// Checked is what can be said of a statement without carrying it out.
type Checked struct {
	Canonical string         // its canonical text; empty if it does not parse
	Err       error          // a *diag.Error with its place in the text, or nil
	Warnings  []diag.Warning // of what is legal but rarely meant
	Stmt      ast.Stmt       // nil if it does not parse
}

// Check parses and binds a statement and runs nothing. What depends on data, such as whether a contact or a
// file is there, is not looked at, and neither are the values of parameters.
func (s *Session) Check(ctx context.Context, base, text string) Checked {
	req := Request{Base: base, Text: text}
	stmt, err := parse.Statement(text)
	if err != nil {
		return Checked{Err: s.explain(ctx, req, err)}
	}
	return s.check(ctx, req, stmt, print.Stmt(stmt))
}

// CheckCondition is Check for a condition alone. Stmt is its COUNT; the canonical text and all places are those of the condition.
func (s *Session) CheckCondition(ctx context.Context, base, text string) Checked {
	req := Request{Base: base, Text: text}
	where, err := parse.Condition(text)
	if err != nil {
		return Checked{Err: s.explain(ctx, req, err)}
	}
	return s.check(ctx, req, &ast.Count{Where: where}, print.Expr(where))
}

func (s *Session) check(ctx context.Context, req Request, stmt ast.Stmt, canonical string) Checked {
	x := &execution{Session: s, req: req}
	err := x.admit(stmt)
	if err == nil {
		err = x.bound(stmt)
	}
	c := Checked{Canonical: canonical, Err: s.explain(ctx, req, err), Stmt: stmt}
	if c.Err == nil {
		c.Warnings = x.lint(&parsed{stmt: stmt}).Warnings
	}
	return c
}

// bound says why a statement does not bind.
func (x *execution) bound(stmt ast.Stmt) error {
	if _, exists := x.existing(stmt); exists || !ast.TraitsOf(stmt).NeedsBase || x.anonymous() && len(bind.Parameters(stmt)) > 0 {
		return nil
	}
	sch, err := x.schema()
	if err != nil {
		return err
	}
	check := handlerOf(stmt).check
	if check == nil {
		return nil
	}
	if len(bind.Parameters(stmt)) == 0 {
		return check(x, stmt, sch, x.options(sch))
	}
	return x.refusedAnyway(stmt, sch, check)
}

// refusedAnyway returns the refusal that a statement gets for its caller's roles, whatever the values of its parameters.
func (x *execution) refusedAnyway(stmt ast.Stmt, sch *schema.Schema, check checkFunc[ast.Stmt]) error {
	trial := &execution{Session: x.Session, req: x.req, admitted: x.admitted, rule: x.rule}
	trial.req.Params = bind.Samples(stmt, x.node.Clock(sch))
	opt := trial.options(sch)
	opt.Types = map[ast.Span]plan.Type{}
	err := check(trial, stmt, sch, opt)
	if !accessRefused(err) { // a comparison with null leaves nothing of its attribute in the plan
		for name, t := range bind.ParameterTypes(stmt, sch, opt.Types) {
			if trial.req.Params[name].Null() {
				trial.req.Params[name] = schema.Value{Kind: t.Kind, Scale: t.Scale}
			}
		}
		err = check(trial, stmt, sch, trial.options(sch))
	}
	if accessRefused(err) { // other errors may come of the samples
		return err
	}
	return nil
}

func checkExplain(x *execution, stmt *ast.Explain, _ *schema.Schema, _ bind.Options) error {
	return x.bound(stmt.Stmt)
}

func checkExplainContact(x *execution, stmt *ast.ExplainContact, _ *schema.Schema, _ bind.Options) error {
	return x.bound(&ast.Count{Where: stmt.Where, AsOf: stmt.AsOf})
}

func checkCopyTo(x *execution, stmt *ast.CopyTo, _ *schema.Schema, _ bind.Options) error {
	return x.bound(stmt.Query)
}

func checkDescribe(x *execution, stmt *ast.Describe, sch *schema.Schema, _ bind.Options) error {
	return describe.Check(stmt, sch, x.basesWith(auth.Read))
}

func checkShowParked(x *execution, stmt *ast.ShowParked, sch *schema.Schema, _ bind.Options) error {
	return x.checkShownTrigger(sch, stmt.Trigger)
}

func checkShowHeld(x *execution, stmt *ast.ShowHeld, sch *schema.Schema, _ bind.Options) error {
	return x.checkShownTrigger(sch, stmt.Trigger)
}

func (x *execution) checkShownTrigger(sch *schema.Schema, name ast.Ident) error {
	t, err := describe.FindTrigger(x.node.Catalog(), sch, name)
	if err != nil {
		return err
	}
	return x.policy(sch).Mask.CheckTrigger(&t.TriggerDefinition)
}

func checkMerge(_ *execution, stmt *ast.MergeContact, _ *schema.Schema, opt bind.Options) error {
	_, _, err := write.MergeContact(stmt, opt)
	return err
}

func checkCreateTrigger(x *execution, stmt *ast.CreateTrigger, sch *schema.Schema, _ bind.Options) error {
	_, _, err := x.boundTrigger(stmt, sch)
	return err
}

func checkControlTrigger(x *execution, stmt *ast.ControlTrigger, sch *schema.Schema, _ bind.Options) error {
	_, _, err := x.boundControl(stmt, sch)
	if err == nil {
		_, err = write.ResumeSkip(stmt, sch, x.options(sch))
	}
	if err == nil && stmt.Action == ast.RotateSecret {
		_, err = x.boundRotation(stmt, sch)
	}
	return err
}

func checkDrop(_ *execution, stmt *ast.Drop, sch *schema.Schema, _ bind.Options) (err error) {
	switch stmt.Kind {
	case ast.KindSegment, ast.KindWaterfall:
		_, err = write.DropSegment(stmt, sch)
	case ast.KindLookup, ast.KindList:
		_, err = write.DropTable(stmt, sch)
	default:
		_, err = write.Drop(stmt, sch)
	}
	return err
}

func checkRename(_ *execution, stmt *ast.Rename, sch *schema.Schema, _ bind.Options) (err error) {
	switch stmt.Kind {
	case ast.KindSegment, ast.KindWaterfall:
		_, err = write.RenameSegment(stmt, sch)
	case ast.KindLookup, ast.KindList:
		_, err = write.RenameTable(stmt, sch)
	default:
		_, err = write.Rename(stmt, sch)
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
	x.warnings = found.Warnings
	x.equals = found.Equals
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
