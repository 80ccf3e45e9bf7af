package typing

import "github.com/musterdb/muster/storage/schema"

// Scales are the numbers of decimals that a way in may give an inferred DECIMAL, in ascending order.
type Scales []uint8

// InferredScale is the most decimals that statements, JSON and files give a DECIMAL.
const InferredScale = 6

// The scales of each way in. The manual has them in rule 28.1.
var (
	// ValueScales are those of statements and of JSON. Their first value says little about the later ones, and to widen a type
	// converts all that is stored.
	ValueScales = Scales{InferredScale}
	// TextScales are those of a column of CSV or other texts, which is written with as many decimals as it is meant to have.
	TextScales = Scales{2, 3, 4, 5, InferredScale}
	// TrackingScales are few, since a base remembers every change of a type, and a source makes one whenever a value needs it.
	TrackingScales = Scales{2, InferredScale, 9}
)

// NumberType returns the type that open schema gives numbers of so many digits before their point and decimals behind it: INT
// without decimals, else the DECIMAL of the least scale that holds them, else FLOAT. Whether a whole number fits into 64 bits is
// for the caller to know.
func NumberType(digits, decimals int, scales Scales) schema.Type {
	if decimals == 0 {
		return schema.Type{Kind: schema.KindInt}
	}
	for _, scale := range scales {
		if decimals <= int(scale) && digits+int(scale) <= schema.MaxScale {
			return schema.Type{Kind: schema.KindDecimal, Scale: scale}
		}
	}
	return schema.Type{Kind: schema.KindFloat}
}
