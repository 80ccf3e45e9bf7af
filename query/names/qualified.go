package names

import (
	"fmt"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Contact stands before an attribute where names are properties.
const Contact = "contact"

// StepKind says whether the event of a step can be named.
type StepKind uint8

// The kinds of steps, as seen from a condition of one of them.
const (
	StepChosen StepKind = iota // an earlier step, whose event is known
	StepAbsent                 // an earlier step with NOT: there is no event
	StepLater                  // a later step, or the one at hand
)

// Step is a step of a sequence, or the event that WITHOUT is asked of, which is step 0.
type Step struct {
	Kind   StepKind
	Index  int    // in plan.Sequence.Steps
	Name   string // after AS, else the event's own; empty where several events have no AS
	As     bool   // Name is one after AS
	Events []*schema.EventType
	Per    *ast.Per // of its selector
}

// Lookups finds the rows of look-ups; nil for what it does not hold.
type Lookups interface {
	Lookup(id schema.TableID) plan.LookupRows
}

// meaning is one of those that a name can have.
type meaning struct {
	what   string // for the error that names two
	rename string // what to do about it; empty for a property, which is what stays
	e      plan.Expr
}

// inEvent binds a name inside […]: a property, or one that says whose it is: contact.city, alias.x, lookup.x.
func (s Scope) inEvent(x *ast.Name) (plan.Expr, error) {
	name := ast.Dotted(x.Parts)
	prop, err := s.Property(s.Events, name, x.Span())
	switch {
	case err != nil:
		return nil, err
	case len(x.Parts) == 1 && prop == nil:
		return nil, s.unknownProperty(x)
	case len(x.Parts) == 1:
		return prop, nil
	}
	var found []meaning
	if prop != nil {
		found = append(found, meaning{what: "the property " + phrase.Name(name), e: prop})
	}
	for _, f := range []func(*ast.Name) (meaning, error){s.contactAttr, s.ofStep, s.ofLookup} {
		m, err := f(x)
		if err != nil {
			return nil, err
		}
		if m.e != nil {
			found = append(found, m)
		}
	}
	switch len(found) {
	case 0:
		if row, err := s.ofRow(x); row.e != nil || err != nil {
			return row.e, err
		}
		return nil, s.unknownQualified(x)
	case 1:
		return found[0].e, nil
	}
	rename := found[0].rename
	if rename == "" {
		rename = found[1].rename
	}
	return nil, diag.New(diag.Invalid, x.Span(), "%s could be %s or %s", phrase.Short(name), found[0].what, found[1].what).WithHint("%s", rename)
}

func (s Scope) contactAttr(x *ast.Name) (meaning, error) {
	if x.Parts[0].Name != Contact {
		return meaning{}, nil
	}
	attr, ok := s.Schema.Attr(ast.Dotted(x.Parts[1:]))
	if !ok {
		return meaning{}, nil
	}
	s.Needs.attr(attr)
	name := phrase.Name(attr.Name)
	return meaning{"the contact's attribute " + name, "rename one of them: RENAME ATTRIBUTE " + name + " TO …", Attr(attr)}, nil
}

// ofStep binds a property of an earlier step's event.
func (s Scope) ofStep(x *ast.Name) (meaning, error) {
	name, rest := x.Parts[0].Name, ast.Dotted(x.Parts[1:])
	var step *Step
	for i := range s.Steps {
		st := &s.Steps[i]
		if st.Kind != StepChosen || st.Name != name {
			continue
		}
		if step != nil {
			return meaning{}, diag.New(diag.Invalid, x.Span(), "two earlier steps are called %s", phrase.Name(name)).
				WithHint("give them names with AS: %s AS first_one THEN %[1]s AS second_one", phrase.Name(name))
		}
		step = st
	}
	if step == nil {
		return meaning{}, nil
	}
	prop, err := s.Property(step.Events, rest, x.Span())
	if err != nil || prop == nil {
		return meaning{}, err
	}
	return meaning{
		what:   "the property " + phrase.Name(rest) + " of the step " + phrase.Name(name),
		rename: "give the step another name with AS",
		e:      &plan.StepProp{Step: step.Index, Prop: prop},
	}, PerHas(step.Per, prop, x.Span())
}

// ofFunnelStep binds a property of the event that a funnel has taken for a step.
func (s Scope) ofFunnelStep(x *ast.Name) (plan.Expr, error) {
	found, err := s.ofStep(x)
	if err != nil {
		return nil, err
	}
	if prop, ok := found.e.(*plan.StepProp); ok {
		return &plan.FunnelStep{Of: s.Funnel.Of, Furthest: s.Funnel.Furthest, Step: prop.Step, Prop: prop.Prop}, nil
	}
	for _, step := range s.Steps {
		switch {
		case step.Name != x.Parts[0].Name:
		case step.Kind == StepAbsent:
			return nil, diag.New(diag.Invalid, x.Span(), "the step %s has NOT, so there is no event to take a property of", phrase.Name(step.Name)).
				WithHint("name a step that happened")
		default:
			ofStep := Scope{Schema: s.Schema, Kind: OfEvent, Events: step.Events}
			return nil, ofStep.unknownProperty(&ast.Name{Parts: x.Parts[1:]})
		}
	}
	return nil, UnknownAttribute(s.Schema, x)
}

// Column binds a column of the look-up's row that the event points to; nil if the name is none.
func (s Scope) Column(x *ast.Name) (*plan.Look, error) {
	m, err := s.ofLookup(x)
	look, _ := m.e.(*plan.Look)
	return look, err
}

// ofLookup binds a column of the look-up's row that the event points to.
func (s Scope) ofLookup(x *ast.Name) (meaning, error) {
	t, ok := s.Schema.Table(x.Parts[0].Name, false)
	if !ok {
		return meaning{}, nil
	}
	column := ast.Dotted(x.Parts[1:])
	i := columnAt(t, column)
	if i < 0 {
		return meaning{}, nil
	}
	key, err := s.Property(s.Events, t.Key, x.Span())
	if err != nil || key == nil {
		return meaning{}, err
	}
	if k := key.T.Kind; k != schema.KindText && k != schema.KindInt && k != schema.KindKey {
		return meaning{}, diag.New(diag.Type, x.Span(), "the look-up %s is found by a TEXT, INT or KEY; the property %s is %s", phrase.Name(t.Name), phrase.Name(t.Key), key.T)
	}
	out, err := s.look(t, i, x.Span())
	if err != nil {
		return meaning{}, err
	}
	out.Key = s.KeyFor(out, key)
	name := phrase.Name(t.Name)
	return meaning{"the column " + phrase.Name(column) + " of the look-up " + name, "rename one of them: RENAME LOOKUP " + name + " TO …", out}, nil
}

// look returns a column of a look-up, without its key yet.
func (s Scope) look(t *schema.Table, column int, at diag.Span) (*plan.Look, error) {
	s.Needs.table(t)
	out := &plan.Look{Lookup: t.ID, Column: column, T: plan.Type{Type: t.Columns[column].Type}}
	if s.Lookups == nil {
		return out, nil
	}
	out.Rows = s.Lookups.Lookup(t.ID)
	if out.Rows == nil {
		return nil, diag.New(diag.Internal, at, "this node does not have the rows of the look-up %s", phrase.Name(t.Name))
	}
	return out, nil
}

// AnyRow binds the names of lookup[key].column. The caller sets the key.
func (s Scope) AnyRow(x *ast.LookupValue) (*plan.Look, error) {
	t, ok := s.Schema.Table(x.Lookup.Name, false)
	if !ok {
		return nil, UnknownTable(s.Schema, x.Lookup, false)
	}
	column := ast.Dotted(x.Column)
	i := columnAt(t, column)
	if i < 0 {
		return nil, noColumn(x.At, t, column, "its key is what stands in the brackets: write "+phrase.Expr(x.Key))
	}
	if s.Needs != nil {
		s.Needs.AnyKeys = true
	}
	return s.look(t, i, x.At)
}

// NoValue is the error of a name behind events that is neither a property of theirs nor the column of a look-up that they point to.
func (s Scope) NoValue(x *ast.Name) error {
	if t, ok := s.Schema.Table(x.Parts[0].Name, false); ok && len(x.Parts) > 1 {
		return s.noLook(x, t)
	}
	if column, ok := s.asLookupColumn(ast.Dotted(x.Parts)); ok {
		return noProperty(x.Span(), s.Events, ast.Dotted(x.Parts)).WithHint("did you mean %s?", column)
	}
	return NoProperty(x.Span(), s.Events, ast.Dotted(x.Parts))
}

// asLookupColumn returns how a name is written that is a column of a look-up to which the events point.
func (s Scope) asLookupColumn(name string) (string, bool) {
	for _, t := range LookupsOf(s.Schema, s.Events) {
		if columnAt(t, name) >= 0 {
			return phrase.Name(t.Name) + "." + phrase.Name(name), true
		}
	}
	return "", false
}

// LookupsOf returns the look-ups whose key is a property of one of some events.
func LookupsOf(sch *schema.Schema, events []*schema.EventType) (found []*schema.Table) {
	for i := range sch.Tables {
		t := &sch.Tables[i]
		hasKey := func(ev *schema.EventType) bool {
			_, ok := ev.Prop(t.Key)
			return ok
		}
		if !t.List() && t.Nameable() && slices.ContainsFunc(events, hasKey) {
			found = append(found, t)
		}
	}
	return found
}

// LookupColumn returns the look-up and the number of the column that lookup.column names.
func LookupColumn(sch *schema.Schema, name []ast.Ident) (t *schema.Table, column int, ok bool) {
	t, ok = sch.Table(name[0].Name, false)
	if !ok || len(name) == 1 {
		return nil, 0, false
	}
	column = columnAt(t, ast.Dotted(name[1:]))
	return t, column, column >= 0
}

func columnAt(t *schema.Table, name string) int {
	return slices.IndexFunc(t.Columns, func(c schema.Column) bool { return c.Name == name })
}

// unknownProperty is the error of a bare name that no event of the scope has.
func (s Scope) unknownProperty(x *ast.Name) error {
	name, events := x.Parts[0].Name, s.Events
	e := noProperty(x.Span(), events, name)
	if column, ok := s.asLookupColumn(name); ok && !s.Schema.Readable(name) {
		return e.WithHint("did you mean %s?", column)
	}
	if e.Hint != "" {
		e.Hint += phrase.TextInstead(x)
		return e
	}
	if name == "time" || name == "event_id" { // only objects lack them
		return e.WithHint("objects have no time; their id is called id")
	}
	if st, ok := s.step(name); ok && st.Kind == StepChosen {
		return e.WithHint("%s is an earlier step; write one of its properties, such as %[1]s.%s", phrase.Name(name), phrase.Name(Props(st.Events)[0]))
	}
	if t, ok := s.Schema.Table(name, false); ok && len(t.Columns) > 0 {
		return e.WithHint("%s is a look-up; write one of its columns, such as %[1]s.%s", phrase.Name(name), phrase.Name(t.Columns[0].Name))
	}
	if s.Schema.Readable(name) {
		return e.WithHint("%s is an attribute; %swrite contact.%[1]s", phrase.Name(name), s.inside(""))
	}
	if seg, ok := s.Schema.Segment(name); ok && seg.Waterfall() {
		return e.WithHint("%s is a waterfall; write contact.%[1]s", phrase.Name(name))
	}
	if x.Parts[0].Quoted {
		return e.WithHint("did you mean the text %s? Text stands in single quotes", phrase.Text(name))
	}
	return e.WithHint("the properties are %s", phrase.List(Props(events)))
}

// step returns the first step of a name, or one that would have it but for AS.
func (s Scope) step(name string) (Step, bool) {
	for _, own := range []bool{true, false} {
		for _, st := range s.Steps {
			if own && st.Name == name || !own && slices.ContainsFunc(st.Events, func(ev *schema.EventType) bool { return ev.Name == name }) {
				return st, true
			}
		}
	}
	return Step{}, false
}

// unknownQualified is the error of a dotted name that means nothing in the scope.
func (s Scope) unknownQualified(x *ast.Name) error {
	first, rest := x.Parts[0].Name, ast.Dotted(x.Parts[1:])
	if first == Contact {
		return phrase.Unknown(x.Span(), "attribute", rest, Attributes(s.Schema)).WithSQLState(diag.UndefinedColumn)
	}
	if st, ok := s.step(first); ok && (st.Kind != StepLater || len(s.Events) != 1 || s.Events[0].Name != first) {
		return noStep(x, st)
	}
	if t, ok := s.Schema.Table(first, false); ok {
		return s.noLook(x, t)
	}
	if err := s.aliased(x); err != nil {
		return err
	}
	if _, ok := s.Schema.Event(first); ok && s.Table {
		return diag.New(diag.Name, x.Span(), "%s is no property of the row; %s are other events of its contact", phrase.Expr(x), phrase.Name(first)).
			WithHint("write last(%s BEFORE time).%s, or max(%s) and the like", phrase.Name(first), phrase.Expr(&ast.Name{Parts: x.Parts[1:]}), phrase.Expr(x))
	}
	e := noProperty(x.Span(), s.Events, ast.Dotted(x.Parts))
	near, mistyped := s.nearly(first, rest)
	switch isAttr := s.Schema.Readable(ast.Dotted(x.Parts)); {
	case mistyped:
		return e.WithHint("did you mean %s?", phrase.Name(near))
	case e.Hint != "" && !s.Table && slices.Contains(Props(s.Events), rest) && first != s.Events[0].Name:
		// Without its first part, the name may be the other side of its comparison, which every event would then pass.
		return e.WithHint("nothing is called %s here; %s alone means that of the event which is tested, so name another row by its table or alias",
			phrase.Name(first), phrase.Name(rest))
	case e.Hint != "":
		e.Hint += phrase.TextInstead(x)
		return e
	case isAttr:
		return e.WithHint("%s is an attribute; %swrite contact.%[1]s", phrase.Name(ast.Dotted(x.Parts)), s.inside(""))
	case len(s.Events) == 1 && first == s.Events[0].Name:
		return e.WithHint("%swrite %s", s.inside(phrase.Name(first)), phrase.Name(rest))
	case len(s.named()) > 0:
		return e.WithHint("before a point stand contact, a look-up or an earlier step: %s", phrase.List(s.named()))
	}
	return e.WithHint("before a point stand contact, a look-up, or in a sequence an earlier step; an attribute is contact.name")
}

// nearly returns what stands nearest to a name of which neither the part before the point is known nor the whole: a
// step, a look-up or contact that is nearly so called, or a step that has the property.
func (s Scope) nearly(first, rest string) (string, bool) {
	if len(s.Events) == 1 && s.Events[0].Name == first {
		return "", false
	}
	before := append(s.named(), Tables(s.Schema, false)...)
	if near, ok := diag.Suggest(first, append(before, Contact)); ok {
		return near + "." + rest, true
	}
	for _, st := range s.Steps {
		has := func(ev *schema.EventType) bool { _, ok := FindProp(ev, rest); return ok }
		if st.Kind == StepChosen && st.Name != "" && slices.ContainsFunc(st.Events, has) {
			return st.Name + "." + rest, true
		}
	}
	return "", false
}

// named returns the names of the steps whose properties can be asked for.
func (s Scope) named() (out []string) {
	for _, st := range s.Steps {
		if st.Kind == StepChosen && st.Name != "" {
			out = append(out, st.Name)
		}
	}
	return out
}

// noStep is the error of a property that a step does not have, or whose step cannot be named so.
func noStep(x *ast.Name, st Step) error {
	name, rest := x.Parts[0].Name, ast.Dotted(x.Parts[1:])
	switch {
	case st.Kind == StepAbsent:
		return diag.New(diag.Invalid, x.Span(), "a step with NOT has no event, so %s has no properties", phrase.Name(name)).
			WithHint("name one of the steps without NOT before this one")
	case st.Kind == StepLater:
		return diag.New(diag.Invalid, x.Span(), "%s comes later in the sequence; a condition sees the steps before its own", phrase.Name(name)).
			WithHint("put the condition into the later step")
	case st.Name == name:
		return NoProperty(x.Span(), st.Events, rest)
	case st.As:
		return diag.New(diag.Name, x.Span(), "the step over %s is called %s", phrase.Name(name), phrase.Name(st.Name)).
			WithHint("write %s.%s", phrase.Name(st.Name), phrase.Name(rest))
	}
	return diag.New(diag.Name, x.Span(), "the step that %s belongs to is over several events and has no name", phrase.Name(name)).
		WithHint("give it one with AS: (%s, …) AS e", phrase.Name(name))
}

// noLook is the error of a look-up's name before something that it does not give here.
func (s Scope) noLook(x *ast.Name, t *schema.Table) error {
	column := ast.Dotted(x.Parts[1:])
	if slices.ContainsFunc(t.Columns, func(c schema.Column) bool { return c.Name == column }) {
		return diag.New(diag.Invalid, x.Span(), "the look-up %s is found by the property %s, which %s", phrase.Name(t.Name), phrase.Name(t.Key), doNotHave(s.Events)).
			WithHint("ask events that have it, or say what the key is: %s[…].%s", phrase.Name(t.Name), phrase.Name(column))
	}
	e := noColumn(x.Span(), t, column, "its key is the event's own property: write "+phrase.Name(t.Key))
	// also.partner_1.product.name goes on from one look-up to the next.
	if n := len(x.Parts); n > 3 {
		if next, ok := s.Schema.Table(x.Parts[n-2].Name, false); ok {
			return e.WithHint("a look-up takes any value as its key: write %s[….%s].%s", phrase.Name(next.Name), phrase.Expr(&ast.Name{Parts: x.Parts[:n-2]}), phrase.Name(x.Parts[n-1].Name))
		}
	}
	return e
}

// noColumn is the error of a column that a look-up lacks. ofKey is the hint if the name is that of its key.
func noColumn(at diag.Span, t *schema.Table, column, ofKey string) *diag.Error {
	var columns []string
	for _, c := range t.Columns {
		columns = append(columns, c.Name)
	}
	e := phrase.Unknown(at, "column", column, columns).WithSQLState(diag.UndefinedColumn)
	e.Msg += " in the look-up " + phrase.Name(t.Name)
	switch {
	case e.Hint != "":
		return e
	case column == t.Key:
		return e.WithHint("%s", ofKey)
	}
	return e.WithHint("its columns are %s", phrase.List(columns))
}

func doNotHave(events []*schema.EventType) string {
	if len(events) == 1 {
		return phrase.Name(events[0].Name) + " does not have"
	}
	return "none of these events has"
}

// lookupHint says how the column of a look-up is asked of a contact: through an event that has the key, or with a key in brackets.
func lookupHint(sch *schema.Schema, t *schema.Table, x *ast.Name) string {
	name, key, column := phrase.Name(t.Name), phrase.Name(t.Key), phrase.Expr(&ast.Name{Parts: x.Parts[1:]})
	if sch.Readable(t.Key) {
		return fmt.Sprintf("%s is a look-up; for the row that the contact's %s points to write %[1]s[%[2]s].%s", name, key, column)
	}
	owner, ok := ownerOf(sch, t.Key)
	switch {
	case !ok:
		return fmt.Sprintf("%s is a look-up, and no event has its key %s; say what the key is: %[1]s[…].%[3]s", name, key, column)
	case owner.Object:
		return fmt.Sprintf("%s is a look-up, whose rows belong to objects: a column is max(%s.%[1]s.%[3]s), a condition HAS %[2]s[%[1]s.%[3]s = …]", name, phrase.Name(owner.Name), column)
	}
	return fmt.Sprintf("%s is a look-up, whose rows belong to events: a column is last(%s).%[1]s.%[3]s, a condition DID %[2]s[%[1]s.%[3]s = …]", name, phrase.Name(owner.Name), column)
}
