package auth

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/internal/rate"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

type store struct{ Directory }

func (s *store) Principal(name string) *Principal          { return s.Named(name) }
func (s *store) PrincipalWithToken(hash []byte) *Principal { return s.WithToken(hash) }

const password = "correct horse"

// withUsers returns the users anna and ben and a token. The hashes are cheap.
func withUsers() (s *store, token string) {
	s, token = &store{}, NewToken()
	s.Apply(1, &Change{Name: "anna", Put: &Principal{Password: cheap(password)}})
	s.Apply(2, &Change{Name: "ben", Put: &Principal{Password: cheap(password)}})
	s.Apply(3, &Change{Name: "app", Put: &Principal{TokenHash: HashToken(token), Limits: Limits{Expires: time.Now().Add(time.Hour).UnixMilli()}}})
	return s, token
}

func cheap(password string) *Verifier {
	v := newVerifier()
	v.MemoryKiB = 8
	v.PublicKey = v.derive(password)[32:]
	return v
}

func outcome(id Identity, err error) string {
	if known, ok := errors.AsType[*diag.Error](err); ok {
		return strings.TrimSpace(string(known.Code) + " " + string(known.Reason))
	}
	return id.Name
}

func TestLogin(t *testing.T) {
	s, token := withUsers()
	anna, _ := NewAuthenticator(s).Login(t.Context(), Credentials{User: "anna", Password: password}, "h", time.Now())
	ticket, a := anna.Ticket(time.Now()), NewAuthenticator(s) // as of another node
	const wrong, expired = "UNAUTHENTICATED", "UNAUTHENTICATED EXPIRED"
	expect := func(c Credentials, after time.Duration, want string) {
		t.Helper()
		if got := outcome(a.Login(t.Context(), c, "h", time.Now().Add(after))); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
	expect(Credentials{Token: token}, 0, "app")
	expect(Credentials{User: "anna", Password: token}, 0, "app")
	expect(Credentials{Token: token}, 2*time.Hour, expired)
	expect(Credentials{Token: token + "A"}, 0, wrong)
	expect(Credentials{User: "app"}, 0, wrong)
	expect(Credentials{User: "nobody", Password: password}, 0, wrong)
	expect(Credentials{User: "anna", Password: password}, 0, "anna")
	expect(Credentials{User: "anna", Password: password + "!"}, 0, wrong)
	expect(Credentials{Token: ticket}, 0, "anna")
	expect(Credentials{Token: signTicket(anna.key, "ben", time.Now().Add(time.Hour))}, 0, wrong)
	expect(Credentials{Token: ticket}, ticketLifetime+time.Second, expired)

	s.Apply(4, &Change{Name: "anna", Revision: 1, Put: &Principal{Password: cheap("another one")}})
	expect(Credentials{User: "anna", Password: password}, 0, wrong)
	expect(Credentials{Token: ticket}, 0, wrong)
	if _, err := a.Login(t.Context(), Credentials{Token: ticket}, "h", time.Now()); !errors.Is(err, errEndedLogin) {
		t.Errorf("the holder of a ticket is told: %v", err)
	}
}

func TestWrongPasswordsAreThrottled(t *testing.T) {
	s, _ := withUsers()
	a := NewAuthenticator(s)
	for len(map[*rate.Bucket]bool{
		a.bucket("h", ""): true, a.bucket("h", "anna"): true, a.bucket("h", "ben"): true,
		a.bucket("i", ""): true, a.bucket("i", "anna"): true, a.bucket("", "anna"): true,
	}) < 6 {
		a = NewAuthenticator(s)
	}
	defer func(usual rate.Limit) { failuresOfHost = usual }(failuresOfHost)
	failuresOfHost.Interval = time.Hour // nothing refills during the test
	try := func(host, user, password string) string {
		return outcome(a.Login(t.Context(), Credentials{User: user, Password: password}, host, time.Now()))
	}
	try("h", "anna", password)
	try("h", "ben", password)
	for i := range failuresOfHost.Burst {
		if got := try("h", "anna", fmt.Sprint(i)); got != "UNAUTHENTICATED" {
			t.Fatalf("attempt %d: %s", i, got)
		}
	}
	got := fmt.Sprintln(try("h", "anna", password), try("h", "ben", "typo"), try("h", "ben", password), try("i", "anna", password))
	if want := "RATE_LIMITED RATE_LIMITED ben anna\n"; got != want {
		t.Errorf("%swant %s", got, want)
	}
}

func TestAnImageEndsWhatItRevokes(t *testing.T) {
	s, token := withUsers()
	copyOf := func(d *Directory) (c *Directory) {
		text, _ := json.Marshal(d)
		if err := json.Unmarshal(text, &c); err != nil || strings.Contains(string(text), token) {
			t.Fatalf("%s: %v", text, err)
		}
		return c
	}
	leader := copyOf(&s.Directory)
	if err := leader.Apply(4, &Change{Name: "ben", Revision: 1}); !errors.Is(err, ErrStale) {
		t.Errorf("a stale change: %v", err)
	}
	leader.Apply(5, &Change{Name: "ben", Revision: 2})
	image := copyOf(leader)
	image.Succeed(&s.Directory)
	if s.Named("ben").Valid().Err() == nil || s.Named("anna").Valid().Err() != nil || image.WithToken(HashToken(token)) == nil {
		t.Error("the image must end ben's requests and keep the others")
	}
	if image.Apply(6, &Change{Name: "anna", Revision: 1}); s.Named("anna").Valid().Err() == nil {
		t.Error("a request from before the image outlives its user")
	}
}

func TestOptions(t *testing.T) {
	for text, want := range map[string]int64{
		"expires=2d": 2 * dayMS, "memory=3MB": 3 << 20, "rate=none": 0, "time=5ms": 5, "minimum=7": 7,
		"expires=5": -1, "rate=0": -1, "rate=-1": -1, "rate=2000000000": -1, "time=9223372036854775807y": -1, "memory=": -1,
	} {
		key, value, _ := strings.Cut(text, "=")
		if got, err := amount(ast.Option{Key: ast.Ident{Name: key}, Value: value}); got != max(0, want) || (err != nil) != (want < 0) {
			t.Errorf("%s is %d: %v", text, got, err)
		}
	}
}

func FuzzBearer(f *testing.F) {
	s, _ := withUsers()
	a := NewAuthenticator(s)
	f.Add(NewToken())
	f.Add(signTicket(cheap("x").derive("x"), "anna", time.Now().Add(time.Hour)))
	f.Fuzz(func(t *testing.T, bearer string) {
		if _, err := a.Login(t.Context(), Credentials{Token: bearer}, "h", time.Now()); err == nil {
			t.Error("logged in")
		}
	})
}
