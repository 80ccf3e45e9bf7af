package write

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// Target is the table that an INSERT, an UPDATE or a DELETE FROM changes. With neither Event nor Lookup it is contacts.
type Target struct {
	Schema *schema.Schema
	Event  *schema.EventType // of events or objects
	Lookup *schema.Table

	name   ast.Ident
	alias  *ast.Ident
	binder *binder // of constants

	integerKey bool // Lookup has one
}

// TargetColumn is a column of a Target.
type TargetColumn struct {
	ID   uint32 // of an attribute or a property; the position in a look-up
	Name string
	Type schema.Type
	At   diag.Span
}

// TargetOf finds the table of an INSERT, an UPDATE or a DELETE FROM.
func TargetOf(stmt ast.Stmt, sch *schema.Schema, opt bind.Options) (*Target, error) {
	if err := names.CheckBase(ast.BaseOfWrite(stmt), sch.Name); err != nil {
		return nil, err
	}
	b, err := constants(sch, opt)
	if err != nil {
		return nil, err
	}
	rows := ChangedRows(stmt)
	t := &Target{Schema: sch, name: rows.From, alias: rows.As, binder: b}
	r, ok := names.FindRelation(sch, t.name.Name)
	if !ok || !r.Writable() {
		return nil, bind.AsMissingTable(names.UnknownTarget(sch, t.name), opt.Dialect)
	}
	t.Event = r.Event
	t.Lookup = r.Table
	t.integerKey = t.Lookup != nil && bind.HasIntegerKey(t.Lookup, sch, opt.Tables)
	return t, nil
}

// ChangedRows returns the table, the alias and the condition of an INSERT, an UPDATE or a DELETE FROM, with its RETURNING as the items.
func ChangedRows(stmt ast.Stmt) *ast.Select {
	var rows ast.Select
	switch s := stmt.(type) {
	case *ast.Insert:
		rows = ast.Select{From: s.Table, As: s.As}
	case *ast.Update:
		rows = ast.Select{From: s.Table, As: s.As, Where: s.Where}
	case *ast.DeleteContacts:
		rows = ast.Select{From: ast.Ident{Name: bind.ContactsTable, At: s.At}, As: s.As, Where: s.Where}
	case *ast.DeleteEvents:
		rows = ast.Select{From: s.From, As: s.As, Where: s.Where}
		rows.From.WithFuture = true
	}
	if returning := ast.ReturningOf(stmt); returning != nil {
		rows.Items = slices.Clip(returning.Items)
	}
	return &rows
}

// IsContacts says whether the table is contacts.
func (t *Target) IsContacts() bool { return t.Event == nil && t.Lookup == nil }

// HasEvents says whether the rows are events.
func (t *Target) HasEvents() bool { return t.Event != nil && !t.Event.Object }

// Key returns the one or two columns of texts that every row has. They are the primary key, except that events have only their contact.
func (t *Target) Key() []string {
	switch {
	case t.Lookup != nil:
		return []string{t.Lookup.Key}
	case t.Event == nil:
		return []string{"id"}
	case t.Event.Object:
		return []string{names.Contact, schema.ObjectID}
	}
	return []string{names.Contact}
}

// EventIDColumn returns the name of the column from which the id of an event follows.
func (t *Target) EventIDColumn() string {
	if p, ok := t.Event.PropByID(t.Event.IDProp); ok {
		return p.Name
	}
	return "event_id"
}

// UniqueKey returns the columns that no two rows share, or nil.
func (t *Target) UniqueKey() []string {
	switch {
	case !t.HasEvents():
		return t.Key()
	case t.Event.HasID:
		return []string{names.Contact, t.EventIDColumn()}
	}
	return nil
}

func (t *Target) column(n ast.Name) (TargetColumn, error) {
	name := ast.Dotted(n.Parts)
	found := func(id uint32, typ schema.Type) (TargetColumn, error) {
		return TargetColumn{ID: id, Name: name, Type: typ, At: n.Span()}, nil
	}
	switch {
	case slices.Contains(t.Key(), name):
		return found(0, schema.Type{Kind: schema.KindText})
	case t.Lookup != nil:
		i, err := lookupColumn(t.Lookup, n, "")
		if err != nil {
			return TargetColumn{}, err
		}
		return found(uint32(i), t.Lookup.Columns[i].Type)
	case t.Event != nil:
		p, ok := names.FindProp(t.Event, name)
		if !ok || t.Event.Object && slices.Contains(reservedProps, name) {
			return TargetColumn{}, noField(n.Span(), t.Event, name)
		}
		return found(uint32(p.ID), p.Type)
	}
	if a, ok := t.Schema.Attr(name); ok {
		return found(uint32(a.ID), a.Type)
	}
	return TargetColumn{}, cmp.Or(notWritten(t.Schema, name, n.Span()), unknownColumn(t.Schema, n))
}

// isStamp says whether a column has the time of the write unless it is given another.
func (t *Target) isStamp(column TargetColumn) bool {
	return t.IsContacts() && column.Name == "created_at" || t.HasEvents() && column.Name == "time"
}

// constant binds a value that depends on no row.
func (t *Target) constant(column TargetColumn, x ast.Expr) (plan.Expr, error) {
	o, err := t.binder.operandFor(t.castType(column), t.isStamp(column), x)
	if err != nil {
		return nil, err
	}
	return t.assigned(column, o)
}

