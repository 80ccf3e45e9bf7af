package print

import "github.com/musterdb/muster/query/ast"

// table writes the statements about objects, look-ups and lists, and about several segments at once; it tells
// whether the statement is one of them.
func (p *printer) table(s ast.Stmt) bool {
	switch s := s.(type) {
	case *ast.CreateObject:
		p.created("CREATE OBJECT ", s.IfNotExists, s.Name)
		p.optionalFields(s.Fields)
		p.withOptions(s.Options)
	case *ast.CreateLookup:
		p.createLookup(s)
	case *ast.CreateList:
		p.createList(s)
	case *ast.AlterLookup:
		p.named("ALTER LOOKUP ", s.Name)
		p.WriteString(" ADD ")
		p.fields(s.Add)
	case *ast.AlterList:
		p.named("ALTER LIST ", s.Name)
		if s.Add {
			p.WriteString(" ADD ")
		} else {
			p.WriteString(" REMOVE ")
		}
		p.sums(s.Values)
	case *ast.UpsertObject:
		p.named("UPSERT OBJECT ", s.Object)
		p.optional(" ", s.ID, levelSum)
		p.optional(" FOR ", s.Contact, levelSum)
		p.optionalAssigns(s.Set)
	case *ast.UpsertLookup:
		p.named("UPSERT LOOKUP ", s.Lookup)
		p.optional(" ", s.Key, levelSum)
		p.optionalAssigns(s.Set)
	case *ast.DeleteObject:
		p.named("DELETE OBJECT ", s.Object)
		p.optional(" ", s.ID, levelSum)
		p.optional(" FOR ", s.Contact, levelSum)
	case *ast.DeleteLookup:
		p.named("DELETE LOOKUP ", s.Lookup)
		p.optional(" ", s.Key, levelSum)
	default:
		return p.several(s)
	}
	return true
}

func (p *printer) optionalFields(fs []ast.Field) {
	if len(fs) > 0 {
		p.WriteByte(' ')
		p.fields(fs)
	}
}

func (p *printer) optionalAssigns(as []ast.Assign) {
	if len(as) > 0 {
		p.WriteByte(' ')
		p.assigns(as)
	}
}

func (p *printer) createList(s *ast.CreateList) {
	p.WriteString("CREATE ")
	p.flag(s.Replace, "OR REPLACE ")
	p.created("LIST ", s.IfNotExists, s.Name)
	if s.File != nil {
		p.WriteString(" FROM ")
		p.literal(s.File)
		p.source(s.Map, s.Options, s.SkipBad, s.RejectsTo)
		return
	}
	p.WriteString(" (")
	p.sums(s.Values)
	p.WriteByte(')')
	p.withOptions(s.Options)
}

// several writes the statements about several segments, and WATCH.
func (p *printer) several(s ast.Stmt) bool {
	switch s := s.(type) {
	case *ast.CreateWaterfall:
		p.WriteString("CREATE ")
		p.flag(s.Replace, "OR REPLACE ")
		p.created("WATERFALL ", s.IfNotExists, s.Name)
		p.WriteString(" AS ")
		list(p, s.Parts, func(w ast.WaterfallPart) {
			p.name(w.Name)
			p.optional(": ", w.Where, levelOr)
		})
		p.withOptions(s.Options)
	case *ast.Overlap:
		p.WriteString("OVERLAP ")
		list(p, s.Names, p.segmentName)
		p.statementClock(s.AsOf)
	case *ast.Watch:
		p.watched(s)
		p.flag(s.Start, " FROM START")
		if s.From != nil {
			p.WriteString(" FROM ")
			p.literal(s.From)
		}
		if fields := s.Columns(); len(fields) > 0 {
			p.WriteString(" WITH (fields = (")
			list(p, fields, p.item)
			p.WriteString("))")
		}
	default:
		return false
	}
	return true
}

// watched writes a WATCH up to its FROM.
func (p *printer) watched(s *ast.Watch) {
	switch {
	case len(s.Tables) > 0:
		p.WriteString("WATCH CHANGES OF ")
		list(p, s.Tables, p.name)
	case s.All:
		p.WriteString("WATCH SEGMENTS")
	default:
		p.WriteString("WATCH SEGMENT ")
		list(p, s.Segments(), p.segmentName)
	}
}
