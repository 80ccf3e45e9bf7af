package bind

import (
	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// lookupGaps is an optional interface of plan.LookupRows, needed to test whether a row exists.
type lookupGaps interface {
	// Gaps returns the column with the fewest nulls, and the keys of the rows in which it is null. The slice is shared and
	// must not be changed. Without columns it returns -1 and all keys.
	Gaps() (column int, keys []string)
}

// KeyType returns the type of a look-up's key: INT or TEXT. tables may be nil.
func KeyType(t *schema.Table, sch *schema.Schema, tables Tables) schema.Type {
	if HasIntegerKey(t, sch, tables) {
		return schema.Type{Kind: schema.KindInt}
	}
	return schema.Type{Kind: schema.KindText}
}

// HasIntegerKey reports whether a look-up's key is an INT. Otherwise it is a TEXT.
func HasIntegerKey(t *schema.Table, sch *schema.Schema, tables Tables) bool {
	kind := t.KeyKind
	if kind == schema.KindNull {
		kind = unstoredKeyKind(t, sch, tables)
	}
	if kind != schema.KindInt || tables == nil {
		return kind == schema.KindInt
	}
	// The rows may be newer than the schema, and hold the key that has widened the type.
	rows, ok := tables.Lookup(t.ID).(interface{ AllKeysAreIntegers() bool })
	return ok && rows.AllKeysAreIntegers()
}

// unstoredKeyKind returns the type that a key showed before data format 16, from which on the catalog stores it.
func unstoredKeyKind(t *schema.Table, sch *schema.Schema, tables Tables) schema.Kind {
	if t.List() || t.Refusals || names.IsTransitions(t) || onlyTextKeys(tables) {
		return schema.KindText
	}
	return sch.KeyKindFor(t.Key)
}

// lookupKey binds the key column of a look-up, such as products.sku: the event's property if that row exists, and otherwise
// null. It returns nil for any other name.
//
// A plan can read only a look-up's value columns. So a row exists if its fullest column is not null, or its key is among the
// listed exceptions. These change with the rows, so the plan is valid for one version of the look-up.
func (b *binder) lookupKey(x *ast.Name) (plan.Expr, error) {
	t, ok := b.sch.Table(x.Parts[0].Name, false)
	if !ok || ast.Dotted(x.Parts[1:]) != t.Key || b.scope.Kind != names.OfEvent {
		return nil, nil
	}
	key, err := b.scope.Property(b.scope.Events, t.Key, x.Span())
	if key == nil || err != nil {
		return nil, err
	}
	if k := key.T.Kind; k != schema.KindText && k != schema.KindInt && k != schema.KindKey {
		return nil, diag.New(diag.Type, x.Span(), "the look-up %s is found by a TEXT, INT or KEY; the property %s is %s", phrase.Name(t.Name), phrase.Name(t.Key), key.T)
	}
	if needs := b.scope.Needs; needs != nil {
		needs.Tables = append(needs.Tables, t.ID)
	}
	// Programs know the key of an INT property as a number here, even if the look-up stores a TEXT.
	var value plan.Expr = key
	if t.KeyKind == schema.KindInt && key.T.Kind == schema.KindText {
		value = &plan.Cast{X: key, T: plan.Of(t.KeyKind)}
	}
	if b.tables == nil { // the plan is only being validated
		return b.keys.add(value), nil
	}
	rows := b.tables.Lookup(t.ID)
	gaps, ok := rows.(lookupGaps)
	if !ok {
		return nil, diag.New(diag.Unavailable, x.Span(), "this node does not hold the keys of the look-up %s", phrase.Name(t.Name)).WithHint("try again in a moment")
	}
	_, keys := gaps.Gaps()
	b.size.listValues += len(keys)
	if b.size.listValues > maxListedValues {
		return nil, diag.New(diag.Limit, x.Span(), "too many rows of the look-up %s lack values to tell them from missing rows", phrase.Name(t.Name)).
			WithHint("give it a column that every row has").Because(diag.NotOnePlan)
	}
	return b.keys.add(nullUnless(HasLookupRow(t, rows, key), value)), nil
}

// HasLookupRow returns the condition that a look-up has a row with a key. It is nil if too many rows lack values to tell.
func HasLookupRow(t *schema.Table, rows plan.LookupRows, key plan.Expr) plan.Expr {
	gaps, ok := rows.(lookupGaps)
	if !ok {
		return nil
	}
	column, keys := gaps.Gaps()
	if len(keys) > maxListedValues {
		return nil
	}
	isListed := &plan.In{X: key, Values: asKeys(keys, key.Type().Kind, plan.DecimalKeysOf(rows))}
	if column < 0 {
		return isListed
	}
	look := &plan.Look{Key: key, Lookup: t.ID, Column: column, Rows: rows, T: plan.Type{Type: t.Columns[column].Type}}
	hasValue := &plan.Not{X: &plan.IsNull{X: look}}
	if len(keys) == 0 {
		return hasValue
	}
	return &plan.Or{Terms: []plan.Expr{hasValue, isListed}}
}

// nullLike returns an expression that is null exactly when x is. For a look-up key that is a column without nulls, so that a
// join's test depends only on the look-up row.
func nullLike(x plan.Expr) plan.Expr {
	key, ok := x.(*plan.Case)
	if !ok || len(key.Whens) != 1 || key.Else == nil || !plan.Nothing(key.Else) {
		return x
	}
	hasValue, ok := key.Whens[0].Cond.(*plan.Not)
	if !ok {
		return x
	}
	property := key.Whens[0].Then
	if converted, ok := property.(*plan.Cast); ok {
		property = converted.X
	}
	if isNull, ok := hasValue.X.(*plan.IsNull); ok {
		if look, ok := isNull.X.(*plan.Look); ok && look.Key == property {
			return look
		}
	}
	return x
}

// asKeys converts look-up keys to values of a property's kind. decimals may be nil.
func asKeys(keys []string, kind schema.Kind, decimals plan.DecimalKeys) []schema.Value {
	has := func(key string) bool { return decimals == nil || decimals.Has(key) }
	values := make([]schema.Value, 0, len(keys))
	for _, key := range keys {
		switch kind {
		case schema.KindText:
			values = append(values, schema.Value{Kind: kind, S: key})
		case schema.KindKey:
			values = append(values, schema.Value{Kind: kind, I: int64(xxh3.HashString(key))})
		default:
			if n, ok := plan.JoinedInteger(key, has); ok {
				values = append(values, schema.Value{Kind: kind, I: n})
			}
		}
	}
	return values
}
