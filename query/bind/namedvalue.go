package bind

import (
	"errors"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// A named value (a computed attribute) is inlined at each use, under the clock that applies there. So it is as fast as its
// expression, and nothing below the binder knows about it. Like a segment it is pushed on the reference path, which limits
// the depth and size of the expansion.

// nameOfRow binds a name of a row: a column, a named value or a waterfall.
func (b *binder) nameOfRow(x *ast.Name) (plan.Expr, error) {
	v := b.scope.Value(x)
	if v == nil {
		return b.nameOrWaterfall(x)
	}
	if b.scope.Kind == names.OfEvent {
		prop, _ := b.scope.Property(b.scope.Events, ast.Dotted(x.Parts), x.Span())
		if prop != nil {
			return nil, diag.New(diag.Invalid, x.Span(), "%s could be a property or the contact's named value %s", phrase.Expr(x), phrase.Name(v.Name)).
				WithHint("rename one of them: RENAME ATTRIBUTE %s TO …", phrase.Name(v.Name))
		}
	}
	e, err := b.namedValue(v, x.Span())
	if err != nil && b.unnamed != nil && len(b.refs.path) == 0 && b.unnamed(v.Name) {
		return b.failingValue(v, err)
	}
	return e, err
}

// failingValue replaces an invalid named value by an expression that raises the same error when it is computed. A statement
// that includes it only through * can then still run.
func (b *binder) failingValue(v *schema.Segment, err error) (plan.Expr, error) {
	known, ok := errors.AsType[*diag.Error](err)
	if !ok || known.Code != diag.Invalid && known.Code != diag.Type && known.Code != diag.Name && known.Code != diag.Overflow {
		return nil, err
	}
	b.refs.failed = false
	// The id prevents constant folding.
	id := &plan.Attr{ID: schema.AttrIDOf, T: plan.Of(schema.KindText)}
	return plan.NamedFail.Call(plan.Type{Type: valueType(v, b.sch)}, plan.TextConst(known.Msg), id), nil
}

// namedValue binds a reference to a named value.
func (b *binder) namedValue(v *schema.Segment, at diag.Span) (plan.Expr, error) {
	if needs := b.scope.Needs; needs != nil {
		needs.Uses = append(needs.Uses, v.ID)
	}
	selectorsBefore := b.selectors
	e, err := b.inlineValue(v, at)
	if err != nil {
		return nil, b.wrapValueError(v, at, err)
	}
	if b.selectors > selectorsBefore && b.scope.Kind == names.OfEvent && !b.scope.Table {
		return nil, valueInFilterError(v, at)
	}
	return e, nil
}

// valueInFilterError reports a named value that reads events or other contacts, inside an event filter.
func valueInFilterError(v *schema.Segment, at diag.Span) error {
	return diag.New(diag.Invalid, at, "this place is about one event, and the named value %s asks for others", phrase.Name(v.Name)).
		WithHint("use it outside the brackets, or store it first: UPDATE contacts SET other_name = %s WHERE TRUE", phrase.Name(v.Name))
}

// inlineValue binds a named value's expression, with the value on the reference path.
func (b *binder) inlineValue(v *schema.Segment, at diag.Span) (e plan.Expr, err error) {
	of := definition{v, wholeSegment}
	if err := b.enterSegment(of, at); err != nil {
		return nil, err
	}
	sc := b.contactScope()
	sc.Needs = nil // these dependencies are recorded with the value
	err = b.withScope(sc, func() error {
		x, err := b.tree(of)
		if err == nil {
			e, err = b.expr(x)
		}
		return err
	})
	b.refs.path = b.refs.path[:len(b.refs.path)-1]
	return e, err
}

// wrapValueError moves an error inside a named value to the place of its use.
func (b *binder) wrapValueError(v *schema.Segment, at diag.Span, err error) error {
	d, ok := errors.AsType[*diag.Error](err)
	if !ok {
		return err
	}
	out := *d
	out.Span = at
	out.Text = ""
	if b.refs.failed {
		return &out
	}
	b.refs.failed = true
	out.Msg = "the named value " + phrase.Name(v.Name) + " is not valid any more"
	out.Hint = "write it anew with CREATE OR REPLACE ATTRIBUTE " + phrase.Name(v.Name) + " AS …"
	// The reason may quote the expression, which masks hide.
	if !b.sch.PersonalDefinitions()[v.ID] {
		out.Msg += ": " + d.Msg
		out.Hint = phrase.JoinHints(d.Hint, out.Hint)
	}
	return &out
}

// markValue records in the query's last item which named value it is, if any.
func (b *binder) markValue(q *plan.Query, written ast.Expr) {
	n, isName := ast.Bare(written).(*ast.Name)
	if !isName || b.scope.group != nil || b.relation != nil {
		return
	}
	if v := b.scope.Value(n); v != nil {
		q.Items[len(q.Items)-1].Value = v.ID
	}
}

// starOfValues adds the named values to the columns of *.
func (b *binder) starOfValues(q *plan.Query, at diag.Span) error {
	for i := range b.sch.Values {
		v := &b.sch.Values[i]
		e, err := b.namedValue(v, at)
		if err != nil {
			e, err = b.failingValue(v, err)
		}
		if err != nil {
			return err
		}
		item := plan.Item{Name: v.Name, X: e}
		if b.isReading(e) {
			item = b.column(v.Name, e)
		}
		item.Value = v.ID
		q.Items = append(q.Items, item)
		noteDays(b, e)
	}
	return nil
}

// NamesValue reports whether one of the plain fields of a trigger or a watch is a named value, so that they are a select list.
func NamesValue(fields []ast.Name, sch *schema.Schema) bool {
	for i := range fields {
		if _, ok := sch.Value(ast.Dotted(fields[i].Parts)); ok {
			return true
		}
	}
	return false
}

// StoredValue binds the expression of a new named value, and returns its dependencies. It cannot have parameters.
func StoredValue(x ast.Expr, sch *schema.Schema, opt Options) (*names.Needs, error) {
	opt.Params = nil
	opt.Dialect = ast.Muster
	needs := &names.Needs{}
	b, err := newBinder(sch, opt, names.Scope{Needs: needs})
	if err != nil {
		return nil, err
	}
	b.refs.reserve()
	e, err := b.expr(x)
	if err != nil {
		return nil, err
	}
	if e.Type().Kind == schema.KindNull {
		return nil, diag.New(diag.Type, x.Span(), "NULL has no type, and an attribute needs one").WithHint("write CAST(NULL AS TEXT), or another type")
	}
	needs.Sort()
	return needs, checkPlanSize(plan.Size(e, maxNodes), x.Span())
}

// GuardValue binds a select list of one named value, which is the zone or the cap of a trigger. A guard sees one contact, so the value must
// not need others.
func GuardValue(name string, sch *schema.Schema, opt Options) (*plan.Query, error) {
	value := &ast.Name{Parts: []ast.Ident{{Name: name, Quoted: true}}}
	q, err := Fields([]ast.Item{{X: value}}, sch, Options{Clock: opt.Clock, Tables: opt.Tables})
	if err == nil && len(q.Relatives) > 0 {
		return nil, diag.New(diag.Invalid, diag.Span{}, "%s compares contacts or asks for the history of a segment, which the zone or the cap of a trigger cannot do", phrase.Name(name)).
			WithHint("store it with UPDATE contacts SET other_name = %s WHERE TRUE, and name that attribute", phrase.Name(name))
	}
	return q, err
}

// GuardAttribute returns the attribute that a trigger names as its zone or its cap. Of a named value it has only the name and the type.
func GuardAttribute(name *ast.Name, sch *schema.Schema) (schema.Attribute, error) {
	if a, ok := sch.Attr(ast.Dotted(name.Parts)); ok {
		return a, nil
	}
	v, ok := sch.Value(ast.Dotted(name.Parts))
	if !ok {
		return schema.Attribute{}, names.UnknownAttribute(sch, name)
	}
	q, err := GuardValue(v.Name, sch, Options{Clock: v.Created, Tables: emptyTables{}})
	if d, known := errors.AsType[*diag.Error](err); known {
		placed := *d
		placed.Span = name.Span()
		return schema.Attribute{}, &placed
	}
	if err != nil {
		return schema.Attribute{}, err
	}
	return schema.Attribute{Name: v.Name, Type: q.Items[0].X.Type().Type}, nil
}

// ValueAttributes describes the named values of a schema as attributes without ids, for what lists or completes names. A type is TEXT
// where the expression does not bind any more.
func ValueAttributes(sch *schema.Schema) []schema.Attribute {
	if len(sch.Values) == 0 {
		return nil
	}
	personal := sch.PersonalDefinitions()
	all := make([]schema.Attribute, len(sch.Values))
	for i := range sch.Values {
		v := &sch.Values[i]
		all[i] = schema.Attribute{Name: v.Name, Type: valueType(v, sch), Personal: personal[v.ID], DisplayName: v.DisplayName}
	}
	return all
}

func valueType(v *schema.Segment, sch *schema.Schema) schema.Type {
	if v.Type.Kind != schema.KindNull {
		return v.Type
	}
	unknown := schema.Type{Kind: schema.KindText}
	// No type depends on the clock or on the rows of a table.
	b, err := newBinder(sch, Options{Clock: v.Created, Tables: emptyTables{}, PastRetention: true}, names.Scope{})
	if err != nil {
		return unknown
	}
	e, err := b.inlineValue(v, diag.Span{})
	if err != nil {
		return unknown
	}
	return e.Type().Type
}

// emptyTables has every look-up and list, without rows.
type emptyTables struct{}

func (emptyTables) Lookup(schema.TableID) plan.LookupRows { return emptyRows{} }
func (emptyTables) List(schema.TableID) ListRows          { return emptyRows{} }

type emptyRows struct{}

func (emptyRows) Version() uint64                      { return 0 }
func (emptyRows) Len() int                             { return 0 }
func (emptyRows) Values(schema.Type) []schema.Value    { return nil }
func (emptyRows) Value(string, int) schema.Value       { return schema.Value{} }
func (emptyRows) ValueByHash(uint64, int) schema.Value { return schema.Value{} }
func (emptyRows) Gaps() (int, []string)                { return -1, nil }
