package write

import (
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Widen returns the schema with changes of types begun for the inferred attributes or properties of a target that do not
// hold a field, but for those that Stays names a reason for. The base's groups have to carry the changes out.
func Widen(sch *schema.Schema, target string, fields []Field, opt bind.Options) *schema.Schema {
	seen := make(map[string]schema.Type, len(fields)) // a name that occurs twice has the type that holds both
	for _, f := range fields {
		seen[f.Name] = schema.Widen(seen[f.Name], f.Type)
	}
	out := sch
	for _, f := range fields {
		w, ok := widening(sch, target, f.Name, seen[f.Name])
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
	if w, ok := widening(sch, target, f.Name, f.Type); ok {
		if why := w.stays(sch, opt); why != "" {
			return fmt.Sprintf("%s stays %s, because %s", phrase.Name(f.Name), w.have, why)
		}
	}
	return ""
}

// Retype returns the statement that gives a target's name another type.
func Retype(sch *schema.Schema, target, name string, t schema.Type) string {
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
	have schema.Type
}

func widening(sch *schema.Schema, target, name string, seen schema.Type) (w wider, ok bool) {
	var form schema.Form
	if ev, isEvent := sch.Event(target); isEvent {
		p, _ := ev.Prop(name)
		w.Event, w.From, w.have, form, ok = ev.ID, uint32(p.ID), p.Type, p.Form, p.Inferred
	} else if target == bind.ContactsTable {
		a, _ := sch.Attr(name)
		w.From, w.have, form, ok = uint32(a.ID), a.Type, a.Form, a.Inferred
	}
	w.Type = schema.Widen(w.have, seen)
	if w.Spells = isWords(w.Type); w.Spells && w.have.Kind == schema.KindBool {
		w.Words = form.Words
	}
	return w, ok && w.Type != w.have && w.Type.Storable()
}

func isWords(t schema.Type) bool { return t.Kind == schema.KindText || t.Kind == schema.KindSet }

// stays says why the change is not made. No write changes what a segment means: only more decimals leave every comparison
// and every sum as it was.
func (w *wider) stays(sch *schema.Schema, opt bind.Options) string {
	if sch.Options.KeepKinds && isWords(w.Type) {
		return "the base has widen_to_text = false"
	}
	by := usersOf(sch, w.Conversion)
	if w.Type.Kind == schema.KindDecimal {
		if by = slices.DeleteFunc(by, func(g *schema.Segment) bool { return !printsNumbers(g) }); len(by) == 0 {
			if b := brokenBy(sch, w.Conversion, opt); b != nil {
				by = append(by, b.segment)
			}
		}
	}
	if len(by) > 0 {
		return fmt.Sprintf("the %s %s uses it", segmentWord(by[0]), phrase.Name(by[0].Name))
	}
	if name := triggerBrokenBy(sch, w.Conversion, opt); name != "" {
		return fmt.Sprintf("the trigger %s computes a field of it", phrase.Name(name))
	}
	return ""
}

// printsNumbers says whether a segment may make a text of a number, which then has more decimals. It looks at the canonical
// text, in which there are only these ways to write that.
func printsNumbers(g *schema.Segment) bool {
	text := g.Text
	for _, part := range g.Parts {
		text += " " + part.Text
	}
	return slices.ContainsFunc([]string{"concat(", " || ", " AS TEXT)", " AS KEY)", " AS SET)"}, func(way string) bool { return strings.Contains(text, way) })
}
