package print

import "github.com/musterdb/muster/query/ast"

// trigger writes the statements about triggers; it tells whether the statement is one of them.
func (p *printer) trigger(s ast.Stmt) bool {
	switch s := s.(type) {
	case *ast.CreateTrigger:
		p.WriteString("CREATE ")
		p.flag(s.Replace, "OR REPLACE ")
		p.created("TRIGGER ", s.IfNotExists, s.Name)
		p.triggerSource(s)
		p.receiver(s.URL, s.Produce)
		p.triggerOptions(" WITH (", s)
		p.flowSteps(s.Steps)
	case *ast.AlterTrigger:
		p.alterTrigger(s)
	case *ast.TestTrigger:
		p.named("TEST TRIGGER ", s.Name)
		p.flag(s.Direction != ast.BothDirections, " "+s.Direction.String())
		p.optional(" FOR ", s.Contact, levelSum)
		p.triggerOptions(" WITH (", &ast.CreateTrigger{Settings: s.Settings, DryRun: s.DryRun})
	case *ast.ControlTrigger:
		p.words(s.Action.String(), " TRIGGER ")
		p.flag(s.IfExists, "IF EXISTS ")
		p.name(s.Name)
		p.flag(s.Start, " FROM START")
		p.flag(s.Now, " FROM NOW")
		p.optional(" FROM ", s.From, levelSum)
		p.optional(" SKIP BEFORE ", s.SkipBefore, levelSum)
		p.optional(" TO ", s.Secret, levelSum)
		if s.Overlap != nil {
			p.WriteString(" OVERLAP ")
			p.literal(s.Overlap)
		}
	case *ast.ShowParked:
		p.named("SHOW PARKED OF TRIGGER ", s.Trigger)
	case *ast.ShowHeld:
		if s.Contact != nil {
			p.optional("SHOW HELD OF CONTACT ", s.Contact, levelSum)
		} else {
			p.named("SHOW HELD OF TRIGGER ", s.Trigger)
		}
	default:
		return false
	}
	return true
}

// triggerSource writes what a trigger is on.
func (p *printer) triggerSource(s *ast.CreateTrigger) {
	if s.Event == nil {
		p.named(" ON SEGMENT ", s.Segment)
		p.flag(s.Direction != ast.BothDirections, " "+s.Direction.String())
		return
	}
	p.named(" ON EVENT ", s.Event.Name)
	if s.Event.As != nil {
		p.named(" AS ", *s.Event.As)
	}
	p.optional(" AFTER ", s.Event.After, levelSum)
	p.optional(" WHERE ", s.Event.Where, levelOr)
}

func (p *printer) alterTrigger(s *ast.AlterTrigger) {
	p.named("ALTER TRIGGER ", s.Name)
	if s.On != nil {
		p.triggerSource(s.On.Trigger())
	}
	p.deliveryChanges(s)
	p.flag(s.DryRun, " WITH (dry_run)")
}

func (p *printer) receiver(url ast.Expr, produce bool) {
	if produce {
		p.optional(" PRODUCE ", url, levelSum)
	} else {
		p.optional(" POST ", url, levelSum)
	}
}

// deliveryChanges writes the clauses that change a receiver and options.
func (p *printer) deliveryChanges(s *ast.AlterTrigger) {
	p.receiver(s.URL, s.Produce)
	if len(s.Unset) > 0 {
		p.WriteString(" UNSET (")
		list(p, s.Unset, p.unsetOption)
		p.WriteByte(')')
	}
	p.triggerOptions(" SET (", s.Set.Trigger())
	p.triggerOptions(" ADD (", s.Add.Trigger())
	p.flowSteps(s.Steps)
}

func (p *printer) flowSteps(steps []ast.FlowStep) {
	for _, step := range steps {
		p.words(" THEN AFTER ", step.After.Text)
		p.conditionInBrackets(" WHERE ", step.Where)
		if step.Channel != nil {
			p.named(" WITH (channel = ", *step.Channel)
			p.WriteByte(')')
		}
	}
}

func (p *printer) unsetOption(u ast.UnsetOption) {
	p.WriteString(u.Option.Name)
	if len(u.Names) == 0 {
		return
	}
	p.WriteString(" = (")
	list(p, u.Names, func(name ast.Ident) {
		if u.Option.Name == "headers" {
			p.literal(&ast.Literal{Kind: ast.LitText, Text: name.Name})
		} else {
			p.named("", name)
		}
	})
	p.WriteByte(')')
}

// triggerOptions writes the options in brackets, if there are any. before has the words up to the opening one.
func (p *printer) triggerOptions(before string, s *ast.CreateTrigger) {
	end := ""
	option := func(name string) {
		p.words(before, name, " = ")
		before, end = ", ", ")"
	}
	if fields := s.Columns(); len(fields) > 0 {
		option("fields")
		p.WriteByte('(')
		list(p, fields, p.item)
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
	if len(s.Headers) > 0 {
		option("headers")
		p.WriteByte('(')
		list(p, s.Headers, func(h ast.Header) {
			p.literal(h.Name)
			p.optional(" = ", h.Value, levelSum)
		})
		p.WriteByte(')')
	}
	if s.ParkErrors != nil {
		option("park_errors")
		p.literal(s.ParkErrors)
	}
	for _, set := range s.Request {
		option(set.Name.Name)
		p.settingValues(set)
	}
	if s.Guards != nil {
		p.guards(s.Guards, option)
	}
	for _, set := range s.Settings {
		option(set.Name.Name)
		p.settingValues(set)
	}
	if s.Paused != nil {
		option("paused")
		p.literal(s.Paused)
	}
	if s.IfVersion != nil {
		option(ast.OptionIfVersion)
		p.expr(s.IfVersion, levelSum)
	}
	if s.ConsentScope != nil {
		option(ast.OptionConsentScope)
		p.expr(s.ConsentScope, levelSum)
	}
	if s.DryRun {
		p.words(before, ast.OptionDryRun)
		end = ")"
	}
	p.WriteString(end)
}
