package bind

import (
	"strconv"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// lookupGaps is what the rows of a look-up have besides plan.LookupRows if statements are to ask whether a row is there.
type lookupGaps interface {
	// Gaps returns the column that is null in the fewest rows, and the keys of those rows, which are the same each time and
	// not to be changed. Of a look-up without columns it returns -1 and all keys.
	Gaps() (column int, keys []string)
}

// lookupKey binds products.sku, the key of a look-up: the event's property if there is a row with that key, and else null. It returns
// nil for any other name.
//
// A plan reads only the columns of a look-up. So a row is there if its fullest column has a value, or its key is among the few without
// one. Those are known only for the moment of a statement, so a stored condition cannot ask this.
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
	if b.scope.Needs != nil || len(b.refs.path) > 0 {
		return nil, diag.New(diag.Name, x.Span(), "a stored condition cannot ask whether the look-up %s has a row", phrase.Name(t.Name)).
			WithHint("compare one of its other columns; the event's own property is %s", phrase.Name(t.Key))
	}
	if b.tables == nil { // such a plan is only checked
		return key, nil
	}
	rows := b.tables.Lookup(t.ID)
	gaps, ok := rows.(lookupGaps)
	if !ok {
		return nil, diag.New(diag.Unavailable, x.Span(), "this node does not hold the keys of the look-up %s", phrase.Name(t.Name)).WithHint("try again in a moment")
	}
	column, keys := gaps.Gaps()
	b.listValues += len(keys)
	if b.listValues > maxListedValues {
		return nil, diag.New(diag.Limit, x.Span(), "too many rows of the look-up %s lack values to tell them from missing rows", phrase.Name(t.Name)).
			WithHint("give it a column that every row has").Because(diag.NotOnePlan)
	}
	var there plan.Expr = &plan.In{X: key, Values: asKeys(keys, key.T.Kind)}
	if column >= 0 {
		look := &plan.Look{Key: key, Lookup: t.ID, Column: column, Rows: rows, T: plan.Type{Type: t.Columns[column].Type}}
		hasValue := &plan.Not{X: &plan.IsNull{X: look}}
		if len(keys) == 0 {
			there = hasValue
		} else {
			there = &plan.Or{Terms: []plan.Expr{hasValue, there}}
		}
	}
	return where(there, key), nil
}

// asKeys returns the values of a property that point to the rows with some keys.
func asKeys(keys []string, kind schema.Kind) []schema.Value {
	values := make([]schema.Value, 0, len(keys))
	for _, key := range keys {
		switch kind {
		case schema.KindText:
			values = append(values, schema.Value{Kind: kind, S: key})
		case schema.KindKey:
			values = append(values, schema.Value{Kind: kind, I: int64(xxh3.HashString(key))})
		default: // an INT stands for its digits, so 007 is no key of one
			if n, err := strconv.ParseInt(key, 10, 64); err == nil && strconv.FormatInt(n, 10) == key {
				values = append(values, schema.Value{Kind: kind, I: n})
			}
		}
	}
	return values
}
