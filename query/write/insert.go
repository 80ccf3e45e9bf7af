package write

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// InsertPlan is INSERT, bound. Unlike UPSERT and TRACK it never changes the schema.
type InsertPlan struct {
	*Target
	Columns []TargetColumn
	Rows    [][]plan.Expr // constants of the columns' types
	Query   *ast.Select   // in place of Rows
	// Overwrites are the assignments of a DO UPDATE that reads no stored row. Their items are positions in Columns.
	Overwrites []KeyedSet
	// Returned are the columns that the RETURNING of events shows. Events cannot be found again, so it shows what was inserted.
	Returned []string

	stmt *ast.Insert
}

// Insert binds INSERT, except for its queries.
func Insert(s *ast.Insert, sch *schema.Schema, opt bind.Options) (*InsertPlan, error) {
	t, err := TargetOf(s, sch, opt)
	if err := cmp.Or(bind.CheckParameters(s, opt.Params), err); err != nil {
		return nil, err
	}
	if unnestedArrays(s) != nil {
		s, opt, err = withUnnestedRows(s, opt)
		if err == nil {
			t, err = TargetOf(s, sch, opt)
		}
		if err != nil {
			return nil, err
		}
	}
	p := &InsertPlan{Target: t, stmt: s}
	for _, step := range []func() error{p.findColumns, p.bindOnConflict, p.findReturned, p.bindRows} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	return p, nil
}

// Position returns where a column is among Columns, or -1.
func (p *InsertPlan) Position(name string) int {
	return slices.IndexFunc(p.Columns, func(c TargetColumn) bool { return c.Name == name })
}

// RowSpan returns where a row is written. It is empty for those of a query.
func (p *InsertPlan) RowSpan(row int) diag.Span {
	if p.Query != nil || len(p.stmt.Rows[row].Values) == 0 {
		return diag.Span{}
	}
	return p.stmt.Rows[row].Values[0].Span()
}

func (p *InsertPlan) findColumns() error {
	for _, n := range p.stmt.Columns {
		column, err := p.column(ast.Name{Parts: []ast.Ident{n}})
		if err != nil {
			return err
		}
		if p.Position(n.Name) >= 0 {
			return diag.New(diag.Invalid, n.At, "%s is named twice", phrase.Name(n.Name)).WithSQLState(diag.DuplicateColumn)
		}
		p.Columns = append(p.Columns, column)
	}
	for _, name := range p.Key() {
		if p.Position(name) < 0 {
			return diag.New(diag.Invalid, p.name.At, "each row needs the column %s", phrase.Name(name)).
				WithSQLState(diag.NotNullViolation).WithHint("give it; Muster generates no ids")
		}
	}
	return nil
}

func (p *InsertPlan) findReturned() error {
	if p.stmt.Returning == nil || !p.HasEvents() {
		return nil
	}
	for _, item := range p.stmt.Returning.Items {
		n, isName := ast.Bare(item.X).(*ast.Name)
		switch {
		case item.Star:
			for _, column := range bind.StoredColumns(p.name.Name, p.Schema) {
				p.Returned = append(p.Returned, column.Name)
			}
			continue
		case !isName:
			return diag.New(diag.NotYet, item.At, "RETURNING shows only the columns of inserted events").WithHint("compute this in a SELECT afterwards")
		}
		column, err := p.column(*p.unqualified(n))
		if err != nil {
			return err
		}
		p.Returned = append(p.Returned, column.Name)
	}
	return nil
}

func (p *InsertPlan) bindRows() (err error) {
	if p.stmt.Query != nil {
		p.Query = p.castQuery()
		return nil
	}
	for i, row := range p.stmt.Rows {
		if err := p.CheckWidth(p.RowSpan(i), len(row.Values)); err != nil {
			return err
		}
		values := make([]plan.Expr, len(p.Columns))
		for k, column := range p.Columns {
			values[k], err = p.inserted(column, row.Values[k])
			if err != nil {
				return err
			}
		}
		p.Rows = append(p.Rows, values)
	}
	return nil
}

// CheckWidth refuses a row that does not have one value for each column.
func (p *InsertPlan) CheckWidth(at diag.Span, values int) error {
	if values == len(p.Columns) {
		return nil
	}
	return diag.New(diag.Invalid, at, "a row has %s for %s", phrase.Counted(uint64(values), "value"), phrase.Counted(uint64(len(p.Columns)), "column")).
		WithSQLState(diag.SyntaxError)
}

func (p *InsertPlan) inserted(column TargetColumn, x ast.Expr) (plan.Expr, error) {
	if isDefault(x) {
		return p.binder.defaultValue(p.isStamp(column)), nil
	}
	return p.constant(column, x)
}

// WrittenQuery returns the statement's query before the casts of its assignments. In the dialect postgresql, the long numbers in its
// select list are rounded for their columns already, since no query can hold them.
func (p *InsertPlan) WrittenQuery() *ast.Select {
	q := *p.stmt.Query
	if p.binder.dialect != ast.PostgreSQL || len(q.Items) != len(p.Columns) || slices.ContainsFunc(q.Items, func(item ast.Item) bool { return item.Star }) {
		return p.stmt.Query
	}
	q.Items = slices.Clone(q.Items)
	for i, column := range p.Columns {
		q.Items[i].X = bind.FitLongNumbers(q.Items[i].X, p.castType(column))
	}
	return &q
}

// castQuery returns the statement's query with the casts of its assignments.
func (p *InsertPlan) castQuery() *ast.Select {
	if p.binder.dialect != ast.PostgreSQL {
		return p.stmt.Query
	}
	rows := &ast.Source{Query: p.WrittenQuery(), Alias: &ast.Ident{Name: "inserted rows", Quoted: true, At: p.name.At}, At: p.name.At}
	q := &ast.Select{Source: rows}
	for i, column := range p.Columns {
		name := nameAt(column.At, "inserted column "+strconv.Itoa(i+1))
		rows.Columns = append(rows.Columns, name.Parts[0])
		addItem(q, p.binder.selectedFor(p.castType(column), name))
	}
	return q
}
