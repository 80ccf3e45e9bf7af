package write

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// MappingPlan says what each row of a file becomes: a contact, an event or an object where Event is set, or a row of
// a look-up where Table is set. All expressions are over plan.Prop with ByEvent{0: the column's index}; a plan.Cast
// with Must that fails rejects the row. Where NewEvent is set or NewAttrs or NewProps are not empty the base has to
// get them (their ids are 0; AddAttributes, AddEvent, AddObject) before the statement is bound again under the new
// schema.
type MappingPlan struct {
	Event    *schema.EventType // nil: contacts, or Table
	NewEvent bool
	Beside   string        // of a new event type: another whose name is much like it
	Table    *schema.Table // a look-up
	// NewTable says that the schema has the look-up as DraftLookup made it. Table then has the columns that the rows ask for.
	NewTable bool

	Contact plan.Expr // TEXT: the contact's id; null rejects the row; nil of a look-up
	// Time is a TIMESTAMP: of an event never nil, null rejects the row; of a contact created_at, or nil; else nil.
	Time    plan.Expr
	EventID plan.Expr // KEY, or nil
	// IDCheck is what the events need to be compared with stored ones of their ids. It is nil without EventID.
	IDCheck *schema.IDCheck
	// Key is the TEXT that names the row: an object's id, a look-up's key; null or empty rejects the row; else nil.
	Key     plan.Expr
	Attrs   []MappedAttr
	Props   []MappedProp   // of an object without "id"; null stores null
	Columns []MappedColumn // of a look-up; null stores null

	// VersionTime is the TIMESTAMP that dates a row of contacts or objects, by the option time. It is nil without that option.
	VersionTime plan.Expr
	VersionAttr schema.AttrID // the attribute of contacts that stores that column; 0 if there is none

	Where plan.Expr // a row is left out unless this is true; nil takes all

	Whose
	consents []string // the attributes that keep_opt_outs names

	NewAttrs   []schema.Attribute
	NewProps   []schema.Property
	NewColumns []schema.Column // the last ones of Table, which the base lacks

	Whole   bool      // the statement takes all columns: a row with a value that has no place is rejected
	Renamed []Renamed // columns that go to a name in other letters
	LeftOut []string  // columns, and new names of the list, that nothing is stored for; Notes say why
	Refused []Refused // keys of JSON that can have no place: a row that has one is rejected
	Notes   []string  // what an answer should say of the mapping

}

// Refused is a column by its index, and why rows that have a value in it are rejected.
type Refused struct {
	Column int
	Reason string
}

// Renamed is a column that goes to a name which the target has in other letters.
type Renamed struct{ Column, Name string }

// MappedAttr is one attribute's value; null stores null.
type MappedAttr struct {
	Attr schema.Attribute
	X    plan.Expr
}

// MappedProp is one property's value.
type MappedProp struct {
	Prop schema.Property
	X    plan.Expr
}

// MappedColumn is the value of a column of a look-up, by its index.
type MappedColumn struct {
	Column int
	X      plan.Expr
}

// Mapping binds COPY … FROM over the columns of the file. Without a list every column is mapped to the
// attribute or property that has its name.
func Mapping(s *ast.CopyFrom, columns []names.Column, sch *schema.Schema, opt bind.Options) (*MappingPlan, error) {
	return mapping(&mapper{columns: columns, stmt: s, opt: opt}, sch)
}

// Outline is Mapping before the values of the columns are known. It tells which are read as what; the types of new names
// mean nothing.
func Outline(s *ast.CopyFrom, columns []names.Column, sch *schema.Schema, opt bind.Options) (*MappingPlan, error) {
	return mapping(&mapper{columns: columns, stmt: s, opt: opt, outline: true}, sch)
}

