package api

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api/internal/follow"
	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/query/views"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// A view holds no data, so the statements that change views can be a true transaction: those of Request.EarlierViews and the request's
// own are one change of the schema. The definitions that read a changed view are derived again in the same change.

// ViewStatement is a CREATE, DROP or RENAME of a view that has not taken effect yet.
type ViewStatement struct {
	Text    string
	Dialect ast.Dialect
}

// viewHandler is the handler of a statement that changes views.
func viewHandler[S ast.Stmt](action string) handler[S] {
	return handler[S]{
		rule: policy.Base(action, auth.Define),
		check: func(x *execution, _ S, sch *schema.Schema, _ bind.Options) error {
			_, err := x.editViews(sch)
			return err
		},
		run: func(x *execution, ctx context.Context, _ S) error { return changeViews(ctx, x) },
	}
}

func changeViews(ctx context.Context, x *execution) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	var change write.ViewChange
	if x.req.OnlyTriesViews {
		if slices.ContainsFunc(viewOptions(x.tree.stmt), write.IsEffect) {
			return diag.New(diag.Invalid, diag.Span{}, "dry_run and triggers are about one statement, and cannot wait for COMMIT").WithHint("send it outside of BEGIN")
		}
		change, err = x.editViews(sch)
		return x.confirm(err, "%s", change.Message)
	}
	op, err := x.beginDefinition(viewOptions(x.tree.stmt))
	if err != nil {
		return err
	}
	_, err = op.store.ChangeSchema(op.countingContext(ctx), sch.Name, func(now *schema.Schema) (_ *schema.Schema, err error) {
		change, err = x.editViews(now)
		return change.Next, err
	})
	got, err := op.end(ctx, err)
	x.told.Triggers = got
	if op.effects.DryRun {
		return x.confirm(err, "dry run: %s%s", change.Message, got.Text(true))
	}
	if err == nil {
		err = consent.Of(x.node, sch).AfterDefinitions(ctx)
	}
	return x.confirm(err, "%s%s", change.Message, got.Text(false))
}

func viewOptions(stmt ast.Stmt) []ast.Option {
	if s, creates := stmt.(*ast.CreateView); creates {
		return s.Options
	}
	return nil
}

// editViews returns what the earlier statements of the request's transaction and its own make of a schema.
func (x *execution) editViews(sch *schema.Schema) (write.ViewChange, error) {
	for _, earlier := range x.req.EarlierViews {
		t, err := x.parseCache.parse(earlier.Text, earlier.Dialect)
		if err != nil {
			return write.ViewChange{}, err
		}
		step := x.unregistered(x.planning, sch)
		step.tree, step.req.Text = t, earlier.Text
		change, err := editView(step, sch)
		if known, ok := errors.AsType[*diag.Error](err); ok { // its place is in another text
			err = diag.New(known.Code, diag.Span{}, "an earlier statement of the transaction fails by now: %s", known.Msg)
		}
		if err != nil {
			return write.ViewChange{}, err
		}
		sch = change.Next
	}
	return editView(x, sch)
}

// editView returns what the statement of an execution makes of a schema.
func editView(x *execution, sch *schema.Schema) (change write.ViewChange, err error) {
	opt := x.bindOptions(sch)
	switch s := x.tree.stmt.(type) {
	case *ast.CreateView:
		change, err = write.CreateView(s, x.req.Text, x.tree.dialect, sch, opt.Clock)
		if err == nil && change.Next != sch {
			// Nobody stores a query that they could not run. A caller without the role personal could otherwise probe by it.
			err = x.policy(sch).Mask.CheckStatement(s)
			if err == nil {
				_, err = x.columnsOf(x.planning, s.Query, sch, opt)
			}
			created, _ := change.Next.View(s.Name.Name)
			follow.PinView(x.planning, created, sch, opt)
		}
	case *ast.DropView:
		change, err = write.DropView(s, sch)
	case *ast.RenameView:
		change, err = write.RenameView(s, sch)
	}
	if err != nil || change.Next == sch {
		return change, err
	}
	if err := checkReplacedViews(x, sch); err != nil {
		return change, err
	}
	return change, followViews(x.unregistered(x.planning, change.Next), change, x.tree.stmt)
}

