package auth

import (
	"context"
	"time"

	"github.com/musterdb/muster/cluster/internal/rate"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// EveryBase stands in a grant for all bases, also those to come. Admin on it administers the server.
const EveryBase schema.BaseID = 0

// Principal is a token or a user. One that a Directory has is never changed, only replaced.
type Principal struct {
	Name string `json:"name"`
	// ID and Revision are the indexes in the catalog's log of its creation and of its last change.
	ID       uint64 `json:"id,omitempty"`
	Revision uint64 `json:"revision,omitempty"`
	Created  int64  `json:"created"` // ms

	TokenHash []byte    `json:"token_hash,omitempty"` // SHA-256
	Password  *Verifier `json:"password,omitempty"`

	// Grants go by id, so they follow a base that is renamed and do not pass to a new base of the same name.
	Grants map[schema.BaseID]Roles `json:"grants,omitempty"`
	Limits Limits                  `json:"limits,omitzero"`

	lease *lease
}

// Limits bound what a principal asks. Zero is no limit.
type Limits struct {
	Expires int64         `json:"expires,omitempty"` // ms
	Minimum int64         `json:"minimum,omitempty"` // contacts behind a number, where it may only count
	Rate    int64         `json:"rate,omitempty"`    // requests a second, on each node
	Memory  int64         `json:"memory,omitempty"`  // bytes of a statement
	Time    time.Duration `json:"time,omitempty"`    // of a statement

	// Dialect names the ast.Dialect with which its connections over PostgreSQL's protocol begin; empty: the server's.
	Dialect string `json:"dialect,omitempty"`
	// CommitEachWrite lets those connections write inside BEGIN, although no ROLLBACK undoes a write.
	CommitEachWrite bool `json:"commit_each_write,omitempty"`
	// IgnoreLocks lets them send FOR UPDATE, although it locks nothing.
	IgnoreLocks bool `json:"ignore_locks,omitempty"`
}

// lease is what one node knows of a principal beside the replicated state. Revisions that only add roles share it.
type lease struct {
	valid    context.Context
	end      context.CancelCauseFunc
	requests rate.Bucket
}

func newLease() *lease {
	l := &lease{}
	l.valid, l.end = context.WithCancelCause(context.Background())
	return l
}

// Kind says whether it is a token or a user.
func (p *Principal) Kind() ast.PrincipalKind {
	if p.Password != nil {
		return ast.User
	}
	return ast.Token
}

// String names the principal in a sentence.
func (p *Principal) String() string {
	if p.Kind() == ast.User {
		return "user " + phrase.Name(p.Name)
	}
	return "token " + phrase.Name(p.Name)
}

// On returns the roles on a base, with those that they include.
func (p *Principal) On(base schema.BaseID) Roles {
	return (p.Grants[base] | p.Grants[EveryBase]).WithIncluded() &^ Monitor
}

// Monitors says whether the principal may see the metrics and the state of the cluster.
func (p *Principal) Monitors() bool { return p.Grants[EveryBase]&(Monitor|Admin) != 0 }

// Holds is On with Monitor, for comparing with what was granted.
func (p *Principal) Holds(base schema.BaseID) Roles {
	if p.Monitors() {
		return p.On(base) | Monitor
	}
	return p.On(base)
}

// Valid returns a context that ends when the principal is dropped, or changed other than by a grant. Its cause tells the caller so.
func (p *Principal) Valid() context.Context { return p.lease.valid }

// Expired says whether the principal has expired at an instant in ms.
func (p *Principal) Expired(now int64) bool { return p.Limits.Expires != 0 && now >= p.Limits.Expires }

// ExpiryError is what an expired principal is told.
func (p *Principal) ExpiryError() error {
	return diag.New(diag.Unauthenticated, diag.Span{}, "the %s expired at %s", p, time.UnixMilli(p.Limits.Expires).UTC().Format(time.RFC3339)).
		WithHint("an administrator extends it with ALTER %s %s WITH (expires = 90d)", p.Kind(), phrase.Name(p.Name)).Because(diag.Expired)
}

// Admit counts a request against the rate. The requests of one second may come at once.
func (p *Principal) Admit() error {
	perSecond := p.Limits.Rate
	if perSecond == 0 || (rate.Limit{Interval: time.Second / time.Duration(perSecond), Burst: perSecond}).Take(&p.lease.requests) {
		return nil
	}
	return rateLimited("the %s may send %s a second", p, phrase.Counted(uint64(perSecond), "request"))
}

// keeps says whether a revision allows all that the one before did, on the same terms.
func (p *Principal) keeps(old *Principal) bool {
	for base, roles := range old.Grants {
		if !p.Holds(base).Has(roles) {
			return false
		}
	}
	return p.Limits == old.Limits && p.Password.equal(old.Password)
}
