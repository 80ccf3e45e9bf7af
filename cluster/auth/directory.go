package auth

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// MaxPrincipals bounds the tokens and users together.
const MaxPrincipals = 50_000

// Change creates, replaces or drops one principal. Like a change of a schema it is optimistic.
type Change struct {
	Name string `json:"name"`
	// Revision is the one that is replaced or dropped; 0 creates.
	Revision uint64     `json:"revision,omitempty"`
	Put      *Principal `json:"put,omitempty"` // nil drops
}

// ErrStale refuses a change that began from another revision than the newest: read the principal again and repeat it.
var ErrStale = diag.New(diag.Conflict, diag.Span{}, "the token or user was changed by somebody else at the same time")

// Directory has all principals. The zero value never had one. It is not safe for concurrent use.
type Directory struct {
	byName  map[string]*Principal
	byToken map[string]*Principal // by TokenHash
}

// IsZero says that there never was a principal.
func (d *Directory) IsZero() bool { return d.byName == nil }

// Named returns a principal, or nil.
func (d *Directory) Named(name string) *Principal { return d.byName[name] }

// WithToken returns the principal whose token has a hash, or nil.
func (d *Directory) WithToken(hash []byte) *Principal { return d.byToken[string(hash)] }

// All returns the principals by name.
func (d *Directory) All() []*Principal {
	return slices.SortedFunc(maps.Values(d.byName), func(a, b *Principal) int { return strings.Compare(a.Name, b.Name) })
}

// Apply carries out the change at an index of the log, or refuses it.
func (d *Directory) Apply(index uint64, ch *Change) error {
	old, next := d.byName[ch.Name], ch.Put
	switch {
	case old == nil && ch.Revision != 0, old != nil && old.Revision != ch.Revision:
		return ErrStale
	case old == nil && len(d.byName) >= MaxPrincipals:
		return diag.New(diag.Limit, diag.Span{}, "there are already %d tokens and users, the most there can be", MaxPrincipals).
			WithHint("SHOW TOKENS lists those that have expired; drop them")
	case old == nil && next != nil && d.WithToken(next.TokenHash) != nil:
		return diag.New(diag.Exists, diag.Span{}, "another token has the same secret")
	}
	if old != nil {
		delete(d.byName, old.Name)
		delete(d.byToken, string(old.TokenHash))
	}
	if next != nil {
		next.Name, next.ID, next.Revision = ch.Name, index, index
		if old != nil {
			next.ID = old.ID
		}
		d.put(next)
	}
	if old != nil {
		handOver(old, next)
	}
	return nil
}

func (d *Directory) put(p *Principal) {
	if d.IsZero() {
		d.reset()
	}
	p.lease, d.byName[p.Name] = newLease(), p
	if len(p.TokenHash) > 0 {
		d.byToken[string(p.TokenHash)] = p
	}
}

func (d *Directory) reset() { d.byName, d.byToken = map[string]*Principal{}, map[string]*Principal{} }

// handOver passes the lease to the next revision, or ends it and with it all that runs under it.
func handOver(old, next *Principal) {
	switch {
	case next == nil || next.ID != old.ID:
		old.lease.end(diag.New(diag.Unauthenticated, diag.Span{}, "the %s was dropped", old))
	case next.keeps(old):
		next.lease = old.lease
	default:
		old.lease.end(diag.New(diag.Forbidden, diag.Span{}, "the %s was changed while the request ran", old).
			WithHint("send it again; SHOW GRANTS lists the roles of now"))
	}
}

// Succeed makes d, which was read from an image and is not yet in use, the successor of another directory.
func (d *Directory) Succeed(old *Directory) {
	for name, p := range old.byName {
		handOver(p, d.byName[name])
	}
}

// MarshalJSON writes the principals by name.
func (d *Directory) MarshalJSON() ([]byte, error) { return json.Marshal(d.byName) }

// UnmarshalJSON refuses unknown fields: one of a newer program may be a restriction.
func (d *Directory) UnmarshalJSON(text []byte) error {
	var all map[string]Principal
	dec := json.NewDecoder(strings.NewReader(string(text)))
	dec.DisallowUnknownFields()
	if err := dec.Decode(&all); err != nil {
		return err
	}
	d.reset()
	for _, p := range all {
		d.put(&p)
	}
	return nil
}

// MoveGrants passes all roles on a base to the one that replaces it, at an index of the log.
func (d *Directory) MoveGrants(index uint64, from, to schema.BaseID) {
	for _, old := range d.All() {
		roles, granted := old.Grants[from]
		if !granted {
			continue
		}
		next := *old
		next.Revision = index
		next.Grants = maps.Clone(old.Grants)
		next.Grants[to] = roles
		delete(next.Grants, from)
		d.put(&next)
		next.lease = old.lease // it has lost nothing, so its connections stay
	}
}
