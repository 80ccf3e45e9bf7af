package backup

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"filippo.io/age"
)

// In an encrypted store every blob is a file of age. The server has only public keys, and must still share blobs, prune, and add to
// the ledger. So manifests and the ledger stay readable, and the database's salt is the secret that makes them say nothing: the
// server has it in its catalog, and the store only in the encrypted seal of each manifest. Names of blobs, their boundaries and the
// hashes of the ledger all depend on it, so nobody can test a guess of a content or of an id against them.

// Recipients are the public keys that backups are encrypted to. The zero value encrypts nothing.
type Recipients struct {
	texts []string // ascending
	keys  []age.Recipient
}

// ParseRecipients reads public keys of age.
func ParseRecipients(texts []string) (Recipients, error) {
	var r Recipients
	for i, text := range texts {
		text = strings.TrimSpace(text)
		keys, err := age.ParseRecipients(strings.NewReader(text)) //nolint:staticcheck // released stores have X25519 keys
		if err != nil || len(keys) != 1 {                         // the text is not repeated: it may be the secret key
			return Recipients{}, fmt.Errorf("recipient %d is no public key of age, which begins with age1; muster admin backup keygen makes one", i+1)
		}
		if !slices.Contains(r.texts, text) {
			r.texts, r.keys = append(r.texts, text), append(r.keys, keys[0])
		}
	}
	if slices.Sort(r.texts); !r.IsZero() {
		if _, err := r.encrypt(nil); err != nil {
			return Recipients{}, fmt.Errorf("these recipients cannot be used together: %w", err)
		}
	}
	return r, nil
}

// IsZero says whether there are none.
func (r Recipients) IsZero() bool { return len(r.keys) == 0 }

func (r Recipients) encrypt(content []byte) ([]byte, error) {
	var out bytes.Buffer
	w, err := age.Encrypt(&out, r.keys...)
	if err != nil {
		return nil, err
	}
	_, err = w.Write(content)
	err = errors.Join(err, w.Close())
	return out.Bytes(), err
}

// NewIdentity returns the text of a file with a new secret key, and its public key.
func NewIdentity() (file, recipient string, err error) {
	identity, err := age.GenerateX25519Identity() //nolint:staticcheck // it is the released kind of key
	if err != nil {
		return "", "", err
	}
	recipient = identity.Recipient().String()
	return fmt.Sprintf("# public key: %s\n%s\n", recipient, identity), recipient, nil
}

// Unlock gives the store a file of secret keys, with which it reads encrypted backups. It must be called before any other method.
func (s *Store) Unlock(identities io.Reader) (err error) {
	if !s.encrypted { // or who may write to the place could pass off a backup of their own
		return fmt.Errorf("%s is not encrypted; leave --identity out if that is as it should be", s.location)
	}
	s.identities = new([]age.Identity)
	if *s.identities, err = age.ParseIdentities(identities); err != nil {
		return errors.New("the identity is no file of secret keys of age, which begin with AGE-SECRET-KEY-")
	}
	return nil
}

func (s *Store) errLocked() error {
	return fmt.Errorf("the backups in %s are encrypted; name the file with the secret key: --identity FILE", s.location)
}

func (s *Store) decrypt(stored []byte) ([]byte, error) {
	var identities []age.Identity
	if s.identities != nil {
		identities = *s.identities
	}
	r, err := age.Decrypt(bytes.NewReader(stored), identities...)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

// naming is the key of the names of blobs, nil in a store that is not encrypted.
type naming []byte

// namingOf depends on the recipients, so that a backup shares no blob that its own keys cannot open.
func namingOf(salt Salt, recipients []string) naming {
	return naming(salt).mac([]byte("blobs for " + strings.Join(recipients, " ")))
}

func (key naming) mac(content []byte) []byte {
	h := hmac.New(sha256.New, key)
	h.Write(content)
	return h.Sum(nil)
}

// sum returns what names a blob and proves its content.
func (key naming) sum(content []byte) string {
	if key == nil {
		return checksum(content)
	}
	return hex.EncodeToString(key.mac(content))
}

// databaseOf returns the name of a database in this store.
func (s *Store) databaseOf(salt Salt) string {
	if !s.encrypted {
		return string(salt)
	}
	return naming(salt).sum([]byte("database"))[:32]
}

// seal is the encrypted part of a manifest.
type seal struct {
	Salt     Salt   `json:"salt"`
	Manifest string `json:"manifest"` // the checksum of the rest
}

// sealed returns a manifest as an encrypted store has it.
func (s *Store) sealed(m Manifest, to Recipients) (_ *Manifest, err error) {
	salt := m.Salt
	m.Salt, m.Name, m.Recipients = "", s.databaseOf(salt), to.texts
	text, err := json.Marshal(seal{salt, m.unsealedSum()})
	if err == nil {
		m.Seal, err = to.encrypt(text)
	}
	return &m, err
}

// unseal gives a manifest its salt back.
func (s *Store) unseal(m *Manifest) error {
	text, err := s.decrypt(m.Seal)
	if wrongKey := new(*age.NoIdentityMatchError); errors.As(err, wrongKey) {
		return fmt.Errorf("the identity does not open the backup %s, which is encrypted to %s; name the file with the secret key of that", m.ID, strings.Join(m.Recipients, " and "))
	}
	var found seal
	if err != nil || json.Unmarshal(text, &found) != nil || found.Manifest != m.unsealedSum() || s.databaseOf(found.Salt) != m.Name {
		return s.damaged(manifestPrefix + m.ID)
	}
	m.Salt = found.Salt
	key := namingOf(m.Salt, m.Recipients)
	for i := range m.Files {
		m.Files[i].naming = key
	}
	return nil
}

// unsealedSum covers all that a restore relies on. It names each part, so that a field that is added later leaves it as it is.
func (m *Manifest) unsealedSum() string {
	h := sha256.New()
	fmt.Fprintln(h, m.ID, m.Format, m.Name, m.Recipients)
	for _, f := range m.Files {
		fmt.Fprintln(h, f.Group, f.Index, f.Base, f.Feed, f.Blobs)
	}
	return hex.EncodeToString(h.Sum(nil))
}
