package write

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// AlteredTrigger returns the statement that defines a trigger after an ALTER TRIGGER, given the one that defines it before. The
// result shares its parts with both, and has yet to be bound.
func AlteredTrigger(before *ast.CreateTrigger, alter *ast.AlterTrigger, sch *schema.Schema) (*ast.CreateTrigger, error) {
	if alter.On == nil && alter.URL == nil && len(alter.Unset) == 0 && alter.Set == nil && alter.Add == nil && len(alter.Steps) == 0 {
		return nil, diag.New(diag.Invalid, alter.Name.At, "the statement changes nothing").WithHint("write POST 'url', UNSET (option), SET (option = value) or ADD (fields = (…))")
	}
	s := *before
	s.DryRun = alter.DryRun
	if alter.On != nil {
		s.Segment = alter.On.Segment
		s.Direction = alter.On.Direction
		s.Event = alter.On.Event
	}
	if alter.URL != nil {
		s.URL = alter.URL
		s.Produce = alter.Produce
	}
	for _, u := range alter.Unset {
		if u.Option.Name == "fields" && len(u.Names) > 0 {
			ListDefaultFields(&s, sch, everyProperty)
		}
		if err := unsetOption(&s, u); err != nil {
			return nil, err
		}
	}
	if len(alter.Steps) > 0 {
		s.Steps = alter.Steps
	}
	set := alter.Set.Trigger()
	add := alter.Add.Trigger()
	for _, option := range slices.Concat(ast.TriggerOptions, ast.TriggerStatementOptions, []string{ast.OptionConsentScope}) {
		if set.HasOption(option) {
			s.CopyOption(option, set)
		}
		if add.HasOption(option) && option != "fields" && option != "headers" {
			return nil, diag.New(diag.Invalid, alter.Name.At, "ADD takes fields and headers, and not %s", option).WithHint("write SET (%s = …)", option)
		}
	}
	if len(add.Columns()) > 0 {
		ListDefaultFields(&s, sch, everyProperty)
	}
	addSentFields(&s, add.Columns())
	for _, h := range add.Headers {
		s.Headers = slices.DeleteFunc(slices.Clone(s.Headers), headerNamed(h.Name.Text))
	}
	s.Headers = slices.Concat(s.Headers, add.Headers)
	return &s, nil
}

// ListDefaultFields gives a trigger on events that has no fields those which it sends by default, its event's properties, as far as
// keep is true of their names. It leaves other triggers as they are.
func ListDefaultFields(s *ast.CreateTrigger, sch *schema.Schema, keep func(property string) bool) {
	if s.Event == nil || len(s.Columns()) > 0 {
		return
	}
	ev, ok := sch.Event(s.Event.Name.Name)
	for i := 0; ok && i < len(ev.Props); i++ {
		if name := ev.Props[i].Name; keep(name) {
			s.Fields = append(s.Fields, ast.Name{Parts: []ast.Ident{{Name: name}}})
		}
	}
}

func everyProperty(string) bool { return true }

func unsetOption(s *ast.CreateTrigger, u ast.UnsetOption) error {
	option := u.Option.Name
	switch {
	case option == ast.UnsetSteps:
		s.Steps = nil
	case option == ast.OptionConsentScope:
		s.ConsentScope = nil
	case !slices.Contains(ast.TriggerOptions, option):
		return diag.New(diag.Name, u.Option.At, "a trigger has no option %s", phrase.Name(option)).WithHint("the options are %s", phrase.List(ast.TriggerOptions))
	case option == "secret":
		return diag.New(diag.Invalid, u.Option.At, "every request is signed, so the secret cannot be unset").WithHint("ROTATE SECRET OF TRIGGER gives a new one")
	case len(u.Names) == 0:
		s.CopyOption(option, &ast.CreateTrigger{})
	}
	for _, name := range u.Names {
		fields := s.Columns()
		fieldAt := slices.Index(bind.EventFieldNames(s.Event, fields), name.Name)
		headerAt := slices.IndexFunc(s.Headers, headerNamed(name.Name))
		switch {
		case option == "fields" && fieldAt >= 0:
			setFields(s, slices.Delete(fields, fieldAt, fieldAt+1))
		case option == "headers" && headerAt >= 0:
			s.Headers = slices.Delete(slices.Clone(s.Headers), headerAt, headerAt+1)
		default:
			return diag.New(diag.Name, name.At, "the trigger has none of that name among its %s", option).WithHint("SHOW TRIGGERS lists them")
		}
	}
	return nil
}

func headerNamed(name string) func(ast.Header) bool {
	return func(h ast.Header) bool { return strings.EqualFold(h.Name.Text, name) }
}

// addSentFields puts each added field in the place of the one with its name, or else at the end.
func addSentFields(s *ast.CreateTrigger, added []ast.Item) {
	if len(added) == 0 {
		return
	}
	fields := s.Columns()
	names := bind.FieldNames(fields)
	for i, name := range bind.EventFieldNames(s.Event, added) {
		if at := slices.Index(names, name); at >= 0 {
			fields[at] = added[i]
		} else {
			fields = append(fields, added[i])
		}
	}
	setFields(s, fields)
}

// setFields stores fields as the parser does: as names, if none is more than that.
func setFields(s *ast.CreateTrigger, fields []ast.Item) {
	s.Fields = nil
	s.Items = nil
	for _, field := range fields {
		name, isName := field.X.(*ast.Name)
		if !isName || field.Alias != nil {
			s.Fields = nil
			s.Items = fields
			return
		}
		s.Fields = append(s.Fields, *name)
	}
}
