// Package views puts the stored SELECTs of views into the statements that read them. A view becomes a name of WITH, so whatever binds,
// plans and guards a statement afterwards knows nothing else of views.
//
// Invariants:
//
//   - The names of the reader do not reach into a view. Its name of WITH comes before the reader's, and is spelled public.name.
//   - The spans of a view lie beyond those of any statement, and those of two views never meet. [Holding] finds the view of a span.
//   - No tree that was passed in is changed.
package views

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Expand returns a statement of some dialect in which each outermost SELECT declares the views that it reads. It returns stmt itself
// if that reads none. The tables of an INSERT and of a write with a join are left to the SELECT that runs them.
func Expand[S ast.Stmt](stmt S, sch *schema.Schema, dialect ast.Dialect) (S, error) {
	return expand(stmt, sch, dialect, true)
}

// ExpandAsOwn is Expand as if all views had the dialect of their readers. The caller must show that this changes no meaning.
func ExpandAsOwn[S ast.Stmt](stmt S, sch *schema.Schema) (S, error) {
	return expand(stmt, sch, ast.Muster, false)
}

func expand[S ast.Stmt](stmt S, sch *schema.Schema, dialect ast.Dialect, mindsDialects bool) (S, error) {
	_, isInsert := any(stmt).(*ast.Insert)
	if len(Named(stmt, sch)) == 0 || isInsert || ast.JoinedTo(stmt) != nil {
		return stmt, nil
	}
	resolved, err := names.ResolveQualified(stmt, sch)
	if err != nil {
		return stmt, err
	}
	out := ast.Rewrite(resolved, func(ast.Expr) ast.Expr { return nil })
	eachOutermost(out, dialect, func(q *ast.Select, dialect ast.Dialect) {
		e := &expander{sch: sch, declared: map[schema.ViewID]bool{}}
		e.redirect(q, dialect)
		for i := range e.with {
			e.with[i].View.IsApart = e.mixesDialects && mindsDialects
		}
		q.With = append(e.with, q.With...)
		if err == nil {
			err = e.err
		}
	})
	return out, err
}

// expander collects the views of one outermost SELECT.
type expander struct {
	sch           *schema.Schema
	with          []ast.NamedSelect // each after those that it reads
	declared      map[schema.ViewID]bool
	bytes         int
	mixesDialects bool
	err           error
}

// redirect makes each table of a SELECT that is a view name that view's declaration.
func (e *expander) redirect(q *ast.Select, dialect ast.Dialect) {
	w := walker{dialect: dialect, changes: true}
	w.visit = func(table *ast.Source) {
		v, isView := e.sch.View(table.Table.Name)
		if !isView || e.err != nil {
			return
		}
		e.mixesDialects = e.mixesDialects || DialectOf(v) != w.dialect
		e.declare(v)
		if table.Alias == nil {
			table.Alias = table.Table
		}
		table.Schema = nil
		table.Table = new(declaredName(v, table.Table.At))
	}
	w.query(q)
}

func declaredName(v *schema.View, at ast.Span) ast.Ident {
	return ast.Ident{Name: ast.PublicSchema + "." + v.Name, Quoted: true, At: at}
}

func (e *expander) declare(v *schema.View) {
	if e.declared[v.ID] {
		return
	}
	e.declared[v.ID] = true
	e.bytes += len(v.Text)
	if e.bytes > schema.MaxStatementBytes {
		e.err = diag.New(diag.Limit, diag.Span{}, "the views of the statement are longer than %d MiB together", schema.MaxStatementBytes>>20).
			WithHint("keep many values in a list or a look-up")
		return
	}
	q, err := Parse(v)
	if err == nil {
		shift(reflect.ValueOf(q), firstPlace(v))
		q, err = names.ResolveQualified(q, e.sch)
	}
	if err != nil {
		e.err = err
		return
	}
	e.redirect(q, DialectOf(v))
	at := ast.Span{Start: firstPlace(v), End: firstPlace(v) + 1}
	named := ast.NamedSelect{Name: declaredName(v, at), Query: q, View: &ast.ViewOrigin{Dialect: DialectOf(v)}}
	for _, column := range v.Columns {
		named.Columns = append(named.Columns, ast.Ident{Name: column, Quoted: true, At: at})
	}
	e.with = append(e.with, named)
}

