package engine

import "github.com/musterdb/muster/storage"

// lazySnapshot reads the live shard until PinNow is called, and the pinned state from then on.
type lazySnapshot struct {
	of     *Shard
	pinned *Pin // guarded by the latch
}

// Lazy returns a view of the shard for a statement that reads one shard after the other, so that it pins only what it is
// reading. The view must be closed.
func (s *Shard) Lazy() *Shard {
	return &Shard{lazy: &lazySnapshot{of: s}, origin: s, leaves: s.leaves}
}

// PinNow freezes a view of Lazy, before a change of the schema takes away what the statement has yet to read.
func (s *Shard) PinNow() error {
	s.latch.Lock()
	defer s.latch.Unlock()
	if s.closed || s.lazy.pinned != nil {
		return nil
	}
	pin, err := s.lazy.of.Pin()
	s.lazy.pinned = pin
	return err
}

// pin is Pin of a view of Lazy.
func (l *lazySnapshot) pin(pin func(*storage.Shard) *storage.Pin) (*Pin, error) {
	if l.pinned == nil {
		return l.of.pinBy(pin)
	}
	return &Pin{pin: l.pinned.pin, lent: true, leaves: l.pinned.leaves}, nil
}

func (l *lazySnapshot) close() {
	if l.pinned != nil {
		l.pinned.Release()
	}
}
