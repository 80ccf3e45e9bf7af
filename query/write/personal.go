package write

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// CheckPersonalCopy refuses to store PERSONAL values in an attribute, unless it is PERSONAL or was declared NOT PERSONAL.
func CheckPersonalCopy(a schema.Attribute, at diag.Span) error {
	if a.Personal || a.Published {
		return nil
	}
	refusal := diag.New(diag.Invalid, at, "%s would get values of a PERSONAL attribute, and is not masked", phrase.Name(a.Name))
	if a.ID < schema.FirstAttrID {
		return refusal.WithHint("%s cannot be PERSONAL; store the values in another attribute", a.Name)
	}
	return refusal.WithHint("an administrator masks it with ALTER ATTRIBUTE %s PERSONAL, or publishes the values with ALTER ATTRIBUTE %[1]s NOT PERSONAL", phrase.Name(a.Name))
}

// CheckPersonalMapping is CheckPersonalCopy for the attributes that exist and that a mapping computes from personal columns.
func CheckPersonalMapping(s *ast.CopyFrom, sch *schema.Schema) error {
	for _, name := range fromPersonalColumns(s, sch) {
		// An id is the caller's choice, and is never masked.
		if a, exists := sch.Attr(ast.Dotted(name.Parts)); exists && a.ID >= schema.FirstAttrID {
			if err := CheckPersonalCopy(a, name.Span()); err != nil {
				return err
			}
		}
	}
	return nil
}

// followPersonalColumns marks the new attributes that are computed from personal columns, and checks the others of a COPY. A source is
// checked when it is defined, so that it never begins to reject its records.
func (m *mapper) followPersonalColumns() error {
	for _, name := range fromPersonalColumns(m.stmt, m.sch) {
		if i := slices.IndexFunc(m.out.NewAttrs, func(a schema.Attribute) bool { return a.Name == ast.Dotted(name.Parts) }); i >= 0 {
			m.out.NewAttrs[i].SetPersonal()
		}
	}
	if m.stmt.File == nil {
		return nil
	}
	return CheckPersonalMapping(m.stmt, m.sch)
}

// fromPersonalColumns returns the names to which a mapping of contacts gives values of personal columns. A column is personal if it has the
// name of a PERSONAL attribute, or the mapping gives it to one and to no attribute of its own name.
func fromPersonalColumns(s *ast.CopyFrom, sch *schema.Schema) (receivers []ast.Name) {
	if s.Target.Name != bind.ContactsTable || len(s.Map) == 0 {
		return nil
	}
	personal := map[string]bool{}
	for _, a := range sch.Attrs {
		if a.Personal {
			personal[strings.ToLower(a.Name)] = true
		}
	}
	for _, a := range s.Map {
		if receiver, _ := sch.Attr(ast.Dotted(a.Name.Parts)); !receiver.Personal {
			continue
		}
		for _, column := range columnsIn(a.X) {
			// In address = concat(street, country), the country stays what its own attribute says.
			if _, hasAttribute := sch.Attr(column); !hasAttribute {
				personal[column] = true
			}
		}
	}
	for _, a := range s.Map {
		if slices.ContainsFunc(columnsIn(a.X), func(column string) bool { return personal[column] }) {
			receivers = append(receivers, a.Name)
		}
	}
	return receivers
}

// columnsIn returns the names that an expression of a mapping reads, in lower case.
func columnsIn(x ast.Expr) (columns []string) {
	ast.Walk(x, func(x ast.Expr) bool {
		if name, ok := x.(*ast.Name); ok {
			columns = append(columns, strings.ToLower(ast.Dotted(name.Parts)))
		}
		return true
	})
	return columns
}
