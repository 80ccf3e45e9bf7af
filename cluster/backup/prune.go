package backup

import (
	"context"
	"fmt"
	"slices"

	"github.com/musterdb/muster/cluster/internal/branch"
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
	databases := map[string]*retained{}
	for _, id := range slices.Backward(ids) {
		m, err := s.readManifest(ctx, id)
		if err != nil {
			return nil, fmt.Errorf("nothing was dropped, because it is not known which blobs a backup needs (delete its manifest to give it up): %w", err)
		}
		of := databases[m.Database()]
		if of == nil {
			of = &retained{keep: keep, sieves: map[series]*sieve{}}
			databases[m.Database()] = of
			of.branches, err = s.branches(ctx, m.Database())
			if err != nil {
				return nil, fmt.Errorf("nothing was dropped, because it is not known whose the backups are: %w", err)
			}
		}
		if concerns(m) && !of.keeps(m) {
			dropped = append(dropped, m.ID)
			continue
		}
		of.heads = append(of.heads, m.Head)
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
	for database, of := range databases {
		if err := s.pruneErasedTenants(ctx, database, of.branches, of.heads); err != nil {
			return dropped, err
		}
	}
	return dropped, nil
}

// retained is what a pruning keeps of one database.
type retained struct {
	keep     Retention
	branches []branch.History
	sieves   map[series]*sieve
	heads    []branch.Mark // of the backups that stay
}

// series are backups that push each other out. Those of one base must not do that to those of all, nor a copy's to production's.
type series struct{ base, branch string }

// keeps takes the backups from the newest to the oldest.
func (r *retained) keeps(m *Manifest) bool {
	kept := r.keepsIn(series{base: m.Base}, m)
	live := branch.Unforgotten(r.branches)
	for _, h := range branch.Through(live, m.Head) {
		// An idle copy raises no alarm, so nobody would forget it, and it would keep old data for good.
		if !slices.ContainsFunc(live, h.IsIdleBeside) {
			kept = r.keepsIn(series{m.Base, h.Head().ID}, m) || kept
		}
	}
	return kept
}

func (r *retained) keepsIn(of series, m *Manifest) bool {
	if r.sieves[of] == nil {
		r.sieves[of] = &sieve{left: r.keep}
	}
	return r.sieves[of].keeps(m.Time)
}
