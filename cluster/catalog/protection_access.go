package catalog

import (
	"fmt"
	"maps"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/storage/schema"
)

// Access that was taken away stays so after a restore. The ledger has the last state of each token, user and key that has changed. It
// never adds a principal or a role, so a restore still undoes those of an intruder.

// ServerTenant has the protections that belong to no base.
const ServerTenant TenantID = "server"

// Access is the state of a token or a user.
type Access struct {
	Password *auth.Verifier               `json:"password,omitempty"`
	Limits   auth.Limits                  `json:"limits,omitzero"`
	Grants   map[schema.BaseID]auth.Roles `json:"grants,omitempty"`
	// Tenants are those of the bases in Grants that exist, since a rollback gives a base another id.
	Tenants map[schema.BaseID]TenantID `json:"tenants,omitempty"`
}

// SourceKeys is what opens a source that is posted to.
type SourceKeys struct {
	Key     string            `json:"key"`
	OldKeys map[string]int64  `json:"old_keys,omitempty"`
	Secrets map[string]string `json:"secrets,omitempty"`
}

// subjectOfPrincipal includes the time, because a restored catalog hands out ids again.
func subjectOfPrincipal(p *auth.Principal) Subject {
	return Subject{Kind: PrincipalSubject, Name: p.Name, ID: xxh3.HashString(fmt.Sprint(p.ID, p.Created))}
}

func (c *Catalog) logsAccess() bool {
	return c.st.Cluster >= versionOfRevocations && c.logsProtections()
}

// logAccess logs what has become of a principal.
func (c *Catalog) logAccess(stamp int64, old *auth.Principal) {
	now := c.st.Principals.Named(old.Name)
	p := Protection{Subject: subjectOfPrincipal(old), Dropped: now == nil}
	if now != nil {
		p.Access = &Access{Password: now.Password, Limits: now.Limits, Grants: now.Grants}
		for base := range now.Grants {
			if sch := c.baseByID(base); sch != nil {
				setEntry(&p.Access.Tenants, base, c.tenant(sch))
			}
		}
	}
	c.logForTenant(stamp, ServerTenant, p)
}

// Revocations returns the changes that take from a restored catalog what the later protections of ServerTenant have revoked.
func (c *Catalog) Revocations(later []Protection) (changes []auth.Change) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	states := BySubject(MergeProtections(later))
	_, hasAll := states[Subject{Kind: AllPrincipalsSubject}]
	bases := map[TenantID]schema.BaseID{}
	for _, sch := range c.st.Bases {
		if !IsHidden(sch.Name) {
			bases[c.tenant(sch)] = sch.Base
		}
	}
	for _, old := range c.st.Principals.All() {
		change := auth.Change{Name: old.Name, Revision: old.Revision, Put: old}
		switch p, isKnown := states[subjectOfPrincipal(old)]; {
		case p.Dropped, hasAll && !isKnown:
			change.Put = nil
		case p.Access != nil:
			change.Put = old.NarrowedTo(p.Access.in(bases))
		}
		if change.Put != old {
			changes = append(changes, change)
		}
	}
	return changes
}

// in returns the state with the ids that the bases have in another catalog.
func (a *Access) in(bases map[TenantID]schema.BaseID) *auth.Principal {
	p := &auth.Principal{Password: a.Password, Limits: a.Limits, Grants: map[schema.BaseID]auth.Roles{}}
	for base, roles := range a.Grants {
		if tenant, existed := a.Tenants[base]; !existed {
			p.Grants[base] |= roles
		} else if restored, exists := bases[tenant]; exists {
			p.Grants[restored] |= roles
		}
	}
	return p
}

// keysOf returns nil for a source without a key.
func (c *Catalog) keysOf(s *Source) *SourceKeys {
	if s.Key == "" || c.st.Cluster < versionOfRevocations {
		return nil
	}
	keys := &SourceKeys{Key: s.Key}
	// An image does not tell empty maps from none, and all replicas must find the same changes.
	if len(s.OldKeys) > 0 {
		keys.OldKeys = s.OldKeys
	}
	if len(s.Secrets) > 0 {
		keys.Secrets = s.Secrets
	}
	return keys
}

// WithKeys returns the source with later keys, or s itself if it has them. A secret only replaces one, since its scheme is an option.
func (s *Source) WithKeys(later *SourceKeys) *Source {
	if later == nil || s.Key == "" {
		return s
	}
	next := s.withKeysOf(&Source{Key: later.Key, OldKeys: later.OldKeys})
	if len(s.Secrets) > 0 && len(later.Secrets) > 0 {
		next.Secrets = later.Secrets
	}
	if next.Key == s.Key && maps.Equal(next.OldKeys, s.OldKeys) && maps.Equal(next.Secrets, s.Secrets) {
		return s
	}
	return next
}

func (c *Catalog) keepKeys(base schema.BaseID, p *Protection) {
	for i, s := range c.st.Sources[base] {
		if s.Subject() == p.Subject {
			c.st.Sources[base][i] = s.WithKeys(p.Keys)
		}
	}
	c.indexKeys()
}
