package vector

import (
	"github.com/musterdb/muster/engine/exec/lookup"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// refusals is the table of a channel.
type refusals interface {
	RefusesBy(column int, r scalar.Recipient) bool
	// KeysRefusedBy returns the keys of the rows with a standing refusal. It is nil while searching so many one by one is cheaper.
	KeysRefusedBy(column int, d lookup.Demand) *lookup.KeySet
}

// refused compiles a column for which schema.IsRefusedColumn holds, without making the text of its key. It returns nil for any other.
func (c *compiler) refused(x *plan.Look) operation {
	table, hasRows := x.Rows.(refusals)
	key, isCall := x.Key.(*plan.Call)
	if !hasRows || !isCall || !schema.IsRefusedColumn(x.Column) {
		return nil
	}
	_, args := key.Named()
	return &binary{c.compile(args[0]), c.compile(args[1]), func(b *batch, ids, addresses *Vector) *Vector {
		return b.refused(table, x.Column, ids, addresses)
	}}
}

func (b *batch) refused(table refusals, column int, ids, addresses *Vector) *Vector {
	idCodes, addressCodes := b.Ints(ids), b.Ints(addresses)
	addressAt := func(i int) scalar.Address {
		return scalar.AddressOf(addresses.Dict.Text(int(addressCodes[i]), &b.spare[0]))
	}
	personAt := func(i int) int64 { return scalar.PersonKey(ids.Dict.Text(int(idCodes[i]), &b.spare[0])) }
	words := kernel.Words(b.n)
	valid, respelled := zeros[uint64](b.Scratch, words), zeros[uint64](b.Scratch, words)
	keys, spelled := zeros[int64](b.Scratch, b.n), zeros[int64](b.Scratch, b.n)
	for i := range scan.RowsOf(b.known(addresses)) {
		address := addressAt(i)
		keys[i], spelled[i] = address.Key, address.Spelled
		valid[i>>6] |= kernel.Bit(address.Key != 0) << (i & 63)
		respelled[i>>6] |= kernel.Bit(address.Key != address.Spelled) << (i & 63)
	}

	// The row of an address decides by itself, unless the address has two. The choices are read only for the other hits.
	refused, doubtful := zeros[uint64](b.Scratch, words), b.copyOfRows(b.n, valid)
	if set := table.KeysRefusedBy(column, lookup.Demand{Keys: kernel.Count(valid), Account: reserve.From(b.ctx)}); set != nil {
		hits := zeros[uint64](b.Scratch, words)
		set.Mark(hits, keys)
		copy(refused, hits)
		kernel.AndNot(refused, respelled)
		kernel.AndNot(doubtful, refused)
		if kernel.Count(respelled) > 0 {
			set.Mark(hits, spelled)
		}
		for i := range scan.RowsOf(doubtful) {
			keys[i] = personAt(i)
		}
		set.Mark(hits, keys)
		kernel.And(doubtful, hits)
	}
	for i := range scan.RowsOf(doubtful) {
		refused[i>>6] |= kernel.Bit(table.RefusesBy(column, scalar.Recipient{Person: personAt(i), Address: addressAt(i)})) << (i & 63)
	}
	return b.OfBits(b.n, refused, valid)
}
