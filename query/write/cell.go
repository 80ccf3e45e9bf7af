package write

import (
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// assignedCell is Assigned for a value that may be a parameter.
func (b *binder) assignedCell(name string, t schema.Type, inferred bool, o typing.Operand) (plan.Expr, error) {
	return b.Assigned(name, t, b.Cell(o, t, inferred))
}

// columnOf returns the type of a target's column, and whether it is inferred. The type is null if there is no such column.
func columnOf(sch *schema.Schema, target, name string) (t schema.Type, inferred bool) {
	if ev, ok := sch.Event(target); ok {
		p, _ := ev.Prop(name)
		return p.Type, p.Inferred
	}
	if target == bind.ContactsTable {
		a, _ := sch.Attr(name)
		return a.Type, a.Inferred
	}
	if table, ok := sch.Table(target, false); ok {
		for i, column := range table.Columns {
			if column.Name == name {
				return column.Type, table.IsInferred(i)
			}
		}
	}
	return t, false
}
