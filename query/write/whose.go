package write

import (
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Whose says which contacts the rows of a mapping are about, and what of them they may change.
type Whose struct {
	By           string           // the attribute of which MappingPlan.Contact is a value; empty: it is the id
	ByText       bool             // that attribute has texts, which are compared as they are written and not mended as ids are
	ByAttr       schema.Attribute // the one that By names
	OnlyEmpty    bool             // a row sets only the attributes that are null
	OnlyExisting bool             // a row creates no contact
	OnlyNew      bool             // a row changes no contact that exists

	CreateMissing bool // under By, an address that nobody has becomes a contact
	FillsBy       bool // the mapping has an assignment to By only for the sake of such contacts
	SkipEmpty     bool // a cell without a value changes nothing
	AddToSets     bool // a SET keeps the values that it has

	FormerAddresses string // the value of that option, or ""
}

// KeepsOptOuts says whether the option keep_opt_outs names an attribute.
func (p *MappingPlan) KeepsOptOuts(attribute string) bool {
	return slices.Contains(p.consents, attribute)
}

// CreatesContacts says whether a row of contacts may make one that does not exist.
func (w *Whose) CreatesContacts() bool { return !w.OnlyExisting && (w.By == "" || w.CreateMissing) }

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

// whose binds BY and the options for rows of contacts, once the target is known.
func (m *mapper) whose() error {
	switches := map[string]*bool{
		ast.OptionOnlyEmpty: &m.out.OnlyEmpty, ast.OptionOnlyExisting: &m.out.OnlyExisting, ast.OptionOnlyNew: &m.out.OnlyNew,
		ast.OptionCreateMissing: &m.out.CreateMissing, ast.OptionSkipEmpty: &m.out.SkipEmpty, ast.OptionAddToSets: &m.out.AddToSets,
	}
	var last ast.Option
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
		last = o
	}
	switch {
	case m.out.CreateMissing && (m.stmt.By == nil || m.out.OnlyExisting):
		return diag.New(diag.Invalid, last.At, "create_missing is for rows that find their contacts BY an address, and not with only_existing").
			WithHint("leave it out; an id that nobody has makes a contact anyway")
	case m.out.OnlyNew && (m.out.OnlyExisting || m.stmt.By != nil && !m.out.CreateMissing):
		return diag.New(diag.Invalid, last.At, "only_new changes no contact that exists, and with only_existing or BY a row creates none, so no row would do anything").
			WithHint("leave one of them out")
	}
	if err := m.formerAddresses(); err != nil || m.stmt.By == nil {
		return err
	}
	if m.out.Table != nil {
		return diag.New(diag.Invalid, m.stmt.By.Span(), "the rows of a look-up belong to no contact, so none is found by %s", phrase.Expr(m.stmt.By)).
			WithHint("they are named by their %s", phrase.Name(m.out.Table.Key))
	}
	attr, err := FoundBy(m.sch, m.stmt.By)
	m.out.ByAttr = attr
	m.out.By, m.out.ByText = attr.Name, attr.ID != schema.AttrIDOf && attr.Type.Kind != schema.KindInt
	if err == nil && m.out.CreateMissing {
		err = CheckCreatesBy(attr, m.stmt.By)
	}
	if err == nil && m.stmt.ContactAt() < 0 {
		return m.assignSought()
	}
	return err
}

// formerAddresses binds that option. Only a file can be asked, so the rows of any other sender count as those of other people.
func (m *mapper) formerAddresses() error {
	if m.stmt.File == nil {
		m.out.FormerAddresses = ast.FormerAddressesOther
	}
	for _, o := range m.stmt.Options {
		switch {
		case o.Key.Name != ast.OptionFormerAddresses:
		case m.stmt.By == nil:
			return diag.New(diag.Invalid, o.At, "former_addresses is for rows that find their contacts BY an address").WithHint("leave it out")
		case o.Value != ast.FormerAddressesSame && o.Value != ast.FormerAddressesOther:
			return diag.New(diag.Invalid, o.At, "former_addresses is 'same' or 'other', not %s", phrase.Text(o.Value))
		default:
			m.out.FormerAddresses = o.Value
		}
	}
	return nil
}

