package bind

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// Values binds the expressions of a write: constants, or expressions of a file's columns or the changed contact.
type Values struct{ b *binder }

// Constants returns a binder of values in which names have no meaning.
func Constants(sch *schema.Schema, opt Options) (*Values, error) {
	b, err := newBinder(sch, opt, names.Scope{Kind: names.OfConstant})
	return &Values{b}, err
}

// OverColumns returns a binder of values in which names are the columns of a file.
func OverColumns(columns []names.Column, sch *schema.Schema, opt Options) (*Values, error) {
	b, err := newBinder(sch, opt, names.Scope{Kind: names.OfFile, Columns: columns})
	return &Values{b}, err
}

// OverContact returns a binder of values in which names are attributes of the contact that is changed.
func OverContact(sch *schema.Schema, opt Options) (*Values, error) {
	b, err := newBinder(sch, opt, names.Scope{})
	return &Values{b}, err
}

// After makes the values that are bound next extend the relatives of q, such as its ranks.
func (v *Values) After(q *plan.Query) { v.b.rels.list = q.Relatives }

// Relatives returns the relatives of the query passed to After, and of the values bound since.
func (v *Values) Relatives() []plan.Relative { return v.b.rels.list }

// Operand binds a value.
func (v *Values) Operand(x ast.Expr) (typing.Operand, error) {
	x, err := Durations(x, v.b.params)
	if err != nil {
		return typing.Operand{}, err
	}
	// An array can be stored only as a SET.
	if array := ast.CallOf(ast.Bare(x), "array"); array != nil && v.b.postgres() {
		x = &ast.Call{Fn: ast.Ident{Name: "set", At: array.Fn.At}, Args: array.Args, At: array.At}
	}
	return v.b.operand(x)
}

// Condition binds a condition.
func (v *Values) Condition(x ast.Expr) (plan.Expr, error) {
	x, err := Durations(x, v.b.params)
	if err != nil {
		return nil, err
	}
	return v.b.condition(x)
}

// Assigned coerces a value to the type of the column that it is assigned to. A non-constant value gets a cast that fails if
// it does not fit.
func (v *Values) Assigned(name string, t schema.Type, o typing.Operand) (plan.Expr, error) {
	return v.b.assigned(name, t, o)
}

// Cell reads a parameter as a batch reads a cell of a column, if its own type does not fit there. It returns any other value as it is.
// If the column's type is inferred, the result may have the type to which that must widen.
func (v *Values) Cell(o typing.Operand, t schema.Type, inferred bool) typing.Operand {
	use := declaredCell
	if inferred {
		use = inferredCell
	}
	readAsCell(v.b, &o, t, use)
	return o
}

// Instant binds a constant instant, or the start of a constant day, in ms. after is the preceding keyword, for errors.
func (v *Values) Instant(x ast.Expr, after string) (int64, error) {
	m, err := v.b.moment(x, after)
	if name, isParam := ast.ParamName(ast.Bare(x)); isParam && err != nil {
		cell, ok := cellOf(v.b, v.b.params[name], schema.Type{Kind: schema.KindTimestamp}, declaredCell)
		if ok && !cell.Null() {
			return cell.I, nil
		}
	}
	return m.MS, err
}

// CheckTime refuses a value that is neither a day nor an instant. after is the word before it, for errors.
func (v *Values) CheckTime(x ast.Expr, after string) error {
	_, err := v.b.momentAt(v.b.time(), x, after)
	return err
}

// TextColumn returns the file column that e is, if that column is untyped text.
func (v *Values) TextColumn(e plan.Expr) (names.Column, bool) {
	if !isFileText(v.b, e) {
		return names.Column{}, false
	}
	return v.b.scope.Columns[e.(*plan.Prop).ByEvent[0]], true
}
