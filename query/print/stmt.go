package print

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

func (p *printer) stmt(s ast.Stmt) {
	switch s := s.(type) {
	case *ast.Count:
		p.count(s)
	case *ast.Select:
		p.sel(s)
	case *ast.Funnel:
		p.funnel(s)
	case *ast.Affinity:
		p.affinity(s)
	case *ast.CreateBase:
		p.createBase(s)
	case *ast.AlterBase:
		p.named("ALTER BASE ", s.Name)
		p.baseOptions(s.Options)
	case *ast.Use:
		p.named("USE ", s.Base)
	case *ast.CreateAttribute:
		p.created("CREATE ATTRIBUTE ", s.IfNotExists, s.Name)
		p.WriteByte(' ')
		p.typeName(s.Type)
		p.flag(s.Personal, " PERSONAL")
		p.withOptions(s.Options)
	case *ast.CreateValue:
		p.WriteString("CREATE ")
		p.flag(s.Replace, "OR REPLACE ")
		p.created("ATTRIBUTE ", s.IfNotExists, s.Name)
		p.optional(" AS ", s.X, levelOr)
		p.withOptions(s.Options)
	case *ast.CreateView:
		p.createView(s)
	case *ast.DropView:
		p.dropView(s)
	case *ast.RenameView:
		p.renameView(s)
	case *ast.CreateEvent:
		p.createEvent(s)
	case *ast.AlterAttribute:
		p.named("ALTER ATTRIBUTE ", s.Name)
		p.retype(s.Type, s.ToNull)
	case *ast.AlterEvent:
		p.alterEvent(s)
	case *ast.Drop:
		p.dropped(s.Kind.String(), s.IfExists, s.Name)
		p.flag(s.Now, " NOW")
	case *ast.Rename:
		if s.Column != nil {
			p.named("ALTER "+s.Kind.String()+" ", s.Name)
			p.named(" RENAME ", *s.Column)
		} else {
			p.named("RENAME "+s.Kind.String()+" ", s.Name)
		}
		p.named(" TO ", s.To)
	case *ast.CreateSegment:
		p.createSegment(s)
	case *ast.AlterSegment:
		p.alterSegment(s)
	default:
		p.change(s)
	}
}

// change writes the statements that change contacts and events, and COPY.
func (p *printer) change(s ast.Stmt) {
	switch s := s.(type) {
	case *ast.Upsert:
		p.WriteString("UPSERT CONTACT ")
		p.expr(s.ID, levelSum)
		if len(s.Set) > 0 {
			p.WriteString(" SET ")
			list(p, s.Set, p.assign)
		}
	case *ast.Track:
		p.track(s)
	case *ast.TrackContacts:
		p.named("TRACK ", s.Event)
		p.optional(" FOR contacts WHERE ", s.Where, levelOr)
		p.optional(" ID ", s.EventID, levelSum)
		p.optionalAssigns(s.Props)
		p.flag(s.Again, " AGAIN")
	case *ast.DeleteContact:
		p.WriteString("DELETE CONTACT ")
		list(p, s.IDs(), func(id ast.Expr) { p.expr(id, levelSum) })
		p.erasure(s.Now, s.Suppress)
	case *ast.Unsuppress:
		p.WriteString("UNSUPPRESS (")
		list(p, s.Values, p.assign)
		p.WriteString(")")
	case *ast.MergeContact:
		p.optional("MERGE CONTACT ", s.From, levelSum)
		p.optional(" INTO ", s.Into, levelSum)
	case *ast.CopyFrom:
		p.copyFrom(s)
	case *ast.CopyTo:
		p.WriteString("COPY (")
		p.sel(s.Query)
		p.WriteString(") TO ")
		p.literal(s.File)
		p.source(nil, s.Options, false, nil)
	case *ast.Insert:
		p.insert(s)
	case *ast.Update:
		p.writtenTable("UPDATE ", s.Base, s.Table)
		p.aliasOfWrite(s.As)
		p.WriteString(" SET ")
		list(p, s.Set, p.assign)
		p.joinedTo(" FROM ", s.From)
		p.optional(" WHERE ", s.Where, levelOr)
		p.returning(s.Returning)
	case *ast.DeleteContacts:
		p.writtenTable("DELETE FROM ", s.Base, ast.Ident{Name: "contacts"})
		p.aliasOfWrite(s.As)
		p.joinedTo(" USING ", s.Using)
		p.optional(" WHERE ", s.Where, levelOr)
		p.returning(s.Returning)
		p.erasure(s.Now, s.Suppress)
	case *ast.DeleteEvents:
		p.writtenTable("DELETE FROM ", s.Base, s.From)
		p.aliasOfWrite(s.As)
		p.joinedTo(" USING ", s.Using)
		p.optional(" WHERE ", s.Where, levelOr)
		p.returning(s.Returning)
		p.effects(s.DryRun, s.Silent)
	default:
		p.explore(s)
	}
}

