package write

import (
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Whose says which contacts the rows of a mapping are about, and what of them they may change.
type Whose struct {
	By           string // the attribute of which MappingPlan.Contact is a value; empty: it is the id
	ByText       bool   // that attribute has texts, which are compared as they are written and not mended as ids are
	OnlyEmpty    bool   // a row sets only the attributes that are null
	OnlyExisting bool   // a row creates no contact
	OnlyNew      bool   // a row changes no contact that exists
}

// FoundBy returns the attribute of a name, if contacts can be found by it.
func FoundBy(sch *schema.Schema, n *ast.Name) (schema.Attribute, error) {
	attr, ok := sch.Attr(ast.Dotted(n.Parts))
	if !ok {
		return attr, names.UnknownAttribute(sch, n)
	}
	switch attr.Type.Kind {
	case schema.KindText, schema.KindInt, schema.KindSet:
		return attr, nil
	}
	return attr, diag.New(diag.Type, n.Span(), "contacts are not found by %s, which is %s", phrase.Name(attr.Name), attr.Type).
		WithHint("take their id, or an attribute of type TEXT, INT or SET")
}

// whose binds BY, only_empty, only_existing and only_new, once the target is known.
func (m *mapper) whose() error {
	switches := map[string]*bool{ast.OptionOnlyEmpty: &m.out.OnlyEmpty, ast.OptionOnlyExisting: &m.out.OnlyExisting, ast.OptionOnlyNew: &m.out.OnlyNew}
	for _, o := range m.stmt.Options {
		to := switches[o.Key.Name]
		if to == nil {
			continue
		}
		var err error
		if *to, err = strconv.ParseBool(o.Value); err != nil {
			return diag.New(diag.Invalid, o.At, "%s is true or false, not %s", o.Key.Name, phrase.Text(o.Value))
		}
		if *to && (m.out.Event != nil || m.out.Table != nil) {
			return m.notOfContacts(o)
		}
		if m.out.OnlyNew && (m.out.OnlyExisting || m.stmt.By != nil) {
			return diag.New(diag.Invalid, o.At, "only_new changes no contact that exists, and with only_existing or BY a row creates none, so no row would do anything").
				WithHint("leave one of them out")
		}
	}
	if m.stmt.By == nil {
		return nil
	}
	if m.out.Table != nil {
		return diag.New(diag.Invalid, m.stmt.By.Span(), "the rows of a look-up belong to no contact, so none is found by %s", phrase.Expr(m.stmt.By)).
			WithHint("they are named by their %s", phrase.Name(m.out.Table.Key))
	}
	attr, err := FoundBy(m.sch, m.stmt.By)
	m.out.By, m.out.ByText = attr.Name, attr.ID != schema.AttrIDOf && attr.Type.Kind != schema.KindInt
	if err == nil && m.stmt.ContactAt() < 0 {
		return m.assignSought()
	}
	return err
}

// assignSought gives a statement without a list, as a request has, one that takes the value of BY from the column called like
// the attribute, or else from that which would have the id.
func (m *mapper) assignSought() error {
	field := m.stmt.ContactField()
	named := func(name string) int {
		if i := slices.IndexFunc(m.columns, func(c bind.Column) bool { return c.Name == name }); i >= 0 {
			return i
		}
		return slices.IndexFunc(m.columns, func(c bind.Column) bool { return strings.EqualFold(c.Name, name) })
	}
	name := m.out.By
	if name == "id" { // a column of that name is the event's or the object's own
		name = field
	}
	at, other := named(name), named(field)
	if at < 0 {
		at = other
	}
	if at < 0 {
		return diag.New(diag.Invalid, diag.Span{}, "the rows have no column %s, by which they are to find their contacts", phrase.Name(name)).
			WithHint("give that name to the column with each contact's %s", phrase.Name(m.out.By))
	}
	if other >= 0 && other != at && m.columns[other].Name == field {
		m.out.LeftOut = append(m.out.LeftOut, field)
		m.out.Notes = append(m.out.Notes, field+" was left out: the rows find their contacts by "+phrase.Name(m.out.By))
	}
	stmt, column := *m.stmt, m.quoted(m.columns[at].Name)
	stmt.Star, stmt.Map = true, []ast.Assign{{Name: m.quoted(field), X: &column}}
	m.stmt = &stmt
	return nil
}

// OnlyForContacts is the error of only_empty, only_existing or only_new where the rows are of something else.
func OnlyForContacts(o ast.Option, rowsOf string) *diag.Error {
	return diag.New(diag.Invalid, o.At, "%s is an option for rows of contacts, and these are rows of %s", o.Key.Name, rowsOf).WithHint("leave it out")
}

func (m *mapper) notOfContacts(o ast.Option) error {
	e := OnlyForContacts(o, phrase.Name(m.stmt.Target.Name))
	if o.Key.Name == ast.OptionOnlyExisting && m.out.Event != nil {
		return e.WithHint("to reject the rows of unknown contacts, write contact BY id = … in the list of COPY, or ?by=id in a request")
	}
	return e
}
