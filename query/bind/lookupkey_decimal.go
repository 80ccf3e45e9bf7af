package bind

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// dropKeyDecimals makes a TEXT key such as 1.0 equal the INT that points to its row.
func dropKeyDecimals(b *binder, sides []operand, op ast.Op) {
	for i := range sides {
		key := &sides[i]
		if isEquality(op) && b.tables != nil && b.keys.hasOfKind(key.E, schema.KindText) && sides[1-i].E.Type().Kind == schema.KindInt {
			key.E = b.keys.add(withoutDecimals(key.E, b.sch, b.tables))
		}
	}
}

// withoutDecimals returns the key itself if no look-up has decimals. It may be that of any look-up, as after a UNION, so it keeps the
// decimals that tell two rows of one apart.
func withoutDecimals(key plan.Expr, sch *schema.Schema, tables Tables) plan.Expr {
	var shadowed []string
	hasDecimals := false
	for i := range sch.Tables {
		t := &sch.Tables[i]
		if t.List() || t.Refusals {
			continue
		}
		if keys := plan.DecimalKeysOf(tables.Lookup(t.ID)); keys != nil {
			hasDecimals = true
			shadowed = append(shadowed, keys.ShadowedKeys()...)
		}
	}
	if !hasDecimals {
		return key
	}
	digits := callOf(plan.FnRegexpReplace, textType, key, plan.TextConst(`\.00?$`), plan.TextConst(""))
	if len(shadowed) == 0 {
		return digits
	}
	slices.Sort(shadowed)
	isShadowed := &plan.In{X: key, Values: asKeys(slices.Compact(shadowed), schema.KindText, nil)}
	return &plan.Case{Whens: []plan.When{{Cond: isShadowed, Then: key}}, Else: digits, T: textType}
}

// keyProperty returns the property by which an event points to a row, or nil. names.Scope.KeyFor may have cast it.
func keyProperty(look *plan.Look) *plan.Prop {
	key := look.Key
	if digits, isCast := key.(*plan.Cast); isCast {
		key = digits.X
	}
	prop, _ := key.(*plan.Prop)
	return prop
}
