package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/internal/branch"
)

// Each object of the ledger has in its name the run that wrote it, and each branch keeps one object with its history. Both are placed so
// that releases without branches still read the whole ledger. What these wrote has no run, and belongs to every branch.

// view is the side from which a store is used.
type view struct {
	own     branch.History  // of the server, if one uses it
	into    string          // the name of its database, in a restore
	chosen  []string        // the branches that an operator has named
	omitted map[string]bool // the runs whose entries are not read
}

func (s *Store) viewed() view { return *cmp.Or(s.view, &view{}) }

func (s *Store) with(change func(*view)) *Store {
	other := *s
	other.view = new(s.viewed())
	change(other.view)
	return &other
}

// UsedBy returns the store for the server with a history. It writes under that history's head.
func (s *Store) UsedBy(h branch.History) *Store { return s.with(func(v *view) { v.own = h }) }

// RestoredInto returns the store for a restore into a running server, which knows its own branch.
func (s *Store) RestoredInto(salt Salt, h branch.History) *Store {
	return s.UsedBy(h).with(func(v *view) { v.into = s.databaseOf(salt) })
}

// ownFor returns the history of that server if a backup is of its database.
func (s *Store) ownFor(m *Manifest) branch.History {
	if v := s.viewed(); v.into == m.Database() {
		return v.own
	}
	return nil
}

// Choosing returns the store for a restore of some branches, whose ids are separated by commas.
func (s *Store) Choosing(branches string) *Store {
	return s.with(func(v *view) { v.chosen = strings.Fields(strings.ReplaceAll(branches, ",", " ")) })
}

func (s *Store) run() string { return s.viewed().own.Head().ID }

func (s *Store) reads(run string) bool { return !s.viewed().omitted[run] }

func branchesPrefix(database string) string { return "branches/" + database + "/" }

func branchName(database string, m branch.Mark) string {
	return fmt.Sprintf("%s%s.%d.%d", branchesPrefix(database), m.ID, m.Entries, m.Backups)
}

// Heads returns how far the stored histories of a database have come. Some may contain others.
func (s *Store) Heads(ctx context.Context, salt Salt) ([]branch.Mark, error) {
	return s.heads(ctx, s.databaseOf(salt))
}

func (s *Store) heads(ctx context.Context, database string) (heads []branch.Mark, _ error) {
	names, err := s.list(ctx, branchesPrefix(database))
	for _, name := range names {
		var m branch.Mark
		words := strings.ReplaceAll(strings.TrimPrefix(name, branchesPrefix(database)), ".", " ")
		if _, err := fmt.Sscan(words, &m.ID, &m.Entries, &m.Backups); err == nil && branchName(database, m) == name {
			heads = append(heads, m)
		}
	}
	return heads, err
}

// PutHistory stores a history in the place of those among some heads that it contains.
func (s *Store) PutHistory(ctx context.Context, salt Salt, h branch.History, heads []branch.Mark) error {
	database := s.databaseOf(salt)
	if err := s.putChecked(ctx, branchName(database, h.Head().Mark), h); err != nil {
		return err
	}
	for _, m := range heads {
		if m != h.Head().Mark && h.Has(m) && s.remove(ctx, branchName(database, m)) != nil {
			break // a bucket may forbid it, and readers pass them over
		}
	}
	return nil
}

// Branches returns the histories of a database that no other continues. Beside ErrDamaged it returns those that are whole.
func (s *Store) Branches(ctx context.Context, salt Salt) ([]branch.History, error) {
	return s.branches(ctx, s.databaseOf(salt))
}

func (s *Store) branches(ctx context.Context, database string) (all []branch.History, err error) {
	for range 10 { // an object is gone if its server has replaced it meanwhile
		all, err = s.branchesOnce(ctx, database)
		if !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	slices.SortStableFunc(all, func(a, b branch.History) int { return cmp.Compare(a.Head().Began, b.Head().Began) })
	return all, err
}

func (s *Store) branchesOnce(ctx context.Context, database string) (all []branch.History, failure error) {
	heads, failure := s.heads(ctx, database)
	// The latest state of a run comes first, so that the earlier ones are not read.
	slices.SortStableFunc(heads, func(a, b branch.Mark) int { return cmp.Compare(b.Entries+b.Backups, a.Entries+a.Backups) })
	for _, head := range heads {
		if len(branch.Through(all, head)) > 0 {
			continue
		}
		stored, err := s.read(ctx, branchName(database, head))
		if err != nil {
			return nil, err
		}
		var h branch.History
		if !decodeChecked(stored, &h) || h.Head().Mark != head {
			failure = s.damaged(branchName(database, head))
			continue
		}
		all = append(slices.DeleteFunc(all, h.Contains), h)
	}
	return all, failure
}

// noBranch names the empty history, which a release without branches has.
const noBranch = "none"

// chosenAmong returns the histories that the operator has named.
func (s *Store) chosenAmong(all []branch.History) (chosen []branch.History, _ error) {
	for _, id := range s.viewed().chosen {
		h := branch.Find(all, id)
		if h == nil && id != noBranch {
			return nil, fmt.Errorf("the ledger in %s has no branch %q, but %v; give --branch one of these, or leave it out", s.location, id, all)
		}
		chosen = append(chosen, h)
	}
	return chosen, nil
}
