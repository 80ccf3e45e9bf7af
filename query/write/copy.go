package write

import (
	"errors"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// assignObject maps an expression to the contact, the id or a property of objects.
func (m *mapper) assignObject(n ast.Name, o typing.Operand) (err error) {
	ev := m.out.Event
	switch name := ast.Dotted(n.Parts); {
	case name == names.Contact:
		m.out.Contact, err = m.assignedID(name, o)
		return err
	case name == schema.ObjectID:
		m.out.Key, err = m.assignedID(name, o)
		return err
	case slices.Contains(reservedProps, name):
		return diag.New(diag.Invalid, n.Span(), "an object has no %s", name).
			WithHint("leave the column out: write the others in brackets, COPY %s FROM … (contact = …, id = …)", phrase.Name(ev.Name))
	}
	p, isNew, err := m.targetField(ev, n)
	if err != nil {
		return err
	}
	return m.assignProp(p, isNew, n, o)
}

// sameNames returns the list of COPY that takes the columns which have a name of the target.
func (m *mapper) sameNames() string {
	var take []string
	for _, c := range m.columns {
		if slices.Contains(m.fields(), c.Name) {
			take = append(take, phrase.Name(c.Name)+" = "+phrase.Name(c.Name))
		}
	}
	return strings.Join(take, ", ")
}

// assignColumn maps an expression to the key or a column of a look-up.
func (m *mapper) assignColumn(n ast.Name, o typing.Operand) (err error) {
	t := m.out.Table
	if name := ast.Dotted(n.Parts); name == t.Key {
		m.out.Key, err = m.assignedID(name, o)
		return err
	}
	if m.out.NewTable || m.sch.Options.Mode != schema.Strict && columnAt(t, ast.Dotted(n.Parts)) < 0 {
		typ, known, err := m.inferMapped(n, o)
		if err != nil || !known {
			return err
		}
		if err := addInferredColumn(m.sch, t, ast.Ident{Name: ast.Dotted(n.Parts), At: n.Span()}, typ); err != nil {
			return err
		}
		m.out.NewColumns = append(m.out.NewColumns, t.Columns[len(t.Columns)-1])
	}
	i, err := lookupColumn(t, n, "")
	var unknown *diag.Error
	if errors.As(err, &unknown) && m.out.Whole && m.stmt.File != nil {
		take := m.sameNames()
		if take == "" {
			return unknown.WithHint("no column of the file is called like one of %s; its first line must name the columns", phrase.List(m.fields()))
		}
		return unknown.WithHint("%s; to leave columns of the file out say which to take: (%s)", unknown.Hint, take)
	}
	if err != nil {
		return err
	}
	x, err := m.assignedValue(t.Columns[i].Name, t.Columns[i].Type, t.IsInferred(i), o)
	m.out.Columns = append(m.out.Columns, MappedColumn{i, x})
	return err
}
