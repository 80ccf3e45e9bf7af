package httpd

import (
	"regexp"
	"slices"

	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/schema"
)

// describedSchema is a schema with names and types in words beside what programs of this project read. The names of the
// words differ from the others by more than their case, which some readers of JSON pass over.
type describedSchema struct {
	*schema.Schema
	schemaInWords
}

type schemaInWords struct {
	Attributes  []namedType `json:"attributes"`
	EventTypes  []fieldsOf  `json:"event_types"`
	ObjectTypes []fieldsOf  `json:"object_types"`
	Conditions  []condition `json:"segment_conditions"`
	Lookups     []lookupOf  `json:"lookups,omitempty"`
	Lists       []string    `json:"lists,omitempty"`
	TimeZone    string      `json:"timezone"`
	Mode        string      `json:"mode"`
	WidenToText bool        `json:"widen_to_text"`
	// ConsentStores has an entry for each channel whose consent is certain values of one attribute.
	ConsentStores []consent.AnswerStore `json:"consent_stores,omitempty"`
	// Addresses has, on request, the attributes into which sources write the fields email and phone, if they have other names.
	Addresses map[string]string `json:"addresses,omitempty"`
}

const addressesParam = "addresses"

func init() {
	parameters[addressesParam] = "true: the answer names the attributes that take the place of email and phone."
}

// lookupOf is a look-up.
type lookupOf struct {
	Name    string      `json:"name"`
	Key     string      `json:"key"`
	Columns []namedType `json:"columns"`
}

// namedType is an attribute or a property.
type namedType struct {
	Name     string `json:"name"`
	Type     string `json:"type"`
	Personal bool   `json:"personal,omitempty"`
	Inferred bool   `json:"inferred,omitempty"`
	// Address marks a stored TEXT attribute at which contacts are reached.
	Address bool `json:"address,omitempty"`
	// Computed marks a named value, which cannot be written.
	Computed   bool   `json:"computed,omitempty"`
	Expression string `json:"expression,omitempty"` // of a named value, unless a mask hides it

	DisplayName string `json:"display_name,omitempty"`
}

// fieldsOf is a type of events or objects.
type fieldsOf struct {
	Name       string      `json:"name"`
	Properties []namedType `json:"properties"`
	ID         string      `json:"id,omitempty"`        // the property by which an event counts once
	KeepDays   float64     `json:"keep_days,omitempty"` // how long an event is kept, if not for ever

	DisplayName string `json:"display_name,omitempty"`
}

// condition is a segment; one that is static has none.
type condition struct {
	Name   string `json:"name"`
	Text   string `json:"condition,omitempty"`
	Static bool   `json:"static,omitempty"`
	Live   bool   `json:"live,omitempty"`

	Description string   `json:"description,omitempty"`
	Labels      []string `json:"labels,omitempty"`
}

func described(whole *schema.Schema) describedSchema {
	sch := lean(whole)
	d := schemaInWords{Attributes: []namedType{}, EventTypes: []fieldsOf{}, ObjectTypes: []fieldsOf{}, Conditions: []condition{}}
	d.TimeZone, d.Mode, d.WidenToText = sch.Options.TimeZone, sch.Options.Mode.String(), !sch.Options.KeepKinds
	for _, a := range sch.Attrs {
		d.Attributes = append(d.Attributes, namedType{
			Name: a.Name, Type: a.Type.String(), Personal: a.Personal, Inferred: a.Inferred, Address: isAddress(&a, sch), DisplayName: a.DisplayName,
		})
	}
	for i := range whole.Channels {
		if store, exists := consent.AnswerStoreOf(&whole.Channels[i], whole); exists {
			d.ConsentStores = append(d.ConsentStores, store)
		}
	}
	for i, a := range bind.ValueAttributes(sch) {
		d.Attributes = append(d.Attributes, namedType{
			Name: a.Name, Type: a.Type.String(), Personal: a.Personal, Computed: true, Expression: sch.Values[i].Text, DisplayName: a.DisplayName,
		})
	}
	for i := range sch.Events {
		e := &sch.Events[i]
		f := fieldsOf{Name: e.Name, Properties: []namedType{}, KeepDays: e.Keep.Hours() / 24, DisplayName: e.DisplayName}
		for _, p := range e.Props {
			f.Properties = append(f.Properties, namedType{Name: p.Name, Type: p.Type.String(), Inferred: p.Inferred, DisplayName: p.DisplayName})
			if p.ID == e.IDProp {
				f.ID = p.Name
			}
		}
		if e.Object {
			d.ObjectTypes = append(d.ObjectTypes, f)
			continue
		}
		d.EventTypes = append(d.EventTypes, f)
	}
	for _, s := range sch.Segments {
		d.Conditions = append(d.Conditions, condition{s.Name, s.Text, s.Attr != 0, s.Live(), s.Description, s.Labels})
	}
	for i := range sch.Tables {
		d.addTable(&sch.Tables[i])
	}
	return describedSchema{sch, d}
}

var addressName = regexp.MustCompile(`(?i)(mail|phone|mobile)[ _-]?(address|adresse|number|no)?$`)

// isAddress says whether a channel reads its addresses from an attribute, or the attribute is called like one that no channel reads yet.
func isAddress(a *schema.Attribute, sch *schema.Schema) bool {
	reads := func(ch schema.Segment) bool {
		if computed, isComputed := sch.Value(ch.Address); isComputed {
			return slices.Equal(computed.Attrs, []schema.AttrID{a.ID})
		}
		return ch.Address == a.Name
	}
	return a.Type.Kind == schema.KindText && (slices.ContainsFunc(sch.Channels, reads) || addressName.MatchString(a.Name))
}

func (d *schemaInWords) addTable(t *schema.Table) {
	switch {
	case !t.Nameable():
	case t.List():
		d.Lists = append(d.Lists, t.Name)
	default:
		l := lookupOf{Name: t.Name, Key: t.Key, Columns: []namedType{}}
		for _, c := range t.Columns {
			l.Columns = append(l.Columns, namedType{Name: c.Name, Type: c.Type.String()})
		}
		d.Lookups = append(d.Lookups, l)
	}
}
