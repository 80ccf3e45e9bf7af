package print

import "github.com/musterdb/muster/query/ast"

func (p *printer) insert(s *ast.Insert) {
	p.writtenTable("INSERT INTO ", s.Base, s.Table)
	p.aliasOfWrite(s.As)
	p.columnNames(s.Columns)
	if s.Query != nil {
		p.WriteByte(' ')
		p.subselect(s.Query)
	} else {
		p.WriteString(" VALUES ")
		list(p, s.Rows, p.valuesRow)
	}
	if s.OnConflict != nil {
		p.onConflict(s.OnConflict)
	}
	p.returning(s.Returning)
}

func (p *printer) onConflict(c *ast.OnConflict) {
	p.WriteString(" ON CONFLICT")
	p.columnNames(c.Key)
	if c.Constraint != nil {
		p.named(" ON CONSTRAINT ", *c.Constraint)
	}
	if len(c.Set) == 0 {
		p.WriteString(" DO NOTHING")
		return
	}
	p.WriteString(" DO UPDATE SET ")
	list(p, c.Set, p.assign)
	p.optional(" WHERE ", c.Where, levelOr)
}

func (p *printer) joinedTo(word string, tables *ast.Source) {
	if tables != nil {
		p.WriteString(word)
		p.fromTable(tables, nil)
	}
}

func (p *printer) returning(r *ast.Returning) {
	if r != nil {
		p.guardReturned(r.Items)
		p.WriteString(" RETURNING ")
		list(p, r.Items, p.item)
	}
}

func (p *printer) valuesRow(row ast.ValuesRow) {
	p.WriteByte('(')
	p.sums(row.Values)
	p.WriteByte(')')
}

func (p *printer) writtenTable(verb string, base *ast.Ident, table ast.Ident) {
	p.WriteString(verb)
	p.base(base)
	p.flag(base != nil, ast.PublicSchema+".")
	p.name(table)
}
