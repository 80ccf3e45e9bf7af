package write

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// RetypeAttribute returns the schema with the change of type begun that ALTER ATTRIBUTE … TYPE asks for. The base's
// groups have to carry it out, and its definitions to follow. An attribute that has the type is only declared.
func RetypeAttribute(s *ast.AlterAttribute, sch *schema.Schema) (*schema.Schema, error) {
	i := attributeAt(sch, s.Name.Name)
	if i < 0 {
		if slices.Contains(reservedAttributes, s.Name.Name) {
			return nil, diag.New(diag.Invalid, s.Name.At, "the type of %s does not change: every contact has it", s.Name.Name)
		}
		return nil, noAttribute(s.Name, sch)
	}
	t, err := typing.TypeOf(s.Type)
	if err != nil {
		return nil, err
	}
	a := sch.Attrs[i]
	out := edit(sch)
	out.Attrs[i].Inferred, out.Attrs[i].Form.Was = false, schema.Type{}
	c := schema.Conversion{From: uint32(a.ID), Type: t, Lossy: s.ToNull, Declares: true}
	return retyped(s.Name, a.Type, a.Inferred, sch, out, c)
}

// RetypeProperty is RetypeAttribute for a property, of ALTER EVENT and ALTER OBJECT … TYPE.
func RetypeProperty(s *ast.AlterEvent, sch *schema.Schema) (*schema.Schema, error) {
	k := eventAt(sch, s.Name.Name)
	if k < 0 {
		return nil, noType(s.Name, s.Object, sch)
	}
	ev := &sch.Events[k]
	if err := kindOf(s.Name, ev, s.Object, "ALTER"); err != nil {
		return nil, err
	}
	if err := notHistory(sch, ev, s.Name.At); err != nil {
		return nil, err
	}
	n := s.Retype.Name
	i := slices.IndexFunc(ev.Props, func(p schema.Property) bool { return p.Name == n.Name })
	switch {
	case i == 0 && ev.Object:
		return nil, diag.New(diag.Invalid, n.At, "the id of an object is TEXT")
	case i < 0 && slices.Contains(reservedProps, n.Name):
		return nil, diag.New(diag.Invalid, n.At, "the type of %s does not change: every event has it", n.Name)
	case i < 0:
		return nil, noField(n.At, ev, n.Name)
	}
	t, err := typing.TypeOf(s.Retype.Type)
	if err != nil {
		return nil, err
	}
	p := ev.Props[i]
	if p.ID == ev.IDProp && !keepsIDs(p.Type, t) {
		return nil, diag.New(diag.Invalid, n.At, "%s is the ID of %s, and %s would not tell its events apart as %s does", phrase.Name(n.Name), phrase.Name(ev.Name), t, p.Type).
			WithHint("an ID of type INT may become TEXT, and each ID a KEY")
	}
	out := edit(sch)
	out.Events[k].Props[i].Inferred, out.Events[k].Props[i].Form.Was = false, schema.Type{}
	c := schema.Conversion{Event: ev.ID, From: uint32(p.ID), Type: t, Lossy: s.ToNull, Declares: true}
	return retyped(n, p.Type, p.Inferred, sch, out, c)
}

// keepsIDs says whether the ids of events, which are hashes of texts, are the same under another type.
func keepsIDs(from, to schema.Type) bool {
	return from == to || to.Kind == schema.KindKey || from.Kind == schema.KindInt && to.Kind == schema.KindText
}

// retyped begins a change of type in out, the edited schema, in which it is declared already.
func retyped(n ast.Ident, was schema.Type, inferred bool, sch, out *schema.Schema, c schema.Conversion) (*schema.Schema, error) {
	switch {
	case was == c.Type && !inferred:
		return sch, nil
	case was == c.Type:
		return out, nil
	case was.Kind == schema.KindKey:
		return nil, diag.New(diag.Type, n.At, "a KEY keeps a hash of its text only, from which no %s can be made", c.Type).
			WithHint("drop %s and load its values again", phrase.Name(n.Name))
	}
	out = edit(sch) // until the groups have carried the change out, what was inferred stays so
	out.Convert(c)
	return out, nil
}

const otherFields = "give it other fields first, with CREATE OR REPLACE TRIGGER"

// converted returns a schema as it will be after a change of type.
func converted(sch *schema.Schema, c schema.Conversion) *schema.Schema {
	after := sch.Clone()
	after.Convert(c)
	after.FinishConversions()
	return after
}

// usersOf returns the segments and named values that name what a change of type is about. A named value hands the type on, so those
// that use it are among them.
func usersOf(sch *schema.Schema, c schema.Conversion) []*schema.Segment {
	direct := propertyUsers(sch, schema.PropID(c.From))
	if c.Event == 0 {
		direct = append(attributeUsers(sch, schema.AttrID(c.From)), historyUsers(sch, schema.AttrID(c.From))...)
	}
	return withUsersOfValues(sch, direct)
}

func withUsersOfValues(sch *schema.Schema, direct []*schema.Segment) []*schema.Segment {
	all := slices.Clip(direct)
	for _, d := range direct {
		if d.Value {
			all = append(all, allUsers(sch, d.ID)...)
		}
	}
	return all
}
