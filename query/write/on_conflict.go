package write

import (
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// excludedTable is what DO UPDATE calls the row that was to be inserted.
const excludedTable = "excluded"

// excludedColumn returns the column that excluded.column names, and nil for any other expression.
func excludedColumn(x ast.Expr) *ast.Name {
	n, ok := ast.Bare(x).(*ast.Name)
	if !ok || len(n.Parts) < 2 || !strings.EqualFold(n.Parts[0].Name, excludedTable) {
		return nil
	}
	return &ast.Name{Parts: n.Parts[1:]}
}

// ComputesUpdates says whether a DO UPDATE does more than store constants and the inserted values of the same columns. c may be nil.
func ComputesUpdates(c *ast.OnConflict) bool {
	computes := func(a ast.Assign) bool { return !storesInserted(a) && readsRows(a.X) }
	return c != nil && (c.Where != nil || slices.ContainsFunc(c.Set, computes))
}

// storesInserted says whether an assignment is x = excluded.x.
func storesInserted(a ast.Assign) bool {
	n := excludedColumn(a.X)
	return n != nil && ast.Dotted(n.Parts) == ast.Dotted(a.Name.Parts)
}

// InsertedInputs returns the positions of the inserted columns that an assignment of DO UPDATE reads.
func (p *InsertPlan) InsertedInputs(a ast.Assign) (positions []int) {
	ast.Walk(a.X, func(x ast.Expr) bool {
		if n := excludedColumn(x); n != nil && p.Position(ast.Dotted(n.Parts)) >= 0 {
			positions = append(positions, p.Position(ast.Dotted(n.Parts)))
		}
		return true
	})
	return positions
}

// conflictSets returns the assignments of DO UPDATE without id = excluded.id, which changes nothing.
func (p *InsertPlan) conflictSets() []ast.Assign {
	return slices.DeleteFunc(slices.Clone(p.stmt.OnConflict.Set), func(a ast.Assign) bool {
		return storesInserted(a) && slices.Contains(p.Key(), ast.Dotted(a.Name.Parts))
	})
}

func (p *InsertPlan) bindOnConflict() error {
	c := p.stmt.OnConflict
	if c == nil {
		return nil
	}
	if err := p.checkConflictKey(c); err != nil {
		return err
	}
	if p.HasEvents() {
		return p.checkEventsStay(c)
	}
	if ComputesUpdates(c) {
		return nil
	}
	for _, a := range p.conflictSets() {
		column, err := p.column(a.Name)
		set := KeyedSet{Column: column, Item: p.Position(column.Name)}
		switch {
		case err != nil:
		case !storesInserted(a):
			set.Constant, err = p.constant(column, a.X)
		case set.Item < 0:
			set.Constant = &plan.Const{}
		}
		if err != nil {
			return err
		}
		p.Overwrites = append(p.Overwrites, set)
	}
	return twice(c.Set)
}

// checkEventsStay accepts a DO UPDATE of events only if it assigns columns of the key to themselves, as ORMs do to save an association.
func (p *InsertPlan) checkEventsStay(c *ast.OnConflict) error {
	for _, a := range c.Set {
		column := ast.Dotted(a.Name.Parts)
		keepsValue := storesInserted(a) || p.isColumn(column, a.X)
		if !keepsValue || !slices.Contains(p.UniqueKey(), column) || c.Where != nil {
			return diag.New(diag.Invalid, a.Name.Span(), "events are not updated").WithHint("write DO NOTHING, or correct them with COPY and replace_by_id")
		}
	}
	return twice(c.Set)
}

// SelectReturned returns a query of the contact, the event_id and the columns of RETURNING, for the stored events of some contacts.
func (p *InsertPlan) SelectReturned(contacts []string) *ast.Select {
	q := p.SelectKeys(nil, p.Among(contacts), nil)
	addItem(q, nameAt(p.name.At, "event_id"))
	for _, column := range p.Returned {
		addItem(q, nameAt(p.name.At, p.rowName(), column))
	}
	return q
}

func (p *InsertPlan) checkConflictKey(c *ast.OnConflict) error {
	unique := p.UniqueKey()
	hint := "write ON CONFLICT (" + strings.Join(unique, ", ") + ")"
	if unique == nil {
		hint = "events have a unique key only if their type has an ID"
	}
	if n := c.Constraint; n != nil && (p.HasEvents() || n.Name != p.name.Name+"_pkey") {
		return diag.New(diag.Name, n.At, "%s is no unique key of %s", phrase.Name(n.Name), phrase.Name(p.name.Name)).WithHint("%s", hint)
	}
	var named []string
	for _, n := range c.Key {
		named = append(named, n.Name)
	}
	slices.Sort(named)
	slices.Sort(unique)
	if named != nil && !slices.Equal(named, unique) {
		return diag.New(diag.Invalid, c.Key[0].At, "these columns are no unique key of %s", phrase.Name(p.name.Name)).
			WithSQLState(diag.InvalidColumnReference).WithHint("%s", hint)
	}
	return nil
}

// ConflictClause returns DO UPDATE as an UPDATE, to tell what it reads.
func (p *InsertPlan) ConflictClause() *ast.Update {
	excluded := &ast.Source{Table: &ast.Ident{Name: excludedTable}}
	return &ast.Update{Table: p.name, As: p.alias, Set: p.conflictSets(), From: excluded, Where: p.stmt.OnConflict.Where}
}

// ConflictRows returns DO UPDATE for at least one inserted row. It adds their values to params. Its query finds all of these rows that
// exist, so that one reading decides whether each is created, updated or left alone.
func (p *InsertPlan) ConflictRows(rows [][]schema.Value, params map[string]schema.Value) (*KeyedUpdate, error) {
	update, condition, err := p.conflictJoin(rows, params)
	if err != nil || condition == nil {
		return update, err
	}
	onlyIf := func(x ast.Expr) ast.Expr {
		return &ast.Case{Whens: []ast.When{{Cond: condition, Then: x}}, At: x.Span()}
	}
	// The condition may be there to keep a value from failing.
	values := update.Rows.Items[len(p.Key()):]
	for i := range values {
		if _, isColumn := values[i].X.(*ast.Name); !isColumn {
			values[i].X = onlyIf(values[i].X)
		}
	}
	update.Condition = addItem(update.Rows, onlyIf(&ast.Literal{Kind: ast.LitBool, Text: "TRUE", At: condition.Span()}))
	return update, nil
}

// conflictJoin returns DO UPDATE as UPDATE … FROM (VALUES …) excluded, and apart from that its condition, which may be nil.
func (p *InsertPlan) conflictJoin(rows [][]schema.Value, params map[string]schema.Value) (_ *KeyedUpdate, condition ast.Expr, _ error) {
	at := p.name.At
	used := p.Key()
	clause := ast.Rewrite(ast.OnConflict{Set: p.conflictSets(), Where: p.stmt.OnConflict.Where}, func(x ast.Expr) ast.Expr {
		n := excludedColumn(x)
		if n == nil {
			return nil
		}
		used = append(used, ast.Dotted(n.Parts))
		return nameAt(x.Span(), excludedTable, ast.Dotted(n.Parts))
	})
	slices.Sort(used)
	excluded, err := p.excludedRows(slices.Compact(used), rows, params)
	if err != nil {
		return nil, nil, err
	}
	// The list lets the shards find the rows by their keys, before the join.
	var keys []string
	first := p.Position(p.Key()[0])
	for _, row := range rows {
		keys = append(keys, row[first].S)
	}
	where := p.Among(keys)
	for _, column := range p.Key() {
		same := &ast.Binary{Op: ast.OpEq, X: p.keyText(column), Y: nameAt(at, excludedTable, column), OpAt: at}
		where = &ast.Binary{Op: ast.OpAnd, X: where, Y: same, OpAt: at}
	}
	update, err := p.Update(clause.Set, excluded, both(where, clause.Where))
	if err == nil {
		update.Rows.Where = where
	}
	return update, clause.Where, err
}

// excludedRows returns some columns of the inserted rows as a table of parameters.
func (p *InsertPlan) excludedRows(columns []string, rows [][]schema.Value, params map[string]schema.Value) (*ast.Source, error) {
	at := p.name.At
	table := &ast.Source{Values: make([]ast.ValuesRow, len(rows)), Alias: &ast.Ident{Name: excludedTable, At: at}, At: at}
	for _, name := range columns {
		n := nameAt(at, name)
		column, err := p.column(*n)
		if err != nil {
			return nil, err
		}
		table.Columns = append(table.Columns, n.Parts[0])
		position := p.Position(name)
		for i, row := range rows {
			var value schema.Value
			if position >= 0 {
				value = row[position]
			}
			table.Values[i].Values = append(table.Values[i].Values, p.asParameter(column, value, fmt.Sprint(name, " of row ", i+1), params))
		}
	}
	return table, nil
}
