package backup

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/internal/branch"
	"github.com/musterdb/muster/query/pattern"
)

const manifestPrefix = "backups/"

// File is one file of a backup: the image of a group, or a file of one of its feeds.
type File struct {
	Group string `json:"group"`
	Index uint64 `json:"index,omitempty"` // of an image: the last entry of the log that it has
	Base  uint32 `json:"base,omitempty"`  // of a feed
	Feed  string `json:"feed,omitempty"`  // the file's name; empty for an image
}

// StoredFile is a file with the checksums of its blobs.
type StoredFile struct {
	File
	Blobs []string `json:"blobs"`

	naming naming
}

// Summary describes a backup.
type Summary struct {
	ID    string    `json:"id"` // ids sort by Time
	Time  time.Time `json:"time"`
	Bytes int64     `json:"bytes"`       // of all its files, with each shared part once
	Added int64     `json:"added_bytes"` // of the blobs that it wrote, compressed
	// Scheduled is a backup that a schedule made, and may drop.
	Scheduled bool `json:"scheduled,omitempty"`
	Encrypted bool `json:"encrypted,omitempty"`
	// Base is the name of its only base. It is empty for a backup of the whole database.
	Base string `json:"base,omitempty"`
}

// Manifest lists what a backup consists of. It is stored as its checksum, a line break, and JSON.
type Manifest struct {
	Summary
	Format int          `json:"format"`         // of the data folder
	Salt   Salt         `json:"salt,omitempty"` // empty in an encrypted store that is not unlocked
	Files  []StoredFile `json:"files"`
	// Head is how far the database's history had come when the backup began.
	Head branch.Mark `json:"head,omitzero"`

	// In an encrypted store: the database's name there, the public keys, and the encrypted salt.
	Name       string   `json:"database,omitempty"`
	Recipients []string `json:"recipients,omitempty"`
	Seal       []byte   `json:"seal,omitempty"`
}

// Database returns what tells the databases of a store apart.
func (m *Manifest) Database() string { return cmp.Or(m.Name, string(m.Salt)) }

// Names from a manifest become parts of paths.
var (
	plainName = regexp.MustCompile(`^[0-9A-Za-z][0-9A-Za-z.-]*$`)
	sumText   = pattern.Lazy(`^[0-9a-f]{64}$`)
)

func (f StoredFile) malformed() bool {
	return !plainName.MatchString(f.Group) || f.Feed != "" && !plainName.MatchString(f.Feed) ||
		slices.ContainsFunc(f.Blobs, func(sum string) bool { return !sumText().MatchString(sum) })
}

// IDs returns the ids of the backups, the oldest first.
func (s *Store) IDs(ctx context.Context) ([]string, error) {
	ids, err := s.list(ctx, manifestPrefix)
	for i := range ids {
		ids[i] = strings.TrimPrefix(ids[i], manifestPrefix)
	}
	return slices.DeleteFunc(ids, func(id string) bool { return !plainName.MatchString(id) }), err
}

// Manifest returns the manifest of a backup. An empty id is the newest one of a whole database, unless the store has backups of several,
// or its branches leave a doubt.
func (s *Store) Manifest(ctx context.Context, id string) (*Manifest, error) {
	return s.ManifestWith(ctx, id, "")
}

// ManifestWith is Manifest for which the backups of one base count too.
func (s *Store) ManifestWith(ctx context.Context, id, base string) (m *Manifest, err error) {
	if id == "" {
		if id, err = s.newestID(ctx, base); err != nil {
			return nil, err
		}
	}
	if m, err = s.readManifest(ctx, id); err == nil && s.identities != nil {
		err = s.unseal(m)
	}
	if err != nil {
		return nil, err
	}
	return m, nil
}

var errNoBackup = errors.New("has no backup")

func (s *Store) readManifest(ctx context.Context, id string) (*Manifest, error) {
	stored, err := []byte(nil), fs.ErrNotExist
	if plainName.MatchString(id) {
		stored, err = s.read(ctx, manifestPrefix+id)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s %w %q; muster admin backup list shows those there are", s.location, errNoBackup, id)
	}
	if err != nil {
		return nil, err
	}
	m := new(Manifest)
	if !decodeChecked(stored, m) || m.ID != id ||
		!plainName.MatchString(m.Database()) || s.encrypted != (m.Seal != nil) || slices.ContainsFunc(m.Files, StoredFile.malformed) {
		return nil, s.damaged(manifestPrefix + id)
	}
	return m, nil
}

func (s *Store) putManifest(ctx context.Context, m *Manifest) error {
	return s.putChecked(ctx, manifestPrefix+m.ID, m)
}

// putChecked stores a value as JSON, after a line with the checksum of that.
func (s *Store) putChecked(ctx context.Context, name string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return s.put(ctx, name, append([]byte(checksum(text)+"\n"), text...))
}

// decodeChecked reads what putChecked has stored, and says whether it is whole.
func decodeChecked(stored []byte, value any) bool {
	sum, text, _ := bytes.Cut(stored, []byte("\n"))
	return string(sum) == checksum(text) && json.Unmarshal(text, value) == nil
}
