package vector

import (
	"math"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// addressKeys computes plan.NamedAddressKey.
func addressKeys(b *batch, x *Vector) *Vector {
	keys := zeros[int64](b.Scratch, b.n)
	valid := zeros[uint64](b.Scratch, kernel.Words(b.n))
	codes := b.Ints(x)
	for i := range scan.RowsOf(b.known(x)) {
		key, ok := scalar.AddressKey(x.Dict.Text(int(codes[i]), &b.spare[0]))
		keys[i] = key
		valid[i>>6] |= kernel.Bit(ok) << (i & 63)
	}
	return b.OfInts(schema.KindInt, keys, valid, 0, math.MaxInt64)
}
