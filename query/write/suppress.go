package write

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Suppress binds the list behind SUPPRESS, and returns its attributes. The id is one of them.
func Suppress(s *ast.DeleteContact, sch *schema.Schema, _ bind.Options) ([]schema.Attribute, error) {
	if s.Suppress == nil {
		return nil, nil
	}
	var attrs []schema.Attribute
	for _, name := range s.Suppress.Attributes {
		a, err := suppressible(name, sch)
		if err != nil {
			return nil, err
		}
		if a.Type.Kind != schema.KindText && a.Type.Kind != schema.KindSet {
			return nil, diag.New(diag.Type, name.At, "%s is %s, and only texts can be suppressed", phrase.Name(a.Name), a.Type).
				WithHint("name id, or a TEXT attribute that tells who somebody is, such as an address")
		}
		if slices.ContainsFunc(attrs, func(other schema.Attribute) bool { return other.ID == a.ID }) {
			return nil, diag.New(diag.Invalid, name.At, "%s is named twice", phrase.Name(name.Name)).WithHint("leave one out")
		}
		attrs = append(attrs, a)
	}
	return attrs, nil
}

// SuppressedValue is a text of an attribute, or an id.
type SuppressedValue struct {
	Attribute, Value string
}

// Unsuppress binds UNSUPPRESS.
func Unsuppress(s *ast.Unsuppress, sch *schema.Schema, opt bind.Options) ([]SuppressedValue, error) {
	if err := bind.CheckParameters(s, opt.Params); err != nil {
		return nil, err
	}
	b, err := constants(&schema.Schema{}, opt)
	if err != nil {
		return nil, err
	}
	var values []SuppressedValue
	for _, assign := range s.Values {
		a, err := suppressible(ast.Ident{Name: ast.Dotted(assign.Name.Parts), At: assign.Name.Span()}, sch)
		if err != nil {
			return nil, err
		}
		text, err := b.idText(assign.X, "a suppressed value")
		if err != nil {
			return nil, err
		}
		values = append(values, SuppressedValue{a.Name, text})
	}
	return values, nil
}

func suppressible(name ast.Ident, sch *schema.Schema) (schema.Attribute, error) {
	a, ok := sch.Attr(name.Name)
	if _, computed := sch.Value(name.Name); computed {
		return a, diag.New(diag.Invalid, name.At, "%s is a named value, which nobody writes, so it cannot be suppressed", phrase.Name(name.Name)).
			WithHint("name id, or the stored attribute that it is computed from")
	}
	if !ok {
		known := []string{"id"}
		for _, other := range sch.Attrs {
			known = append(known, other.Name)
		}
		return a, phrase.Unknown(name.At, "attribute", name.Name, known)
	}
	return a, nil
}

// MaxDeletedIDs is how many contacts one DELETE CONTACT may name.
const MaxDeletedIDs = 10_000

// DeletedIDs binds the ids of DELETE CONTACT, and returns each once.
func DeletedIDs(s *ast.DeleteContact, opt bind.Options) ([]string, error) {
	given := s.IDs()
	if len(given) > MaxDeletedIDs {
		return nil, diag.New(diag.Limit, given[MaxDeletedIDs].Span(), "DELETE CONTACT takes at most %d ids", MaxDeletedIDs).
			WithHint("load the ids into a list, and write DELETE FROM contacts WHERE id IN LIST name NOW")
	}
	if err := bind.CheckParameters(s, opt.Params); err != nil {
		return nil, err
	}
	b, err := constants(&schema.Schema{}, opt)
	if err != nil {
		return nil, err
	}
	ids := make([]string, len(given))
	for i, x := range given {
		ids[i], err = b.contactID(x)
		if err != nil {
			return nil, err
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids), nil
}
