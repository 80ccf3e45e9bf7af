package auth

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/binary"
	"strings"
	"time"

	"golang.org/x/crypto/argon2"

	"github.com/musterdb/muster/query/pattern"
)

// The prefixes tell a secret's kind, also to tools that look for leaked ones.
const (
	tokenPrefix  = "mst_"
	ticketPrefix = "mstk_"
)

var tokenForm = pattern.Lazy(`^` + tokenPrefix + `[A-Za-z0-9]{32,128}$`)

// NewToken returns a secret of 256 random bits.
func NewToken() string { return tokenPrefix + rand.Text() + rand.Text() }

// IsToken says whether a text has the form of a token.
func IsToken(text string) bool { return tokenForm().MatchString(text) }

// HashToken returns what is stored of a token. A random secret needs neither salt nor a slow hash.
func HashToken(token string) []byte {
	sum := sha256.Sum256([]byte(token))
	return sum[:]
}

// Verifier is what is stored of a password. The argon2id hash of the password is the seed of an Ed25519 key, of which only the public
// half is kept. The private half signs tickets, so every node can check a ticket and nothing in a data folder can make one.
type Verifier struct {
	Salt      []byte `json:"salt"`
	Passes    uint32 `json:"passes"`
	MemoryKiB uint32 `json:"memory_kib"`
	PublicKey []byte `json:"public_key"`
}

func newVerifier() *Verifier {
	return &Verifier{Salt: []byte(rand.Text()), Passes: 2, MemoryKiB: 19 << 10}
}

// derive takes tens of milliseconds.
func (v *Verifier) derive(password string) ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed(argon2.IDKey([]byte(password), v.Salt, v.Passes, v.MemoryKiB, 1, ed25519.SeedSize))
}

func (v *Verifier) matches(key ed25519.PrivateKey) bool {
	return subtle.ConstantTimeCompare(v.PublicKey, key.Public().(ed25519.PublicKey)) == 1
}

func (v *Verifier) equal(other *Verifier) bool {
	return v == other || v != nil && other != nil && bytes.Equal(v.PublicKey, other.PublicKey)
}

// ticketLifetime is a working day, because drivers do not repeat their handshake.
const ticketLifetime = 8 * time.Hour

// ticket is a signature, then what it signs: the expiry in ms (8 bytes, big endian) and the user's name.
type ticket []byte

const ticketHead = ed25519.SignatureSize + 8

func signTicket(key ed25519.PrivateKey, user string, expires time.Time) string {
	claim := append(binary.BigEndian.AppendUint64(nil, uint64(expires.UnixMilli())), user...)
	return ticketPrefix + base64.RawURLEncoding.EncodeToString(append(ed25519.Sign(key, claim), claim...))
}

func parseTicket(text string) (ticket, bool) {
	t, err := base64.RawURLEncoding.Strict().DecodeString(strings.TrimPrefix(text, ticketPrefix))
	return t, err == nil && len(t) > ticketHead
}

func (t ticket) user() string   { return string(t[ticketHead:]) }
func (t ticket) expires() int64 { return int64(binary.BigEndian.Uint64(t[ed25519.SignatureSize:])) }

func (t ticket) signedFor(v *Verifier) bool {
	return ed25519.Verify(v.PublicKey, t[ed25519.SignatureSize:], t[:ed25519.SignatureSize])
}
