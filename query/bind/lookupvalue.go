package bind

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// FileLookups holds the look-ups that a client has fetched for a file's column mapping. With other Tables a mapping cannot
// use look-ups.
type FileLookups map[schema.TableID]plan.LookupRows

// Lookup implements Tables.
func (f FileLookups) Lookup(id schema.TableID) plan.LookupRows { return f[id] }

// List implements Tables.
func (FileLookups) List(schema.TableID) ListRows { return nil }

// lookupValue binds product[key].name: a column of the look-up's row whose key is a value. A SET of keys gives the SET of their values.
func (b *binder) lookupValue(x *ast.LookupValue) (plan.Expr, error) {
	_, ofFile := b.tables.(FileLookups)
	if b.scope.Kind == names.OfFile && !ofFile || b.scope.Kind == names.OfConstant && b.relation == nil {
		return nil, diag.New(diag.Invalid, x.At, "a look-up cannot be asked here").WithHint("store the key, and write %s[key].%s where it is read",
			phrase.Name(x.Lookup.Name), phrase.Name(ast.Dotted(x.Column)))
	}
	sc := b.scope.Scope
	sc.Lookups = b.tables
	look, err := sc.AnyRow(x)
	if err != nil {
		return nil, err
	}
	key, err := b.operand(x.Key)
	if err != nil {
		return nil, err
	}
	// COPY has read the look-up's own keys in the same way.
	if t, ok := b.sch.Table(x.Lookup.Name, false); ok && t.KeyKind == schema.KindInt && cellTextsOf(b, key).shown.Kind == schema.KindInt {
		key.E = &plan.Cast{X: key.E, T: plan.Of(schema.KindInt)}
	}
	look.Key = sc.KeyFor(look, key.E)
	switch key.E.Type().Kind {
	case schema.KindText, schema.KindInt, schema.KindKey:
	case schema.KindNull:
		look.Key = &plan.Const{T: plan.Of(schema.KindText)}
	case schema.KindSet:
		if look.T.Kind != schema.KindText && look.T.Kind != schema.KindInt {
			return nil, diag.New(diag.Type, x.At, "a SET of keys gives a SET of texts or whole numbers; %s is %s", phrase.Name(ast.Dotted(x.Column)), look.T).
				WithHint("ask with one key")
		}
		look.T = plan.Of(schema.KindSet)
	default:
		return nil, diag.New(diag.Type, x.Key.Span(), "the look-up %s is found by a TEXT, INT or KEY; %s", phrase.Name(x.Lookup.Name), key.Describe()).
			WithHint("the brackets hold the key of one row, and no condition: %s['key'].%s", phrase.Name(x.Lookup.Name), phrase.Name(ast.Dotted(x.Column)))
	}
	return look, b.checkStoredKey(key.E, keyFunctions, x.At)
}
