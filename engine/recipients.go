package engine

import (
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// Finding contacts by the keys under which a channel's refusals know them.

// recipientIndex has the contacts by the keys of their addresses, or by their scalar.PersonKey.
type recipientIndex struct {
	*storage.RowIndex
	reader *AttributeReader // nil for persons
	id     []byte
}

// maxRecipientIndexes bounds those that former definitions of channels leave behind.
const maxRecipientIndexes = 16

// fetchedKeys is for how many look-ups in an index the processor waits at once.
const fetchedKeys = 64

// FindRecipients calls found, under the shard's latch, for each contact whose address has one of some keys (scalar.AddressOf). The address
// must depend on attributes alone. If it is nil, the keys are those of persons. It returns the keys that too many contacts have had to
// find them all.
func (s *Shard) FindRecipients(address plan.Expr, env scalar.Env, keys []int64, found func(key int64, v *storage.View, row uint32)) (crowded []int64, err error) {
	err = s.readRecipients(address, env, keys, func(index *recipientIndex, v *storage.View) {
		for i, key := range keys {
			if i%fetchedKeys == 0 {
				index.Fetch(keys[i:min(i+fetchedKeys, len(keys))])
			}
			isComplete := index.Candidates(uint32(key), func(row uint32) {
				if index.has(v, row, key) {
					found(key, v, row)
				}
			})
			if !isComplete {
				crowded = append(crowded, key)
			}
		}
	})
	return crowded, err
}

// CountRecipients adds to counts at least as many as FindRecipients would find for each key. It reads only the index.
func (s *Shard) CountRecipients(address plan.Expr, env scalar.Env, keys []int64, counts []int32) error {
	return s.readRecipients(address, env, keys, func(index *recipientIndex, _ *storage.View) {
		for i, key := range keys {
			index.Candidates(uint32(key), func(uint32) { counts[i]++ })
		}
	})
}

func (s *Shard) readRecipients(address plan.Expr, env scalar.Env, keys []int64, read func(*recipientIndex, *storage.View)) error {
	if len(keys) == 0 {
		return nil
	}
	s.indexes.mu.Lock()
	defer s.indexes.mu.Unlock()
	index, err := s.indexes.ofRecipients(address, env)
	if err != nil {
		return err
	}
	if err := s.refreshIndex(index.RowIndex); err != nil {
		return err
	}
	return s.Read(func(v *storage.View) error {
		read(index, v)
		s.indexes.settle(v.Schema())
		return nil
	})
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
		index.reader, err = NewAttributeReader(address, env)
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
	if x.reader == nil {
		x.id = v.AppendID(x.id[:0], row)
		return [2]int64{scalar.PersonKey(x.id)}
	}
	address := x.reader.Address(v, row)
	return [2]int64{address.Key, address.Spelled}
}

// AttributeReader evaluates an expression of attributes for single contacts. It is used by one goroutine at a time.
type AttributeReader struct {
	expr *scalar.Expr
	attr *plan.Attr // the expression, if it is only that
	row  attributeRow
	buf  column.TextBuffer
}

// NewAttributeReader compiles an expression.
func NewAttributeReader(x plan.Expr, env scalar.Env) (*AttributeReader, error) {
	expr, err := scalar.Compile(x, env)
	attr, _ := x.(*plan.Attr)
	return &AttributeReader{expr: expr, attr: attr}, err
}

// IsTrue tests a condition. One that cannot be computed is not true.
func (r *AttributeReader) IsTrue(v *storage.View, row uint32) bool {
	r.row.view, r.row.row = v, row
	truth, err := r.expr.Test(&r.row)
	return err == nil && truth == scalar.True
}

// Address reads a TEXT as an address. One that cannot be computed is blank.
func (r *AttributeReader) Address(v *storage.View, row uint32) scalar.Address {
	if r.attr != nil {
		if c, place := v.Cell(r.attr.ID, row); c != nil {
			return scalar.AddressOf(c.TextIn(&r.buf, place))
		}
	}
	r.row.view, r.row.row = v, row
	value, _ := r.expr.Value(&r.row)
	return scalar.AddressOf(text.Bytes(value.S))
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
