package bind

import (
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
)

// This file expands SQL's shorthands in a SELECT before it is bound. A column of the row always shadows an alias.

// desugar returns a SELECT without table qualifiers or references to aliases, and with DISTINCT and GROUP BY ALL turned into
// GROUP BY. It does not change s.
func (b *binder) desugar(s *ast.Select) (*ast.Select, error) {
	if b.usesShorthand(s) {
		w := nameExpander{
			binder:     b,
			from:       s,
			aliases:    map[string]ast.Expr{},
			known:      map[string]bool{},
			keepsTable: b.keepsTable(s),
		}
		s = w.statement()
		if w.err != nil {
			return nil, w.err
		}
	}
	if other := b.distinctInParentheses(s); other != nil {
		s = other
	}
	if len(s.Group) == 1 && b.meansAll(s.Group[0], s) {
		return b.groupedByColumns(s, false)
	}
	if s.Distinct {
		return b.groupedByColumns(s, true)
	}
	return s, nil
}

// usesShorthand reports whether any name starts with the table's name or an alias. Most statements have none, and need no
// copy.
func (b *binder) usesShorthand(s *ast.Select) (found bool) {
	listed := aliases(s.Items)
	for _, x := range ast.Expressions(s) {
		ast.Walk(x, func(x ast.Expr) bool {
			first := ""
			if n, ok := x.(*ast.Name); ok {
				first = n.Parts[0].Name
			} else if a, ok := x.(*ast.Aggregate); ok && a.Sel != nil && len(a.Sel.Events) == 1 {
				first = a.Sel.Events[0].Name
			}
			_, alias := listed[first]
			found = found || alias || first == s.From.Name
			return !found
		})
	}
	return found
}

// keepsTable reports whether the table qualifier may carry meaning, and so must stay.
func (b *binder) keepsTable(s *ast.Select) bool {
	_, lookup := b.sch.Table(s.From.Name, false)
	return s.As != nil || lookup || s.From.Name == names.Contact || b.scope.Table && s.MixesEvents(s.From.Name)
}

// nameExpander removes the qualifiers and expands the aliases of one statement.
type nameExpander struct {
	*binder
	from       *ast.Select
	aliases    map[string]ast.Expr // of the columns so far
	known      map[string]bool     // memoises knownName, whose failures are slow
	keepsTable bool
	err        error
}

func (w *nameExpander) statement() *ast.Select {
	s := *w.from
	s.Items = slices.Clone(s.Items)
	s.Group = slices.Clone(s.Group)
	s.Order = slices.Clone(s.Order)
	for n, i := range s.Items {
		if i.Star {
			continue
		}
		s.Items[n].X = w.expand(i.X, true)
		if i.Alias != nil {
			w.aliases[i.Alias.Name] = s.Items[n].X
		} else if name, ok := i.X.(*ast.Name); !ok || w.unqualified(name) == nil {
			s.Items[n].Alias = w.nameAsWritten(i, s.Items[n])
		}
	}
	s.Where = w.expand(s.Where, true)
	for n, x := range s.Group {
		_, bare := ast.Bare(x).(*ast.Name)
		s.Group[n] = w.expand(x, !bare)
	}
	groups := w.grouped(&s) // a grouped statement resolves aliases in these clauses itself
	s.Having = w.expand(s.Having, false)
	s.Qualify = w.expand(s.Qualify, false)
	for n, o := range s.Order {
		name, bare := o.X.(*ast.Name)
		s.Order[n].X = w.expand(o.X, !bare && !groups)
		if bare && w.unqualified(name) != nil {
			s.Order[n].X = &ast.Paren{X: s.Order[n].X, At: name.Span()} // refers to the row, even if a result column has the name
		}
	}
	return &s
}

// nameAsWritten returns the alias that keeps the name of a column whose text has changed, or nil if it has not.
func (w *nameExpander) nameAsWritten(before, after ast.Item) *ast.Ident {
	if w.err != nil || itemName(before) == itemName(after) {
		return nil
	}
	return &ast.Ident{Name: itemName(before), At: before.At}
}

func (w *nameExpander) expand(x ast.Expr, withAliases bool) ast.Expr {
	return ast.ReplaceColumns(x, func(n *ast.Name, inAggregate bool) ast.Expr {
		if column := w.unqualified(n); column != nil {
			return column
		}
		name := n.Parts[0].Name
		_, event := w.sch.Event(name)
		expansion := w.aliases[name]
		if !withAliases || expansion == nil || len(n.Parts) > 1 || inAggregate && event || w.ofRow(n) || namesSets(w.from, name) || w.err != nil {
			return nil
		}
		w.size.repeated += ast.Size(expansion, maxNodes)
		w.err = checkPlanSize(w.size.repeated, n.Span())
		return &ast.Paren{X: expansion, At: n.Span()}
	})
}

func (w *nameExpander) ofRow(n *ast.Name) bool {
	name := ast.Dotted(n.Parts)
	known, cached := w.known[name]
	if !cached {
		known = w.knownName(n)
		w.known[name] = known
	}
	return known
}

// unqualified returns x of table.x, or nil.
func (w *nameExpander) unqualified(n *ast.Name) *ast.Name {
	if len(n.Parts) < 2 || n.Parts[0].Name != w.from.From.Name || w.keepsTable || w.isColumn(ast.Dotted(n.Parts)) {
		return nil
	}
	if column := (&ast.Name{Parts: n.Parts[1:]}); w.ofRow(column) {
		return column
	}
	return nil
}

