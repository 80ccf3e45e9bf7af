package write

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// This file binds the option history of an attribute, and keeps the event type of a history in step with its attribute.

const noHistory = "none"

func isHistoryOption(o ast.Option) bool { return o.Key.Name == ast.OptionHistory }

// CreateAttributeAt is CreateAttribute with the option history, which needs the clock.
func CreateAttributeAt(s *ast.CreateAttribute, sch *schema.Schema, opt bind.Options) (*schema.Schema, error) {
	out, err := CreateAttribute(s, sch)
	if err != nil {
		return nil, err
	}
	return withHistory(out, s.Name, s.Options, opt)
}

// withHistory applies the option history, if it is there, to an attribute in a schema that is being edited.
func withHistory(out *schema.Schema, name ast.Ident, options []ast.Option, opt bind.Options) (*schema.Schema, error) {
	i := slices.IndexFunc(options, isHistoryOption)
	if i < 0 {
		return out, nil
	}
	o, a := options[i], &out.Attrs[attributeAt(out, name.Name)]
	if strings.EqualFold(o.Value, noHistory) {
		return edited(out, dropHistory(out, a, name))
	}
	if d, err := calendar.ParseDuration(o.Value); err != nil || d.MS <= 0 || d.Months != 0 || d.MS > maxKeep {
		return nil, diag.New(diag.Invalid, o.At, "history takes a number of days or hours, up to 200 years, and not %s", phrase.Text(o.Value)).
			WithHint("write history = 400d, or history = none to delete it")
	}
	length := &ast.Literal{Kind: ast.LitDuration, Text: o.Value, At: o.At}
	history, exists := out.HistoryOf(*a)
	if !exists {
		return edited(out, addHistory(out, a, name, length, opt.Clock))
	}
	next, err := ChangeKeep(&ast.AlterEvent{Name: ast.Ident{Name: history.Name, At: name.At}, Keep: length}, out, opt)
	if err != nil {
		return nil, err
	}
	next.Version = out.Version // it is one edit
	return next, nil
}

func addHistory(out *schema.Schema, a *schema.Attribute, name ast.Ident, length *ast.Literal, clock int64) error {
	event := ast.Ident{Name: schema.HistoryName(a.Name), At: name.At}
	if err := checkHistoryName(out, event); err != nil {
		return err
	}
	history, err := addEvent(out, event, "an event")
	if err != nil {
		return err
	}
	for _, property := range []string{schema.HistoryOld, schema.HistoryNew} {
		if err := addProp(out, history, ast.Ident{Name: property}, a.Type); err != nil {
			return err
		}
	}
	a.History = history.ID
	history.History = schema.HistoryReach{Recorded: max(1, clock), Known: max(1, clock)}
	return setKeep(history, length)
}

func checkHistoryName(sch *schema.Schema, event ast.Ident) error {
	if _, isTable := names.FindRelation(sch, event.Name); isTable || sch.Readable(event.Name) {
		return diag.New(diag.Exists, event.At, "the history would be the event type %s, and that name is taken", phrase.Name(event.Name)).
			WithHint("rename what has the name first; COPY can then put its rows into the history")
	}
	return nil
}

// dropHistory takes the history of an attribute, if it has one, out of a schema that is being edited.
func dropHistory(out *schema.Schema, a *schema.Attribute, name ast.Ident) error {
	history, exists := out.HistoryOf(*a)
	if !exists {
		return nil
	}
	if err := unused(ast.Ident{Name: history.Name, At: name.At}, "history", "dropped", eventUsers(out, history)); err != nil {
		return err
	}
	out.Events = slices.DeleteFunc(out.Events, func(e schema.EventType) bool { return e.ID == a.History })
	a.History = 0
	return nil
}

// renameHistory gives the history of an attribute, if it has one, the name that follows from the attribute's new one.
func renameHistory(out *schema.Schema, a schema.Attribute, at diag.Span) error {
	history, exists := out.HistoryOf(a)
	if !exists {
		return nil
	}
	to := ast.Ident{Name: schema.HistoryName(a.Name), At: at}
	if err := checkHistoryName(out, to); err != nil {
		return err
	}
	history.Name = to.Name
	return checkName(at, "an event", to.Name, reservedEvents)
}

// historyUsers returns the definitions that name the old or the new values of an attribute.
func historyUsers(sch *schema.Schema, id schema.AttrID) (all []*schema.Segment) {
	a, _ := sch.AttrByID(id)
	if history, exists := sch.HistoryOf(a); exists {
		for _, p := range history.Props {
			all = append(all, propertyUsers(sch, p.ID)...)
		}
	}
	return all
}

// ShortensHistory says whether an edit of a schema deletes events of a history.
func ShortensHistory(before, after *schema.Schema) bool {
	return slices.ContainsFunc(before.Events, func(history schema.EventType) bool {
		if !history.IsHistory() {
			return false
		}
		kept, exists := after.EventByID(history.ID)
		return !exists || kept.Keep < history.Keep
	})
}

// notHistory refuses to change an event type apart from the attribute whose history it is.
func notHistory(sch *schema.Schema, ev *schema.EventType, at diag.Span) error {
	a, isHistory := sch.AttrOfHistory(ev.ID)
	if !isHistory {
		return nil
	}
	return diag.New(diag.Invalid, at, "%s is the history of %s, and its name and its properties old and new follow that attribute", phrase.Name(ev.Name), phrase.Name(a.Name)).
		WithHint("rename or alter the attribute; ALTER ATTRIBUTE %s WITH (history = none) deletes the history", phrase.Name(a.Name))
}

// CheckNotHistory refuses an event type, which may be nil, as the target of TRACK or of a source.
func CheckNotHistory(ev *schema.EventType, at diag.Span) error {
	if ev == nil || !ev.IsHistory() {
		return nil
	}
	return diag.New(diag.Invalid, at, "%s is the history of an attribute, which Muster writes itself", phrase.Name(ev.Name)).
		WithHint("change the attribute; COPY or INSERT can fill in the time before the history began")
}