func mapping(m *mapper, sch *schema.Schema) (*MappingPlan, error) {
	s, columns, opt := m.stmt, m.columns, m.opt
	if err := bind.CheckParameters(s, opt.Params); err != nil {
		return nil, err
	}
	v, err := bind.OverColumns(columns, sch, opt)
	if err != nil {
		return nil, err
	}
	m.binder, m.out = &binder{v, sch, opt.Clock, opt.Dialect}, &MappingPlan{Whole: len(s.Map) == 0}
	if err := checkColumns(s, columns); err != nil {
		return nil, err
	}
	if err := m.table(); err != nil {
		return nil, err
	}
	if err := m.whose(); err != nil {
		return nil, err
	}
	assigns := m.stmt.Map
	if len(assigns) == 0 || m.stmt.Star {
		assigns = slices.Concat(m.others(), assigns)
	}
	if err := twice(assigns); err != nil {
		return nil, err
	}
	if err := m.keepOptOuts(assigns); err != nil {
		return nil, err
	}
	for _, a := range m.withAddress(assigns) {
		if err := m.assign(a); err != nil {
			return nil, err
		}
	}
	if err := m.versionTime(); err != nil {
		return nil, err
	}
	if err := m.followPersonalColumns(); err != nil {
		return nil, err
	}
	m.settleEventID()
	if i := slices.IndexFunc(assigns, func(a ast.Assign) bool { return ast.Dotted(a.Name.Parts) == "time" }); i >= 0 && m.out.EventID != nil {
		m.out.IDCheck = idCheckOf(m.out.Event, assigns[i].X, assigns)
	}
	if s.Where != nil {
		m.out.Where, err = m.Condition(s.Where)
		if err != nil {
			asText, isValid := m.overTexts(s.Where, err)
			if !isValid || asText.E.Type().Kind != schema.KindBool {
				return nil, err
			}
			m.out.Where = asText.E
		}
	}
	return m.out, m.required()
}

// checkColumns refuses a header that names a column twice.
func checkColumns(s *ast.CopyFrom, columns []names.Column) error {
	seen := make(map[string]bool, len(columns))
	for _, c := range columns {
		if seen[c.Name] {
			return diag.New(diag.Invalid, fileSpan(s), "the file has two columns called %s", phrase.Name(c.Name)).
				WithHint("rename one of them in the file's header")
		}
		seen[c.Name] = true
	}
	return nil
}

func fileSpan(s *ast.CopyFrom) diag.Span {
	if s.File == nil {
		return s.Target.At
	}
	return s.File.At
}

type mapper struct {
	*binder
	columns []names.Column
	stmt    *ast.CopyFrom
	opt     bind.Options
	outline bool
	out     *MappingPlan
	known   []string // fields, once it was asked
}

// table finds what the rows become.
func (m *mapper) table() error {
	n := m.stmt.Target
	if n.Name == bind.ContactsTable {
		return nil
	}
	ev, isEvent := m.sch.Event(n.Name)
	table, isTable := m.sch.Table(n.Name, false)
	switch {
	case isEvent && isTable:
		return diag.New(diag.Invalid, n.At, "%s could be the %s or the look-up of that name", phrase.Name(n.Name), eventWord(ev)).
			WithHint("rename one of them: RENAME LOOKUP %s TO …", phrase.Name(n.Name))
	case isEvent:
		m.out.Event = ev
		return nil
	case isTable:
		m.out.Table = new(*table)
		m.out.Table.Columns = slices.Clip(table.Columns)
		m.out.NewTable = len(table.Columns) == 0
		return nil
	}
	return m.unknownTable(n)
}

// unknownTable makes an event of a name that nothing has, if the base is open. One that is another name in other letters is
// a mistake, and so is nearly the name of a look-up in a statement.
func (m *mapper) unknownTable(n ast.Ident) error {
	if _, ok := m.sch.Table(n.Name, true); ok {
		return diag.New(diag.Invalid, n.At, "%s is a list, which COPY does not fill", phrase.Name(n.Name)).
			WithHint("write CREATE OR REPLACE LIST %s FROM 'file'", phrase.Name(n.Name))
	}
	known := append(append(names.Events(m.sch), bind.ContactsTable), names.Tables(m.sch, false)...)
	if m.sch.Options.Mode == schema.Strict {
		e := phrase.Unknown(n.At, "event", n.Name, names.RelationNames(names.WritableRelations(m.sch)))
		e.Msg += "; the base is strict"
		e.Hint = phrase.JoinHints(e.Hint, "create it with CREATE EVENT "+phrase.Name(n.Name)+" (…)")
		return e
	}
	near, alike := diag.Suggest(n.Name, known)
	_, isLookup := m.sch.Table(near, false)
	mistaken := isLookup && len(n.Name) > 3 && m.stmt.File != nil || letters(n.Name) == names.Contact
	if i := slices.IndexFunc(known, func(name string) bool { return letters(name) == letters(n.Name) }); i >= 0 {
		near, mistaken = known[i], true
	}
	if mistaken {
		return diag.New(diag.Name, n.At, "there is no event %s", phrase.Name(n.Name)).
			WithHint("did you mean %s? If not, create it first with CREATE EVENT %s (…)", phrase.Name(cmp.Or(near, bind.ContactsTable)), phrase.Name(n.Name))
	}
	if alike && len(n.Name) > 3 {
		m.out.Beside = near
	}
	m.out.Event, m.out.NewEvent = &schema.EventType{Name: n.Name}, true
	return checkName(n.At, "an event", n.Name, reservedEvents)
}

