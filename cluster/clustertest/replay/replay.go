// Package replay turns the writes of the oracle's scripts and random runs into statements, for tests that compare servers with each other.
// The statements need not do exactly what the oracle does, since all servers get the same ones.
package replay

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/enginetest/oracle"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// Writer takes the writes to one base. Its methods return no errors: Run decides what a refusal means.
type Writer struct {
	Run    func(text string, params Params, nowMS int64)
	Base   string
	Spread int
	schema *schema.Schema
}

// Schema returns what SetSchema was last given.
func (s *Writer) Schema() *schema.Schema { return s.schema }

// Params are the parameters of a statement.
type Params map[string]schema.Value

func (p Params) of(v schema.Value) string {
	if v.Kind == schema.KindKey { // its text is not known
		v = schema.Value{Kind: schema.KindText, S: fmt.Sprint(v.I)}
	}
	name := fmt.Sprint("p", len(p))
	p[name] = v
	return "$" + name
}

func (p Params) texts(texts ...string) string {
	return listed(texts, func(s string) string { return p.of(schema.Value{Kind: schema.KindText, S: s}) })
}

// listed joins what is not empty by commas.
func listed[T any](items []T, word func(T) string) string {
	var words []string
	for _, item := range items {
		if w := word(item); w != "" {
			words = append(words, w)
		}
	}
	return strings.Join(words, ", ")
}

