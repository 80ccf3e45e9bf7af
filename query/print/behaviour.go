package print

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// The clauses about a contact's events and objects.

func (p *printer) did(x *ast.Did) {
	p.didHead(x.Not, x.Never)
	p.selector(x.Sel)
	if x.Freq != nil {
		p.WriteByte(' ')
		p.frequency(x.Freq)
	}
	p.windowAfter(x.Window)
	if x.As != nil {
		p.named(" AS ", *x.As)
	}
	if x.Without != nil {
		p.WriteString(" WITHOUT ")
		p.selector(x.Without.Sel)
		p.windowAfter(x.Without.Window)
	}
}

func (p *printer) didHead(not, never bool) {
	switch {
	case never:
		p.WriteString("NEVER DID ")
	case not:
		p.WriteString("DID NOT ")
	default:
		p.WriteString("DID ")
	}
}

// windowAfter writes a window, if there is one, behind what it bounds.
func (p *printer) windowAfter(w *ast.Window) {
	if w != nil {
		p.WriteByte(' ')
		p.window(w)
	}
}

func (p *printer) sequence(x *ast.Sequence) {
	p.didHead(x.Not, x.Never)
	p.WriteString("SEQUENCE ")
	p.steps(x)
}

// steps writes a sequence from its opening bracket on.
func (p *printer) steps(x *ast.Sequence) {
	p.WriteByte('(')
	for i, s := range x.Steps {
		p.flag(i > 0, " THEN ")
		p.flag(s.Not, "NOT ")
		p.flag(s.Next, "NEXT ")
		p.selector(s.Sel)
		p.windowAfter(s.Window)
		if s.As != nil {
			p.named(" AS ", *s.As)
		}
	}
	p.WriteByte(')')
	if x.Spanning != nil {
		p.words(" SPANNING ", x.Spanning.Text)
	}
	p.windowAfter(x.Window)
}

var lastText = [...]string{" FOR ANY", " FOR NONE", " FOR ALL", " FOR AT LEAST "}

func (p *printer) lastOf(x *ast.LastOf) {
	p.didHead(x.Not, x.Never)
	p.selector(x.Sel)
	p.WriteString(lastText[x.Mode])
	if x.Mode == ast.LastAtLeast {
		p.number(x.N)
	}
	p.WriteString(" OF LAST ")
	p.number(x.Last)
	p.WriteByte(' ')
	p.selector(x.Of)
	p.named(" ON ", x.On)
}

func (p *printer) nth(x *ast.Nth) {
	switch x.N {
	case 0:
		p.WriteString("LAST ")
	case 1:
		p.WriteString("FIRST ")
	default:
		p.number(x.N)
		p.words(OrdinalSuffix(x.N), " ")
	}
	p.selector(x.Sel)
	p.windowAfter(x.Window)
}

// hasObject writes HAS [NO] object. An object called no is quoted, since HAS no would take what follows for
// its name. So is one called limit after NO, which could begin a clause.
func (p *printer) hasObject(x *ast.HasObject) {
	p.WriteString("HAS ")
	p.flag(x.No, "NO ")
	s := x.Sel
	if len(s.Events) == 1 && (lex.Lookup(s.Events[0].Name) == lex.No || x.No && beginsClauseAlone(lex.Lookup(s.Events[0].Name))) {
		s = quotedEvent(s)
	}
	p.selector(s)
}

func beginsClauseAlone(w lex.Word) bool { return w.Reserved() && w != lex.Order && w != lex.Group }

// quotedEvent returns a selector whose one event is printed in quotes if it is a keyword.
func quotedEvent(s *ast.Selector) *ast.Selector {
	if len(s.Events) != 1 {
		return s
	}
	out := *s
	out.Events = []ast.Ident{quotedKeyword(s.Events[0])}
	return &out
}

// quotedKeyword returns a name that is printed in quotes if it is a keyword.
func quotedKeyword(n ast.Ident) ast.Ident {
	n.Quoted = true
	return n
}

// OrdinalSuffix returns ST, ND, RD or TH, as English has it.
func OrdinalSuffix(n uint64) string {
	if n%100 >= 11 && n%100 <= 13 {
		return "TH"
	}
	switch n % 10 {
	case 1:
		return "ST"
	case 2:
		return "ND"
	case 3:
		return "RD"
	}
	return "TH"
}