func (p *printer) erasure(now bool, suppress *ast.SuppressList) {
	p.flag(now, " NOW")
	if suppress != nil {
		p.WriteString(" SUPPRESS (")
		list(p, suppress.Attributes, func(name ast.Ident) { p.named("", name) })
		p.WriteString(")")
	}
}

func (p *printer) flag(set bool, word string) {
	if set {
		p.WriteString(word)
	}
}

func (p *printer) named(before string, n ast.Ident) {
	p.WriteString(before)
	p.name(n)
}

func (p *printer) created(before string, ifNotExists bool, n ast.Ident) {
	p.WriteString(before)
	p.flag(ifNotExists, "IF NOT EXISTS ")
	p.name(n)
}

func (p *printer) optional(before string, x ast.Expr, min level) {
	if x != nil {
		p.WriteString(before)
		p.expr(x, min)
	}
}

func (p *printer) count(s *ast.Count) {
	p.WriteString("COUNT")
	p.beforeAsOf(" ", s.Where, s.AsOf)
	p.statementClock(s.AsOf)
}

// Items returns the canonical text of a select list.
func Items(items []ast.Item) string {
	var p printer
	list(&p, items, p.item)
	return p.String()
}

func (p *printer) item(i ast.Item) {
	for _, part := range i.StarTable() {
		p.leading(part)
		p.WriteByte('.')
	}
	if i.Star {
		p.WriteByte('*')
		return
	}
	if inBrackets(i) {
		p.WriteByte('(')
		p.expr(i.X, levelOr)
		p.WriteByte(')')
	} else {
		p.expr(i.X, levelOr)
	}
	if i.Alias != nil {
		p.named(" AS ", *i.Alias)
	}
}

// inBrackets tells whether a column needs brackets: in a select list a DID clause has them, and where one ends
// the column AS would name its event.
func inBrackets(i ast.Item) bool { return beginsWithDid(i.X) || i.Alias != nil && EndsInDid(i.X) }

func beginsWithDid(x ast.Expr) bool {
	for {
		switch y := x.(type) {
		case *ast.Did, *ast.Sequence, *ast.LastOf:
			return true
		case *ast.Binary:
			if opLevel(y.Op) >= levelCompare { // there a clause stands in brackets
				return false
			}
			x = y.X
		default:
			return false
		}
	}
}

// EndsInDid tells whether the text of a condition ends in a DID clause without WITHOUT.
func EndsInDid(x ast.Expr) bool {
	for {
		switch y := x.(type) {
		case *ast.Did:
			return y.Without == nil
		case *ast.Unary:
			if y.Op != ast.OpNot {
				return false
			}
			x = y.X
		case *ast.InTop:
			x = y.Among
		case *ast.Binary:
			if opLevel(y.Op) >= levelCompare {
				return false
			}
			x = y.Y
		default:
			return false
		}
	}
}

func (p *printer) createBase(s *ast.CreateBase) {
	p.created("CREATE BASE ", s.IfNotExists, s.Name)
	p.baseOptions(s.Options)
}