// letters returns a name in small letters, without what stands between its words.
func letters(name string) string { return strings.NewReplacer("_", "", ".", "").Replace(words(name)) }

func (m *mapper) note(format string, args ...any) {
	m.out.Notes = append(m.out.Notes, fmt.Sprintf(format, args...))
}

func (m *mapper) leaveOut(name, why string) {
	m.out.LeftOut = append(m.out.LeftOut, name)
	m.note("left out: %s, %s", phrase.Name(name), why)
}

func (m *mapper) assign(a ast.Assign) error {
	o, err := m.Operand(a.X)
	if err != nil {
		asText, isValid := m.overTexts(a.X, err)
		if !isValid {
			return err
		}
		o = asText
	}
	switch {
	case m.out.Table != nil:
		return m.assignColumn(a.Name, o)
	case m.out.Event != nil && m.out.Event.Object:
		return m.assignObject(a.Name, o)
	case m.out.Event != nil:
		return m.assignEvent(a.Name, o)
	}
	switch name := ast.Dotted(a.Name.Parts); name {
	case "id":
		m.out.Contact, err = m.assignedID(name, o)
		return err
	case "created_at":
		m.out.Time, err = m.Assigned(name, schema.Type{Kind: schema.KindTimestamp}, o)
		return err
	}
	return m.assignAttr(a.Name, o)
}

// overTexts binds an expression that the types of its columns have made fail, as they do substr(greatest(a, b), 1, 7).
func (m *mapper) overTexts(x ast.Expr, failure error) (_ typing.Operand, isValid bool) {
	if known, ok := errors.AsType[*diag.Error](failure); !ok || known.SQLState == diag.InvalidDatetimeFormat {
		return typing.Operand{}, false
	}
	return m.rebind(x, func(c *names.Column) { c.Reads = schema.Type{} })
}

// rebind binds an expression over changed columns.
func (m *mapper) rebind(x ast.Expr, change func(*names.Column)) (_ typing.Operand, isValid bool) {
	columns := slices.Clone(m.columns)
	for i := range columns {
		change(&columns[i])
	}
	v, err := bind.OverColumns(columns, m.sch, m.opt)
	if err != nil {
		return typing.Operand{}, false
	}
	o, err := v.Operand(x)
	return o, err == nil
}

// assignedValue binds the value of a name. An inferred type takes a column of any other type, for which it then widens.
func (m *mapper) assignedValue(name string, t schema.Type, inferred bool, o typing.Operand) (plan.Expr, error) {
	x, err := m.assignedCell(name, t, inferred, o)
	if err == nil {
		return x, nil
	}
	if column, ok := o.E.(*plan.Prop); ok && t.Kind == schema.KindDate && m.columns[column.ByEvent[0]].MayBeDays {
		return &plan.Cast{X: column, T: plan.Type{Type: t}, Must: true}, nil
	}
	if column, ok := o.E.(*plan.Prop); ok && inferred && column.T.Storable() {
		wider := Field{Name: name, Type: schema.Widen(t, column.T.Type)}
		if wider.Type == t || Stays(m.sch, m.stmt.Target.Name, wider, m.opt) == "" {
			return &plan.Cast{X: column, T: plan.Type{Type: t}, Must: true}, nil
		}
	}
	// date_trunc makes a TIMESTAMP of a text, but inferMapped has seen a column of dates. An outline has no types yet.
	if t.Kind == schema.KindDate {
		day, isValid := m.rebind(o.X, func(c *names.Column) { c.StaysDate = c.Infer == t || !c.Infer.Storable() })
		if isValid && day.E.Type().Kind == schema.KindDate {
			return m.Assigned(name, t, day)
		}
	}
	if asText, isValid := m.overTexts(o.X, err); isValid {
		return m.Assigned(name, t, asText)
	}
	return nil, err
}

