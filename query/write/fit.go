package write

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write/field"
	"github.com/musterdb/muster/storage/schema"
)

// Field is an attribute or a property that rows bring.
type Field = field.Field

// Fit returns the schema with a place for the fields of rows that go to a target: contacts, an event type, a type of
// objects or a look-up. Names that are not there are made, of an inferred type, and so is an event type; all of them
// or none. Only an inferred look-up gets new columns.
func Fit(sch *schema.Schema, target string, fields []Field) (*schema.Schema, error) {
	m := mapper{binder: &binder{sch: sch}, stmt: &ast.CopyFrom{Target: ast.Ident{Name: target}}, out: &MappingPlan{}}
	if err := m.table(); err != nil {
		return nil, err
	}
	switch {
	case m.out.Table != nil:
		return fitLookup(sch, m.out.Table, fields)
	case m.out.Event == nil:
		return fitAttributes(sch, fields)
	}
	return fitEvent(sch, target, m.out.NewEvent, fields)
}

// Remember returns the schema with the forms of fields added to those of their attributes, properties or columns.
func Remember(sch *schema.Schema, target string, fields []Field) *schema.Schema {
	if t, ok := lookupOf(sch, target); ok {
		return rememberInLookup(sch, *t, fields)
	}
	out := sch
	for _, f := range fields {
		if known := formOf(out, target, f.Name); known != nil && known.With(f.Form) != *known {
			if out == sch {
				out = edit(sch)
			}
			*formOf(out, target, f.Name) = known.With(f.Form)
		}
	}
	return out
}

// formOf returns the place of the form of a target's name in a schema; nil if it has none.
func formOf(sch *schema.Schema, target, name string) *schema.Form {
	if ev, ok := sch.Event(target); ok {
		if i := slices.IndexFunc(ev.Props, func(p schema.Property) bool { return p.Name == name }); i >= 0 {
			return &ev.Props[i].Form
		} else if name == "time" && !ev.Object {
			return &ev.TimeForm
		}
	} else if i := attributeAt(sch, name); i >= 0 && target == bind.ContactsTable {
		return &sch.Attrs[i].Form
	} else if name == "created_at" && target == bind.ContactsTable {
		return &sch.CreatedForm
	}
	return nil
}

func fitAttributes(sch *schema.Schema, fields []Field) (*schema.Schema, error) {
	known := make(map[string]bool, len(sch.Attrs))
	for _, a := range sch.Attrs {
		known[a.Name] = true
	}
	lacking := lacks(fields, known, reservedAttributes)
	if len(lacking) == 0 {
		return sch, nil
	}
	for _, f := range lacking {
		if err := notWritten(sch, f.Name, diag.Span{}); err != nil {
			return nil, err
		}
	}
	if err := mayInfer(sch, "attribute", lacking, len(sch.Attrs), schema.MaxAttributes); err != nil {
		return nil, err
	}
	out := edit(sch)
	for _, f := range lacking {
		if err := inferAttribute(out, schema.Attribute{Name: f.Name, Type: f.Type, Personal: f.Personal}); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func fitEvent(sch *schema.Schema, name string, isNew bool, fields []Field) (*schema.Schema, error) {
	known := map[string]bool{}
	ev, ok := sch.Event(name)
	if ok {
		for _, p := range ev.Props {
			known[p.Name] = true
		}
	}
	have := len(known)
	lacking := lacks(fields, known, reservedProps)
	if len(lacking) == 0 && !isNew {
		return sch, nil
	}
	if err := mayInfer(sch, "property", lacking, have, schema.MaxProps); err != nil {
		return nil, err
	}
	props := make([]schema.Property, len(lacking))
	for i, f := range lacking {
		props[i] = schema.Property{Name: f.Name, Type: f.Type}
	}
	return AddEvent(sch, name, props)
}

// lacks returns the fields that have to be made, each once.
func lacks(fields []Field, known map[string]bool, reserved []string) []Field {
	var out []Field
	for _, f := range fields {
		if f.Type.Kind == schema.KindNull || known[f.Name] || slices.Contains(reserved, f.Name) {
			continue
		}
		known[f.Name] = true
		out = append(out, f)
	}
	return out
}

// mayInfer refuses names that open schema cannot make, before any of them is.
func mayInfer(sch *schema.Schema, what string, lacking []Field, have, most int) error {
	if len(lacking) == 0 {
		return nil
	}
	many, owner := "attributes", "contacts have"
	if what == "property" {
		many, owner = "properties", "an event has"
	}
	for _, f := range lacking {
		if !f.Type.Storable() {
			return diag.New(diag.Invalid, diag.Span{}, "%s would be of type %s, which cannot be stored", phrase.Name(f.Name), f.Type)
		}
	}
	if sch.Options.Mode == schema.Strict {
		return diag.New(diag.Name, diag.Span{}, "there is no %s %s; the base is strict", what, phrase.Name(lacking[0].Name)).
			WithHint("declare it first, or leave it out")
	}
	if have+len(lacking) > most {
		return diag.New(diag.Limit, diag.Span{}, "%s at most %d %s; there are %d, and the rows bring %d more", owner, most, many, have, len(lacking)).
			WithHint("name the columns that you need; nothing was made")
	}
	return nil
}
