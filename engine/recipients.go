package engine

import (
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Finding contacts by the keys under which a channel's refusals know them.

// recipientIndex has the contacts by the keys of their addresses, or by their scalar.PersonKey.
type recipientIndex struct {
	*storage.RowIndex
	address *scalar.Expr // nil for persons
	row     attributeRow
}

// maxRecipientIndexes bounds those that former definitions of channels leave behind.
const maxRecipientIndexes = 16

// FindRecipients calls found, under the shard's latch, for each contact whose address has one of some keys (scalar.AddressOf). The address
// must depend on attributes alone. If it is nil, the keys are those of persons. complete is as for Holders.
func (s *Shard) FindRecipients(address plan.Expr, env scalar.Env, keys []int64, found func(key int64, v *storage.View, row uint32)) (complete bool, err error) {
	if len(keys) == 0 {
		return true, nil
	}
	s.indexes.mu.Lock()
	defer s.indexes.mu.Unlock()
	index, err := s.indexes.ofRecipients(address, env)
	if err != nil {
		return false, err
	}
	if err := s.refreshIndex(index.RowIndex); err != nil {
		return false, err
	}
	complete = true
	err = s.Read(func(v *storage.View) error {
		for _, key := range keys {
			complete = index.Candidates(uint32(key), func(row uint32) {
				if index.has(v, row, key) {
					found(key, v, row)
				}
			}) && complete
		}
		s.indexes.settle(v.Schema())
		return nil
	})
	return complete, err
}

func (x *valueIndexes) ofRecipients(address plan.Expr, env scalar.Env) (index *recipientIndex, err error) {
	var name string
	if address != nil {
		name = plan.String(address)
	}
	if known := x.byAddress[name]; known != nil {
		return known, nil
	}
	index = &recipientIndex{}
	var attrs []schema.AttrID
	if address != nil {
		plan.Walk(address, func(part plan.Expr) {
			if attr, ok := part.(*plan.Attr); ok {
				attrs = append(attrs, attr.ID)
			}
		})
		index.address, err = scalar.Compile(address, env)
		if err != nil {
			return nil, err
		}
	}
	index.RowIndex = storage.NewRowIndex(attrs, index.appendHashes)
	if x.byAddress == nil || len(x.byAddress) == maxRecipientIndexes {
		x.byAddress = map[string]*recipientIndex{}
	}
	x.byAddress[name] = index
	return index, nil
}

func (x *recipientIndex) appendHashes(dst []uint32, v *storage.View, row uint32) []uint32 {
	keys := x.keysOf(v, row)
	for _, key := range slices.Compact(keys[:]) {
		if key != 0 {
			dst = append(dst, uint32(key))
		}
	}
	return dst
}

func (x *recipientIndex) has(v *storage.View, row uint32, key int64) bool {
	if !v.Alive(row) {
		return false
	}
	keys := x.keysOf(v, row)
	return slices.Contains(keys[:], key)
}

// keysOf returns the keys of a contact. 0 is none, as of an address that cannot be computed.
func (x *recipientIndex) keysOf(v *storage.View, row uint32) [2]int64 {
	x.row.view = v
	x.row.row = row
	if x.address == nil {
		return [2]int64{scalar.PersonKey(x.row.ID())}
	}
	value, err := x.address.Value(&x.row)
	if err != nil {
		return [2]int64{}
	}
	address := scalar.AddressOf(text.Bytes(value.S))
	return [2]int64{address.Key, address.Spelled}
}

// attributeRow is a stored contact without its events.
type attributeRow struct {
	scalar.NoRow
	view *storage.View
	row  uint32
	id   []byte
}

func (r *attributeRow) ID() []byte {
	r.id = r.view.AppendID(r.id[:0], r.row)
	return r.id
}

func (r *attributeRow) Attr(id schema.AttrID) schema.Value {
	if id == schema.AttrIDOf {
		return schema.Value{Kind: schema.KindText, S: string(r.ID())}
	}
	if c, place := r.view.Cell(id, r.row); c != nil {
		return c.Value(place)
	}
	return schema.Value{}
}
