package parse

import (
	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// What a trigger or a watch sends beside the transition.

// sentFields are the fields of a trigger or a watch: names if all of them are no more than that, else items.
type sentFields struct {
	names []ast.Name
	items []ast.Item
}

// sentFields reads "(" item { "," item } ")".
func (p *parser) sentFields() (f sentFields, err error) {
	if !p.punct("(") {
		return f, p.expected("attributes or expressions in brackets").hint("write fields = (email, sum(purchase.amount) AS spend)")
	}
	open := spanOf(p.advance())
	if f.names = p.onlyNames(); f.names == nil {
		f.items, err = listOf((*parser).sentField)(p)
		p.inItem = false
	}
	if err != nil {
		return f, err
	}
	return f, p.close(")", open)
}

// onlyNames reads a list of names that a bracket ends. If something else comes, it reads nothing and returns nil.
func (p *parser) onlyNames() []ast.Name {
	before := p.at
	names, err := listOf(func(p *parser) (ast.Name, error) {
		first, err := p.ident("the name of an attribute")
		if err != nil {
			return ast.Name{}, err
		}
		rest, err := p.suffixes()
		return ast.Name{Parts: append([]ast.Ident{first}, rest...)}, err
	})(p)
	if err != nil || !p.punct(")") {
		p.back(before)
		return nil
	}
	return names
}

func (p *parser) sentField() (ast.Item, error) {
	if p.punct("*") {
		return ast.Item{}, syntax(spanOf(p.tok), "the fields are named one by one").hint("write fields = (email, country)")
	}
	return p.item()
}

// headers reads "(" name "=" value { "," name "=" value } ")". Its errors repeat no token, which may be a part of a secret.
func (p *parser) headers() (all []ast.Header, err error) {
	const form = "write headers = ('Authorization' = 'Bearer …', 'X-Team' = $team)"
	for more := p.takePunct("("); more; more = p.takePunct(",") {
		if p.tok.Type != tokText {
			return nil, syntax(spanOf(p.tok), "expected the name of a header in single quotes").hint(form)
		}
		h := ast.Header{Name: &ast.Literal{Kind: ast.LitText, Text: lex.Unquote(p.tok.Value), At: spanOf(p.tok)}}
		if p.advance(); !p.takePunct("=") {
			return nil, syntax(spanOf(p.tok), "expected = after the name of a header").hint(form)
		}
		if h.Value, err = p.textOrParameter("the value of the header in single quotes", form); err != nil {
			return nil, err
		}
		all = append(all, h)
	}
	if all == nil || !p.takePunct(")") {
		return nil, syntax(spanOf(p.tok), "the headers stand in brackets, joined by commas").hint(form)
	}
	return all, nil
}

type rotateSecretStmt struct {
	Name    triggerName   `parser:"'ROTATE' 'SECRET' 'OF' 'TRIGGER' @@"`
	Secret  secretHook    `parser:"( 'TO' @@ )?"`
	Overlap *durationHook `parser:"( 'OVERLAP' @@ )?"`
}

func (s *rotateSecretStmt) node() (ast.Stmt, error) {
	n := &ast.ControlTrigger{Action: ast.RotateSecret, Name: s.Name.Ident, Secret: s.Secret.X}
	if s.Overlap != nil {
		n.Overlap = s.Overlap.X
	}
	return n, nil
}

// secretHook is the new secret of a trigger.
type secretHook struct{ X ast.Expr }

func (h *secretHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.X, func(p *parser) (ast.Expr, error) {
		return p.textOrParameter("the secret in single quotes", "write TO 'whsec_…', or leave TO out to get one")
	})
}