// DialectOf returns the dialect of a view.
func DialectOf(v *schema.View) ast.Dialect {
	if v.PostgreSQL {
		return ast.PostgreSQL
	}
	return ast.Muster
}

// Parse returns the SELECT of a view. The caller owns the tree, whose spans are those of the view's text.
func Parse(v *schema.View) (*ast.Select, error) {
	stmt, _, err := parse.StatementIn(v.Text, DialectOf(v))
	q, isSelect := stmt.(*ast.Select)
	if !isSelect {
		return nil, diag.New(diag.Invalid, diag.Span{}, "the view %s cannot be read: %s", phrase.Name(v.Name), fmt.Sprint(err)).
			WithHint("write it again with CREATE OR REPLACE VIEW")
	}
	return ast.Rewrite(q, func(ast.Expr) ast.Expr { return nil }), nil // the parser may use one node in two places
}

// All returns the statement SELECT * FROM a view.
func All(view string) *ast.Select {
	return &ast.Select{Items: []ast.Item{{Star: true}}, From: ast.Ident{Name: view, Quoted: true}}
}

// Named returns the views that a statement names itself, sorted.
func Named(stmt ast.Stmt, sch *schema.Schema) (found []string) {
	if len(sch.Views) == 0 {
		return nil
	}
	w := walker{visit: func(table *ast.Source) {
		if _, isView := sch.View(table.Table.Name); isView {
			found = append(found, table.Table.Name)
		}
	}}
	w.statement(stmt)
	slices.Sort(found)
	return slices.Compact(found)
}

// WithTheirs returns some views and all that they read, directly or not. It leaves out the names that no view has.
func WithTheirs(named []string, sch *schema.Schema) (all []*schema.View) {
	seen := map[string]bool{}
	for left := slices.Clone(named); len(left) > 0; left = left[1:] {
		if v, exists := sch.View(left[0]); exists && !seen[v.Name] {
			seen[v.Name] = true
			all = append(all, v)
			left = append(left, v.Reads...)
		}
	}
	return all
}

// placesPerView is how far apart the spans of views are. No statement is as long.
const placesPerView = 2 * schema.MaxStatementBytes

func firstPlace(v *schema.View) int { return int(v.ID) * placesPerView }

// Holds says whether a span begins in some view, and not in the statement's own text.
func Holds(at ast.Span) bool { return at.Start >= placesPerView }

// Holding returns the view in which a span begins, or nil.
func Holding(at ast.Span, sch *schema.Schema) *schema.View {
	i := slices.IndexFunc(sch.Views, func(v schema.View) bool { return int(v.ID) == at.Start/placesPerView })
	if i < 0 {
		return nil
	}
	return &sch.Views[i]
}

// Explain returns an error that has its place in a view as one that names the view instead. It returns any other as it is.
func Explain(err *diag.Error, sch *schema.Schema) *diag.Error {
	if !Holds(err.Span) {
		return err
	}
	named := *err
	named.Span, named.Text = diag.Span{}, ""
	if v := Holding(err.Span, sch); v != nil {
		named.Msg = "in the view " + phrase.Name(v.Name) + ": " + err.Msg
	}
	return &named
}

// shift moves each span of a tree. An absent one stays absent.
func shift(v reflect.Value, by int) {
	switch v.Kind() {
	case reflect.Struct:
		if v.Type() == reflect.TypeFor[ast.Span]() {
			if at := v.Addr().Interface().(*ast.Span); *at != (ast.Span{}) {
				*at = ast.Span{Start: at.Start + by, End: at.End + by}
			}
			return
		}
		for i := range v.NumField() {
			shift(v.Field(i), by)
		}
	case reflect.Slice:
		for i := range v.Len() {
			shift(v.Index(i), by)
		}
	case reflect.Pointer, reflect.Interface:
		if !v.IsNil() {
			shift(v.Elem(), by)
		}
	default:
	}
}
