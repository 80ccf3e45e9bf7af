package bind

import (
	"github.com/musterdb/muster/storage/schema"
)

// OlderRules is implemented by Tables during a rolling upgrade or the replay of a log. All nodes must bind a condition in
// the same way, so a corrected rule takes effect at a cluster version.
type OlderRules interface {
	// ExactBesideFloat says that a DECIMAL is compared with a FLOAT without rounding, as before data format 13.
	// The binder asks only where the two are compared.
	ExactBesideFloat() bool
}

// roundBesideFloat converts a DECIMAL that is compared with a FLOAT to the nearest FLOAT. So 1.99 equals the FLOAT that was
// loaded as 1.99.
func (b *binder) roundBesideFloat(sides []operand) {
	for i := range 2 {
		if sides[i].E.Type().Kind == schema.KindDecimal && sides[1-i].E.Type().Kind == schema.KindFloat && !b.exactBesideFloat() {
			sides[i].E = asFloat(sides[i].E)
		}
	}
}

func (b *binder) exactBesideFloat() bool {
	rules, ok := b.tables.(OlderRules)
	return ok && !b.postgres() && rules.ExactBesideFloat()
}