func quoted(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

// clause formats a text, unless it is empty.
func clause(format, text string) string {
	if text == "" {
		return ""
	}
	return fmt.Sprintf(format, text)
}

func (s *Writer) define(format string, args ...any) { s.Run(fmt.Sprintf(format, args...), nil, 0) }

// SetSchema creates the base, or changes its definitions to those of next.
func (s *Writer) SetSchema(next *schema.Schema) error {
	if s.schema == nil {
		s.schema = &schema.Schema{}
		s.define("CREATE BASE %s WITH (timezone = '%s', spread = %d)", s.Base, next.ZoneName(), s.Spread)
	}
	for _, a := range s.schema.Attrs {
		if _, kept := next.Attr(a.Name); !kept {
			s.define("DROP ATTRIBUTE %s", quoted(a.Name))
		}
	}
	for _, a := range next.Attrs {
		if old, had := s.schema.Attr(a.Name); !had {
			s.define("CREATE ATTRIBUTE %s %v", quoted(a.Name), a.Type)
		} else if _, same := s.schema.AttrByID(a.ID); !same && converts(next, 0, uint32(old.ID)) {
			s.define("ALTER ATTRIBUTE %s TYPE %v ON ERROR NULL", quoted(a.Name), a.Type)
		} else if old.ID != a.ID {
			s.define("DROP ATTRIBUTE %s", quoted(a.Name))
			s.define("CREATE ATTRIBUTE %s %v", quoted(a.Name), a.Type)
		}
	}
	for i := range next.Events {
		s.defineEvent(&next.Events[i], next)
	}
	for _, t := range next.Tables {
		if _, had := s.schema.Table(t.Name, t.List()); !had && t.List() {
			s.define("CREATE LIST %s ()", quoted(t.Name))
		} else if !had {
			columns := listed(t.Columns, func(c schema.Column) string { return fmt.Sprint(quoted(c.Name), " ", c.Type) })
			s.define("CREATE LOOKUP %s%s KEY %s", quoted(t.Name), clause(" (%s)", columns), quoted(t.Key))
		}
	}
	for _, seg := range next.Segments {
		switch old, had := s.schema.Segment(seg.Name); {
		case had && reflect.DeepEqual(*old, seg):
		case seg.Static():
			s.define("CREATE OR REPLACE STATIC SEGMENT %s ()", quoted(seg.Name))
		case len(seg.Parts) > 0:
			s.define("CREATE OR REPLACE WATERFALL %s AS %s", quoted(seg.Name), listed(seg.Parts, func(p schema.Part) string { return quoted(p.Name) + clause(": %s", p.Text) }))
		default:
			s.define("CREATE OR REPLACE SEGMENT %s AS %s", quoted(seg.Name), seg.Text)
		}
	}
	for _, value := range next.Values {
		if old, had := s.schema.Value(value.Name); !had || old.Text != value.Text {
			s.define("CREATE OR REPLACE ATTRIBUTE %s AS %s", quoted(value.Name), value.Text)
		}
	}
	s.schema = next.Clone()
	return nil
}

func converts(s *schema.Schema, event schema.EventID, from uint32) bool {
	return slices.ContainsFunc(s.Conversions, func(c schema.Conversion) bool { return c.Event == event && c.From == from })
}

func (s *Writer) defineEvent(e *schema.EventType, next *schema.Schema) {
	what := strings.ToUpper(phrase.EventKind(e)) + " " + quoted(e.Name)
	declared := func(p schema.Property) string {
		if e.Object && p.Name == schema.ObjectID {
			return ""
		}
		return fmt.Sprint(quoted(p.Name), " ", p.Type)
	}
	old, had := s.schema.Event(e.Name)
	if had && old.ID == e.ID {
		for _, p := range e.Props {
			if was, had := old.Prop(p.Name); !had {
				s.define("ALTER %s ADD (%s)", what, declared(p))
			} else if was.ID != p.ID && converts(next, e.ID, uint32(was.ID)) {
				s.define("ALTER %s %s TYPE %v ON ERROR NULL", what, quoted(p.Name), p.Type)
			} else if was.ID != p.ID {
				s.define("ALTER %s DROP %s", what, quoted(p.Name))
				s.define("ALTER %s ADD (%s)", what, declared(p))
			}
		}
		return
	}
	if had {
		s.define("DROP %s", what)
	}
	what += clause(" (%s)", listed(e.Props, declared))
	if p, ok := e.PropByID(e.IDProp); ok && !e.Object {
		what += " ID " + quoted(p.Name) // without KEEP: an id is free once its event is removed, and each server has its own moment for that
	} else if e.HasID && !e.Object {
		what += " ID event_id"
	} else if e.Keep > 0 {
		what += fmt.Sprintf(" KEEP %.0fd", e.Keep.Hours()/24)
	}
	s.define("CREATE %s", what)
}

var operators = map[oracle.OpKind]string{oracle.OpAdd: "+", oracle.OpSetAdd: "+", oracle.OpSetRemove: "-"}

// Upsert writes attributes of a contact.
func (s *Writer) Upsert(id string, nowMS int64, set map[schema.AttrID]oracle.Op) error {
	p := Params{}
	assignments := listed(s.schema.Attrs, func(a schema.Attribute) string {
		op, ok := set[a.ID]
		if !ok {
			return ""
		}
		return quoted(a.Name) + " = " + clause(quoted(a.Name)+" %s ", operators[op.Kind]) + p.of(op.Value)
	})
	s.Run("UPSERT CONTACT "+p.texts(id)+clause(" SET %s", assignments), p, nowMS)
	return nil
}

func (s *Writer) properties(p Params, of string, set map[schema.PropID]schema.Value) string {
	e, ok := s.schema.Event(of)
	if !ok {
		return ""
	}
	return clause(" (%s)", listed(e.Props, func(prop schema.Property) string {
		if v, ok := set[prop.ID]; ok {
			return quoted(prop.Name) + " = " + p.of(v)
		}
		return ""
	}))
}

// Track records an event.
func (s *Writer) Track(e oracle.Event, nowMS int64) error {
	p := Params{}
	text := fmt.Sprintf("TRACK %s FOR %s AT %s", quoted(e.Type), p.texts(e.Contact), p.of(schema.Value{Kind: schema.KindTimestamp, I: e.TimeMS}))
	if e.EventID != "" {
		text += " ID " + p.texts(e.EventID)
	}
	s.Run(text+s.properties(p, e.Type, e.Props), p, nowMS)
	return nil
}

// Delete deletes a contact.
func (s *Writer) Delete(id string, nowMS int64) error {
	p := Params{}
	s.Run("DELETE CONTACT "+p.texts(id), p, nowMS)
	return nil
}

// Retain does nothing, since a server removes expired events by itself.
func (s *Writer) Retain(int64) error { return nil }

// Change runs an UPDATE, a DELETE FROM or a send.
func (s *Writer) Change(stmt ast.Stmt, nowMS int64) (int, error) {
	s.Run(print.Stmt(stmt), nil, nowMS)
	return 0, nil
}

func (s *Writer) alter(what string, texts []string, add bool, nowMS int64) error {
	p := Params{}
	s.Run("ALTER "+what+map[bool]string{true: " ADD ", false: " REMOVE "}[add]+p.texts(texts...), p, nowMS)
	return nil
}

// SetMembers adds contacts to a static segment, or removes them.
func (s *Writer) SetMembers(segment string, ids []string, add bool, nowMS int64) error {
	return s.alter("SEGMENT "+quoted(segment), ids, add, nowMS)
}

// SetList adds texts to a list, or removes them.
func (s *Writer) SetList(list string, texts []string, add bool, nowMS int64) error {
	return s.alter("LIST "+quoted(list), texts, add, nowMS)
}

// PutObject writes an object.
func (s *Writer) PutObject(o oracle.Object, nowMS int64) error {
	p := Params{}
	s.Run(fmt.Sprintf("UPSERT OBJECT %s %s FOR %s%s", quoted(o.Type), p.texts(o.ID), p.texts(o.Contact), s.properties(p, o.Type, o.Set)), p, nowMS)
	return nil
}

// DropObject deletes an object.
func (s *Writer) DropObject(o oracle.Object, nowMS int64) error {
	p := Params{}
	s.Run(fmt.Sprintf("DELETE OBJECT %s %s FOR %s", quoted(o.Type), p.texts(o.ID), p.texts(o.Contact)), p, nowMS)
	return nil
}

// PutRow writes a row of a look-up.
func (s *Writer) PutRow(lookup, key string, set map[string]schema.Value, nowMS int64) error {
	p := Params{}
	columns := listed(slices.Sorted(maps.Keys(set)), func(name string) string { return quoted(name) + " = " + p.of(set[name]) })
	s.Run(fmt.Sprintf("UPSERT LOOKUP %s %s%s", quoted(lookup), p.texts(key), clause(" (%s)", columns)), p, nowMS)
	return nil
}

// DropRow deletes a row of a look-up.
func (s *Writer) DropRow(lookup, key string, nowMS int64) error {
	p := Params{}
	s.Run(fmt.Sprintf("DELETE LOOKUP %s %s", quoted(lookup), p.texts(key)), p, nowMS)
	return nil
}
