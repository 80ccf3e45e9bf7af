package backup

import (
	"cmp"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/internal/branch"
)

// The second part of the ledger has each tenant's protections, such as its refusals, as objects protections/SALT/TENANT/RUN.SHA256. Their
// content belongs to the caller. It has hashes of addresses and secrets of channels, so it is encrypted with a key made of the salt.

// erasedSuffix ends the name of an object without protections, which says that its run has erased the tenant.
const erasedSuffix = ".erased"

func protectionsIn(database string) string { return "protections/" + database + "/" }

func (s *Store) protectionsPrefix(salt Salt) string { return protectionsIn(s.databaseOf(salt)) }

// runOfProtections returns the run in the name of an object, which may be empty.
func runOfProtections(name string) string {
	if run, _, has := strings.Cut(path.Base(name), "."); has {
		return run
	}
	return ""
}

func (s *Store) tenantPrefix(salt Salt, tenant string) string {
	return s.protectionsPrefix(salt) + url.PathEscape(tenant) + "/"
}

func (s Salt) protectionsCipher() cipher.AEAD {
	key := sha256.Sum256([]byte("protections " + s))
	block, _ := aes.NewCipher(key[:])              // the key has a valid length
	aead, _ := cipher.NewGCMWithRandomNonce(block) // the block is of AES
	return aead
}

// AddProtections adds an object to those of a tenant.
func (s *Store) AddProtections(ctx context.Context, salt Salt, tenant string, content []byte) error {
	return s.addProtections(ctx, salt, tenant, s.run(), content)
}

func (s *Store) addProtections(ctx context.Context, salt Salt, tenant, run string, content []byte) error {
	sealed := salt.protectionsCipher().Seal(nil, nil, content, []byte(tenant))
	if len(sealed) > maxObjectBytes {
		return fmt.Errorf("%d bytes of protections do not fit into one object", len(sealed))
	}
	return s.put(ctx, s.tenantPrefix(salt, tenant)+strings.TrimPrefix(run+"."+checksum(sealed), "."), sealed)
}

// ProtectedTenants returns how many objects each tenant has.
func (s *Store) ProtectedTenants(ctx context.Context, salt Salt) (map[string]int, error) {
	names, err := s.list(ctx, s.protectionsPrefix(salt))
	counts := map[string]int{}
	for _, name := range names {
		counts[path.Base(path.Dir(name))]++
	}
	return counts, err
}

// Protections returns the objects of a tenant, in no order.
func (s *Store) Protections(ctx context.Context, salt Salt, tenant string) ([][]byte, error) {
	return s.protectionsOf(ctx, salt, tenant, s.reads)
}

func (s *Store) protectionsOf(ctx context.Context, salt Salt, tenant string, wanted func(run string) bool) (contents [][]byte, err error) {
	for range 3 { // an object is gone if a backup has compacted them meanwhile
		var names []string
		names, err = s.list(ctx, s.tenantPrefix(salt, tenant))
		if err == nil {
			names = slices.DeleteFunc(names, func(name string) bool { return !wanted(runOfProtections(name)) })
			contents, err = s.readProtections(ctx, salt, tenant, names)
		}
		if !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return contents, err
}

func (s *Store) readProtections(ctx context.Context, salt Salt, tenant string, names []string) (contents [][]byte, _ error) {
	aead := salt.protectionsCipher()
	for _, name := range names {
		sealed, err := s.read(ctx, name)
		if err != nil {
			return nil, err
		}
		content, err := aead.Open(nil, nil, sealed, []byte(tenant))
		if err != nil {
			return nil, fmt.Errorf("the ledger of unsubscribes: %w", s.damaged(name))
		}
		contents = append(contents, content)
	}
	return contents, nil
}

// CompactProtections leaves a tenant one object for each run of the own branch. The empty name stands for all tenants.
func (s *Store) CompactProtections(ctx context.Context, salt Salt, tenant string, merge func([][]byte) ([]byte, error)) error {
	names, err := s.list(ctx, path.Clean(s.tenantPrefix(salt, tenant))+"/")
	type share struct{ tenant, run string }
	shares := map[share][]string{}
	for _, name := range names {
		of := share{cmp.Or(tenant, path.Base(path.Dir(name))), runOfProtections(name)}
		if s.viewed().own.HasRun(of.run) && !strings.HasSuffix(name, erasedSuffix) {
			shares[of] = append(shares[of], name)
		}
	}
	for of, names := range shares {
		if len(names) > 1 {
			err = cmp.Or(err, s.mergeProtections(ctx, salt, of.tenant, names, merge))
		}
	}
	return err
}

func (s *Store) mergeProtections(ctx context.Context, salt Salt, tenant string, names []string, merge func([][]byte) ([]byte, error)) error {
	contents, err := s.readProtections(ctx, salt, tenant, names)
	if err != nil {
		return err
	}
	merged, err := merge(contents)
	if err != nil {
		return err
	}
	if err := s.addProtections(ctx, salt, tenant, runOfProtections(names[0]), merged); err != nil {
		return err
	}
	s.removeIfAllowed(ctx, names)
	return nil
}

// DropProtections deletes the objects of a tenant, unless the store forbids that. Those of earlier runs are left to Prune: this server
// may be a copy, whose original needs them.
func (s *Store) DropProtections(ctx context.Context, salt Salt, tenant string) error {
	names, err := s.list(ctx, s.tenantPrefix(salt, tenant))
	own := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return runOfProtections(name) != s.run() })
	s.removeIfAllowed(ctx, own)
	if err != nil || len(own) == len(names) || s.run() == "" {
		return cmp.Or(err, ctx.Err())
	}
	nothing := salt.protectionsCipher().Seal(nil, nil, []byte("[]"), []byte(tenant)) // earlier releases decode every object
	return s.put(ctx, s.tenantPrefix(salt, tenant)+s.run()+erasedSuffix, nothing)
}

// pruneErasedTenants deletes what DropProtections has left, once all backups are of the erasing run or continue it.
func (s *Store) pruneErasedTenants(ctx context.Context, database string, all []branch.History, backups []branch.Mark) error {
	names, err := s.list(ctx, protectionsIn(database))
	for _, note := range names {
		run := runOfProtections(note)
		needsThem := func(backup branch.Mark) bool { return !branch.Find(all, backup.ID).HasRun(run) }
		if !strings.HasSuffix(note, erasedSuffix) || slices.ContainsFunc(backups, needsThem) {
			continue
		}
		upToErasure := branch.Find(all, run)
		earlier := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
			return path.Dir(name) != path.Dir(note) || runOfProtections(name) == run || !upToErasure.HasRun(runOfProtections(name))
		})
		s.removeIfAllowed(ctx, append(earlier, note))
	}
	return err
}

func (s *Store) removeIfAllowed(ctx context.Context, names []string) {
	for _, name := range names {
		_ = s.remove(ctx, name) // a bucket may forbid it; entries may stand twice
	}
}

func (s *Store) verifyProtections(ctx context.Context, salt Salt) error {
	tenants, err := s.ProtectedTenants(ctx, salt)
	for tenant := range tenants {
		if _, err := s.Protections(ctx, salt, tenant); err != nil {
			return err
		}
	}
	return err
}
