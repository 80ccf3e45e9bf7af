package print

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// source writes what stands behind the name of a file that a statement reads.
func (p *printer) source(taken []ast.Assign, options []ast.Option, skip bool, rejects *ast.Literal) {
	if len(taken) > 0 {
		p.WriteByte(' ')
		p.assigns(taken)
	}
	p.withOptions(options)
	p.flag(skip, " ON ERROR SKIP")
	if rejects != nil {
		p.WriteString(" REJECTS TO ")
		p.literal(rejects)
	}
}

func (p *printer) withOptions(options []ast.Option) {
	if len(options) > 0 {
		p.WriteString(" WITH (")
		list(p, options, p.fileOption)
		p.WriteByte(')')
	}
}

func (p *printer) effects(dryRun, silent bool) {
	switch {
	case dryRun && silent:
		p.WriteString(" WITH (triggers = false, dry_run)")
	case dryRun:
		p.WriteString(" WITH (dry_run)")
	case silent:
		p.WriteString(" WITH (triggers = false)")
	}
}

func (p *printer) fileOption(o ast.Option) {
	p.WriteString(o.Key.Name)
	isSwitch := ast.IsSwitch(o.Key.Name)
	switch {
	case o.Param != nil:
		p.optional(" = ", o.Param, levelSum)
	case o.X != nil:
		p.optional(" = ", o.X, levelSum)
	case o.List != nil:
		p.WriteString(" = (")
		p.sums(o.List.Values)
		p.WriteByte(')')
	case isSwitch && o.Value == "true":
	case isSwitch && lex.IsPlain(o.Value), o.Value != "" && isDigits(o.Value):
		p.words(" = ", o.Value)
	default:
		p.words(" = ", lex.Quote(o.Value, '\''))
	}
}