// keepOptOuts binds that option. A name that the rows do not write is refused, since a misspelt one would protect nobody.
func (m *mapper) keepOptOuts(assigns []ast.Assign) error {
	for _, o := range m.stmt.Options {
		if o.Key.Name != ast.OptionKeepOptOuts {
			continue
		}
		if m.out.Event != nil || m.out.Table != nil {
			return m.notOfContacts(o)
		}
		isWritten := slices.ContainsFunc(assigns, func(a ast.Assign) bool { return ast.Dotted(a.Name.Parts) == o.Value })
		if !isWritten {
			return diag.New(diag.Invalid, o.At, "keep_opt_outs names %s, and the rows write no such attribute", phrase.Text(o.Value)).
				WithHint("name the attribute with the consent, spelt as in the base")
		}
		m.out.consents = append(m.out.consents, o.Value)
	}
	return nil
}

// versionTime binds the option time. Its column need not be stored.
func (m *mapper) versionTime() error {
	column := m.stmt.TimeColumn()
	if column == nil {
		return nil
	}
	if m.out.Table != nil || m.out.Event != nil && !m.out.Event.Object {
		return diag.New(diag.Invalid, column.Span(), "time orders the versions of a contact or an object, and %s has neither", phrase.Name(m.stmt.Target.Name)).
			WithHint("leave it out; an event takes its time from the column time")
	}
	o, err := m.Operand(column)
	if err != nil {
		return err
	}
	stored, _ := m.sch.Attr(ast.Dotted(column.Parts))
	m.out.VersionAttr = stored.ID
	for _, a := range m.out.Attrs {
		x := a.X
		if cast, isCast := x.(*plan.Cast); isCast {
			x = cast.X
		}
		from, isCopied := x.(*plan.Prop)
		if own, isColumn := o.E.(*plan.Prop); isCopied && isColumn && from.ByEvent[0] == own.ByEvent[0] {
			m.out.VersionAttr = a.Attr.ID
		}
	}
	m.out.VersionTime, err = m.Assigned(ast.Dotted(column.Parts), schema.Type{Kind: schema.KindTimestamp}, o)
	return err
}

// CheckCreatesBy fails unless contacts can be made of the values of an attribute that nobody has.
func CheckCreatesBy(attr schema.Attribute, by *ast.Name) error {
	if attr.ID != schema.AttrIDOf && attr.Type.Kind == schema.KindText {
		return nil
	}
	return diag.New(diag.Type, by.Span(), "new contacts are made only of addresses, and %s is no attribute of type TEXT", phrase.Name(attr.Name)).
		WithHint("find them by their e-mail address or telephone number")
}

// withAddress returns the assignments with one that gives a new contact the address that was sought, unless they set that attribute.
func (m *mapper) withAddress(assigns []ast.Assign) []ast.Assign {
	if !m.out.CreateMissing || slices.ContainsFunc(assigns, func(a ast.Assign) bool { return ast.Dotted(a.Name.Parts) == m.out.By }) {
		return assigns
	}
	m.out.FillsBy = true
	sought := m.stmt.Map[m.stmt.ContactAt()].X
	return append(slices.Clone(assigns), ast.Assign{Name: *m.stmt.By, X: &ast.Call{Fn: ast.Ident{Name: "trim"}, Args: []ast.Expr{sought}}})
}

// assignSought gives a statement without a list, as a request has, one that takes the value of BY from the column called like
// the attribute, or else from that which would have the id.
func (m *mapper) assignSought() error {
	field := m.stmt.ContactField()
	named := func(name string) int {
		if i := slices.IndexFunc(m.columns, func(c names.Column) bool { return c.Name == name }); i >= 0 {
			return i
		}
		return slices.IndexFunc(m.columns, func(c names.Column) bool { return strings.EqualFold(c.Name, name) })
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

// OnlyForContacts is the error of an option such as only_empty where the rows are of something else.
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