// castType returns the type to which the dialect postgresql casts the values of a column. An INT key has none, because it takes
// both numbers and texts.
func (t *Target) castType(column TargetColumn) schema.Type {
	if t.integerKey && t.isLookupKey(column) {
		return schema.Type{}
	}
	return column.Type
}

func (t *Target) assigned(column TargetColumn, o typing.Operand) (plan.Expr, error) {
	if t.isLookupKey(column) {
		return t.keyAsText(column, o)
	}
	_, inferred := columnOf(t.Schema, t.name.Name, column.Name)
	return t.binder.assignedCell(column.Name, column.Type, inferred, o)
}

// Converted returns a value of a query as a constant expression of the column's type.
func (t *Target) Converted(column TargetColumn, v schema.Value) (plan.Expr, error) {
	// As in a plain UPDATE, a computed INT can be stored as its digits, and back. The key of a look-up may be either.
	switch n, isInteger := plan.IntegerKey(v.S); {
	case v.Kind == schema.KindInt && (column.Type.Kind == schema.KindText || column.Type.Kind == schema.KindKey):
		v = schema.Value{Kind: schema.KindText, S: strconv.FormatInt(v.I, 10)}
	case isInteger && column.Type.Numeric():
		v = schema.Value{Kind: schema.KindInt, I: n}
	}
	return t.assigned(column, typing.Operand{X: nameAt(column.At, "the selected value"), E: constOf(v)})
}

// CheckKey says whether a text can be a value of a column of the Key.
func CheckKey(at diag.Span, column TargetColumn, text string) error {
	return checkID(at, "the column "+phrase.Name(column.Name), text)
}

// EventIDOf returns the KEY that a value of the EventIDColumn stands for.
func EventIDOf(v schema.Value) plan.Expr { return keyOf(constOf(v)) }

func constOf(v schema.Value) *plan.Const { return &plan.Const{Value: v, T: plan.Type{Type: v.Type()}} }

func nameAt(at diag.Span, parts ...string) *ast.Name {
	n := &ast.Name{}
	for _, part := range parts {
		n.Parts = append(n.Parts, ast.Ident{Name: part, Quoted: true, At: at})
	}
	return n
}

// rowName returns what stands before the columns of the table.
func (t *Target) rowName() string { return cmp.Or(t.alias, &t.name).Name }

// unqualified returns a name without the table, the schema and the base, if these are the Target's.
func (t *Target) unqualified(n *ast.Name) *ast.Name {
	q, err := names.ResolveQualified(&ast.Select{From: t.name, As: t.alias, Where: n}, t.Schema)
	parts := q.Where.(*ast.Name).Parts
	if err != nil || len(parts) == 1 || parts[0].Name != cmp.Or(q.As, &q.From).Name {
		return n
	}
	return &ast.Name{Parts: parts[1:]}
}

// keyText returns a column of the Key as a TEXT. That of a look-up may be an INT.
func (t *Target) keyText(column string) ast.Expr {
	x := nameAt(t.name.At, t.rowName(), column)
	if t.Lookup != nil {
		return castTo(schema.Type{Kind: schema.KindText}, x)
	}
	return x
}

// SelectKeys returns a query for the Key of the rows that meet a condition, and then some items. joined may be nil.
func (t *Target) SelectKeys(joined *ast.Source, where ast.Expr, items []ast.Item) *ast.Select {
	q := &ast.Select{From: t.name, As: t.alias, Where: where}
	for _, column := range t.Key() {
		addItem(q, t.keyText(column))
	}
	q.Items = append(q.Items, items...)
	Join(q, joined)
	return q
}

// Join adds tables, which may be nil, to the FROM of a query, as a comma does.
func Join(q *ast.Select, tables *ast.Source) {
	if tables != nil {
		q.SetInput(&ast.Source{Join: &ast.Join{Kind: ast.JoinCross, Left: q.Input(), Right: tables, At: tables.At}, At: tables.At})
	}
}

// addItem adds an item under a name of its own, and returns its position.
func addItem(q *ast.Select, x ast.Expr) int {
	alias := ast.Ident{Name: "written column " + strconv.Itoa(len(q.Items)+1), Quoted: true, At: x.Span()}
	q.Items = append(q.Items, ast.Item{X: x, Alias: &alias, At: x.Span()})
	return len(q.Items) - 1
}

// Among returns the condition that the first column of the Key has one of some values.
func (t *Target) Among(keys []string) ast.Expr {
	if len(keys) == 0 {
		return &ast.Literal{Kind: ast.LitBool, Text: "FALSE", At: t.name.At}
	}
	in := &ast.In{X: t.keyText(t.Key()[0]), At: t.name.At}
	for _, key := range keys {
		in.Values = append(in.Values, &ast.Literal{Kind: ast.LitText, Text: key, At: t.name.At})
	}
	return in
}

// SelectUniqueKeys returns a query for the contacts and ids of the objects or events of some contacts. The id of an event is a KEY.
func (t *Target) SelectUniqueKeys(contacts []string) *ast.Select {
	q := t.SelectKeys(nil, t.Among(contacts), nil)
	if t.HasEvents() {
		addItem(q, nameAt(t.name.At, "event_id"))
	}
	return q
}
