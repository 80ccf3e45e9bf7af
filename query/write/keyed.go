package write

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// KeyedUpdate is an UPDATE that the shards cannot run as one scan. Any query finds its rows, which are then written by their keys.
type KeyedUpdate struct {
	Rows *ast.Select // begins with the Key of the Target
	Sets []KeyedSet
	// Condition, unless it is 0, is the item that says whether a row is updated.
	Condition int
}

// KeyedSet stores a constant, or a value of a row that was selected or is inserted.
type KeyedSet struct {
	Column   TargetColumn
	Constant plan.Expr
	Item     int // if Constant is nil
	// Adds marks n = n + x. The next item has the old n, and the shard adds the difference, so concurrent statements lose nothing.
	// The differences of FLOATs are not exact, so there the next item has the signed x itself.
	Adds bool
	// Edit is OpAdd or OpRemove if the value has elements for a SET to gain or lose. The item Old then has the stored SET.
	Edit SetOp
	Old  int
}

// Update binds the clauses of an UPDATE. joined may be nil.
func (t *Target) Update(set []ast.Assign, joined *ast.Source, where ast.Expr) (*KeyedUpdate, error) {
	if t.HasEvents() {
		return nil, updatable(&ast.Update{Table: t.name}, t.Schema, t.binder.dialect)
	}
	out := &KeyedUpdate{Rows: t.SelectKeys(joined, where, nil)}
	adding := incrementsOf(&ast.Update{Table: t.name, As: t.alias, Set: set, From: joined, Where: where}, t.Schema, t.Key())
	for _, a := range set {
		column, err := t.column(a.Name)
		if err != nil {
			return nil, err
		}
		s := KeyedSet{Column: column}
		isAssigned := func(x ast.Expr) bool { return t.isColumn(column.Name, x) }
		edit, edits := t.binder.setEditOf(column.Type, a.X, isAssigned)
		switch {
		case edits:
			s, err = t.keyedEdit(out.Rows, column, edit)
		case t.isConstant(a.X):
			s.Constant, err = t.constant(column, a.X)
		case sumOf(column.Type, a.X) != nil:
			sum := t.countingFromZero(a.X, isAssigned)
			s.Item = addItem(out.Rows, t.binder.selectedFor(column.Type, sum))
			if next := adding.of(column.Type, sum, isAssigned); next != nil {
				s.Adds = true
				addItem(out.Rows, next)
			}
		default:
			s.Item = addItem(out.Rows, t.binder.selectedFor(column.Type, a.X))
		}
		if err != nil {
			return nil, err
		}
		out.Sets = append(out.Sets, s)
	}
	return out, twice(set)
}

// keyedEdit adds what an edit of a SET needs to the query of its rows.
func (t *Target) keyedEdit(rows *ast.Select, column TargetColumn, edit setEdit) (s KeyedSet, err error) {
	s = KeyedSet{Column: column, Edit: edit.op}
	s.Old = addItem(rows, nameAt(column.At, t.rowName(), column.Name))
	if t.isConstant(edit.elements) {
		s.Constant, err = t.constant(column, edit.elements)
	} else {
		s.Item = addItem(rows, edit.elements)
	}
	return s, err
}

// CheckKeyStays refuses an assignment to a column of the Key, unless it has the row's own value. ORMs assign all columns.
func CheckKeyStays(column TargetColumn, stored string, assigned schema.Value) error {
	if assigned.S == stored {
		return nil
	}
	e := diag.New(diag.Invalid, column.At, "%s identifies the row, and does not change", phrase.Name(column.Name)).WithHint("leave it out")
	if assigned.Null() {
		e.SQLState = diag.NotNullViolation
	}
	return e
}

// AssignsContactID says whether a statement is an UPDATE of contacts that sets id. Only a KeyedUpdate checks all rows before it writes.
func AssignsContactID(stmt ast.Stmt) bool {
	s, ok := stmt.(*ast.Update)
	return ok && s.Table.Name == bind.ContactsTable && assigns(s.Set, "id")
}

func (t *Target) isConstant(x ast.Expr) bool {
	return !readsRows(x) && (t.binder.dialect == ast.PostgreSQL || !isDefault(x))
}

// readsRows says whether an expression may depend on stored data.
func readsRows(x ast.Expr) (reads bool) {
	ast.Walk(x, func(x ast.Expr) bool {
		switch x := x.(type) {
		case *ast.Name:
			reads = reads || ast.ClockFunction(x) == "" && !isDefault(x)
		case *ast.Literal, *ast.Param, *ast.Paren, *ast.Unary, *ast.Binary, *ast.Call, *ast.Case, *ast.TryCast:
		default:
			reads = true
		}
		return !reads
	})
	return reads
}

// isColumn says whether an expression names a column of the table, however it is qualified.
func (t *Target) isColumn(column string, x ast.Expr) bool {
	n, isName := ast.Bare(x).(*ast.Name)
	return isName && ast.Dotted(t.unqualified(n).Parts) == column
}

// WithCondition returns an UPDATE or a DELETE FROM with another WHERE, and without joined tables and RETURNING.
func WithCondition(stmt ast.Stmt, where ast.Expr) ast.Stmt {
	switch s := stmt.(type) {
	case *ast.Update:
		return &ast.Update{Table: s.Table, As: s.As, Set: s.Set, Where: where}
	case *ast.DeleteEvents:
		return &ast.DeleteEvents{From: s.From, As: s.As, Where: where}
	case *ast.DeleteContacts:
		out := *s
		out.Where = where
		out.Using = nil
		out.Returning = nil
		return &out
	}
	return stmt
}

// SemiJoin returns the condition of a DELETE FROM as one on its own table.
func SemiJoin(s *ast.DeleteEvents) ast.Expr {
	if s.Using == nil {
		return s.Where
	}
	partners := &ast.Select{Items: []ast.Item{{Star: true, At: s.Using.At}}, Where: s.Where}
	partners.SetInput(s.Using)
	return &ast.Exists{Query: partners, At: s.Using.At}
}
