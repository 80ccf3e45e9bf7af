package write

import (
	"regexp"
	"strconv"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// The rows of a look-up hold every key as a text, and an INT as its digits. This file converts the keys that statements write.

// declareKey takes the type of the key from the column list of CREATE LOOKUP.
func declareKey(t *schema.Table, f ast.Field, typ schema.Type) error {
	switch {
	case t.KeyKind != schema.KindNull:
		return diag.New(diag.Exists, f.Name.At, "the key %s is listed twice", phrase.Name(t.Key)).WithHint("list it once")
	case typ.Kind != schema.KindInt && typ.Kind != schema.KindText:
		return diag.New(diag.Type, f.Type.At, "the key of a look-up is INT or TEXT, not %s", typ).
			WithHint("leave %s out of the list, and it takes the type of its property", phrase.Name(t.Key))
	}
	t.KeyKind = typ.Kind
	t.ExactKeys = typ.Kind == schema.KindText
	return nil
}

// lookupKey binds the key of UPSERT LOOKUP or DELETE LOOKUP. As in product[key], a text is taken as it is.
func (b *binder) lookupKey(x ast.Expr) (string, error) {
	o, err := b.Operand(x)
	if err != nil {
		return "", err
	}
	if c, ok := plan.AsConst(o.E); ok && c.Value.Kind == schema.KindInt {
		return strconv.FormatInt(c.Value.I, 10), nil
	}
	return b.idText(x, "a look-up's key")
}

func (t *Target) isLookupKey(column TargetColumn) bool {
	return t.Lookup != nil && column.Name == t.Lookup.Key
}

// keyAsText converts a constant to the type of the look-up's key, and then to the text that is stored.
func (t *Target) keyAsText(column TargetColumn, o typing.Operand) (_ plan.Expr, err error) {
	integer := plan.Of(schema.KindInt)
	value := o.E
	from := value.Type()
	isPostgres := t.binder.dialect == ast.PostgreSQL
	switch {
	case t.integerKey && from.Numeric() && isPostgres:
		value = &plan.Cast{X: value, T: integer, Strict: true}
	case t.integerKey && from.Numeric():
		value, err = t.binder.Assigned(column.Name, integer.Type, o)
	case from.Kind != schema.KindInt:
		return t.binder.Assigned(column.Name, column.Type, o)
	}
	return &plan.Cast{X: value, T: plan.Of(schema.KindText)}, err
}

// quotedInteger matches the ways to write an integer, such as 9, +09 and 9.0.
var quotedInteger = regexp.MustCompile(`^\s*([-+]?\d+)(?:\.0*)?\s*$`)

// NormaliseKeys converts the quoted keys in the values of all rows, if the target is a look-up with an INT key. If one of them is no
// integer, all stay as they are written, because the statement widens the key to TEXT.
func (p *InsertPlan) NormaliseKeys(rows [][]schema.Value) {
	if !p.integerKey {
		return
	}
	column := p.Position(p.Lookup.Key)
	converted := map[int]string{}
	for i, row := range rows {
		if _, isNormal := plan.IntegerKey(row[column].S); isNormal {
			continue
		}
		n, err := strconv.ParseInt(quotedInteger.ReplaceAllString(row[column].S, "$1"), 10, 64)
		if err != nil {
			return
		}
		converted[i] = strconv.FormatInt(n, 10)
	}
	for i, key := range converted {
		rows[i][column].S = key
	}
}

// WidensKey reports whether storing a row with some key changes the type of a look-up's key, and returns the warning for that.
func WidensKey(t *schema.Table, key string) (warning string, widens bool) {
	if _, isInteger := plan.IntegerKey(key); isInteger || t.KeyKind != schema.KindInt {
		return "", false
	}
	return "the key of the look-up " + phrase.Name(t.Name) + " changes from INT to TEXT, because " + phrase.Text(key) + " is not a plain integer", true
}
