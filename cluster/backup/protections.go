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
)

// The second part of the ledger has each tenant's protections, such as its refusals, as objects protections/SALT/TENANT/SHA256. Their
// content belongs to the caller. It has hashes of addresses and secrets of channels, so it is encrypted with a key made of the salt.

func (s *Store) protectionsPrefix(salt Salt) string { return "protections/" + s.databaseOf(salt) + "/" }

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
	sealed := salt.protectionsCipher().Seal(nil, nil, content, []byte(tenant))
	if len(sealed) > maxObjectBytes {
		return fmt.Errorf("%d bytes of protections do not fit into one object", len(sealed))
	}
	return s.put(ctx, s.tenantPrefix(salt, tenant)+checksum(sealed), sealed)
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
func (s *Store) Protections(ctx context.Context, salt Salt, tenant string) (contents [][]byte, err error) {
	for range 3 { // an object is gone if a backup has compacted them meanwhile
		contents, _, err = s.readProtections(ctx, salt, tenant)
		if !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return contents, err
}

func (s *Store) readProtections(ctx context.Context, salt Salt, tenant string) (contents [][]byte, names []string, err error) {
	names, err = s.list(ctx, s.tenantPrefix(salt, tenant))
	if err != nil {
		return nil, nil, err
	}
	aead := salt.protectionsCipher()
	for _, name := range names {
		sealed, err := s.read(ctx, name)
		if err != nil {
			return nil, nil, err
		}
		content, err := aead.Open(nil, nil, sealed, []byte(tenant))
		if err != nil {
			return nil, nil, fmt.Errorf("the ledger of unsubscribes: %w", s.damaged(name))
		}
		contents = append(contents, content)
	}
	return contents, names, nil
}

// CompactProtections replaces the objects of a tenant by one.
func (s *Store) CompactProtections(ctx context.Context, salt Salt, tenant string, merge func([][]byte) ([]byte, error)) error {
	contents, names, err := s.readProtections(ctx, salt, tenant)
	if err != nil {
		return err
	}
	merged, err := merge(contents)
	if err != nil {
		return err
	}
	if err := s.AddProtections(ctx, salt, tenant, merged); err != nil {
		return err
	}
	s.removeIfAllowed(ctx, names)
	return nil
}

// DropProtections deletes the objects of a tenant, unless the store forbids that.
func (s *Store) DropProtections(ctx context.Context, salt Salt, tenant string) error {
	names, err := s.list(ctx, s.tenantPrefix(salt, tenant))
	s.removeIfAllowed(ctx, names)
	return cmp.Or(err, ctx.Err())
}

func (s *Store) removeIfAllowed(ctx context.Context, names []string) {
	for _, name := range names {
		_ = s.remove(ctx, name) // a bucket may forbid it; protections may stand twice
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
