package print

import "github.com/musterdb/muster/query/ast"

// anyDigits is the precision of a DECIMAL where only its scale matters.
const anyDigits = 38

// InBothDialects is Expr with names and types that both dialects read alike.
func InBothDialects(x ast.Expr) string {
	p := printer{postgres: true}
	p.expr(x, levelOr)
	return p.String()
}

func (p *printer) inPostgreSQL(x *ast.Call) {
	defer func(outer bool) { p.postgres = outer }(p.postgres)
	p.postgres = true
	p.words(x.Fn.Name, "(")
	p.expr(x.Args[0], levelOr)
	p.flag(len(x.Args) > 1, ", ")
	p.sums(x.Args[1:])
	p.WriteByte(')')
}

// postgresTypes has PostgreSQL's names of the types whose own names mean something else there.
var postgresTypes = map[string]string{"INT": "BIGINT", "TIMESTAMP": "TIMESTAMPTZ"}

func (p *printer) typeOfCast(x *ast.TryCast) {
	t := x.Type
	if x.SpellsInstant() {
		t.Name = "TIMESTAMPTZ"
	}
	if p.postgres && x.Strict {
		if name := postgresTypes[t.Name]; name != "" {
			t.Name = name
		}
		if t.Name == "DECIMAL" && len(t.Args) == 1 { // there the first argument counts digits
			t.Args = []int{anyDigits, t.Args[0]}
		}
	}
	p.typeName(t)
}
