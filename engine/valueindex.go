package engine

import (
	"maps"
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// valueIndexes are those that a shard has been asked by. Each is made when it is first needed, and kept while its attribute is there.
type valueIndexes struct {
	mu        sync.Mutex // is taken before the shard's latch
	byAttr    map[schema.AttrID]*storage.ValueIndex
	byFormer  map[schema.AttrID]*storage.FormerAddressIndex
	byAddress map[string]*recipientIndex // by the text of the address's plan
	scans     map[schema.AttrID]int      // see countScan
	bytes     atomic.Int64
}

// Holder is a contact that has a value.
type Holder struct {
	ID    string
	Value string // as it is stored
}

// Holders returns the contacts that have one of some texts in a TEXT attribute, whatever their case and the blanks around them. It
// sees all that was committed before it was called. complete is false if too many have had one of the texts to list them.
func (s *Shard) Holders(attr schema.AttrID, values []string) (holders []Holder, complete bool, err error) {
	s.indexes.mu.Lock()
	defer s.indexes.mu.Unlock()
	index := s.indexes.of(attr)
	if err := s.refreshIndex(&index.RowIndex); err != nil {
		return nil, false, err
	}
	complete = true
	err = s.Read(func(v *storage.View) error {
		found := func(row uint32, text []byte) { holders = append(holders, Holder{string(v.ID(row)), string(text)}) }
		for _, value := range values {
			complete = index.Find(v, []byte(value), found) && complete
		}
		s.indexes.settle(v.Schema())
		return nil
	})
	return holders, complete, err
}

// FormerHolder is a contact that has had an address.
type FormerHolder struct {
	ID string
	change.FormerAddress
}

// FormerHolders is Holders for former addresses. It leaves out an address that too many have had to list them.
func (s *Shard) FormerHolders(attr schema.AttrID, addresses []string) (holders []FormerHolder, err error) {
	hasAny := false
	err = s.Read(func(v *storage.View) error {
		hasAny = len(v.AttrChunks(storage.FormerAddressesColumn(attr))) > 0
		return nil
	})
	if !hasAny {
		return nil, err
	}
	s.indexes.mu.Lock()
	defer s.indexes.mu.Unlock()
	if s.indexes.byFormer == nil {
		s.indexes.byFormer = map[schema.AttrID]*storage.FormerAddressIndex{}
	}
	if s.indexes.byFormer[attr] == nil {
		s.indexes.byFormer[attr] = storage.NewFormerAddressIndex(attr)
	}
	index := s.indexes.byFormer[attr]
	if err := s.refreshIndex(&index.RowIndex); err != nil {
		return nil, err
	}
	err = s.Read(func(v *storage.View) error {
		found := func(row uint32, a change.FormerAddress) {
			holders = append(holders, FormerHolder{string(v.ID(row)), a})
		}
		for _, address := range addresses {
			before := len(holders)
			if complete := index.Find(v, address, found); !complete {
				holders = holders[:before]
			}
		}
		s.indexes.settle(v.Schema())
		return nil
	})
	return holders, err
}

// refreshIndex takes the latch for one chunk at a time.
func (s *Shard) refreshIndex(index *storage.RowIndex) (err error) {
	for chunk, more := 0, true; more && err == nil; {
		err = s.Read(func(v *storage.View) error {
			chunk, more = index.Refresh(v, chunk)
			return nil
		})
	}
	return err
}

func (x *valueIndexes) of(attr schema.AttrID) *storage.ValueIndex {
	if x.byAttr == nil {
		x.byAttr = map[schema.AttrID]*storage.ValueIndex{}
	}
	if x.byAttr[attr] == nil {
		x.byAttr[attr] = storage.NewValueIndex(attr)
	}
	return x.byAttr[attr]
}

// settle drops the indexes of attributes that a schema lacks, and counts the bytes of the others.
func (x *valueIndexes) settle(sch *schema.Schema) {
	maps.DeleteFunc(x.byAttr, func(attr schema.AttrID, _ *storage.ValueIndex) bool {
		_, stays := sch.AttrByID(attr)
		return !stays
	})
	total := int64(0)
	for attr, index := range x.byFormer {
		if _, stays := sch.AttrByID(attr); stays {
			total += index.Bytes()
		} else {
			delete(x.byFormer, attr)
		}
	}
	for _, index := range x.byAttr {
		total += index.Bytes()
	}
	for _, index := range x.byAddress {
		total += index.Bytes()
	}
	x.bytes.Store(total)
}
