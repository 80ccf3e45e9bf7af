package random

import (
	"fmt"
	"strings"

	"github.com/musterdb/muster/storage/schema"
)

// AddValues ends a Whole run with two sends, named values, and look-ups that are asked with values of the contact. Later statements read
// those wherever they read an attribute of the contact, and the events of the sends as any others.
func (run *Run) AddValues() {
	run.addLookupValues()
	run.addSends()
	for i := range 10 {
		f := field{text: fmt.Sprint("value", i)}
		var expression string
		// A later value may use those before it, since they are among the fields by then.
		switch inner, _ := run.field(place{}, kinds...); run.r.IntN(4) {
		case 0:
			expression = run.Condition(1 + run.r.IntN(2))
			f.typ = schema.Type{Kind: schema.KindBool}
		case 1:
			expression = "count(" + run.selector(1, true) + " " + run.window(false) + ")"
			f.typ = schema.Type{Kind: schema.KindInt}
		default:
			expression = "CASE WHEN " + run.Condition(1) + " THEN " + inner.text + " END"
			f.typ = inner.typ
			f.id = inner.id
		}
		if run.isUnsupported(expression) {
			continue
		}
		s := run.schema.Clone()
		s.Version++
		s.PutDefinition(&schema.Segment{ID: max(1, s.NextSegment), Name: f.text, Value: true, Text: expression})
		run.publish(s)
		run.values = append(run.values, f)
	}
}

func (run *Run) addLookupValues() {
	for _, t := range run.schema.Tables {
		for _, column := range t.Columns {
			key, ok := run.field(place{}, schema.KindText, schema.KindInt, schema.KindKey)
			if ok && run.chance(0.5) {
				run.values = append(run.values, field{text: name(t.Name) + "[" + key.text + "]." + column.Name, typ: column.Type})
			}
		}
	}
}

// addSends sends twice under one id, to audiences that may overlap.
func (run *Run) addSends() {
	s := run.schema.Clone()
	s.Version++
	et := schema.EventType{ID: s.NextEvent, Name: "planned", HasID: true}
	s.NextEvent++
	var props []string
	for i, kind := range kinds {
		if f, ok := run.field(place{}, kind); ok {
			addProp(s, &et, fmt.Sprint("sent", i), f.typ)
			props = append(props, fmt.Sprintf("sent%d = %s", i, f.text))
		}
	}
	// Random statements take it for granted that every type has these.
	for j, prop := range propNames {
		addProp(s, &et, prop, run.propType(j))
	}
	s.Events = append(s.Events, et)
	run.publish(s)
	for range 2 {
		text := "TRACK planned FOR contacts WHERE (" + run.plainCondition() + ") ID 'w' (" + strings.Join(props, ", ") + ") AGAIN"
		run.Ops = append(run.Ops, Op{Kind: Change, NowMS: run.now, Text: text})
	}
}
