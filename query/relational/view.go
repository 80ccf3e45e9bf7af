package relational

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/views"
	"github.com/musterdb/muster/storage/schema"
)

// enterDialect has the planner bind in a dialect, until leave is called.
func (p *planner) enterDialect(dialect ast.Dialect) (leave func(), _ error) {
	outer, binder := p.opt.Dialect, p.binder
	leave = func() { p.opt.Dialect, p.binder = outer, binder }
	p.opt.Dialect = dialect
	sc, err := p.newScope(relation{}, environment{})
	p.binder = sc.binder
	return leave, err
}

// Columns returns the visible columns of a planned SELECT.
func (s Statement) Columns() []plan.Item {
	switch {
	case s.Tree != nil:
		return s.Tree.Answer
	case s.Query.Count:
		return []plan.Item{{Name: "count", X: plan.IntConst(schema.KindInt, 0)}}
	}
	return s.Query.Items[:s.Query.Visible]
}

// ViewColumns binds a view as a caller of some dialect reads it, under no rules of access, and returns its columns.
func ViewColumns(ctx context.Context, view string, sch *schema.Schema, opt bind.Options) ([]plan.Item, error) {
	all := views.All(view)
	opt.Params = nil
	planned, err := PlanStatement(ctx, all, all, sch, opt)
	if err != nil {
		return nil, err
	}
	return planned.Columns(), nil
}

// CheckView returns the mistake for which a view cannot be read.
func CheckView(ctx context.Context, v *schema.View, sch *schema.Schema, opt bind.Options) error {
	opt.Dialect = views.DialectOf(v)
	columns, err := ViewColumns(ctx, v.Name, sch, opt)
	seen := map[string]bool{}
	for _, c := range columns {
		if seen[c.Name] {
			return diag.New(diag.Invalid, diag.Span{}, "the view %s has two columns called %s", phrase.Name(v.Name), phrase.Name(c.Name)).
				WithHint("give one of them another name with AS")
		}
		seen[c.Name] = true
	}
	return err
}

// checkWritten returns the mistake in a condition that is stored with its subqueries.
func checkWritten(ctx context.Context, text string, sch *schema.Schema, opt bind.Options) error {
	x, err := parse.Condition(text)
	if err != nil {
		return err
	}
	x, opt, err = bind.InItsDialect(x, opt)
	if err != nil {
		return err
	}
	count := &ast.Count{Where: &ast.IsNull{X: &ast.Paren{X: x}}} // that of a named value has any type
	_, err = PlanStatement(ctx, count, count, sch, opt)
	return err
}

// CheckEdit refuses an edit of a schema that takes away what a view or a text with subqueries needs, gives a table the name of a
// view, or has a channel wait for a refresh. These texts are bound at each use, so the catalog does not know what they name.
func CheckEdit(ctx context.Context, now, next *schema.Schema, opt bind.Options) error {
	if err := cmp.Or(CheckNamesOfViews(next), checkChannels(next)); err != nil || !losesNames(now, next) {
		return err
	}
	for i := range next.Views {
		v := &next.Views[i]
		err := CheckView(ctx, v, next, opt)
		if was, existed := now.View(v.Name); err != nil && existed && CheckView(ctx, was, now, opt) == nil {
			return Breaks("view", v.Name, err, next)
		}
	}
	for d := range next.Definitions() {
		was, existed := now.Definition(d.ID)
		if d.Written == nil && !d.Refreshes() || !existed || d.Building || next.MissingView(d) != "" {
			continue
		}
		if err := checkDefinition(ctx, d, next, opt); err != nil && checkDefinition(ctx, was, now, opt) == nil {
			return Breaks(WordFor(d), d.Name, err, next)
		}
	}
	return ctx.Err()
}

func checkDefinition(ctx context.Context, d *schema.Segment, sch *schema.Schema, opt bind.Options) (err error) {
	texts := d.Written
	if d.Refreshes() {
		texts = []string{d.Text}
	}
	for _, text := range texts {
		if text != "" {
			err = cmp.Or(err, checkWritten(ctx, text, sch, opt))
		}
	}
	return err
}

// WordFor returns what messages call a definition that can read views.
func WordFor(d *schema.Segment) string {
	switch {
	case d.Value:
		return "named value"
	case d.Waterfall():
		return "waterfall"
	}
	return "segment"
}

// Breaks is the error of a statement after which a view or a definition would have a mistake.
func Breaks(what, name string, mistake error, sch *schema.Schema) error {
	known, isKnown := errors.AsType[*diag.Error](mistake)
	if !isKnown {
		return mistake
	}
	if v := views.Holding(known.Span, sch); v != nil && v.Name != name {
		known = views.Explain(known, sch)
	}
	return diag.New(diag.Conflict, diag.Span{}, "the %s %s would not be valid any more: %s", what, phrase.Name(name), known.Msg).
		WithHint("drop or replace %s first", phrase.Name(name))
}

// CheckNamesOfViews refuses a schema in which a table has the name of a view.
func CheckNamesOfViews(sch *schema.Schema) error {
	for _, v := range sch.Views {
		_, isEvent := sch.Event(v.Name)
		if isEvent || slices.ContainsFunc(sch.Tables, func(t schema.Table) bool { return t.Name == v.Name }) {
			return diag.New(diag.Exists, diag.Span{}, "%s is a view, which holds no data, and views and tables share their names", phrase.Name(v.Name)).
				WithHint("choose another name, or rename the view")
		}
	}
	return nil
}

// checkChannels refuses a schema in which a channel would learn of an opt-out or a new address only with a refresh.
func checkChannels(sch *schema.Schema) error {
	for _, ch := range sch.Channels {
		if late := sch.RefreshedBy(ch.ID); late != nil {
			return diag.New(diag.Conflict, diag.Span{}, "the channel %s would depend on %s, which is refreshed at an interval, and could mail people after their opt-out",
				phrase.Name(ch.Name), phrase.Name(late[0].Name)).WithHint("give the channel a condition that is always up to date, such as a plain or a live segment")
		}
	}
	return nil
}

// losesNames says whether something that a text can name is dropped or renamed. Additions come last in all lists.
func losesNames(now, next *schema.Schema) bool {
	keepsDefinition := func(a, b *schema.Segment) bool {
		return a.Name == b.Name && begins(a.Parts, b.Parts, func(a, b *schema.Part) bool { return a.Name == b.Name })
	}
	keepsEvent := func(a, b *schema.EventType) bool {
		return a.Name == b.Name && begins(a.Props, b.Props, func(a, b *schema.Property) bool { return a.Name == b.Name })
	}
	keepsTable := func(a, b *schema.Table) bool {
		return a.Name == b.Name && begins(a.Columns, b.Columns, func(a, b *schema.Column) bool { return a.Name == b.Name })
	}
	return !begins(now.Attrs, next.Attrs, func(a, b *schema.Attribute) bool { return a.Name == b.Name }) ||
		!begins(now.Events, next.Events, keepsEvent) || !begins(now.Tables, next.Tables, keepsTable) ||
		!begins(now.Segments, next.Segments, keepsDefinition) || !begins(now.Values, next.Values, keepsDefinition) ||
		!begins(now.Channels, next.Channels, keepsDefinition)
}

// begins says whether a list begins with the elements of another.
func begins[T any](start, all []T, same func(a, b *T) bool) bool {
	for i := range start {
		if i >= len(all) || !same(&start[i], &all[i]) {
			return false
		}
	}
	return true
}
