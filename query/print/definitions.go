package print

import (
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// aboutDefinition writes the statements that describe definitions, and those about versions; it tells whether the statement is one of them.
func (p *printer) aboutDefinition(s ast.Stmt) bool {
	switch s := s.(type) {
	case *ast.AlterOptions:
		p.named("ALTER "+s.Kind.String()+" ", s.Name)
		if s.Property != nil {
			p.alteredProperty(*s.Property)
		}
		p.withOptions(s.Options)
	case *ast.ShowVersions:
		p.named("SHOW VERSIONS OF "+s.Kind.String()+" ", s.Name)
	case *ast.DropVersions:
		p.named("DROP VERSIONS OF "+s.Kind.String()+" ", s.Name)
	default:
		return false
	}
	return true
}

// alteredProperty quotes the names that ALTER EVENT would take for its own words.
func (p *printer) alteredProperty(n ast.Ident) {
	if strings.EqualFold(n.Name, "ADD") || strings.EqualFold(n.Name, "DROP") || strings.EqualFold(n.Name, "RENAME") {
		p.words(" ", lex.Quote(n.Name, '"'))
		return
	}
	p.named(" ", n)
}

func (p *printer) dropped(kind string, ifExists bool, n ast.Ident) {
	p.words("DROP ", kind, " ")
	p.flag(ifExists, "IF EXISTS ")
	p.name(n)
}
