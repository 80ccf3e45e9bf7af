package catalog

import (
	"reflect"
	"slices"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// Extension returns the schema of an OpExtend that makes next of now: the attributes and event types that are new or
// differ, so that a base with thousands of them does not write them all for each new one. It is nil where something else
// changed, or an attribute or event type is gone.
func Extension(now, next *schema.Schema) *schema.Schema {
	if len(next.Attrs) < len(now.Attrs) || len(next.Events) < len(now.Events) || !reflect.DeepEqual(frame(now, next), frame(next, next)) {
		return nil
	}
	out := frame(next, next)
	out.Conversions = nil
	for i, a := range next.Attrs {
		switch {
		case i >= len(now.Attrs) || a.ID == now.Attrs[i].ID && a != now.Attrs[i]:
			out.Attrs = append(out.Attrs, a)
		case a.ID != now.Attrs[i].ID:
			return nil
		}
	}
	for i, e := range next.Events {
		switch {
		case i >= len(now.Events) || e.ID == now.Events[i].ID && !sameEvent(&e, &now.Events[i]):
			out.Events = append(out.Events, e)
		case e.ID != now.Events[i].ID:
			return nil
		}
	}
	return out
}

// sameEvent compares all fields, for thousands of types.
func sameEvent(a, b *schema.EventType) bool {
	return a.ID == b.ID && a.Name == b.Name && a.IDProp == b.IDProp && a.HasID == b.HasID && a.Keep == b.Keep && a.Object == b.Object &&
		a.IDAdded == b.IDAdded && a.Repeats == b.Repeats && a.Feed == b.Feed && a.TimeForm == b.TimeForm && a.DisplayName == b.DisplayName && slices.Equal(a.Props, b.Props) &&
		a.Copy.Equal(b.Copy) && a.Meaning == b.Meaning && a.History == b.History
}

// frame is a schema without what an extension may change, and without segments and tables, which have commands of their own.
func frame(s, next *schema.Schema) *schema.Schema {
	out := *s
	out.Attrs, out.Events, out.Segments, out.Tables, out.NextTable = nil, nil, nil, nil, 0
	out.Values = nil
	out.Views, out.NextView = nil, 0
	out.Version, out.NextAttr, out.NextEvent, out.NextProp = next.Version, next.NextAttr, next.NextEvent, next.NextProp
	if len(out.Conversions) == 0 {
		out.Conversions = nil
	}
	return &out
}

// extendSchema is setSchema of the newest schema with an extension.
func (c *Catalog) extendSchema(in *Command) (Result, error) {
	if in.Schema == nil {
		return Result{}, diag.New(diag.Internal, diag.Span{}, "a schema change needs a schema")
	}
	more := in.Schema
	now := c.st.Bases[more.Name]
	if now == nil || now.Base != more.Base {
		return Result{}, c.noBase(more.Name)
	}
	next := now.Clone()
	next.Segments, next.Tables, next.NextTable = nil, nil, 0
	next.Version, next.NextAttr, next.NextEvent, next.NextProp = more.Version, more.NextAttr, more.NextEvent, more.NextProp
	next.Attrs = merged(next.Attrs, more.Attrs, func(a schema.Attribute) schema.AttrID { return a.ID })
	next.Events = merged(next.Events, more.Events, func(e schema.EventType) schema.EventID { return e.ID })
	return c.setSchema(&Command{Op: OpSetSchema, Base: next.Base, Schema: next})
}

// merged returns a list with some of its elements replaced by those of the same id, and the others of more behind it.
func merged[T any, ID comparable](all, more []T, id func(T) ID) []T {
	for _, x := range more {
		if i := slices.IndexFunc(all, func(old T) bool { return id(old) == id(x) }); i >= 0 {
			all[i] = x
		} else {
			all = append(all, x)
		}
	}
	return all
}
