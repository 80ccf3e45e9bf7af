package print

import "github.com/musterdb/muster/query/ast"

// guards writes the guards of a trigger; option begins one.
func (p *printer) guards(g *ast.Guards, option func(name string)) {
	literal := func(name string, l *ast.Literal) {
		if l != nil {
			option(name)
			p.literal(l)
		}
	}
	quota := func(name string, q *ast.Quota) {
		if q != nil {
			option(name)
			p.quotaCount(q)
			p.WriteString(" PER ")
			p.literal(q.Per)
		}
	}
	if len(g.Causes) > 0 {
		option("causes")
		p.WriteByte('(')
		list(p, g.Causes, func(c ast.Ident) { p.named("", c) })
		p.WriteByte(')')
	}
	literal("after", g.After)
	literal("expires", g.Expires)
	literal("once", g.Once)
	literal("every", g.Every)
	literal("hours", g.Hours)
	if g.Zone != nil {
		option("zone")
		p.dotted(g.Zone.Parts)
	}
	quota("rate", g.Rate)
	quota("brake", g.Brake)
	quota("cap", g.Cap)
	if g.Cap != nil && g.CapOf != nil {
		p.named(" OF ", *g.CapOf)
	}
	if g.Channel != nil {
		option("channel")
		p.named("", *g.Channel)
	}
	if g.Record != nil {
		option("record")
		p.named("", *g.Record)
	}
	literal("holdout", g.Holdout)
	if g.RecordHoldout != nil {
		option("record_holdout")
		p.named("", *g.RecordHoldout)
	}
}

func (p *printer) quotaCount(q *ast.Quota) {
	switch {
	case q.Attribute != nil && q.Count != nil:
		p.WriteString("coalesce(")
		p.dotted(q.Attribute.Parts)
		p.WriteString(", ")
		p.literal(q.Count)
		p.WriteByte(')')
	case q.Attribute != nil:
		p.dotted(q.Attribute.Parts)
	case q.Count != nil:
		p.literal(q.Count)
	}
}