// checkReplacedViews refuses to replace or drop a view whose text is hidden from the caller.
func checkReplacedViews(x *execution, sch *schema.Schema) error {
	var name ast.Ident
	switch s := x.tree.stmt.(type) {
	case *ast.CreateView:
		name = s.Name
	case *ast.DropView:
		name = s.Name
	}
	return x.policy(sch).Mask.CheckView(name)
}

// followViews checks what reads the views that have changed, and derives the texts of such definitions again in change.Next.
func followViews(x *execution, change write.ViewChange, cause ast.Stmt) error {
	next := change.Next
	opt := x.bindOptions(next)
	for i := range next.Views {
		v := &next.Views[i]
		if !change.Changed[v.Name] {
			continue
		}
		err := relational.CheckView(x.planning, v, next, opt)
		if created, ok := cause.(*ast.CreateView); ok && created.Name.Name == v.Name && err != nil {
			return inStatement(err, created.Name.At)
		}
		if err != nil { // a mask is cached by the pointer to its schema, and next is still being edited
			return cmp.Or(x.policy(next.Clone()).Mask.CheckView(ast.Ident{Name: v.Name}), relational.Breaks("view", v.Name, err, next))
		}
	}
	for d := range next.Definitions() {
		readsChanged := slices.ContainsFunc(d.Views, func(use schema.ViewUse) bool { return change.Changed[use.Name] })
		if !readsChanged || d.Building || next.MissingView(d) != "" {
			continue
		}
		if err := rederive(x, d, next, opt); err != nil {
			return err
		}
	}
	return nil
}

// inStatement moves an error, which may have its place in a view, to a place of the statement.
func inStatement(err error, at ast.Span) error {
	known, ok := errors.AsType[*diag.Error](err)
	if !ok {
		return err
	}
	moved := *known
	moved.Span = at
	return &moved
}

// rederive gives a definition the meaning that its written texts have in a schema that is being edited. A caller who could not have
// replaced it cannot change its meaning by a view either.
func rederive(x *execution, d *schema.Segment, next *schema.Schema, opt bind.Options) error {
	stmt, err := write.Rederived(d)
	if err != nil {
		return err
	}
	sch := next.Clone()
	derived, err := boundDefinition(x.Local().unregistered(x.planning, sch), stmt, sch, opt)
	isSame := err == nil && !d.Static() && derived.Text == d.Text && slices.Equal(derived.Parts, d.Parts)
	if isSame || err == nil && d.Masked {
		return nil
	}
	refusal := x.policy(sch).Mask.CheckStatement(stmt)
	if refusal == nil && err == nil {
		_, refusal = boundDefinition(x, stmt, sch, opt)
	}
	switch {
	case refusal != nil:
		return inStatement(refusal, ast.Span{})
	case err != nil:
		return relational.Breaks(relational.WordFor(d), d.Name, err, sch)
	case !d.Static():
		derived.Written, derived.Views, derived.Author = d.Written, d.Views, x.name()
		*d = *derived
	}
	return nil
}

func boundDefinition(x *execution, stmt ast.Stmt, sch *schema.Schema, opt bind.Options) (*schema.Segment, error) {
	switch s := stmt.(type) {
	case *ast.CreateValue:
		return x.definedValue(s, sch, opt)
	case *ast.CreateWaterfall:
		return x.definedWaterfall(s, sch, opt)
	default:
		return x.definedSegment(s.(*ast.CreateSegment), sch, opt)
	}
}

// ViewColumns returns the columns of a view in a dialect, or none if it cannot be read. Names and types are no secret to a caller who
// has a role on the base.
func (s *Service) ViewColumns(ctx context.Context, base schema.BaseID, view string, dialect ast.Dialect) *arrow.Schema {
	none := arrow.NewSchema(nil, nil)
	sch := s.node.Catalog().BaseByID(base)
	if sch == nil {
		return none
	}
	columns, err := s.Local().columnsOf(ctx, views.All(view), sch, bind.Options{Clock: s.node.Clock(sch), Tables: s.node.Tables(sch), Dialect: dialect})
	if err != nil {
		return none
	}
	return columns
}

// isInView says whether a warning is about the text of a view. Its author got it, and its readers cannot act on it.
func isInView(w diag.Warning) bool { return views.Holds(w.Span) }
