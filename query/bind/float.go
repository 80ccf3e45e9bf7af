package bind

import (
	"github.com/musterdb/muster/storage/schema"
)

// OlderRules is implemented by Tables that may be those of a cluster whose upgrade is not final, or of a log that is replayed.
// All nodes must read a condition alike, so a corrected rule begins at a version of the cluster.
type OlderRules interface {
	// ExactBesideFloat says that a DECIMAL is compared with a FLOAT without rounding, as before data format 13.
	// The binder asks only where the two are compared.
	ExactBesideFloat() bool
}

// roundBesideFloat makes the nearest FLOAT of a DECIMAL that is compared with a FLOAT. So 1.99 equals the FLOAT that was loaded as 1.99.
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