func (p *printer) baseOptions(options []ast.Option) {
	if len(options) == 0 {
		return
	}
	p.WriteString(" WITH (")
	list(p, options, func(o ast.Option) {
		p.name(o.Key)
		if o.Param != nil {
			p.optional(" = ", o.Param, levelSum)
		} else {
			p.words(" = ", optionValue(o.Value))
		}
	})
	p.WriteByte(')')
}

// optionValue writes words and numbers plain, everything else as a text.
func optionValue(v string) string {
	if lex.IsPlain(v) || isDigits(v) {
		return v
	}
	return lex.Quote(v, '\'')
}

func isDigits(s string) bool {
	for i := range len(s) {
		if s[i] < '0' || s[i] > '9' {
			return false
		}
	}
	return s != ""
}

func (p *printer) createEvent(s *ast.CreateEvent) {
	p.created("CREATE EVENT ", s.IfNotExists, s.Name)
	p.optionalFields(s.Fields)
	if s.ID != nil {
		p.named(" ID ", *s.ID)
	}
	if s.Keep != nil {
		p.words(" KEEP ", s.Keep.Text)
	}
	p.withOptions(s.Options)
}

func (p *printer) fields(fs []ast.Field) {
	p.WriteByte('(')
	list(p, fs, func(f ast.Field) {
		p.name(f.Name)
		p.WriteByte(' ')
		p.typeName(f.Type)
	})
	p.WriteByte(')')
}

func (p *printer) alterEvent(s *ast.AlterEvent) {
	if s.Object {
		p.named("ALTER OBJECT ", s.Name)
	} else {
		p.named("ALTER EVENT ", s.Name)
	}
	switch {
	case s.ID != nil:
		p.named(" ID ", *s.ID)
		return
	case s.Keep != nil:
		p.words(" KEEP ", s.Keep.Text)
		p.withOptions(s.Options)
		return
	case s.DropID != nil:
		p.named(" DROP ID ", *s.DropID)
		return
	case s.Drop != nil:
		p.named(" DROP ", *s.Drop)
		return
	case s.Retype != nil:
		p.named(" ", s.Retype.Name)
		p.retype(s.Retype.Type, s.ToNull)
		return
	}
	p.WriteString(" ADD ")
	p.fields(s.Add)
}

func (p *printer) retype(t ast.TypeName, toNull bool) {
	p.WriteString(" TYPE ")
	p.typeName(t)
	if toNull {
		p.WriteString(" ON ERROR NULL")
	}
}

func (p *printer) assign(a ast.Assign) {
	p.dotted(a.Name.Parts)
	p.WriteString(" = ")
	p.expr(a.X, levelSum)
}

func (p *printer) assigns(as []ast.Assign) {
	p.WriteByte('(')
	list(p, as, p.assign)
	p.WriteByte(')')
}

func (p *printer) track(s *ast.Track) {
	p.named("TRACK ", s.Event)
	p.optional(" FOR ", s.Contact, levelSum)
	p.optional(" AT ", s.Time, levelSum)
	p.optional(" ID ", s.EventID, levelSum)
	p.optionalAssigns(s.Props)
}

func (p *printer) copyFrom(s *ast.CopyFrom) {
	p.named("COPY ", s.Target)
	p.WriteString(" FROM ")
	list(p, s.Files(), p.literal)
	if s.Star || len(s.Map) > 0 {
		p.mapping(s)
	}
	p.optional(" WHERE ", s.Where, levelOr)
	p.source(nil, s.Options, s.SkipBad, s.RejectsTo)
	p.flag(s.Again, " AGAIN")
}

// mapping writes the list of COPY.
func (p *printer) mapping(s *ast.CopyFrom) {
	p.WriteString(" (")
	p.flag(s.Star, "*")
	contact := s.ContactAt()
	for i, a := range s.Map {
		p.flag(i > 0 || s.Star, ", ")
		if i == contact && s.By != nil {
			p.words(s.ContactField(), " BY ")
			a.Name = *s.By
		}
		p.assign(a)
	}
	p.WriteByte(')')
}

func (p *printer) aliasOfWrite(alias *ast.Ident) {
	if alias != nil {
		p.words(" AS ", lex.Quote(alias.Name, '"'))
	}
}
