// Package backup owns the store of backups, which is a folder or an S3 bucket. It does not take the cut, and does not know what
// an image or a data folder looks like (cluster/node).
//
// A store has these objects, each written whole or not at all:
//
//	muster-backups.json    the marker, with the version of this layout
//	blobs/xx/SHA256        a piece of an image or of a feed's file, compressed; backups share them
//	backups/ID             the manifest; it is written last, so a backup exists if and only if its manifest does
//	erasures/SALT/…        entries of the ledger of erased contacts; they belong to no backup and are never dropped
//	protections/SALT/…     what else no restore may undo, by tenant (protections.go)
//	branches/SALT/MARK     the history of each copy of the database that has written here (branches.go)
//	writers/ID             a node or a cluster that writes here
//	locks/KIND/RANDOM      a backup or a pruning is under way
//
// An encrypted store has keyed hashes in the place of SALT and of the SHA256 of blobs (encryption.go).
package backup

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"filippo.io/age"
)

const (
	markerName = "muster-backups.json"
	// A store that is not encrypted keeps version 1, which earlier releases read and write.
	plainVersion, encryptedVersion = 1, 2
	// maxObjectBytes bounds what is read into memory. The manifest of a terabyte has 100 MB.
	maxObjectBytes = 1 << 30
)

// objects is where a store lies. Names have slashes; read answers fs.ErrNotExist, and remove does not.
type objects interface {
	put(ctx context.Context, name string, content []byte) error
	read(ctx context.Context, name string) ([]byte, error)
	remove(ctx context.Context, name string) error
	// list returns the names below a prefix that ends with a slash, ascending.
	list(ctx context.Context, prefix string) ([]string, error)
	// anyName returns some name that is there, or nothing.
	anyName(ctx context.Context) (string, error)
}

// Store holds backups. Its methods are safe for concurrent use, also by several processes.
type Store struct {
	objects
	location   string
	encrypted  bool
	identities *[]age.Identity // see Unlock; a pointer, because programs may compare stores
	view       *view           // nil for the whole ledger
}

type marker struct {
	Version int `json:"version"`
}

// IsURL says whether a location is no folder.
func IsURL(location string) bool { return strings.Contains(location, "://") }

// Open returns the store at a location: a folder, or s3://BUCKET/PREFIX.
func Open(ctx context.Context, location string) (*Store, error) { return open(ctx, location, 0) }

// Create is Open that makes the store where there is nothing yet.
func Create(ctx context.Context, location string) (*Store, error) {
	return open(ctx, location, plainVersion)
}

// CreateFor is Create for backups that are encrypted to recipients, if there are any. It refuses a store of the other kind.
func CreateFor(ctx context.Context, location string, to Recipients) (*Store, error) {
	version := encryptedVersion
	if to.IsZero() {
		version = plainVersion
	}
	s, err := open(ctx, location, version)
	if err != nil {
		return nil, err
	}
	return s, s.checkRecipients(to)
}

func (s *Store) checkRecipients(to Recipients) error {
	switch {
	case s.encrypted && to.IsZero():
		return fmt.Errorf("%s takes only encrypted backups; name a public key with --recipient, or start the server with --backup-recipient", s.location)
	case !s.encrypted && !to.IsZero():
		return fmt.Errorf("%s is a store that is not encrypted, and this backup is to be; choose a new place for encrypted backups", s.location)
	}
	return nil
}

// open makes a store of a version where there is none, unless that is 0.
func open(ctx context.Context, location string, version int) (_ *Store, err error) {
	s := &Store{objects: folder(location), location: location}
	if IsURL(location) {
		if s.objects, err = openBucket(location); err != nil {
			return nil, err
		}
	}
	var m marker
	text, err := s.read(ctx, markerName)
	switch {
	case errors.Is(err, fs.ErrNotExist) && version != 0:
		s.encrypted = version == encryptedVersion
		return s, s.mark(ctx, version)
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%s is no store of backups: it has no %s; name the place that muster admin backup wrote to", location, markerName)
	case err != nil:
		return nil, fmt.Errorf("%s cannot be read: %w", location, err)
	case json.Unmarshal(text, &m) != nil:
		return nil, fmt.Errorf(`%s in %s is damaged; it should hold {"version":%d}, or {"version":%d} if the backups are encrypted`, markerName, location, plainVersion, encryptedVersion)
	case m.Version > encryptedVersion:
		return nil, fmt.Errorf("the store %s has version %d, and this Muster reads up to version %d; use the newer Muster", location, m.Version, encryptedVersion)
	}
	s.encrypted = m.Version == encryptedVersion
	return s, nil
}

// mark takes an empty place only, because Prune deletes what it does not know.
func (s *Store) mark(ctx context.Context, version int) error {
	name, err := s.anyName(ctx)
	if name != "" {
		return fmt.Errorf("%s is neither empty nor a store of backups: it has %q; choose a place of its own", s.location, name)
	}
	if err == nil {
		err = s.put(ctx, markerName, fmt.Appendf(nil, "{\"version\":%d}\n", version))
	}
	if err != nil {
		return fmt.Errorf("%s cannot be written: %w", s.location, err)
	}
	return nil
}

// ErrDamaged is wrapped by the error for an object that is missing or does not match its checksum.
var ErrDamaged = errors.New("is missing or damaged")

func (s *Store) damaged(name string) error {
	return fmt.Errorf("%s in %s %w", name, s.location, ErrDamaged)
}

func checksum(content []byte) string {
	sum := sha256.Sum256(content)
	return hex.EncodeToString(sum[:])
}
