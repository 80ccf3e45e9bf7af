package print

import "github.com/musterdb/muster/query/ast"

// trigger writes the statements about triggers; it tells whether the statement is one of them.
func (p *printer) trigger(s ast.Stmt) bool {
	switch s := s.(type) {
	case *ast.CreateTrigger:
		p.WriteString("CREATE ")
		p.flag(s.Replace, "OR REPLACE ")
		p.created("TRIGGER ", s.IfNotExists, s.Name)
		p.named(" ON SEGMENT ", s.Segment)
		p.flag(s.Direction != ast.BothDirections, " "+s.Direction.String())
		p.optional(" POST ", s.URL, levelSum)
		p.triggerOptions(s)
	case *ast.ControlTrigger:
		p.named(s.Action.String()+" TRIGGER ", s.Name)
		p.flag(s.Start, " FROM START")
		p.optional(" FROM ", s.From, levelSum)
	case *ast.ShowParked:
		p.named("SHOW PARKED OF TRIGGER ", s.Trigger)
	default:
		return false
	}
	return true
}

func (p *printer) triggerOptions(s *ast.CreateTrigger) {
	before, end := " WITH (", ""
	option := func(name string) {
		p.words(before, name, " = ")
		before, end = ", ", ")"
	}
	if len(s.Fields) > 0 {
		option("fields")
		p.WriteByte('(')
		list(p, s.Fields, func(n ast.Name) { p.dotted(n.Parts) })
		p.WriteByte(')')
	}
	if s.Batch != nil {
		option("batch")
		p.literal(s.Batch)
	}
	if s.Retry != nil {
		option("retry")
		p.literal(s.Retry)
	}
	if s.Secret != nil {
		option("secret")
		p.expr(s.Secret, levelSum)
	}
	p.WriteString(end)
}
