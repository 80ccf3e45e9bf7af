package print

import (
	"strings"

	"github.com/musterdb/muster/query/ast"
)

func (p *printer) createView(s *ast.CreateView) {
	p.WriteString("CREATE ")
	p.flag(s.Replace, "OR REPLACE ")
	p.WriteString("VIEW ")
	p.flag(s.IfNotExists, "IF NOT EXISTS ")
	p.viewName(s.Base, s.Name)
	p.columnNames(s.Columns)
	p.withOptions(s.Options)
	p.WriteString(" AS ")
	for _, o := range s.Options {
		p.postgres = p.postgres || o.Key.Name == ast.OptionDialect && strings.EqualFold(o.Value, ast.PostgreSQL.String())
	}
	p.sel(s.Query)
}

func (p *printer) dropView(s *ast.DropView) {
	p.WriteString("DROP VIEW ")
	p.flag(s.IfExists, "IF EXISTS ")
	p.viewName(s.Base, s.Name)
	p.flag(s.Cascade, " CASCADE")
}

func (p *printer) renameView(s *ast.RenameView) {
	p.WriteString("RENAME VIEW ")
	p.viewName(s.Base, s.Name)
	p.named(" TO ", s.To)
}

func (p *printer) viewName(base *ast.Ident, name ast.Ident) {
	p.base(base)
	p.flag(base != nil, ast.PublicSchema+".")
	p.name(name)
}
