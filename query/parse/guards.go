package parse

import (
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// The guards of a trigger.

type showHeldStmt struct {
	Name    triggerName `parser:"'SHOW' 'HELD' 'OF' ( 'TRIGGER' @@"`
	Contact keyHook     `parser:"| 'CONTACT' @@ )"`
}

func (s *showHeldStmt) node() (ast.Stmt, error) {
	return &ast.ShowHeld{Trigger: s.Name.Ident, Contact: s.Contact.X}, nil
}

// guard reads the value of one of the options that ast.Guards has.
func (p *parser) guard(option ast.Ident, alone bool, g *ast.Guards) (err error) {
	switch option.Name {
	case "causes":
		g.Causes, err = p.causes()
	case "after":
		g.After, err = p.duration("a duration such as 10m")
	case "expires":
		g.Expires, err = p.duration("a duration such as 6h")
	case "every":
		g.Every, err = p.duration("a duration such as 7d")
	case "once":
		g.Once, err = p.switchValue(option, alone)
	case "hours":
		if p.tok.Type != tokText {
			return p.expected("hours in single quotes").hint("write hours = '09:00-20:00'")
		}
		text := p.advance()
		g.Hours = &ast.Literal{Kind: ast.LitText, Text: lex.Unquote(text.Value), At: spanOf(text)}
	case "zone":
		g.Zone, err = p.zoneAttribute()
	case "rate":
		g.Rate, err = p.quota("rate = 100 PER 1m")
	case "brake":
		g.Brake, err = p.quota("brake = 5000 PER 1m")
	case "cap":
		g.Cap, err = p.quota("cap = 3 PER 7d")
		if err == nil && p.take(lex.Of) {
			g.CapOf, err = p.eventOfOption("cap = 3 PER 7d OF sent")
		}
	case "record":
		g.Record, err = p.eventOfOption("record = sent")
	case "record_holdout":
		g.RecordHoldout, err = p.eventOfOption("record_holdout = held_out")
	case "holdout":
		g.Holdout, err = p.holdout()
	case "channel":
		if !p.nameHere() {
			return p.expected("the name of a channel").hint("write channel = mail, without quotes")
		}
		name := identOf(p.advance())
		g.Channel = &name
	}
	return err
}

func (p *parser) holdout() (*ast.Literal, error) {
	mistake := p.expected("the percentage of contacts who are held out").hint("write holdout = 10")
	x, _ := p.factor()
	if l, ok := x.(*ast.Literal); ok && (l.Kind == ast.LitInt || l.Kind == ast.LitDecimal) {
		return l, nil
	}
	return nil, mistake
}

// eventOfOption reads the name of an event type.
func (p *parser) eventOfOption(example string) (*ast.Ident, error) {
	if !p.nameHere() {
		return nil, p.expected("the name of an event").hint("write %s, without quotes", example)
	}
	name := identOf(p.advance())
	return &name, nil
}

func (p *parser) causes() ([]ast.Ident, error) {
	if !p.punct("(") {
		return nil, p.expected("causes in brackets").hint("write causes = (write, time)")
	}
	open := spanOf(p.advance())
	causes, err := listOf(func(p *parser) (ast.Ident, error) { return p.ident("a cause such as write") })(p)
	if err != nil {
		return nil, err
	}
	return causes, p.close(")", open)
}

func (p *parser) zoneAttribute() (*ast.Name, error) {
	if !p.nameHere() {
		return nil, p.expected("the attribute that has each contact's zone").hint("write zone = tz; without the option the hours are those of the base's zone")
	}
	first := identOf(p.advance())
	rest, err := p.suffixes()
	return &ast.Name{Parts: append([]ast.Ident{first}, rest...)}, err
}

// quota reads int PER duration.
func (p *parser) quota(example string) (q *ast.Quota, err error) {
	q = &ast.Quota{}
	switch {
	case p.tok.Type == tokInt:
		q.Count, err = p.whole("a number")
	case p.nameHere() && strings.HasPrefix(example, "cap"):
		err = p.countOfAttribute(q)
	default:
		err = p.expected("a number PER a duration").hint("write %s", example)
	}
	if err != nil {
		return nil, err
	}
	if !p.is("PER") {
		return nil, p.expected("PER and a duration").hint("write %s", example)
	}
	p.advance()
	q.Per, err = p.duration("a duration, as in " + example + ",")
	return q, err
}

// countOfAttribute reads the count of a cap that is an attribute, or coalesce(attribute, int).
func (p *parser) countOfAttribute(q *ast.Quota) (err error) {
	const forms = "write cap = most_mails PER 7d, or cap = coalesce(most_mails, 3) PER 7d"
	first := identOf(p.advance())
	hasDefault := strings.EqualFold(first.Name, "coalesce") && p.takePunct("(")
	if hasDefault {
		if first, err = p.ident("the attribute that has each contact's cap"); err != nil {
			return err
		}
	}
	rest, err := p.suffixes()
	q.Attribute = &ast.Name{Parts: append([]ast.Ident{first}, rest...)}
	if err != nil || !hasDefault {
		return err
	}
	if !p.takePunct(",") || p.tok.Type != tokInt {
		return p.expected("a comma and the cap of contacts without a value").hint(forms)
	}
	if q.Count, err = p.whole("a number"); err != nil {
		return err
	}
	return p.needPunct(")", " after the number")
}
