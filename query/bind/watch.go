package bind

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Watched holds the segments and fields of a WATCH, in the statement's order.
type Watched struct {
	Segments []*schema.Segment // all live
	All      bool              // Segments is left to who runs the statement, and changes meanwhile
	Tables   []WatchedTable    // of WATCH CHANGES, which has nothing else
	// Fields are attributes. If there are Items, they are the names and the types of these, without ids.
	Fields []schema.Attribute
	Items  []ast.Item  // the fields, if one of them is more than an attribute
	Plan   *plan.Query // of Items, as they were bound first
}

// WatchedTable is the contacts, or a type of events or objects.
type WatchedTable struct {
	ID   schema.EventID // or schema.ContactsTable
	Name string
}

// Watch binds the names of a WATCH.
func Watch(s *ast.Watch, sch *schema.Schema, opt Options) (*Watched, error) {
	if len(s.Tables) > 0 {
		return watchChanges(s, sch)
	}
	b, err := newBinder(sch, opt, names.Scope{})
	if err != nil {
		return nil, err
	}
	w := &Watched{All: s.All}
	for _, name := range s.Segments() {
		of, err := b.segmentNamed(name)
		switch {
		case err != nil:
			return nil, err
		case !of.seg.Live():
			return nil, unwatchable(of, spanOf(name))
		case slices.Contains(w.Segments, of.seg):
			return nil, diag.New(diag.Invalid, spanOf(name), "the segment %s is named twice", of.name()).WithHint("name it once")
		}
		w.Segments = append(w.Segments, of.seg)
	}
	if len(s.Items) > 0 || NamesValue(s.Fields, sch) {
		return w, w.compute(s, sch, opt)
	}
	for _, name := range s.Fields {
		attr, ok := sch.Attr(ast.Dotted(name.Parts))
		if !ok {
			return nil, names.UnknownAttribute(sch, &name)
		}
		if slices.ContainsFunc(w.Fields, func(a schema.Attribute) bool { return a.ID == attr.ID }) {
			return nil, diag.New(diag.Invalid, name.Span(), "the field %s is named twice", phrase.Name(attr.Name)).WithHint("name it once")
		}
		w.Fields = append(w.Fields, attr)
	}
	return w, nil
}

func watchChanges(s *ast.Watch, sch *schema.Schema) (*Watched, error) {
	if len(s.Columns()) > 0 {
		return nil, diag.New(diag.Invalid, s.At, "WATCH CHANGES sends whole rows, and takes no fields")
	}
	w := &Watched{}
	for _, name := range s.Tables {
		table := WatchedTable{schema.ContactsTable, ContactsTable}
		if ev, ok := sch.Event(name.Name); ok {
			table = WatchedTable{ev.ID, ev.Name}
		} else if name.Name != ContactsTable {
			return nil, unwatchableTable(sch, name)
		}
		if slices.Contains(w.Tables, table) {
			return nil, diag.New(diag.Invalid, name.At, "%s is named twice", phrase.Name(name.Name)).WithHint("name it once")
		}
		w.Tables = append(w.Tables, table)
	}
	if !sch.Options.Changes.Given() {
		return nil, diag.New(diag.Invalid, s.At, "the base %s does not record its changes", phrase.Name(sch.Name)).
			WithHint("run ALTER BASE %s WITH (changes = 3d), and then watch FROM START", phrase.Name(sch.Name))
	}
	return w, nil
}

func unwatchableTable(sch *schema.Schema, name ast.Ident) error {
	known := []string{ContactsTable}
	for i := range sch.Events {
		known = append(known, sch.Events[i].Name)
	}
	err := phrase.Unknown(name.At, "table", name.Name, known)
	if err.Hint == "" {
		return err.WithHint("WATCH CHANGES takes contacts, and types of events and objects: %s", phrase.List(known))
	}
	return err
}

func (w *Watched) compute(s *ast.Watch, sch *schema.Schema, opt Options) (err error) {
	if err := CheckParameters(s, opt.Params); err != nil {
		return err
	}
	w.Items = s.Columns()
	w.Plan, err = NewFields(w.Items, sch, opt)
	if err != nil {
		return err
	}
	for _, item := range w.Plan.Items {
		w.Fields = append(w.Fields, schema.Attribute{Name: item.Name, Type: item.X.Type().Type})
	}
	return nil
}

// FieldNames returns what the fields are called.
func (w *Watched) FieldNames() []string {
	all := make([]string, len(w.Fields))
	for i, f := range w.Fields {
		all[i] = f.Name
	}
	return all
}

func unwatchable(of definition, at diag.Span) error {
	err := diag.New(diag.Invalid, at, "%s is not a live segment, so who enters and leaves it is not recorded", of.name())
	if of.seg.Static() || of.part != wholeSegment {
		return err.WithHint("watch a live segment over it: CREATE LIVE SEGMENT name AS IN SEGMENT %s", of.name())
	}
	const longestShown = 200
	condition := of.text()
	if len(condition) > longestShown {
		condition = "…"
	}
	return err.WithHint("make it live: CREATE OR REPLACE LIVE SEGMENT %s AS %s", of.name(), condition)
}
