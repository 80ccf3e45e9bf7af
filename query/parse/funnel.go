package parse

import (
	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// The statements FUNNEL and AFFINITY.

const (
	funnelShape   = "FUNNEL [FIRST | FURTHEST] (step THEN step …) [SPANNING duration] [window] [AMONG condition] [GROUP BY columns] [AS OF instant]"
	affinityShape = "AFFINITY event.property [PER property] [window] [AMONG condition] [LIMIT n] [AS OF instant]"
)

var (
	funnelClauses   = []clause{{words: "FUNNEL"}, {words: "AMONG", joins: "AND OR"}, {words: "GROUP BY", joins: ","}, {words: "AS OF"}}
	affinityClauses = []clause{{words: "AFFINITY"}, {words: "AMONG", joins: "AND OR"}, {words: "LIMIT"}, {words: "AS OF"}}
)

const amongHint = "the contacts are chosen by AMONG and a condition, the events by a condition in […]"

var (
	funnelHints = map[string]string{
		"WHERE": amongHint, "BY": "write GROUP BY", "ORDER": "the rows come in the order of the groups and the steps",
		"LIMIT": "every step has a row; AMONG leaves groups out",
	}
	affinityHints = map[string]string{
		"WHERE": amongHint, "PER": "PER stands directly behind the property: AFFINITY line.sku PER invoice WITHIN 90d",
		"GROUP": "write one AFFINITY for each group, with AMONG", "ORDER": "the rows come in the order of the items and their ranks",
	}
)

type funnelStmt struct {
	First    bool      `parser:"'FUNNEL' ( @'FIRST'"`
	Furthest bool      `parser:"| @'FURTHEST' )?"`
	Steps    stepsHook `parser:"@@"`
	Among    needHook  `parser:"( 'AMONG' @@ )?"`
	Group    groupHook `parser:"( 'GROUP' 'BY' @@ )?"`
	AsOf     sumHook   `parser:"( 'AS' 'OF' @@ )?"`
}

func (s *funnelStmt) node() (ast.Stmt, error) {
	return &ast.Funnel{Sequence: s.Steps.X, Among: s.Among.X, Group: s.Group.L, AsOf: s.AsOf.X, First: s.First, Furthest: s.Furthest}, nil
}

// stepsHook reads "(" step { THEN step } ")" [ SPANNING duration ] [ window ].
type stepsHook struct{ X *ast.Sequence }

func (h *stepsHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.X, func(p *parser) (*ast.Sequence, error) {
		if !p.punct("(") {
			return nil, p.expected("( after FUNNEL").hint("the steps stand in brackets: FUNNEL (view THEN cart_add THEN purchase) WITHIN 30d")
		}
		return build[stepsRule, *ast.Sequence](p)
	})
}

type affinityStmt struct {
	Items basketHook `parser:"'AFFINITY' @@"`
	Among needHook   `parser:"( 'AMONG' @@ )?"`
	Limit limitHook  `parser:"( 'LIMIT' @@ )?"`
	AsOf  sumHook    `parser:"( 'AS' 'OF' @@ )?"`
}

func (s *affinityStmt) node() (ast.Stmt, error) { return s.affinity(), nil }

func (s *affinityStmt) affinity() *ast.Affinity {
	if s == nil {
		return nil
	}
	n := s.Items.X
	n.Among, n.Limit, n.AsOf = s.Among.X, s.Limit.X, s.AsOf.X
	return n
}

// basketHook reads selector "." property [ PER property ] [ window ].
type basketHook struct{ X *ast.Affinity }

func (h *basketHook) Parse(toks *lexer.PeekingLexer) error { return read(toks, &h.X, (*parser).basket) }

func (p *parser) basket() (_ *ast.Affinity, err error) {
	s := &ast.Affinity{}
	if s.Sel, err = p.selector(); err != nil {
		return nil, err
	}
	if !p.punct(".") {
		return nil, p.expected("a point and the property whose values go together").hint("write AFFINITY line.sku, or AFFINITY line[quantity > 0].sku PER invoice")
	}
	if s.Item.Parts, err = p.suffixes(); err != nil {
		return nil, err
	}
	if p.is("PER") {
		p.advance()
		if s.Per, err = p.unitProperty(); err != nil {
			return nil, err
		}
	}
	if p.windowAhead() {
		s.Window, err = p.window()
	}
	return s, err
}

// unitProperty reads the name behind the PER of AFFINITY.
func (p *parser) unitProperty() (*ast.Name, error) {
	if p.word == lex.Within && p.ahead(1).Type == tokMeasure {
		return nil, p.expected("a property after PER").hint("write PER invoice; without PER a unit is a contact")
	}
	first, err := p.ident("a property after PER")
	if err != nil {
		return nil, err
	}
	rest, err := p.suffixes()
	return &ast.Name{Parts: append([]ast.Ident{first}, rest...)}, err
}
