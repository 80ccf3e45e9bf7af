package engine

import "github.com/musterdb/muster/engine/internal/idorder"

// The indexes of a shard's addresses and the order of its ids are derived from its data, and are built again when they are needed.

func (s *Shard) idOrder() *idorder.Index {
	for s.origin != nil {
		s = s.origin
	}
	return &s.order
}

// IndexBytes returns the memory of the derived indexes.
func (s *Shard) IndexBytes() int64 { return s.indexes.bytes.Load() + s.order.Bytes() }

// DropIndexes makes garbage of the derived indexes, unless they are in use. It never waits for the shard.
func (s *Shard) DropIndexes() {
	s.order.Drop()
	if !s.indexes.mu.TryLock() {
		return
	}
	defer s.indexes.mu.Unlock()
	s.indexes.byAttr = nil
	s.indexes.byFormer = nil
	s.indexes.byAddress = nil
	s.indexes.scans = nil
	s.indexes.bytes.Store(0)
}
