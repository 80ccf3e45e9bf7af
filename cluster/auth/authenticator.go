package auth

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"hash/maphash"
	"log/slog"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"github.com/musterdb/muster/cluster/internal/rate"
	"github.com/musterdb/muster/query/diag"
)

// Credentials are a token or ticket, or a user with a password. A token may also stand as the password of any user's name, for
// clients that know nothing else.
type Credentials struct {
	Token, User, Password string
	// Forwarded says that a proxy has passed the request on, so that its sender may be on any machine.
	Forwarded bool
}

// IsEmpty says that there is neither a token nor a user or password.
func (c Credentials) IsEmpty() bool { return c.Token == "" && c.User == "" && c.Password == "" }

// LogValue keeps credentials out of logs.
func (Credentials) LogValue() slog.Value { return slog.StringValue("…") }

// Store finds principals; it returns nil for one that does not exist.
type Store interface {
	Principal(name string) *Principal
	PrincipalWithToken(hash []byte) *Principal
}

// Identity is a principal that has logged in.
type Identity struct {
	*Principal
	bearer string             // with which it did
	key    ed25519.PrivateKey // or what its password gave
}

// GavePassword says whether the login was with a password, not with a bearer.
func (id Identity) GavePassword() bool { return id.key != nil }

// Ticket returns a bearer that logs in as the same principal on every node. Only a password gives a new one.
func (id Identity) Ticket(now time.Time) string {
	if id.key == nil {
		return id.bearer
	}
	return signTicket(id.key, id.Name, now.Add(ticketLifetime))
}

const (
	minPasswordLength = 8 // characters
	maxSecretBytes    = 1024
	verifiedFor       = 5 * time.Minute
	maxVerified       = 10_000
	maxWaiting        = 256 // for a turn at hashing
)

// The rates of wrong passwords.
var (
	failuresOfHost = rate.Limit{Interval: time.Second, Burst: 10}
	failuresOfUser = rate.Limit{Interval: time.Second / 4, Burst: 40} // from all hosts; one of them cannot use it up
)

// ErrWrongCredentials does not say what was wrong, nor whether the user exists.
var ErrWrongCredentials = diag.New(diag.Unauthenticated, diag.Span{}, "the token, or the user and password, are wrong").
	WithHint("check them, or ask an administrator whether they were dropped").
	Plainly("this login does not work: it is mistyped, or an administrator has removed the user or the token")

// errEndedLogin is for a ticket, whose holder has typed no password. It does not say whether the user exists either.
var errEndedLogin = diag.New(diag.Unauthenticated, diag.Span{}, "the login has ended: the user was removed, or has a new password").
	WithHint("log in again, or ask an administrator")

// Authenticator checks credentials. Its methods are safe for concurrent use.
type Authenticator struct {
	store Store

	hashing chan struct{} // a place for each password that is being hashed
	waiting atomic.Int32

	seed     maphash.Seed
	failures [1 << 12]rate.Bucket // by a hash of host and user, so that strangers cannot make it grow

	salt     string // of the keys of verified
	mu       sync.RWMutex
	verified map[[sha256.Size]byte]proof
}

// proof caches that a password or ticket fitted a verifier.
type proof struct {
	against *Verifier
	key     ed25519.PrivateKey
	until   time.Time
}

// NewAuthenticator returns one that hashes passwords on a quarter of the cores at most, or on one.
func NewAuthenticator(store Store) *Authenticator {
	return &Authenticator{
		store: store, hashing: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/4)), seed: maphash.MakeSeed(),
		salt: rand.Text(), verified: map[[sha256.Size]byte]proof{},
	}
}

// Login checks the credentials that came from a host. With an error the identity has the principal that was meant, if it exists.
func (a *Authenticator) Login(ctx context.Context, c Credentials, host string, now time.Time) (id Identity, err error) {
	if c.Token == "" && strings.HasPrefix(c.Password, tokenPrefix) {
		c.Token = c.Password
	}
	switch {
	case max(len(c.Token), len(c.User), len(c.Password)) > maxSecretBytes:
		err = ErrWrongCredentials
	case c.Token == "":
		id, err = a.byPassword(ctx, c, host, now)
	case strings.HasPrefix(c.Token, ticketPrefix):
		id, err = a.byTicket(c.Token, now)
	default:
		if id = (Identity{Principal: a.store.PrincipalWithToken(HashToken(c.Token)), bearer: c.Token}); id.Principal == nil {
			err = ErrWrongCredentials
		}
	}
	if err == nil && id.Expired(now.UnixMilli()) {
		err = id.ExpiryError()
	}
	return id, err
}

// user returns a user and its verifier. For an unknown name the verifier is one that costs as much and fits nothing.
func (a *Authenticator) user(name string) (*Principal, *Verifier) {
	if p := a.store.Principal(name); p != nil && p.Password != nil {
		return p, p.Password
	}
	return nil, decoy()
}

