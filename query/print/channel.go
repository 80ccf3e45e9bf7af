package print

import (
	"github.com/musterdb/muster/query/ast"
)

// channel writes the statements about channels; it tells whether the statement is one of them.
func (p *printer) channel(s ast.Stmt) bool {
	switch s := s.(type) {
	case *ast.CreateChannel:
		p.WriteString("CREATE ")
		p.flag(s.Replace, "OR REPLACE ")
		p.created("CHANNEL ", s.IfNotExists, s.Name)
		p.addressAndConsent(&s.Address, s.Consent)
		p.receiver(s.URL, s.Produce)
		p.triggerOptions(" WITH (", s.Trigger())
	case *ast.AlterChannel:
		p.named("ALTER CHANNEL ", s.Name)
		p.addressAndConsent(s.Address, s.Consent)
		p.deliveryChanges(s.Trigger())
		p.effects(s.DryRun, s.Silent)
	case *ast.DropChannel:
		p.dropped("CHANNEL", s.IfExists, s.Name)
	case *ast.ShowChannels:
		p.WriteString("SHOW CHANNELS")
		p.optional(" OF CONTACT ", s.Contact, levelSum)
	case *ast.ShowRefusals:
		p.named("SHOW REFUSALS OF CHANNEL ", s.Channel)
	case *ast.Subscription:
		p.subscription(s)
	default:
		return false
	}
	return true
}

func (p *printer) addressAndConsent(address *ast.Name, consent ast.Expr) {
	if address != nil {
		p.WriteString(" ADDRESS ")
		p.dotted(address.Parts)
	}
	p.conditionInBrackets(" CONSENT ", consent)
}

// conditionInBrackets writes some words and a condition, unless that is nil.
func (p *printer) conditionInBrackets(words string, x ast.Expr) {
	p.optional(words+"(", x, levelOr)
	p.flag(x != nil, ")")
}

func (p *printer) subscription(s *ast.Subscription) {
	verb, preposition := s.Words()
	p.WriteString(verb)
	p.optional(" CONTACT ", s.Contact, levelSum)
	p.conditionInBrackets(" CONTACTS WHERE ", s.Where)
	p.flag(len(s.Addresses) > 0, " ADDRESS ")
	list(p, s.Addresses, func(x ast.Expr) { p.expr(x, levelSum) })
	if s.File != nil {
		p.WriteString(" FILE ")
		p.literal(s.File)
	}
	if len(s.Map) > 0 {
		p.WriteString(" (")
		list(p, s.Map, p.assign)
		p.WriteByte(')')
	}
	if s.RefusalsOf != nil {
		p.named(" REFUSALS OF CHANNEL ", *s.RefusalsOf)
	}
	if s.Channel.Name != "" {
		p.named(" "+preposition+" ", s.Channel)
	}
	p.optional(" AT ", s.Time, levelSum)
	for _, time := range s.MoreTimes {
		p.optional(", ", time, levelSum)
	}
	p.optional(" REASON ", s.Reason, levelSum)
	p.source(nil, s.Options, s.SkipBad, s.RejectsTo)
}
