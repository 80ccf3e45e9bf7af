package parse

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/print"
)

// maxTableNameParts counts those of base.schema.table.
const maxTableNameParts = 3

// tableName reads [ [ base "." ] schema "." ] name. names.ResolveQualified checks the base.
func (p *parser) tableName(what string) (*ast.Source, error) {
	first, err := p.ident(what)
	if err != nil {
		return nil, err
	}
	s := &ast.Source{Table: &first}
	for s.Base == nil && p.takePunct(".") {
		next, err := p.ident("a name after the point")
		if err != nil {
			return nil, err
		}
		s = &ast.Source{Base: s.Schema, Schema: s.Table, Table: &next}
	}
	if s.Schema == nil || ast.IsSchema(s.Schema.Name) {
		return s, nil
	}
	unknown := syntax(s.Schema.At, "there is no schema %s", print.Name(*s.Schema)).
		hint("write %s alone; USE chooses the base, and SHOW EVENTS and DESCRIBE contacts say what it has", print.Name(*s.Table))
	if p.postgres() {
		unknown.err.Reason = diag.NoTable
	}
	return nil, unknown
}

// writtenTableName is tableName for the table that a statement changes.
func (p *parser) writtenTableName(what string) (base *ast.Ident, table ast.Ident, _ error) {
	s, err := p.tableName(what)
	if err != nil {
		return nil, table, err
	}
	if s.Members() != nil {
		return nil, table, syntax(s.Schema.At.To(s.Table.At), "the view of a segment cannot be written to").
			hint("change contacts WHERE IN SEGMENT %s", print.Name(*s.Table))
	}
	return s.Base, *s.Table, nil
}

// tableStar reads the name of a table and ".*", and returns the parts of the name. It is nil if something else comes next.
func (p *parser) tableStar() (parts []ast.Ident) {
	start := p.at
	for len(parts) < maxTableNameParts && p.nameHere() && isPunct(p.ahead(1), ".") {
		parts = append(parts, identOf(p.advance()))
		p.advance()
		if p.takePunct("*") {
			return parts
		}
	}
	p.back(start)
	return nil
}
