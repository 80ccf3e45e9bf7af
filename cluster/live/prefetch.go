package live

import "github.com/musterdb/muster/storage/change"

// AppendRows appends the rows of the existing contacts that a change names. It is for the goroutine that applies.
func (s *Shard) AppendRows(rows []uint32, ch *change.Change) []uint32 {
	view := s.data.OwnView()
	for _, p := range ch.Parts {
		ids := change.ContactIDs(p)
		for i := 0; ids != nil && i < ids.Len(); i++ {
			if row, ok := view.Lookup(ids.At(i)); ok {
				rows = append(rows, row)
			}
		}
	}
	return rows
}

// Prefetch loads what upcoming commands will need of some rows into the tracker's cache. See incremental.Tracker.Prefetch.
func (s *Shard) Prefetch(rows []uint32, until int64) {
	s.lockToChange()
	defer s.mu.Unlock()
	if s.tracker != nil && s.Definitions().Tracks() {
		s.tracker.Prefetch(rows, until)
		s.publish()
	}
}
