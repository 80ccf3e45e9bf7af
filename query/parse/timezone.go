package parse

import (
	"regexp"

	"github.com/musterdb/muster/query/ast"
)

// In Muster's dialect a TIMESTAMP is an instant. Before AT TIME ZONE, the spelling of the type decides the direction in SQL, so a
// cast there must say which it means.

var (
	instantType = regexp.MustCompile(`(?i)^timestamp(tz|\s+with\s)`)
	readingType = regexp.MustCompile(`(?i)^timestamp\s+without\s`)
)

// atTimeZone reads AT TIME ZONE zone after x.
func (p *parser) atTimeZone(x ast.Expr) (ast.Expr, error) {
	at := spanOf(p.tok)
	p.takeWords("AT", "TIME", "ZONE")
	zone, err := p.factor()
	if err != nil {
		return nil, err
	}
	call := &ast.Call{Fn: ast.Ident{Name: "timezone", At: at}, Args: []ast.Expr{zone, x}, At: p.spanFrom(x)}
	return call, p.chooseDirection(call)
}

// chooseDirection gives each of ast.CastsBeforeZone the type that its spelling means.
func (p *parser) chooseDirection(x ast.Expr) error {
	source := p.buffer.source
	if p.postgres() || source.isOlder {
		return nil
	}
	for _, cast := range ast.CastsBeforeZone(x) {
		spelling := source.text[cast.Type.At.Start:]
		switch {
		case instantType.MatchString(spelling):
		case readingType.MatchString(spelling), literalOf(ast.Bare(cast.X), ast.LitText) != nil, source.asked == ast.PostgreSQL:
			cast.Type.Name = ast.TypeLocalTimestamp
		default:
			return syntax(cast.Type.At, "before AT TIME ZONE, this type may mean an instant or a time on a clock").
				hint("cast to TIMESTAMPTZ for what the zone's clocks show at that instant, or to TIMESTAMP WITHOUT TIME ZONE for the instant at which they show that time")
		}
	}
	return nil
}
