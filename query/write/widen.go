package write

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Widen returns the schema with changes of types begun for the inferred attributes or properties of a target that do not
// hold a field, but for those that Stays names a reason for. The base's groups have to carry the changes out.
func Widen(sch *schema.Schema, target string, fields []Field, opt bind.Options) *schema.Schema {
	if t, ok := lookupOf(sch, target); ok {
		return widenLookup(sch, *t, fields, opt)
	}
	seen := make(map[string]schema.Type, len(fields)) // a name that occurs twice has the type that holds both
	codes := map[string]bool{}
	for _, f := range fields {
		seen[f.Name] = schema.Widen(seen[f.Name], f.Type)
		codes[f.Name] = codes[f.Name] || f.Codes
	}
	out := sch
	for _, f := range fields {
		w, ok := widening(sch, target, Field{Name: f.Name, Type: seen[f.Name], Codes: codes[f.Name]})
		if delete(seen, f.Name); ok && w.stays(sch, opt) == "" {
			if out == sch {
				out = edit(sch)
			}
			out.Convert(w.Conversion)
		}
	}
	return out
}

// Stays says why the inferred type of a target's name does not widen for values of a type, and with which statement it
// would take them. It is empty if the type widens, holds them already, or is declared.
func Stays(sch *schema.Schema, target string, f Field, opt bind.Options) string {
	if t, ok := lookupOf(sch, target); ok {
		_, why := widerLookup(sch, *t, f, opt)
		return why
	}
	if w, ok := widening(sch, target, f); ok {
		if why := w.stays(sch, opt); why != "" {
			return fmt.Sprintf("%s stays %s, because %s", phrase.Name(f.Name), w.have, why)
		}
	}
	return ""
}

// Retype returns the statement that gives a target's name another type.
func Retype(sch *schema.Schema, target, name string, t schema.Type) string {
	if _, ok := lookupOf(sch, target); ok {
		return fmt.Sprintf("a new look-up with (%s %s)", phrase.Name(name), t)
	}
	owner := "ATTRIBUTE"
	if ev, ok := sch.Event(target); ok && ev.Object {
		owner = "OBJECT " + phrase.Name(target)
	} else if ok {
		owner = "EVENT " + phrase.Name(target)
	}
	return fmt.Sprintf("ALTER %s %s TYPE %s", owner, phrase.Name(name), t)
}

// wider is a change of an inferred type that values ask for.
type wider struct {
	schema.Conversion
	have  schema.Type
	codes bool // see Field
}

func widening(sch *schema.Schema, target string, f Field) (w wider, ok bool) {
	if ev, isEvent := sch.Event(target); isEvent {
		p, _ := ev.Prop(f.Name)
		w.Event, w.From, w.have, ok = ev.ID, uint32(p.ID), p.Type, p.Inferred
	} else if target == bind.ContactsTable {
		a, _ := sch.Attr(f.Name)
		w.From, w.have, ok = uint32(a.ID), a.Type, a.Inferred
	}
	w.Type = schema.Widen(w.have, f.Type)
	w.Spells = isWords(w.Type)
	w.codes = f.Codes
	return w, ok && w.Type != w.have && w.Type.Storable()
}

func isWords(t schema.Type) bool { return t.Kind == schema.KindText || t.Kind == schema.KindSet }

func (w *wider) stays(sch *schema.Schema, opt bind.Options) string {
	after := func() *schema.Schema { return converted(sch, w.Conversion) }
	return cmp.Or(whyTypeStays(sch, w.Type, usersOf(sch, w.Conversion), after, opt), whyKindStays(sch, w.have, w.Type, w.codes))
}

// whyKindStays says why a type does not become TEXT or SET. One stray word would change how all stored values compare and sort.
func whyKindStays(sch *schema.Schema, have, to schema.Type, codes bool) string {
	switch wereCodes := codes && have.Kind == schema.KindInt && to.Kind == schema.KindText; {
	case isWords(to) && !wereCodes:
		return "its values would compare differently as a " + to.String()
	case isWords(to) && sch.Options.KeepKinds:
		return "the base has widen_to_text = false"
	}
	return ""
}

// whyTypeStays says why a column with some users does not get a wider type. No write changes what a segment means: only more decimals
// leave every comparison and every sum as it was.
func whyTypeStays(sch *schema.Schema, to schema.Type, users []*schema.Segment, after func() *schema.Schema, opt bind.Options) string {
	after = sync.OnceValue(after)
	for _, g := range users {
		if to.Kind != schema.KindDecimal || printsNumbers(g) || bind.Valid(g, after(), opt) != nil && bind.Valid(g, sch, opt) == nil {
			return fmt.Sprintf("the %s %s uses it", segmentWord(g), phrase.Name(g.Name))
		}
	}
	if name := bind.BrokenTrigger(sch, after, opt); name != "" {
		return fmt.Sprintf("the trigger %s computes a field of it", phrase.Name(name))
	}
	return ""
}

// printsNumbers says whether a segment may make a text of a number, which then has more decimals. It looks at the canonical
// text, in which there are only these ways to write that.
func printsNumbers(g *schema.Segment) bool {
	text := wholeText(g)
	return slices.ContainsFunc([]string{"concat(", " || ", " AS TEXT)", " AS KEY)", " AS SET)"}, func(way string) bool { return strings.Contains(text, way) })
}

func wholeText(g *schema.Segment) string {
	text := g.Text
	for _, part := range g.Parts {
		text += " " + part.Text
	}
	return text
}
