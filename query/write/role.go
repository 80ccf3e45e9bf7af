package write

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// This file binds the options by which an event type declares its role.

func declaresMeaning(o ast.Option) bool { return slices.Contains(ast.RoleOptions, o.Key.Name) }

func declareMeaning(ev *schema.EventType, options []ast.Option) (err error) {
	first := slices.IndexFunc(options, declaresMeaning)
	if first < 0 {
		return nil
	}
	if ev.Object {
		return diag.New(diag.Invalid, options[first].At, "%s is an option for events", options[first].Key.Name).WithHint("leave it out: an object has no time")
	}
	m := &ev.Meaning
	for _, o := range options {
		switch o.Key.Name {
		case ast.OptionRole:
			m.Role = o.Value
			err = checkDescription(o)
		case ast.OptionRoleBy:
			m.RoleBy, err = propertyOfKind(ev, o, schema.KindText)
		case ast.OptionCampaignBy:
			m.CampaignBy, err = propertyOfKind(ev, o, schema.KindText, schema.KindInt)
		case ast.OptionAmountBy:
			m.AmountBy, err = propertyOfKind(ev, o, schema.KindDecimal, schema.KindInt, schema.KindFloat)
		case ast.OptionIgnoreIf:
			m.IgnoreIf, err = propertyOfKind(ev, o, schema.KindBool)
		case ast.OptionPassive:
			err = setFieldOptions(new(string), &m.Passive, "", []ast.Option{o})
		}
		if err != nil {
			return err
		}
	}
	return checkRoles(*m, options[first].At)
}

// propertyOfKind returns the property that an option names, or "" if it takes one away.
func propertyOfKind(ev *schema.EventType, o ast.Option, kinds ...schema.Kind) (string, error) {
	p, exists := ev.Prop(o.Value)
	switch {
	case o.Value == "":
	case !exists:
		return "", noField(o.At, ev, o.Value)
	case !slices.Contains(kinds, p.Type.Kind):
		return "", diag.New(diag.Type, o.At, "%s needs a property of a type such as %s, and %s is %s", o.Key.Name, kinds[0], phrase.Name(p.Name), p.Type).
			WithHint("name another property, or change its type with ALTER EVENT")
	}
	return o.Value, nil
}

func checkRoles(m schema.Meaning, at diag.Span) error {
	seen := map[schema.Role]bool{}
	for _, r := range m.ByRole() {
		switch {
		case !slices.Contains(schema.Roles, r.Role):
			return diag.New(diag.Invalid, at, "there is no role %s of events", phrase.Text(string(r.Role))).
				WithHint("write sent, opened, clicked, bought, unsubscribed, held_out or none")
		case seen[r.Role]:
			return diag.New(diag.Invalid, at, "the role %s is named twice", r.Role).WithHint("join its values with commas")
		case (len(r.Values) > 0) != (m.RoleBy != ""):
			return diag.New(diag.Invalid, at, "a role lists values exactly if role_by names their property").
				WithHint("write role_by = kind, role = 'opened: open; clicked: click', or role_by = '', role = opened")
		}
		seen[r.Role] = true
	}
	return nil
}
