package backup

import (
	"context"
	"fmt"
)

// Prune drops all backups but the newest keep of each database, and the blobs that no backup needs. It returns the dropped ids.
func (s *Store) Prune(ctx context.Context, keep int) (dropped []string, err error) {
	return s.Retain(ctx, Retention{Newest: keep})
}

// Retain is Prune that keeps what a retention says.
func (s *Store) Retain(ctx context.Context, keep Retention) (dropped []string, err error) {
	return s.prune(ctx, keep, func(*Manifest) bool { return true })
}

// RetainScheduled is Retain among the scheduled backups of one database. All others stay.
func (s *Store) RetainScheduled(ctx context.Context, salt Salt, keep Retention) (dropped []string, err error) {
	return s.prune(ctx, keep, func(m *Manifest) bool { return m.Scheduled && m.Database() == s.databaseOf(salt) })
}

func (s *Store) prune(ctx context.Context, keep Retention, concerns func(*Manifest) bool) (dropped []string, err error) {
	if err := keep.Check(); err != nil {
		return nil, err
	}
	ctx, unlock, err := s.lock(ctx, lockPrune, lockBackup)
	if err != nil {
		return nil, err
	}
	defer unlock()
	unused, err := s.blobs(ctx)
	if err != nil {
		return nil, err
	}
	ids, err := s.IDs(ctx)
	if err != nil {
		return nil, err
	}
	sieves := map[string]*sieve{}
	for i := len(ids) - 1; i >= 0; i-- {
		m, err := s.readManifest(ctx, ids[i])
		if err != nil {
			return nil, fmt.Errorf("nothing was dropped, because it is not known which blobs a backup needs (delete its manifest to give it up): %w", err)
		}
		series := m.Database() + "/" + m.Base // backups of one base must not push out those of all
		if sieves[series] == nil {
			sieves[series] = &sieve{left: keep}
		}
		if concerns(m) && !sieves[series].keeps(m.Time) {
			dropped = append(dropped, m.ID)
			continue
		}
		for _, f := range m.Files {
			for _, sum := range f.Blobs {
				delete(unused, blobName(sum))
			}
		}
	}
	for i, id := range dropped { // first, so that no listed backup lacks a blob
		if err := s.remove(ctx, manifestPrefix+id); err != nil {
			return dropped[:i], err
		}
	}
	for name := range unused {
		if err := s.remove(ctx, name); err != nil {
			return dropped, err
		}
	}
	return dropped, nil
}