func (b *binder) isColumn(name string) (ok bool) {
	if b.scope.Table {
		_, ok = b.scope.Events[0].Prop(name)
	} else {
		ok = b.sch.Readable(name)
	}
	return ok
}

// namesSets reports whether name refers to the statement's SEGMENT (…) or WATERFALL term.
func namesSets(s *ast.Select, name string) bool {
	return slices.ContainsFunc(s.Group, func(x ast.Expr) bool {
		sets, ok := x.(*ast.GroupSets)
		return ok && (name == segmentColumn || sets.Alias != nil && sets.Alias.Name == name || sets.Waterfall != nil && sets.Waterfall.Name == name)
	})
}

// distinctInParentheses rereads SELECT DISTINCT(a), b as SELECT DISTINCT a, b, since an aggregate would be invalid there. It
// returns nil for other statements.
func (b *binder) distinctInParentheses(s *ast.Select) *ast.Select {
	if len(s.Items) < 2 || len(s.Group) > 0 {
		return nil
	}
	a, ok := s.Items[0].X.(*ast.Aggregate)
	if !ok || a.Fn.Name != "distinct" || a.Argument() == nil || len(a.Options)+len(a.Pick) > 0 || !b.isRowAggregate(a) || !b.isValueOfRow(s.Items[1].X) {
		return nil
	}
	out := *s
	out.Distinct = true
	out.Items = slices.Clone(s.Items)
	out.Items[0].X = a.Argument()
	return &out
}

// isValueOfRow reports whether an expression reads a column, and has no aggregate.
func (b *binder) isValueOfRow(x ast.Expr) (reads bool) {
	ast.ReplaceColumns(x, func(n *ast.Name, inAggregate bool) ast.Expr {
		reads = reads || !inAggregate && b.knownName(n)
		return nil
	})
	return reads && !b.hasRowAggregate(x)
}

// meansAll reports whether a term of GROUP BY is the word ALL.
func (b *binder) meansAll(x ast.Expr, s *ast.Select) bool {
	n, ok := x.(*ast.Name)
	if !ok || len(n.Parts) > 1 || n.Parts[0].Quoted || !strings.EqualFold(n.Parts[0].Name, "all") {
		return false
	}
	_, alias := aliases(s.Items)[n.Parts[0].Name]
	return !alias && !b.knownName(n)
}

// groupedByColumns returns a statement that groups by all its columns that are no aggregates.
func (b *binder) groupedByColumns(s *ast.Select, distinct bool) (*ast.Select, error) {
	if distinct && b.grouped(s) {
		if len(s.Group) == 0 {
			return s, nil // one row
		}
		return nil, diag.New(diag.Invalid, s.Items[0].At, "SELECT DISTINCT makes groups, and so does GROUP BY").WithHint("%s", insteadOfDistinct(s)).Because(diag.NotOnePlan)
	}
	out := *s
	out.Group = nil
	for _, i := range s.Items {
		if i.Star && distinct {
			return nil, starInGroups(i).Because(diag.NotOnePlan)
		}
		if i.Star {
			return nil, starInGroups(i)
		}
		if !b.hasRowAggregate(i.X) && !hasOver(i.X) && !phrase.IsLiteral(ast.Bare(i.X)) {
			out.Group = append(out.Group, i.X)
		}
	}
	if distinct && len(out.Group) == 0 || s.Distinct && slices.ContainsFunc(s.Items, func(i ast.Item) bool { return hasOver(i.X) }) {
		return nil, diag.New(diag.Invalid, s.Items[0].At, "SELECT DISTINCT takes values of rows").WithHint("write GROUP BY with the columns whose values are to differ").Because(diag.NotOnePlan)
	}
	return &out, nil
}

// insteadOfDistinct returns the hint for SELECT DISTINCT combined with GROUP BY.
func insteadOfDistinct(s *ast.Select) string {
	var plain []string
	shown := map[string]bool{}
	windows := false
	for n, i := range s.Items {
		if i.Star {
			continue
		}
		shown[print.Expr(i.X)], shown[strconv.Itoa(n+1)] = true, true
		if i.Alias != nil {
			shown[print.Name(*i.Alias)] = true
		}
		if hasOver(i.X) {
			windows = true
		} else if !phrase.IsLiteral(ast.Bare(i.X)) {
			plain = append(plain, phrase.Expr(i.X))
		}
	}
	if !slices.ContainsFunc(s.Group, func(x ast.Expr) bool { return !shown[print.Expr(x)] }) {
		return "leave DISTINCT out"
	}
	alike := ""
	if len(plain) > 0 {
		alike = "PARTITION BY " + phrase.Short(strings.Join(plain, ", "))
	}
	hint := "in the place of DISTINCT, QUALIFY row_number() OVER (" + alike + ") = 1 keeps one of the groups that are alike"
	if windows {
		hint += "; add to PARTITION BY whatever else makes the window functions differ"
	}
	return hint
}

// clockName binds current_date and current_timestamp. If a column has that name, it returns the column's error asColumn.
func (b *binder) clockName(x *ast.Name, asColumn error) (plan.Expr, error) {
	if b.isColumn(x.Parts[0].Name) {
		return nil, asColumn
	}
	call := &ast.Call{Fn: ast.Ident{Name: ast.ClockFunction(x), At: x.Span()}, At: x.Span()}
	b.rewrites.noteName(x, call)
	return b.call(call)
}
