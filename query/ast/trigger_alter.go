package ast

import (
	"reflect"
	"slices"
	"strings"
)

// AlterTrigger is ALTER TRIGGER name [ON …] [POST | PRODUCE 'url'] [UNSET (option, …)] [SET (options)] [ADD (options)] [WITH (dry_run)].
// The clauses take effect in that order.
type AlterTrigger struct {
	Name    Ident
	URL     Expr `ast:"optional"` // a text literal or a parameter
	Produce bool
	Unset   []UnsetOption `ast:"optional"`
	Set     *OptionValues `ast:"optional"`
	Add     *OptionValues `ast:"optional"` // fields and headers, which join the trigger's own or replace those of their names
	DryRun  bool

	On    *TriggerSource `ast:"optional"` // replaces all that follows ON
	Steps []FlowStep     `ast:"optional"` // replace all later steps
}

// TriggerSource is what follows ON. Each field is that of CreateTrigger.
type TriggerSource struct {
	Segment   Ident `ast:"optional"`
	Direction Direction
	Event     *TriggerEvent `ast:"optional"`
}

// Trigger returns a statement that has the source and nothing else. o may be nil.
func (o *TriggerSource) Trigger() *CreateTrigger {
	if o == nil {
		return &CreateTrigger{}
	}
	return &CreateTrigger{Segment: o.Segment, Direction: o.Direction, Event: o.Event}
}

// UnsetOption is an option that goes back to its default. With Names, only those fields or headers go.
type UnsetOption struct {
	Option Ident   // in lower case
	Names  []Ident `ast:"optional"`
}

// OptionValues are options of a trigger without the rest of its statement. Each field is that of CreateTrigger.
type OptionValues struct {
	Fields   []Name    `ast:"optional"`
	Items    []Item    `ast:"optional"`
	Batch    *Literal  `ast:"optional"`
	Retry    *Literal  `ast:"optional"`
	Secret   Expr      `ast:"optional"`
	Headers  []Header  `ast:"optional"`
	Request  []Setting `ast:"optional"`
	Guards   *Guards   `ast:"optional"`
	Settings []Setting `ast:"optional"`

	ParkErrors *Literal `ast:"optional"`
	Paused     *Literal `ast:"optional"`
	IfVersion  Expr     `ast:"optional"`

	ConsentScope Expr `ast:"optional"` // only of a channel
}

// TestTrigger is TEST TRIGGER name [ENTERED | LEFT] [FOR 'contact'] [WITH (option = value, …)].
type TestTrigger struct {
	Name      Ident
	Direction Direction // BothDirections if it names none
	Contact   Expr      `ast:"optional"`
	DryRun    bool
	Settings  []Setting `ast:"optional"` // TestOptions
}

// TestOptions are the options of TEST TRIGGER besides dry_run.
var TestOptions = []string{"step", "address", "variant"}

func (e *expressions) testTrigger(s *TestTrigger) {
	e.add(s.Contact)
	for _, set := range s.Settings {
		e.add(set.Values...)
	}
}

func (*AlterTrigger) stmt() {}
func (*TestTrigger) stmt()  {}

func (e *expressions) alterTrigger(s *AlterTrigger) {
	e.trigger(s.On.Trigger())
	e.add(s.URL)
	e.trigger(s.Set.Trigger())
	e.trigger(s.Add.Trigger())
	e.flowSteps(s.Steps)
}

// The functions below find options by the names of the fields, so that a new option needs no entry here.

// Trigger returns a statement that has the options and nothing else. o may be nil.
func (o *OptionValues) Trigger() *CreateTrigger {
	s := &CreateTrigger{}
	if o == nil {
		return s
	}
	for field, value := range reflect.ValueOf(o).Elem().Fields() {
		reflect.ValueOf(s).Elem().FieldByName(field.Name).Set(value)
	}
	return s
}

// Options returns the options of the statement, but for dry_run.
func (s *CreateTrigger) Options() *OptionValues {
	o := &OptionValues{}
	for field, value := range reflect.ValueOf(o).Elem().Fields() {
		value.Set(reflect.ValueOf(s).Elem().FieldByName(field.Name))
	}
	return o
}

// HasOption says whether the statement gives one of TriggerOptions.
func (s *CreateTrigger) HasOption(option string) bool {
	if option == "fields" {
		return len(s.Columns()) > 0
	}
	if list := s.settingsWith(option); list != nil {
		return slices.ContainsFunc(*list, settingNamed(option))
	}
	own := *s
	return !own.fieldOf(option).IsZero()
}

// CopyOption gives s the value that one of TriggerOptions has in another statement, which may be none. It writes to nothing that
// s shares with other trees.
func (s *CreateTrigger) CopyOption(option string, from *CreateTrigger) {
	source := *from
	if option == "fields" {
		s.Fields = source.Fields
		s.Items = source.Items
		return
	}
	if list := s.settingsWith(option); list != nil {
		*list = slices.DeleteFunc(slices.Clone(*list), settingNamed(option))
		given := *source.settingsWith(option)
		if i := slices.IndexFunc(given, settingNamed(option)); i >= 0 {
			*list = append(*list, given[i])
		}
		return
	}
	s.fieldOf(option).Set(source.fieldOf(option))
	if option == "cap" {
		s.Guards.CapOf = source.Guards.CapOf
	}
}

func settingNamed(option string) func(Setting) bool {
	return func(s Setting) bool { return s.Name.Name == option }
}

// settingsWith returns the list in which an option stands, or nil if it has a field of its own.
func (s *CreateTrigger) settingsWith(option string) *[]Setting {
	switch {
	case slices.Contains(BrokerOptions, option):
		return &s.Settings
	case slices.Contains(RequestOptions, option):
		return &s.Request
	}
	return nil
}

// fieldOf returns the field that has an option's name. For a guard it first gives s a copy of its Guards.
func (s *CreateTrigger) fieldOf(option string) reflect.Value {
	named := func(field string) bool { return strings.EqualFold(field, strings.ReplaceAll(option, "_", "")) }
	if field := reflect.ValueOf(s).Elem().FieldByNameFunc(named); field.IsValid() {
		return field
	}
	var guards Guards
	if s.Guards != nil {
		guards = *s.Guards
	}
	s.Guards = &guards
	return reflect.ValueOf(s.Guards).Elem().FieldByNameFunc(named)
}