// assignedID binds the id of a contact or an object, or the key of a look-up. A column of FLOATs may be one: pandas makes it of whole numbers once one is missing.
func (m *mapper) assignedID(name string, o typing.Operand) (plan.Expr, error) {
	if column, ok := o.E.(*plan.Prop); ok && column.T.Kind == schema.KindFloat {
		return &plan.Cast{X: column, T: plan.Of(schema.KindText), Must: true}, nil
	}
	return m.Assigned(name, schema.Type{Kind: schema.KindText}, o)
}

func (m *mapper) assignAttr(n ast.Name, o typing.Operand) error {
	attr, isNew, err := m.target(n)
	if err != nil {
		return err
	}
	if isNew {
		var known bool
		if attr.Type, known, err = m.inferMapped(n, o); err != nil || !known {
			return err
		}
		m.out.NewAttrs = append(m.out.NewAttrs, attr)
	}
	x, err := m.assignedValue(attr.Name, attr.Type, attr.Inferred, o)
	m.out.Attrs = append(m.out.Attrs, MappedAttr{attr, x})
	return err
}

func (m *mapper) assignEvent(n ast.Name, o typing.Operand) (err error) {
	switch name := ast.Dotted(n.Parts); name {
	case "contact":
		m.out.Contact, err = m.assignedID(name, o)
		return err
	case "time":
		m.out.Time, err = m.Assigned(name, schema.Type{Kind: schema.KindTimestamp}, o)
		return err
	case "event_id":
		m.out.EventID, err = m.Assigned(name, schema.Type{Kind: schema.KindKey}, o)
		return err
	}
	p, isNew, err := m.targetProp(m.out.Event, n)
	if err != nil {
		return err
	}
	return m.assignProp(p, isNew, n, o)
}

// assignProp maps an expression to a property of an event or an object. A new property takes its type from the expression, and is
// left out if that has none.
func (m *mapper) assignProp(p schema.Property, isNew bool, n ast.Name, o typing.Operand) (err error) {
	if isNew {
		var known bool
		p.Type, known, err = m.inferMapped(n, o)
		if err != nil || !known {
			return err
		}
		m.out.NewProps = append(m.out.NewProps, p)
	}
	x, err := m.assignedValue(p.Name, p.Type, p.Inferred, o)
	m.out.Props = append(m.out.Props, MappedProp{p, x})
	return err
}

// settleEventID says by what events are told apart: by what the list assigns to event_id, else by the ID of their type. A
// column that is only called event_id does not replace that ID, and the answer says what becomes of it.
func (m *mapper) settleEventID() {
	ev := m.out.Event
	if ev == nil || ev.Object {
		return
	}
	listed := slices.ContainsFunc(m.stmt.Map, func(a ast.Assign) bool { return ast.Dotted(a.Name.Parts) == "event_id" })
	byName := m.out.EventID != nil && !listed
	keep := "to keep its text give the column another name"
	if m.stmt.File != nil {
		keep = "to keep its text write (*, source_id = event_id)"
	}
	i := slices.IndexFunc(m.out.Props, func(p MappedProp) bool { return p.Prop.ID != 0 && p.Prop.ID == ev.IDProp })
	switch {
	case i >= 0 && byName:
		m.leaveOut("event_id", fmt.Sprintf("for the ID of %s is %s; %s", phrase.Name(ev.Name), phrase.Name(m.out.Props[i].Prop.Name), keep))
	case byName && ev.IDProp != 0:
		m.note("event_id stands in for the ID of %s, and only its hash is kept; %s", phrase.Name(ev.Name), keep)
	}
	if i >= 0 && !listed {
		m.out.EventID = keyOf(m.out.Props[i].X)
	}
}

