// Package names owns what names mean: attributes, properties, events, segments and the columns of a file, each
// where it stands, and what to write instead of one that means nothing. It binds names only, not expressions.
package names

import (
	"fmt"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Kind says what a bare name means.
type Kind uint8

// The kinds of scopes.
const (
	OfContact  Kind = iota // names are attributes
	OfEvent                // names are properties of the scope's events
	OfFile                 // names are columns of a file
	OfConstant             // there are no names: UPSERT, TRACK
)

// Scope is where a name stands.
type Scope struct {
	Schema  *schema.Schema
	Kind    Kind
	Events  []*schema.EventType // OfEvent: not empty
	Columns []Column            // OfFile
	Table   bool                // OfEvent: the statement's rows are events; else names stand inside […]
	Steps   []Step              // OfEvent: the steps of the sequence round the […], in order
	Funnel  *plan.FunnelStep    // OfContact: the first step of the funnel whose Steps can be named; nil outside of its GROUP BY
	Row     *Row                // OfEvent: the row of the statement, if that is over an event type
	Lookups Lookups             // the rows of look-ups; nil: plans have none and cannot be evaluated
	Needs   *Needs              // notes what is named; nil: nobody asks
}

// Name binds a possibly dotted name.
func (s Scope) Name(x *ast.Name) (plan.Expr, error) {
	switch s.Kind {
	case OfEvent:
		return s.inEvent(x)
	case OfFile:
		return s.column(x)
	case OfConstant:
		return nil, noNames(x)
	}
	return s.ofContact(x)
}

// Attr returns the expression that an attribute is.
func Attr(a schema.Attribute) plan.Expr {
	return &plan.Attr{ID: a.ID, T: plan.Type{Type: a.Type}}
}

func (s Scope) ofContact(x *ast.Name) (plan.Expr, error) {
	name := ast.Dotted(x.Parts)
	if a, ok := s.Schema.Attr(name); ok {
		s.Needs.attr(a)
		return Attr(a), nil
	}
	if s.Funnel != nil && len(x.Parts) > 1 {
		return s.ofFunnelStep(x)
	}
	return nil, UnknownAttribute(s.Schema, x)
}

// withWord returns the first names that have a word as their beginning or end: first_name, last_name of name.
func withWord(names []string, word string) (out []string) {
	const most = 3
	for _, n := range names {
		if l := strings.ToLower(n); strings.HasPrefix(l, strings.ToLower(word)+"_") || strings.HasSuffix(l, "_"+strings.ToLower(word)) {
			if out = append(out, n); len(out) == most {
				break
			}
		}
	}
	return out
}

// orList writes names with or before the last.
func orList(names []string) string {
	var b strings.Builder
	for i, n := range names {
		switch {
		case i > 0 && i == len(names)-1:
			b.WriteString(" or ")
		case i > 0:
			b.WriteString(", ")
		}
		b.WriteString(phrase.Name(n))
	}
	return b.String()
}

// UnknownAttribute says what the name could have been: an attribute nearly so called, a text in the
// wrong quotes, an event or an event's property.
func UnknownAttribute(sch *schema.Schema, x *ast.Name) *diag.Error {
	name, at := ast.Dotted(x.Parts), x.Span()
	if _, ok := sch.Value(name); ok {
		return diag.New(diag.Name, at, "%s is a named value, which is computed, and this takes a stored attribute", phrase.Name(name)).
			WithHint("store it in one: UPDATE contacts SET other_name = %s WHERE TRUE", phrase.Name(name))
	}
	e := diag.New(diag.Name, at, "there is no attribute %s", phrase.Name(name)).WithSQLState(diag.UndefinedColumn)
	first := x.Parts[0]
	if len(x.Parts) > 1 {
		if first.Name == "contact" {
			if rest := ast.Dotted(x.Parts[1:]); sch.Readable(rest) {
				return e.WithHint("write %s; contact. stands before attributes inside […]", phrase.Name(rest))
			}
		}
		if t, ok := sch.Table(first.Name, false); ok {
			return e.WithHint("%s", lookupHint(sch, t, x))
		}
		if ev, ok := sch.Event(first.Name); ok && ev.Object {
			return e.WithHint("for a property of the objects %s write HAS %[1]s[%[2]s = …], or max(%[1]s.%[2]s) and the like",
				phrase.Name(ev.Name), phrase.Name(ast.Dotted(x.Parts[1:])))
		} else if ok {
			return e.WithHint("for a property of the event %s write last(%[1]s).%s, or sum(%[1]s.%[2]s) and the like",
				phrase.Name(ev.Name), phrase.Name(ast.Dotted(x.Parts[1:])))
		}
	}
	if near, ok := diag.Suggest(name, Attributes(sch)); ok && (!first.Quoted || len(near) >= 3) {
		return e.WithHint("did you mean %s?%s", phrase.Name(near), phrase.TextInstead(x))
	}
	if ev, ok := sch.Event(name); ok && ev.Object {
		return e.WithHint("%s are objects; write HAS %[1]s, or count(%[1]s) > 0", phrase.Name(ev.Name))
	} else if ok {
		return e.WithHint("%s is an event; write DID %[1]s, or count(%[1]s) > 0", phrase.Name(ev.Name))
	}
	if hint := setHint(sch, x); hint != "" {
		return e.WithHint("%s", hint)
	}
	if first.Quoted && len(x.Parts) == 1 {
		return e.WithHint("did you mean the text %s? Text stands in single quotes", phrase.Text(name))
	}
	if owner, ok := ownerOf(sch, name); ok && owner.Object {
		return e.WithHint("%s is a property of the objects %s; write HAS %[2]s[%[1]s = …]", phrase.Name(name), phrase.Name(owner.Name))
	} else if ok {
		return e.WithHint("%s is a property of the event %s; write last(%[2]s).%[1]s or DID %[2]s[%[1]s = …]", phrase.Name(name), phrase.Name(owner.Name))
	}
	if parts := withWord(Attributes(sch), name); len(parts) > 0 {
		return e.WithHint("did you mean %s?", orList(parts))
	}
	if len(x.Parts) == 1 {
		return e.WithHint("the attributes are %s; a text is written %s", phrase.List(Attributes(sch)), phrase.Text(name))
	}
	return e.WithHint("the attributes are %s", phrase.List(Attributes(sch)))
}

// setHint says how a segment, a part of a waterfall or a list is asked, or nothing if the name is none of them.
func setHint(sch *schema.Schema, x *ast.Name) string {
	name := phrase.Name(x.Parts[0].Name)
	s, ok := sch.Segment(x.Parts[0].Name)
	switch {
	case ok && s.Waterfall() && len(x.Parts) == 1:
		return fmt.Sprintf("%s is a waterfall; write waterfall(%[1]s) for the name of the part, or IN SEGMENT %[1]s.%s", name, phrase.Name(s.Parts[0].Name))
	case ok && s.Waterfall() && len(x.Parts) == 2:
		return fmt.Sprintf("%s is a waterfall, of which each part is a segment; write IN SEGMENT %[1]s.%s", name, phrase.Name(x.Parts[1].Name))
	case ok && len(x.Parts) == 1:
		return fmt.Sprintf("%s is a segment; write IN SEGMENT %[1]s", name)
	}
	if _, ok := sch.Table(x.Parts[0].Name, true); ok && len(x.Parts) == 1 {
		return fmt.Sprintf("%s is a list; write x IN LIST %[1]s", name)
	}
	return ""
}

// ownerOf returns the first event type that has a property.
func ownerOf(sch *schema.Schema, prop string) (*schema.EventType, bool) {
	for i := range sch.Events {
		if _, ok := sch.Events[i].Prop(prop); ok {
			return &sch.Events[i], true
		}
	}
	return nil, false
}

// Attributes returns the names of a schema's attributes and named values, those of the system last.
func Attributes(sch *schema.Schema) []string {
	var out []string
	for _, a := range sch.Attrs {
		out = append(out, a.Name)
	}
	for i := range sch.Values {
		out = append(out, sch.Values[i].Name)
	}
	for _, a := range schema.SystemAttributes() {
		out = append(out, a.Name)
	}
	return out
}

// Property returns the property of that name of the events, or nil if none of them has it. Types that
// lack it have no entry; types that differ are an error.
func (s Scope) Property(events []*schema.EventType, name string, at diag.Span) (*plan.Prop, error) {
	out := &plan.Prop{Name: name, ByEvent: map[schema.EventID]schema.PropID{}}
	var first *schema.EventType
	for _, ev := range events {
		p, ok := FindProp(ev, name)
		if !ok {
			continue
		}
		if first != nil && p.Type != out.T.Type {
			return nil, diag.New(diag.Type, at, "%s is %s in %s but %s in %s", phrase.Name(name), out.T, phrase.Name(first.Name), p.Type, phrase.Name(ev.Name)).
				WithHint("ask for the events one by one")
		}
		if first == nil {
			first, out.T = ev, plan.Type{Type: p.Type}
		}
		s.Needs.prop(p)
		out.ByEvent[ev.ID] = p.ID
	}
	if first == nil {
		return nil, nil
	}
	return out, nil
}

// inside says where names are properties, unless the whole statement is over an event.
func (s Scope) inside(event string) string {
	if s.Table {
		return ""
	}
	return "inside " + event + "[…] "
}

// noProperty says that none of the events has a property.
func noProperty(at diag.Span, events []*schema.EventType, name string) *diag.Error {
	what := "property"
	e := phrase.Unknown(at, what, name, Props(events)).WithSQLState(diag.UndefinedColumn)
	switch {
	case len(events) == 1 && events[0].Object:
		e.Msg += " of the objects " + phrase.Name(events[0].Name)
	case len(events) == 1:
		e.Msg += " of the event " + phrase.Name(events[0].Name)
	default:
		e.Msg += " in any of these events"
	}
	return e
}

func noNames(x *ast.Name) error {
	e := diag.New(diag.Invalid, x.Span(), "%s is a name, but a value must stand here", phrase.Name(ast.Dotted(x.Parts)))
	return e.WithHint("text stands in single quotes: %s", phrase.Text(ast.Dotted(x.Parts)))
}

// NoProperty is the error of a property that no event of these has, with what may have been meant.
func NoProperty(at diag.Span, events []*schema.EventType, name string) *diag.Error {
	e := noProperty(at, events, name)
	if e.Hint == "" {
		e = e.WithHint("the properties are %s", phrase.List(Props(events)))
	}
	return e
}