var decoy = sync.OnceValue(func() *Verifier {
	v := newVerifier()
	v.PublicKey, _, _ = ed25519.GenerateKey(nil) // the system's source does not fail
	return v
})

func (a *Authenticator) byTicket(text string, now time.Time) (Identity, error) {
	t, ok := parseTicket(text)
	if !ok {
		return Identity{}, ErrWrongCredentials
	}
	p, verifier := a.user(t.user())
	id, digest := Identity{Principal: p, bearer: text}, a.digest("ticket", text)
	if _, ok := a.recall(digest, verifier, now); !ok {
		if !t.signedFor(verifier) || p == nil {
			return id, errEndedLogin
		}
		a.remember(digest, proof{against: verifier, until: now.Add(verifiedFor)})
	}
	if now.UnixMilli() >= t.expires() {
		return id, diag.New(diag.Unauthenticated, diag.Span{}, "the login of the %s has expired", p).WithHint("connect again").Because(diag.Expired)
	}
	return id, nil
}

func (a *Authenticator) byPassword(ctx context.Context, c Credentials, host string, now time.Time) (id Identity, err error) {
	p, verifier := a.user(c.User)
	id.Principal = p
	ofHost, ofUser, ofBoth := a.bucket(host, ""), a.bucket("", c.User), a.bucket(host, c.User)
	// A cached password passes while others fail from the same host. ofBoth keeps the cache from answering guesses at full speed.
	if failuresOfHost.Empty(ofBoth) {
		return id, errThrottled
	}
	digest := a.digest("password", host, c.User, c.Password)
	settled := func() (ok bool) {
		if id.key, ok = a.recall(digest, verifier, now); !ok && (failuresOfHost.Empty(ofHost) || failuresOfUser.Empty(ofUser)) {
			err = errThrottled
		}
		return ok || err != nil
	}
	defer func() {
		if err != nil && p != nil {
			failuresOfHost.Take(ofBoth)
		}
	}()
	if settled() {
		return id, err
	}
	if err := a.awaitTurn(ctx); err != nil {
		return id, err
	}
	defer a.endTurn()
	if settled() { // by those before it in the queue
		return id, err
	}
	if id.key = verifier.derive(c.Password); !verifier.matches(id.key) || p == nil {
		failuresOfHost.Take(ofHost)
		failuresOfUser.Take(ofUser)
		return id, ErrWrongCredentials
	}
	a.remember(digest, proof{verifier, id.key, now.Add(verifiedFor)})
	return id, nil
}

func rateLimited(format string, args ...any) error {
	err := diag.New(diag.RateLimited, diag.Span{}, format, args...).WithHint("try again in a second")
	err.RetryAfter = time.Second
	return err
}

var errThrottled = rateLimited("there were too many wrong passwords")

func (a *Authenticator) bucket(host, user string) *rate.Bucket {
	return &a.failures[maphash.Comparable(a.seed, [2]string{host, user})%uint64(len(a.failures))]
}

func (a *Authenticator) awaitTurn(ctx context.Context) error {
	defer a.waiting.Add(-1)
	if a.waiting.Add(1) > maxWaiting {
		return rateLimited("too many logins with a password are waiting")
	}
	select {
	case a.hashing <- struct{}{}:
		return nil
	case <-ctx.Done():
		return diag.New(diag.Canceled, diag.Span{}, "the request was cancelled before its password was checked")
	}
}

func (a *Authenticator) endTurn() { <-a.hashing }

func (a *Authenticator) digest(parts ...string) [sha256.Size]byte {
	return sha256.Sum256([]byte(a.salt + strings.Join(parts, "\x00")))
}

func (a *Authenticator) recall(digest [sha256.Size]byte, against *Verifier, now time.Time) (ed25519.PrivateKey, bool) {
	a.mu.RLock()
	defer a.mu.RUnlock()
	p := a.verified[digest]
	return p.key, now.Before(p.until) && p.against.equal(against)
}

func (a *Authenticator) remember(digest [sha256.Size]byte, p proof) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for some := range a.verified {
		if len(a.verified) < maxVerified {
			break
		}
		delete(a.verified, some)
	}
	a.verified[digest] = p
}

// HashPassword returns what is stored of a new password, or says why it cannot be one.
func (a *Authenticator) HashPassword(ctx context.Context, password string) (*Verifier, error) {
	switch {
	case utf8.RuneCountInString(password) < minPasswordLength || len(password) > maxSecretBytes:
		return nil, diag.New(diag.Invalid, diag.Span{}, "a password has at least %d characters and at most %d bytes", minPasswordLength, maxSecretBytes)
	case strings.HasPrefix(password, tokenPrefix):
		return nil, diag.New(diag.Invalid, diag.Span{}, "a password cannot begin with %s, as tokens do", tokenPrefix)
	}
	if err := a.awaitTurn(ctx); err != nil {
		return nil, err
	}
	defer a.endTurn()
	v := newVerifier()
	v.PublicKey = v.derive(password).Public().(ed25519.PublicKey)
	return v, nil
}