// inferMapped returns the type of a name that nobody declared: that of a column, or that of an expression over columns
// of the types that their values show. Arithmetic on texts could be of any type and must be declared.
func (m *mapper) inferMapped(n ast.Name, o typing.Operand) (t schema.Type, known bool, err error) {
	if c, ok := m.TextColumn(o.E); ok {
		if c.Empty {
			m.leaveOutEmpty(ast.Dotted(n.Parts))
			return t, false, nil
		}
		if c.Infer.Storable() {
			return c.Infer, true, nil
		}
		return schema.Type{Kind: schema.KindText}, true, nil
	}
	if o = m.typed(o); o.E.Type().Scale == plan.AnyScale && !m.outline {
		name := phrase.Name(ast.Dotted(n.Parts))
		create := "CREATE ATTRIBUTE " + name + " DECIMAL(2)"
		if ev := m.out.Event; ev != nil {
			create = "ALTER " + strings.ToUpper(eventWord(ev)) + " " + phrase.Name(ev.Name) + " ADD (" + name + " DECIMAL(2))"
			if m.out.NewEvent {
				create = "CREATE EVENT " + phrase.Name(ev.Name) + " (" + name + " DECIMAL(2), …)"
			}
		}
		if table := m.out.Table; table != nil {
			create = "ALTER LOOKUP " + phrase.Name(table.Name) + " ADD (" + name + " DECIMAL(2))"
			if m.out.NewTable {
				create = "CREATE LOOKUP " + phrase.Name(table.Name) + " (" + name + " DECIMAL(2), …) KEY " + phrase.Name(table.Key) + " WITH (inferred)"
			}
		}
		return t, false, diag.New(diag.Type, o.X.Span(), "%s is not declared, and %s could be of any type", name, phrase.Expr(o.X)).WithHint("write %s first", create)
	}
	if t := o.E.Type(); t.Storable() && !t.Quotient {
		if _, isC := plan.AsConst(o.E); !isC {
			return t.Type, true, nil
		}
	}
	if t, known = typing.InferExpr(o.E); !known && o.E.Type().Kind == schema.KindDuration {
		name := ast.Dotted(n.Parts)
		m.leaveOut(name, fmt.Sprintf("a duration; take it as a number: (*, %s = %[1]s / 1 SECOND)", phrase.Name(name)))
	}
	return t, known, nil
}

// leaveOutEmpty makes nothing for a column of nulls.
func (m *mapper) leaveOutEmpty(name string) {
	m.leaveOut(name, "which has no values")
}

// typed binds an operand anew over columns that have the types of their values, so that price * quantity has one too. One
// that needs their texts stays as it is.
func (m *mapper) typed(o typing.Operand) typing.Operand {
	columns := slices.Clone(m.columns)
	for i := range columns {
		if c := &columns[i]; c.Text && c.Infer.Storable() {
			c.Text, c.Type = false, c.Infer
		}
	}
	if v, err := bind.OverColumns(columns, m.sch, m.opt); err == nil {
		if typed, err := v.Operand(o.X); err == nil {
			return typed
		}
	}
	return o
}

// required checks that the rows say whose they are and, for events, when they happened.
func (m *mapper) required() error {
	by := map[string]plan.Expr{names.Contact: m.out.Contact, "time": m.out.Time}
	switch {
	case m.out.Table != nil:
		by = map[string]plan.Expr{m.out.Table.Key: m.out.Key}
	case m.out.Event == nil:
		by["id"] = m.out.Contact
	case m.out.Event.Object:
		by[schema.ObjectID] = m.out.Key
	}
	for _, name := range m.needs() {
		if by[name] == nil || plan.Nothing(by[name]) {
			return m.missing(name)
		}
	}
	if m.out.NewTable && len(m.out.Columns) == 0 && !m.outline {
		return diag.New(diag.Invalid, fileSpan(m.stmt), "the file has no values but the keys, and a look-up needs a column").WithHint("for a list of values there is CREATE LIST")
	}
	return m.checkConstants()
}

// checkConstants refuses constants that no row could have.
func (m *mapper) checkConstants() error {
	if c, ok := m.out.Key.(*plan.Const); ok {
		return diag.New(diag.Invalid, fileSpan(m.stmt), "every row would have the same id, %s", phrase.Text(c.Value.S)).
			WithHint("map a column of the file to it")
	}
	if c, ok := m.out.Contact.(*plan.Const); ok {
		if err := checkID(fileSpan(m.stmt), "a contact's id", c.Value.S); err != nil {
			return err
		}
	}
	c, ok := plan.AsConst(m.out.Time)
	if m.out.Time == nil || m.out.Event == nil || !ok {
		return nil
	}
	return CheckEventTime(fileSpan(m.stmt), c.Value.I, m.clock)
}
