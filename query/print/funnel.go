package print

import "github.com/musterdb/muster/query/ast"

func (p *printer) funnel(s *ast.Funnel) {
	p.WriteString("FUNNEL ")
	p.flag(s.First, "FIRST ")
	p.flag(s.Furthest, "FURTHEST ")
	p.steps(s.Sequence)
	if len(s.Group) == 0 {
		p.beforeAsOf(" AMONG ", s.Among, s.AsOf)
	} else {
		p.optional(" AMONG ", s.Among, levelOr)
		p.group(&ast.Select{Group: s.Group, AsOf: s.AsOf})
	}
	p.statementClock(s.AsOf)
}

func (p *printer) affinity(s *ast.Affinity) {
	p.WriteString("AFFINITY ")
	p.selector(s.Sel)
	for _, part := range s.Item.Parts {
		p.named(".", part)
	}
	if s.Per != nil {
		p.WriteString(" PER ")
		p.dotted(s.Per.Parts)
	}
	p.windowAfter(s.Window)
	if s.Limit == nil {
		p.beforeAsOf(" AMONG ", s.Among, s.AsOf)
	} else {
		p.optional(" AMONG ", s.Among, levelOr)
		p.words(" LIMIT ", s.Limit.Text)
	}
	p.statementClock(s.AsOf)
}

func (p *printer) createLookup(s *ast.CreateLookup) {
	p.WriteString("CREATE ")
	p.flag(s.Replace, "OR REPLACE ")
	p.created("LOOKUP ", s.IfNotExists, s.Name)
	p.optionalFields(s.Fields)
	p.named(" KEY ", s.Key)
	p.withOptions(s.Options)
	if s.Affinity != nil {
		p.WriteString(" AS ")
		p.affinity(s.Affinity)
	}
}
