package api

import (
	"context"
	"slices"
	"strings"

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

// Checked is what can be said of a statement without running it.
type Checked struct {
	Canonical string         // its canonical text; empty if it does not parse
	Err       error          // a *diag.Error with its place in the text, or nil
	Warnings  []diag.Warning // of what is legal but rarely meant
	Stmt      ast.Stmt       // nil if it does not parse
	Flat      ast.Stmt       // Stmt as it is bound, see bind.Flatten; Stmt itself if there is an error
	// Dialect is that of Stmt. A printed tree has Muster's meaning, so in the other dialect Canonical is the portable form of a
	// condition or its COUNT (see bind.WithMeaning), and otherwise the text as it came.
	Dialect ast.Dialect
}

// Check parses and binds a statement and runs nothing. What depends on data, such as whether a contact or a
// file is there, is not looked at, and neither are the values of parameters.
func (s *Session) Check(ctx context.Context, base, text string) Checked {
	return s.CheckIn(ctx, base, text, ast.Muster)
}

// CheckIn is Check in a dialect.
func (s *Session) CheckIn(ctx context.Context, base, text string, dialect ast.Dialect) Checked {
	req := Request{Base: base, Text: text, Dialect: dialect}
	ctx, memory, err := s.reserveForPlan(ctx, base, text, editedTokenBytes)
	defer memory.close()
	if err != nil {
		return Checked{Err: s.userError(ctx, req, err)}
	}
	stmt, dialect, err := parse.StatementIn(text, dialect)
	if err != nil {
		return Checked{Err: s.userError(ctx, req, err)}
	}
	return s.check(ctx, req, &parsed{stmt: stmt, dialect: dialect}, false)
}

// CheckConditionIn is CheckIn for a condition alone. Stmt is its COUNT; the canonical text and all places are those of the condition.
func (s *Session) CheckConditionIn(ctx context.Context, base, text string, dialect ast.Dialect) Checked {
	req := Request{Base: base, Text: text, Dialect: dialect}
	ctx, memory, err := s.reserveForPlan(ctx, base, text, editedTokenBytes)
	defer memory.close()
	if err != nil {
		return Checked{Err: s.userError(ctx, req, err)}
	}
	where, err := parse.ConditionIn(text, dialect)
	if err != nil {
		return Checked{Err: s.userError(ctx, req, err)}
	}
	t := &parsed{stmt: &ast.Count{Where: where}, dialect: dialect}
	return s.check(ctx, req, t, true)
}

func (s *Session) check(ctx context.Context, req Request, t *parsed, isCondition bool) Checked {
	stmt := t.stmt
	x := &execution{Session: s, planning: ctx, req: req, tree: t}
	err := x.admit(stmt)
	if err == nil {
		err = x.settleMeaning()
		t = x.tree
		stmt = t.stmt
	}
	if err == nil {
		err = x.refuseAmbiguous()
	}
	if err == nil {
		err = x.checkUnstoredParts()
	}
	if err == nil {
		err = x.checkBinding(stmt)
	}
	c := Checked{Err: s.userError(ctx, req, err), Stmt: stmt, Flat: stmt, Dialect: t.dialect}
	// Only a statement that passed the access checks is linted, since warnings name parts of the schema.
	if c.Err == nil {
		c.Warnings = slices.Concat(x.lint(t).Warnings, x.foreseen)
		if t.dialect == ast.Muster {
			c.Stmt = withStoredCondition(x, stmt)
		}
		c.Flat = x.flat(&parsed{stmt: c.Stmt})
	}
	c.Canonical = canonicalText(x, c, isCondition)
	return c
}

// canonicalText returns the text of a checked statement, or only that of the condition of its COUNT.
func canonicalText(x *execution, c Checked, isCondition bool) string {
	count, isCount := c.Stmt.(*ast.Count)
	sch, exists := x.node.FindSchema(x.req.Base)
	switch {
	case c.Dialect == ast.Muster && isCondition:
		return print.Expr(count.Where)
	case c.Dialect == ast.Muster:
		return print.Stmt(c.Stmt)
	case c.Err != nil || !exists || !isCount || count.Where == nil || count.AsOf != nil:
		return x.req.Text
	}
	opt := x.bindOptions(sch)
	form, err := bind.WithMeaning(nil, count.Where, bind.Caller{Zone: x.req.Zone}, sch, opt)
	if err == nil {
		opt.Dialect, opt.Zone, opt.FollowsViews = ast.Muster, nil, true
		form, err = bind.Inline(form, sch, opt)
	}
	switch {
	case err != nil:
		return x.req.Text
	case isCondition:
		return print.InBothDialects(form)
	}
	return "COUNT " + print.InBothDialects(form)
}

// withStoredCondition writes out the implicit casts in the condition of a COUNT, a segment or a campaign, as storing it does.
func withStoredCondition(x *execution, stmt ast.Stmt) ast.Stmt {
	sch, exists := x.node.FindSchema(x.req.Base)
	stored := func(written ast.Expr) ast.Expr {
		if written == nil || !exists {
			return written
		}
		return bind.WithoutImplicitCasts(written, sch, x.bindOptions(sch))
	}
	switch s := stmt.(type) {
	case *ast.Count:
		out := *s
		out.Where = stored(s.Where)
		return &out
	case *ast.CreateSegment:
		out := *s
		out.Where = stored(s.Where)
		return &out
	case *ast.CreateCampaign:
		out := *s
		out.Audience = stored(s.Audience)
		return &out
	}
	return stmt
}

// checkBinding returns the error that binding a statement would give, without running it.
func (x *execution) checkBinding(stmt ast.Stmt) error {
	if _, satisfied := x.satisfied(stmt); satisfied || !ast.TraitsOf(stmt).NeedsBase {
		return nil
	}
	// Without the values of its parameters only the access to a statement can be checked, and this caller may do everything.
	if x.anonymous() && len(bind.Parameters(stmt)) > 0 {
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
		return check(x, stmt, sch, x.bindOptions(sch))
	}
	return x.checkAccessWithSamples(stmt, sch, check)
}

// checkAccessWithSamples returns the refusal that a statement gets for its caller's roles, whatever the values of its parameters are. It
// binds the statement with sample values.
func (x *execution) checkAccessWithSamples(stmt ast.Stmt, sch *schema.Schema, check checkFunc[ast.Stmt]) error {
	trial := &execution{Session: x.Session, planning: x.planning, req: x.req, tree: x.tree, admitted: x.admitted, rule: x.rule}
	trial.req.Params = bind.Samples(stmt, x.node.Clock(sch))
	opt := trial.bindOptions(sch)
	opt.Types = map[ast.Span]plan.Type{}
	err := check(trial, stmt, sch, opt)
	// Some samples are null, and the binder folds a comparison with null away, with the attribute that it reads. So bind again, with
	// values of the types that the first attempt has found.
	if !accessRefused(err) {
		for name, t := range bind.ParameterTypes(stmt, sch, opt.Types) {
			if trial.req.Params[name].Null() {
				trial.req.Params[name] = schema.Value{Kind: t.Kind, Scale: t.Scale}
			}
		}
		err = check(trial, stmt, sch, trial.bindOptions(sch))
	}
	// Any other error may be caused by the samples.
	if accessRefused(err) {
		return err
	}
	return nil
}

func checkExplain(x *execution, stmt *ast.Explain, _ *schema.Schema, _ bind.Options) error {
	return x.checkBinding(stmt.Stmt)
}

func checkExplainContact(x *execution, stmt *ast.ExplainContact, _ *schema.Schema, _ bind.Options) error {
	return x.checkBinding(&ast.Count{Where: stmt.Where, AsOf: stmt.AsOf})
}

func checkCopyTo(x *execution, stmt *ast.CopyTo, _ *schema.Schema, _ bind.Options) error {
	return x.checkBinding(stmt.Query)
}

func checkDescribe(x *execution, stmt *ast.Describe, sch *schema.Schema, _ bind.Options) error {
	return describe.Check(stmt, sch, x.basesWith(auth.Read))
}

func checkShowParked(x *execution, stmt *ast.ShowParked, sch *schema.Schema, _ bind.Options) error {
	_, err := x.shownTrigger(stmt, stmt.Trigger, sch)
	return err
}

func checkShowHeld(x *execution, stmt *ast.ShowHeld, sch *schema.Schema, opt bind.Options) error {
	if stmt.Contact != nil {
		_, err := write.ContactID(stmt.Contact, opt)
		return err
	}
	_, err := x.shownTrigger(stmt, stmt.Trigger, sch)
	return err
}

func checkTestTrigger(x *execution, stmt *ast.TestTrigger, sch *schema.Schema, _ bind.Options) error {
	_, err := x.shownTrigger(stmt, stmt.Name, sch)
	return err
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
		_, err = write.ResumeSkip(stmt, sch, x.bindOptions(sch))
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

// lint returns the warnings of a statement. They are cached with its syntax tree, for one schema at a time.
func (x *execution) lint(t *parsed) (found lint.Found) {
	sch, exists := x.node.FindSchema(x.req.Base)
	if !exists {
		return lint.Found{}
	}
	if l := t.linted.Load(); l != nil && l.schema == sch {
		return l.found
	}
	defer survivingLinter(x)
	found = lint.Look(t.flat(sch), sch)
	found.Warnings = slices.DeleteFunc(found.Warnings, isInView)
	t.linted.Store(&linted{sch, found})
	return found
}

// survivingLinter is deferred, because a bug in the linter must cost the warnings, never the statement.
func survivingLinter(x *execution) {
	if cause := recover(); cause != nil {
		x.cfg.Logger.Error("looking for warnings panicked", "cause", cause, "statement", complete.WithoutValues(x.req.Text))
	}
}

// lintWithValues is lint after the request's parameters are bound. What their values show is not cached.
func lintWithValues(x *execution, t *parsed) (found lint.Found) {
	found = x.lint(t)
	if len(x.req.Params) == 0 {
		return found
	}
	sch, exists := x.node.FindSchema(x.req.Base)
	if !exists {
		return found
	}
	defer survivingLinter(x)
	return found.WithValues(t.flat(sch), sch, func(p *ast.Param) *ast.Literal {
		v, given := x.req.Params[p.Name]
		kind, isSingle := literalKinds[v.Kind]
		if !given || !isSingle || len(v.S) > maxLintedText {
			return nil
		}
		text := bind.ValueText(v)
		if kind == ast.LitBool {
			text = strings.ToUpper(text)
		}
		return &ast.Literal{Kind: kind, Text: text, At: p.At}
	})
}

// maxLintedText bounds the bytes of a parameter that a warning may quote.
const maxLintedText = 200

// literalKinds says how the values of parameters are written.
var literalKinds = map[schema.Kind]ast.LitKind{
	schema.KindNull: ast.LitNull, schema.KindBool: ast.LitBool, schema.KindInt: ast.LitInt, schema.KindDecimal: ast.LitDecimal,
	schema.KindFloat: ast.LitFloat, schema.KindDuration: ast.LitDuration,
	schema.KindText: ast.LitText, schema.KindDate: ast.LitText, schema.KindTimestamp: ast.LitText,
}

// lintAndWarn finds the statement's warnings, and sends them before the answer begins.
func (x *execution) lintAndWarn(ctx context.Context, t *parsed) {
	found := lintWithValues(x, t)
	x.warnings = slices.Clip(found.Warnings)
	// These are looked up later, and only if the result is empty.
	x.equals = found.Equals
	if len(found.Ordered) > 0 {
		x.warnOfNumbersAsTexts(ctx, found.Ordered)
	}
	x.sendWarnings(x.warnings)
}

// sendWarnings passes warnings to the sink, if it is a Warner.
func (x *execution) sendWarnings(found []diag.Warning) {
	if to, ok := x.to.Sink.(Warner); ok && len(found) > 0 {
		to.Warn(found)
	}
}

// Warner is a Sink that takes warnings. Most come before the answer. Those that explain an empty result come after it.
type Warner interface {
	Warn([]diag.Warning)
}
