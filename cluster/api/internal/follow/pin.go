package follow

import (
	"context"
	"slices"
	"strconv"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/query/views"
	"github.com/musterdb/muster/storage/schema"
)

// A text with subqueries is bound again at each use, and any write may add a column. Before it is stored, it therefore gets a form in
// which no new column can take over a name: each has its table where several are in scope, and no clause uses an alias.

// PinView gives that form to the text of a view, which binds under a schema.
func PinView(ctx context.Context, v *schema.View, sch *schema.Schema, opt bind.Options) {
	v.Text = pinned(ctx, nil, form{dialect: views.DialectOf(v)}, v.Text, sch, opt)
}

// PinDefinition is PinView for a definition that reads views or refreshes. It leaves any other alone.
func PinDefinition(ctx context.Context, d *schema.Segment, sch *schema.Schema, opt bind.Options) {
	if d.Refreshes() {
		d.Text = pinned(ctx, d, condition, d.Text, sch, opt)
	}
	for i, text := range d.Written {
		if text != "" {
			d.Written[i] = pinned(ctx, nil, formOf(d), text, sch, opt)
		}
	}
}

// pinned returns that form of a text. static is the segment that refreshes by it, or nil.
func pinned(ctx context.Context, static *schema.Segment, f form, text string, sch *schema.Schema, opt bind.Options) string {
	e := editor{planner: &planner{ctx: ctx}, owner: owner{segment: static}}
	s := side{sch, bind.Options{Clock: opt.Clock, Tables: opt.Tables, PastRetention: true}}
	b, err := e.bind(s, f, text)
	if err != nil {
		return text
	}
	resolved := relational.Resolve(ctx, b.tree, sch, b.options)
	for _, editsOf := range []func(bound, relational.Resolution) []edit{withoutAliases, withTables} {
		// An alias may stand for an expression that has another.
		for edits := editsOf(b, resolved); len(edits) > 0; edits = editsOf(b, resolved) {
			next, err := e.bind(s, f, b.edited(keepingColumnNames(b, edits)))
			// A text that is one plan must stay one, since segments may depend on that.
			if err != nil || len(next.text) > schema.MaxSegmentText || b.plan.Tree == nil && next.plan.Tree != nil && static == nil {
				break
			}
			again := relational.Resolve(ctx, next.tree, sch, next.options)
			isSame := next.meaning() == b.meaning() || slices.Equal(next.columns(), b.columns()) && sameClauses(resolved, again)
			if !isSame {
				break
			}
			b, resolved = next, again
		}
	}
	return b.text
}

func sameClauses(a, b relational.Resolution) bool {
	meaningOf := func(r relational.Resolution) string {
		return bound{plan: relational.Statement{Tree: r.Clauses}}.meaning()
	}
	return a.Clauses != nil && b.Clauses != nil && meaningOf(a) == meaningOf(b)
}

// withTables returns the edits that put its table before a name.
func withTables(b bound, r relational.Resolution) (edits []edit) {
	for at, table := range r.Tables {
		if b.isInText(at) {
			edits = append(edits, edit{ast.Span{Start: at.Start, End: at.Start}, spelled(table, b.dialect) + "."})
		}
	}
	return edits
}

// withoutAliases returns the edits that put a column of the select list in the place of its alias. In ORDER BY an alias comes before
// any column of a table, and may stay.
func withoutAliases(b bound, r relational.Resolution) (edits []edit) {
	for _, q := range ast.Selects(b.tree) {
		numbersAreKnown := !slices.ContainsFunc(q.Items, func(item ast.Item) bool { return item.Star })
		for _, clause := range q.Clauses() {
			if slices.ContainsFunc(q.Order, func(o ast.OrderItem) bool { return o.X == clause }) {
				continue
			}
			ast.WalkOwn(clause, func(x ast.Expr) bool {
				n, isName := x.(*ast.Name)
				if !isName || !r.NoColumns[n.Span()] || !b.isInText(n.Span()) {
					return true
				}
				i := slices.IndexFunc(q.Items, func(item ast.Item) bool { return hasAlias(item) && item.Alias.Name == n.Parts[0].Name })
				switch {
				case i < 0 || !b.isInText(q.Items[i].X.Span()):
				case numbersAreKnown && slices.Contains(q.Group, x):
					edits = append(edits, edit{n.Span(), strconv.Itoa(i + 1)})
				default:
					edits = append(edits, edit{n.Span(), "(" + b.textAt(q.Items[i].X.Span()) + ")"})
				}
				return true
			})
		}
	}
	return edits
}

// keepingColumnNames adds the aliases by which the columns that are named after their texts keep their names under some edits.
func keepingColumnNames(b bound, edits []edit) []edit {
	for _, q := range ast.Selects(b.tree) {
		for _, item := range q.Items {
			if item.Star || hasAlias(item) || !b.isInText(item.X.Span()) {
				continue
			}
			at := item.X.Span()
			_, isName := item.X.(*ast.Name)
			changesName := func(e edit) bool {
				return at.Start <= e.at.Start && e.at.Start < at.End && (e.at == at || !isName && b.dialect == ast.Muster)
			}
			if slices.ContainsFunc(edits, changesName) {
				edits = append(edits, edit{ast.Span{Start: at.End, End: at.End}, " AS " + lex.Quote(print.Expr(item.X), '"')})
			}
		}
	}
	// The parser puts some parts of a text into its tree twice.
	seen := map[edit]bool{}
	return slices.DeleteFunc(edits, func(e edit) bool {
		twice := seen[e]
		seen[e] = true
		return twice
	})
}

func (b bound) textAt(at ast.Span) string { return b.text[at.Start-b.start : at.End-b.start] }
