package names

import (
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// olderKeys is implemented by look-ups that may be of a moment before data format 17.
type olderKeys interface {
	// OnlyPlainIntegers says that an INT does not find a key such as 1.0. It is asked only where there is such a key.
	OnlyPlainIntegers() bool
}

// KeyFor returns the key of a Look. Under the older rule an INT is sought as a text, which finds only itself.
func (s Scope) KeyFor(look *plan.Look, key plan.Expr) plan.Expr {
	rules, mayBeOlder := s.Lookups.(olderKeys)
	if mayBeOlder && key.Type().Kind == schema.KindInt && plan.DecimalKeysOf(look.Rows) != nil && rules.OnlyPlainIntegers() {
		return &plan.Cast{X: key, T: plan.Of(schema.KindText)}
	}
	return key
}
