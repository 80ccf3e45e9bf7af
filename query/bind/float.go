package bind

import (
	"github.com/musterdb/muster/storage/schema"
)

// roundBesideFloat converts a DECIMAL that is compared with a FLOAT to the nearest FLOAT. So 1.99 equals the FLOAT that was
// loaded as 1.99.
func (b *binder) roundBesideFloat(sides []operand) {
	for i := range 2 {
		if sides[i].E.Type().Kind == schema.KindDecimal && sides[1-i].E.Type().Kind == schema.KindFloat && !b.exactBesideFloat() {
			sides[i].E = asFloat(sides[i].E)
		}
	}
}
