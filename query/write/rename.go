package write

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

func rename(s *ast.Rename, sch *schema.Schema) (*schema.Schema, error) {
	out := edit(sch)
	switch {
	case s.Column != nil && s.Kind == ast.KindLookup:
		return edited(out, renameColumn(s, out))
	case s.Column != nil:
		return edited(out, renameProperty(s, out))
	case s.Kind == ast.KindSegment, s.Kind == ast.KindWaterfall:
		seg, err := RenameSegment(s, sch)
		if err != nil {
			return nil, err
		}
		out.PutDefinition(seg)
	case s.Kind == ast.KindLookup, s.Kind == ast.KindList:
		renamed, err := RenameTable(s, sch)
		if err != nil {
			return nil, err
		}
		t, _ := out.Table(s.Name.Name, renamed.List())
		*t = *renamed
	default:
		return renameAttributeOrEvent(s, sch)
	}
	return out, nil
}

func renameColumn(s *ast.Rename, out *schema.Schema) error {
	t, err := tableNamed(s.Name, out, false)
	if err != nil {
		return err
	}
	i, err := lookupColumn(t, ast.Name{Parts: []ast.Ident{*s.Column}}, "events point to its rows by that name, so it stays")
	if err != nil {
		return err
	}
	if s.To.Name == t.Key || columnAt(t, s.To.Name) >= 0 {
		return columnExists(t, s.To)
	}
	t.Columns = slices.Clone(t.Columns)
	t.Columns[i].Name = s.To.Name
	return checkName(s.To.At, "a column", s.To.Name, nil)
}

func renameProperty(s *ast.Rename, out *schema.Schema) error {
	object := s.Kind == ast.KindObject
	ev, ok := out.Event(s.Name.Name)
	if !ok {
		return noType(s.Name, object, out)
	}
	if err := cmp.Or(kindOf(s.Name, ev, object, "ALTER"), notHistory(out, ev, s.Name.At)); err != nil {
		return err
	}
	from, to := s.Column.Name, s.To.Name
	i := slices.IndexFunc(ev.Props, func(p schema.Property) bool { return p.Name == from })
	_, isTaken := ev.Prop(to)
	switch {
	case i == 0 && ev.Object, slices.Contains(reservedProps, from):
		return diag.New(diag.Invalid, s.Column.At, "every %s has %s; it cannot be renamed", eventWord(ev), from)
	case i < 0:
		return noField(s.Column.At, ev, from)
	case ev.Name == names.PlanEvent:
		return diag.New(diag.Invalid, s.Column.At, "campaigns write the properties of %s by their names, so these stay", names.PlanEvent)
	case isTaken:
		return diag.New(diag.Exists, s.To.At, "the %s %s has a property %s already", eventWord(ev), phrase.Name(ev.Name), phrase.Name(to)).
			WithHint("choose another name, or drop that one first")
	}
	ev.Props[i].Name = to
	followInOptions(ev, from, to)
	return checkName(s.To.At, "a property", to, reservedProps)
}

// followInOptions renames a property in the role of its type, and in the defaults for COPY.
func followInOptions(ev *schema.EventType, from, to string) {
	m := &ev.Meaning
	// Reports read these two names unless the role has others.
	for usual, option := range map[string]*string{"amount": &m.AmountBy, names.MailCampaign: &m.CampaignBy} {
		if m.Role != "" && *option == "" && from == usual {
			*option = from
		}
	}
	for _, option := range []*string{&m.RoleBy, &m.CampaignBy, &m.AmountBy, &m.IgnoreIf} {
		if *option == from {
			*option = to
		}
	}
	for _, list := range []*[]string{&ev.Copy.Key, &ev.Copy.BatchLabels, &ev.Copy.Sources} {
		if i := slices.Index(*list, from); i >= 0 {
			*list = slices.Clone(*list)
			(*list)[i] = to
		}
	}
}
