package storage

// PrepareSharing returns a change of the layout alone, or nil if none is due: it moves the dictionaries of properties that
// the last Commit has made large into those that properties of the same name share, and renumbers those that it has
// left with few texts for their codes. The shard's owner calls it after each
// Commit; a shard whose owner does not is only larger.
//
// It is a change of its own because it gives texts other codes, which observers of a change of events must not meet half way.
func (s *Shard) PrepareSharing() *Prepared {
	if !s.store.NeedsSharing() {
		return nil
	}
	s.created = s.created[:0]
	p := &Prepared{s: s, tx: s.store.Begin(), schema: s.schema, next: s.rows}
	p.tx.Share()
	return p
}
