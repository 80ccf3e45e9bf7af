package vector

import (
	"math"

	"github.com/musterdb/muster/engine/exec/lookup"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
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

// refusals is the table of a channel.
type refusals interface {
	Refuses(scalar.Recipient) bool
	// RefusedKeys returns the keys of the rows with a standing refusal. It is nil while searching so many one by one is cheaper.
	RefusedKeys(lookup.Demand) *lookup.KeySet
}

// refused compiles schema.RecipientRefusedColumn, without making the text of its key. It returns nil for any other column.
func (c *compiler) refused(x *plan.Look) operation {
	table, hasRows := x.Rows.(refusals)
	key, isCall := x.Key.(*plan.Call)
	if !hasRows || !isCall || x.Column != schema.RecipientRefusedColumn {
		return nil
	}
	_, args := key.Named()
	return &binary{c.compile(args[0]), c.compile(args[1]), func(b *batch, ids, addresses *Vector) *Vector {
		return b.refused(table, ids, addresses)
	}}
}

func (b *batch) refused(table refusals, ids, addresses *Vector) *Vector {
	valid := b.known(addresses)
	refused := zeros[uint64](b.Scratch, kernel.Words(b.n))
	keys := table.RefusedKeys(lookup.Demand{Keys: kernel.Count(valid), Account: reserve.From(b.ctx)})
	idCodes, addressCodes := b.Ints(ids), b.Ints(addresses)
	for i := range scan.RowsOf(b.known(addresses)) {
		address := scalar.AddressOf(addresses.Dict.Text(int(addressCodes[i]), &b.spare[0]))
		isAsSpelled := address.Key == address.Spelled
		switch {
		case address.Key == 0:
			valid[i>>6] &^= 1 << (i & 63)
		case keys != nil && isAsSpelled && keys.Has(address.Key):
			refused[i>>6] |= 1 << (i & 63)
		default:
			// The choices are read only where the rows do not decide by themselves.
			person := scalar.PersonKey(ids.Dict.Text(int(idCodes[i]), &b.spare[1]))
			mayRefuse := keys == nil || keys.Has(person) || !isAsSpelled && (keys.Has(address.Key) || keys.Has(address.Spelled))
			if mayRefuse && table.Refuses(scalar.Recipient{Person: person, Address: address}) {
				refused[i>>6] |= 1 << (i & 63)
			}
		}
	}
	return b.OfBits(b.n, refused, valid)
}
