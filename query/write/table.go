package write

import (
	"slices"
	"strconv"
	"unicode/utf8"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// LookupRow is UPSERT LOOKUP, bound: columns that are not among Sets stay as they are; and DELETE LOOKUP, which has
// no Sets.
type LookupRow struct {
	Table schema.Table
	Key   string
	Sets  []ColumnValue
}

// ColumnValue is the value of one column of a look-up: a constant of the column's type, or a plan.Cast over
// constants that the evaluator must fit; nil stores null.
type ColumnValue struct {
	Column int
	Value  plan.Expr
}

// ListChange is ALTER LIST, bound: values to add to a list or to take from it.
type ListChange struct {
	Table  schema.Table
	Add    bool
	Values []string
}

// NextTable returns the id that the next table gets.
func NextTable(sch *schema.Schema) schema.TableID { return max(1, sch.NextTable) }

// roomForTable checks the name of a table that is to be created.
func roomForTable(n ast.Ident, what string, sch *schema.Schema) error {
	if err := checkName(n.At, "a "+what, n.Name, nil); err != nil {
		return err
	}
	if len(sch.Tables) >= schema.MaxTables {
		return diag.New(diag.Limit, n.At, "a base has at most %d look-ups and lists", schema.MaxTables).WithHint("drop those that nobody uses; SHOW LOOKUPS and SHOW LISTS show them")
	}
	return nil
}

// CreateLookup checks CREATE LOOKUP and returns the table as the catalog is to hold it, with the next id.
func CreateLookup(s *ast.CreateLookup, sch *schema.Schema, opt bind.Options) (*schema.Table, error) {
	if _, ok := sch.Table(s.Name.Name, false); ok {
		return nil, diag.New(diag.Exists, s.Name.At, "there is a look-up %s already", phrase.Name(s.Name.Name)).
			WithHint("change its rows with UPSERT LOOKUP %s …, or drop it first", phrase.Name(s.Name.Name))
	}
	if err := roomForTable(s.Name, "look-up", sch); err != nil {
		return nil, err
	}
	if err := checkName(s.Key.At, "a look-up's key", s.Key.Name, reservedProps); err != nil {
		return nil, err
	}
	out := &schema.Table{ID: NextTable(sch), Name: s.Name.Name, Key: s.Key.Name, Created: opt.Clock}
	for _, f := range s.Fields {
		if err := addColumn(out, f); err != nil {
			return nil, err
		}
	}
	if len(out.Columns) == 0 {
		return nil, diag.New(diag.Invalid, s.Name.At, "a look-up without columns says nothing").
			WithHint("write CREATE LOOKUP %s (city TEXT) KEY %s; for a list of values there is CREATE LIST", phrase.Name(out.Name), phrase.Name(out.Key))
	}
	return out, setFieldOptions(new(string), &out.Inferred, "", s.Options)
}

func addColumn(t *schema.Table, f ast.Field) error {
	typ, err := typing.TypeOf(f.Type)
	if err != nil {
		return err
	}
	if f.Name.Name == t.Key {
		return declareKey(t, f, typ)
	}
	return addTypedColumn(t, f.Name, typ)
}

func addTypedColumn(t *schema.Table, n ast.Ident, typ schema.Type) error {
	if err := checkName(n.At, "a column", n.Name, nil); err != nil {
		return err
	}
	switch {
	case n.Name == t.Key:
		return diag.New(diag.Invalid, n.At, "%s is the key, which every row has", phrase.Name(t.Key)).WithHint("give the column another name")
	case columnAt(t, n.Name) >= 0:
		return diag.New(diag.Exists, n.At, "there are two columns called %s", phrase.Name(n.Name)).WithHint("give one of them another name")
	case len(t.Columns) >= schema.MaxProps:
		return diag.New(diag.Limit, n.At, "a look-up has at most %d columns", schema.MaxProps)
	}
	t.Columns = append(t.Columns, schema.Column{Name: n.Name, Type: typ})
	return nil
}

// addInferredColumn adds a column that rows have brought.
func addInferredColumn(sch *schema.Schema, t *schema.Table, n ast.Ident, typ schema.Type) error {
	if err := notRenamed(sch, t.Name, n.Name); err != nil {
		return err
	}
	t.Columns = slices.Clip(t.Columns)
	if err := addTypedColumn(t, n, typ); err != nil {
		return err
	}
	t.SetInferred(len(t.Columns)-1, true)
	return nil
}

// AlterLookup returns the schema after ALTER LOOKUP … ADD.
func AlterLookup(s *ast.AlterLookup, sch *schema.Schema) (*schema.Schema, error) {
	out := edit(sch)
	t, err := tableNamed(s.Name, out, false)
	if err != nil {
		return nil, err
	}
	t.Columns = slices.Clip(t.Columns)
	for _, f := range s.Add {
		typ, err := typing.TypeOf(f.Type)
		if err != nil {
			return nil, err
		}
		if columnAt(t, f.Name.Name) >= 0 {
			return nil, columnExists(t, f.Name)
		}
		if err := addTypedColumn(t, f.Name, typ); err != nil {
			return nil, err
		}
		t.SetInferred(len(t.Columns)-1, false)
	}
	return out, nil
}

func columnExists(t *schema.Table, n ast.Ident) error {
	return diag.New(diag.Exists, n.At, "the look-up %s has a column %s already", phrase.Name(t.Name), phrase.Name(n.Name)).WithHint("choose another name")
}

// describeColumn applies ALTER LOOKUP … column WITH (inferred) to a schema that is being edited.
func describeColumn(s *ast.AlterOptions, out *schema.Schema) error {
	t, err := tableNamed(s.Name, out, false)
	if err != nil {
		return err
	}
	if s.Property == nil {
		return diag.New(diag.Invalid, s.Name.At, "only the columns of a look-up have options").WithHint("write ALTER LOOKUP %s column WITH (inferred)", phrase.Name(t.Name))
	}
	i, err := lookupColumn(t, ast.Name{Parts: []ast.Ident{*s.Property}}, "name another column")
	if err != nil {
		return err
	}
	fixedBecause := ""
	if t.Columns[i].Type.Kind == schema.KindKey {
		fixedBecause = keysDoNotWiden
	}
	inferred := t.IsInferred(i)
	err = setFieldOptions(new(string), &inferred, fixedBecause, s.Options)
	t.SetInferred(i, inferred)
	return err
}

// DraftLookup returns a copy of a schema that has a look-up as it is given. While that has no columns, Mapping finds them in the file.
func DraftLookup(sch *schema.Schema, t schema.Table) *schema.Schema {
	draft := sch.Clone()
	draft.Tables = append(slices.DeleteFunc(draft.Tables, func(old schema.Table) bool { return old.ID == t.ID }), t)
	return draft
}

func columnAt(t *schema.Table, name string) int {
	return slices.IndexFunc(t.Columns, func(c schema.Column) bool { return c.Name == name })
}

func columnNames(t *schema.Table) []string {
	out := make([]string, len(t.Columns))
	for i, c := range t.Columns {
		out[i] = c.Name
	}
	return out
}

func tableNamed(n ast.Ident, sch *schema.Schema, list bool) (*schema.Table, error) {
	t, ok := sch.Table(n.Name, list)
	if !ok {
		return nil, names.UnknownTable(sch, n, list)
	}
	return t, nil
}

// UpsertLookup binds UPSERT LOOKUP.
func UpsertLookup(s *ast.UpsertLookup, sch *schema.Schema, opt bind.Options) (*LookupRow, error) {
	if err := bind.CheckParameters(s, opt.Params); err != nil {
		return nil, err
	}
	b, out, err := lookupRow(s.Lookup, s.Key, sch, opt)
	if err != nil {
		return nil, err
	}
	if err := twice(s.Set); err != nil {
		return nil, err
	}
	for _, a := range s.Set {
		if err := b.setColumn(out, a); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// DeleteLookup binds DELETE LOOKUP.
func DeleteLookup(s *ast.DeleteLookup, sch *schema.Schema, opt bind.Options) (*LookupRow, error) {
	if err := bind.CheckParameters(s, opt.Params); err != nil {
		return nil, err
	}
	_, out, err := lookupRow(s.Lookup, s.Key, sch, opt)
	return out, err
}

func lookupRow(n ast.Ident, key ast.Expr, sch *schema.Schema, opt bind.Options) (*binder, *LookupRow, error) {
	t, err := tableNamed(n, sch, false)
	if err != nil {
		return nil, nil, err
	}
	b, err := constants(sch, opt)
	if err != nil {
		return nil, nil, err
	}
	k, err := b.lookupKey(key)
	return b, &LookupRow{Table: *t, Key: k}, err
}

func (b *binder) setColumn(out *LookupRow, a ast.Assign) error {
	i, err := lookupColumn(&out.Table, a.Name, "write it behind the name: UPSERT LOOKUP "+phrase.Name(out.Table.Name)+" 'key' …")
	if err != nil {
		return err
	}
	if err := noSelfReference(a); err != nil {
		return err
	}
	o, err := b.Operand(a.X)
	if err != nil {
		return err
	}
	c := out.Table.Columns[i]
	v, err := b.assignedCell(c.Name, c.Type, out.Table.IsInferred(i), o)
	if err == nil && plan.Nothing(v) {
		v = nil
	}
	out.Sets = append(out.Sets, ColumnValue{i, v})
	return err
}

// lookupColumn finds the column that an assignment names; key says what to write instead of the key.
func lookupColumn(t *schema.Table, n ast.Name, key string) (int, error) {
	name := ast.Dotted(n.Parts)
	if name == t.Key {
		return 0, diag.New(diag.Invalid, n.Span(), "%s is the key of the look-up %s", phrase.Name(name), phrase.Name(t.Name)).WithHint("%s", key)
	}
	if i := columnAt(t, name); i >= 0 {
		return i, nil
	}
	e := phrase.Unknown(n.Span(), "column", name, columnNames(t)).WithSQLState(diag.UndefinedColumn)
	e.Msg += " of the look-up " + phrase.Name(t.Name)
	if e.Hint == "" {
		e = e.WithHint("its columns are %s", phrase.List(columnNames(t)))
	}
	return 0, e
}

// CreateList checks CREATE LIST and returns the table: Building, with the next id. The caller fills it with
// ListValues(s.Values), or with those of the file, and then publishes it.
func CreateList(s *ast.CreateList, sch *schema.Schema, opt bind.Options) (*schema.Table, error) {
	_, exists := sch.Table(s.Name.Name, true)
	if exists && !s.Replace {
		return nil, diag.New(diag.Exists, s.Name.At, "there is a list %s already", phrase.Name(s.Name.Name)).
			WithHint("write CREATE OR REPLACE LIST %s … to put this one in its place, or ALTER LIST %[1]s ADD …", phrase.Name(s.Name.Name))
	}
	if err := roomForTable(s.Name, "list", sch); err != nil && !exists {
		return nil, err
	}
	if err := bind.CheckParameters(s, opt.Params); err != nil {
		return nil, err
	}
	if _, err := ListValues(s.Values, opt); err != nil {
		return nil, err
	}
	return &schema.Table{ID: NextTable(sch), Name: s.Name.Name, Building: true, Created: opt.Clock}, nil
}

// ListValues binds the values of a list, as they stand: a number is kept as it is written.
func ListValues(xs []ast.Expr, opt bind.Options) ([]string, error) {
	if len(xs) > schema.MaxListValues {
		return nil, diag.New(diag.Limit, xs[schema.MaxListValues].Span(), "a statement has at most %d values, not %d", schema.MaxListValues, len(xs)).
			WithHint("put the values into a file: CREATE LIST … FROM 'values.csv'")
	}
	return bindTexts(xs, opt, (*binder).listValue)
}

// bindTexts binds a list of constants and parameters, and turns each into a text.
func bindTexts(xs []ast.Expr, opt bind.Options, text func(*binder, ast.Expr) (string, error)) ([]string, error) {
	b, err := constants(&schema.Schema{}, opt)
	if err != nil {
		return nil, err
	}
	xs, err = bind.Listed(xs, plan.Type{}, opt.Params)
	if err != nil {
		return nil, err
	}
	out := make([]string, len(xs))
	for i, x := range xs {
		out[i], err = text(b, x)
		if err != nil {
			return nil, err
		}
	}
	return out, nil
}

func (b *binder) listValue(x ast.Expr) (string, error) {
	if s, ok := writtenNumber(x); ok {
		return s, nil
	}
	o, err := b.Operand(x)
	if err != nil {
		return "", err
	}
	if c, ok := plan.AsConst(o.E); ok {
		switch c.Value.Kind {
		case schema.KindInt:
			return strconv.FormatInt(c.Value.I, 10), nil
		case schema.KindText:
			return c.Value.S, checkListText(x.Span(), c.Value.S)
		}
	}
	return "", diag.New(diag.Type, x.Span(), "a list holds texts and numbers; %s", o.Describe()).WithHint("%s", phrase.AsText(x))
}

// writtenNumber is the text of a number as it is written.
func writtenNumber(x ast.Expr) (string, bool) {
	switch x := ast.Bare(x).(type) {
	case *ast.Literal:
		return x.Text, x.Kind >= ast.LitInt && x.Kind <= ast.LitFloat
	case *ast.Unary:
		if l, ok := x.X.(*ast.Literal); ok && x.Op == ast.OpNeg && l.Kind >= ast.LitInt && l.Kind <= ast.LitFloat {
			return "-" + l.Text, true
		}
	}
	return "", false
}

func checkListText(at diag.Span, s string) error {
	switch {
	case len(s) > schema.MaxSetValueBytes:
		return diag.New(diag.Limit, at, "a value of a list is at most %d bytes long", schema.MaxSetValueBytes)
	case !utf8.ValidString(s):
		return diag.New(diag.Invalid, at, "a value of a list is valid UTF-8")
	}
	return nil
}

// AlterList binds ALTER LIST.
func AlterList(s *ast.AlterList, sch *schema.Schema, opt bind.Options) (*ListChange, error) {
	t, err := tableNamed(s.Name, sch, true)
	if err != nil {
		return nil, err
	}
	if err := bind.CheckParameters(s, opt.Params); err != nil {
		return nil, err
	}
	values, err := ListValues(s.Values, opt)
	return &ListChange{Table: *t, Add: s.Add, Values: values}, err
}

func tableWord(list bool) string {
	if list {
		return "list"
	}
	return "look-up"
}

// DropTable returns the id of the look-up or list that DROP LOOKUP or DROP LIST names, unless segments use it.
func DropTable(s *ast.Drop, sch *schema.Schema) (schema.TableID, error) {
	list := s.Kind == ast.KindList
	t, err := tableNamed(s.Name, sch, list)
	if err != nil {
		return 0, err
	}
	return t.ID, unused(s.Name, tableWord(list), "dropped", tableUsers(sch, t.ID))
}

// RenameTable returns the look-up or list under its new name.
func RenameTable(s *ast.Rename, sch *schema.Schema) (*schema.Table, error) {
	list := s.Kind == ast.KindList
	t, err := tableNamed(s.Name, sch, list)
	if err != nil {
		return nil, err
	}
	if _, ok := sch.Table(s.To.Name, list); ok {
		return nil, diag.New(diag.Exists, s.To.At, "there is a %s %s already", tableWord(list), phrase.Name(s.To.Name)).WithHint("choose another name, or drop that one first")
	}
	out := *t
	out.Name = s.To.Name
	return &out, checkName(s.To.At, "a "+tableWord(list), s.To.Name, nil)
}

func tableUsers(sch *schema.Schema, id schema.TableID) []*schema.Segment {
	return users(sch, func(g *schema.Segment) bool { return slices.Contains(g.Tables, id) })
}
