package backup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// databases returns the names of the databases that have a ledger here, which all that have a backup do. It reads no manifest.
func (s *Store) databases(ctx context.Context) ([]string, error) {
	names, err := s.list(ctx, ledgersPrefix)
	for i, name := range names {
		names[i], _, _ = strings.Cut(strings.TrimPrefix(name, ledgersPrefix), "/")
	}
	return slices.Compact(names), err
}

// newestOfEach returns the id of the newest backup of each database. It passes over manifests that are damaged.
func (s *Store) newestOfEach(ctx context.Context) (map[string]string, error) {
	ids, err := s.IDs(ctx)
	newest := map[string]string{}
	for _, id := range ids {
		if m, err := s.readManifest(ctx, id); err == nil {
			newest[m.Database()] = id
		} else if !errors.Is(err, ErrDamaged) && !errors.Is(err, errNoBackup) {
			return nil, err
		}
	}
	return newest, err
}

// newestID refuses to choose between databases. It takes a backup of only another base last.
func (s *Store) newestID(ctx context.Context, base string) (string, error) {
	databases, err := s.databases(ctx)
	if err != nil {
		return "", err
	}
	if len(databases) > 1 {
		newest, err := s.newestOfEach(ctx)
		if err != nil {
			return "", err
		}
		if len(newest) > 1 {
			return "", fmt.Errorf("%s has backups of %d databases, whose newest are %s; name the one that you mean, which muster admin backup list helps to find",
				s.location, len(newest), strings.Join(slices.Sorted(maps.Values(newest)), " and "))
		}
	}
	ids, err := s.IDs(ctx)
	if err != nil {
		return "", err
	}
	if len(ids) == 0 {
		return "", fmt.Errorf("%s has no finished backup", s.location)
	}
	newest, err := s.newestWhere(ctx, ids, base, func(*Manifest) bool { return true })
	if newest == nil {
		return ids[len(ids)-1], err
	}
	return s.newestOfBranch(ctx, newest, ids, base)
}

// Foreign returns the id of the newest backup of another database, if the store has backups of others only. The salt of a database
// that was never backed up is empty.
func (s *Store) Foreign(ctx context.Context, salt Salt) (id string, err error) {
	own := s.databaseOf(salt)
	databases, err := s.databases(ctx)
	if err != nil || slices.Equal(databases, []string{own}) {
		return "", err
	}
	newest, err := s.newestOfEach(ctx)
	if err != nil || len(newest) == 0 || newest[own] != "" {
		return "", err
	}
	return slices.Max(slices.Collect(maps.Values(newest))), nil
}

// Latest returns the newest backup of a database that is whole, and zero if there is none. After UsedBy it passes over other branches.
func (s *Store) Latest(ctx context.Context, salt Salt) (Summary, error) {
	ids, err := s.IDs(ctx)
	for _, id := range slices.Backward(ids) {
		if m, err := s.readManifest(ctx, id); err == nil && m.Base == "" && m.Database() == s.databaseOf(salt) && (s.view == nil || s.view.own.Has(m.Head)) {
			return m.Summary, nil
		} else if err != nil && !errors.Is(err, ErrDamaged) && !errors.Is(err, errNoBackup) {
			return Summary{}, err
		}
	}
	return Summary{}, err
}

// A copy of a database has its salt, and two machines may have different folders of one name. So the nodes and clusters that write
// to a store leave their ids there.
const writersPrefix = "writers/"

// Writers returns the ids that were left.
func (s *Store) Writers(ctx context.Context) ([]string, error) {
	names, err := s.list(ctx, writersPrefix)
	for i, name := range names {
		names[i] = path.Base(name)
	}
	return names, err
}

// AddWriters leaves ids. Empty ones are passed over.
func (s *Store) AddWriters(ctx context.Context, ids ...string) error {
	known, err := s.Writers(ctx)
	for _, id := range ids {
		if err == nil && id != "" && !slices.Contains(known, id) {
			err = s.put(ctx, writersPrefix+id, []byte("\n"))
		}
	}
	return err
}
