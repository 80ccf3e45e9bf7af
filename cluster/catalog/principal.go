package catalog

import (
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/query/diag"
)

// OpChangePrincipal creates, replaces or drops a token or a user.
const OpChangePrincipal Op = "change_principal"

func (c *Catalog) changePrincipal(index uint64, in *Command) error {
	if in.Principal == nil {
		return diag.New(diag.Internal, diag.Span{}, "a change of a token or user needs one")
	}
	old := c.st.Principals.Named(in.Principal.Name)
	err := c.st.Principals.Apply(index, in.Principal)
	if err != nil || old == nil {
		return err
	}
	// The hash comes first, since a store may get only the first of some protections.
	c.noteSpent(in.stamp, old)
	if c.logsAccess() {
		c.logAccess(in.stamp, old)
	}
	return nil
}

// Principal returns the token or user with a name, or nil.
func (c *Catalog) Principal(name string) *auth.Principal {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.st.Principals.Named(name)
}

// PrincipalWithToken returns the token whose secret has a hash, or nil.
func (c *Catalog) PrincipalWithToken(hash []byte) *auth.Principal {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.st.Principals.WithToken(hash)
}

// Principals returns all tokens and users, by name.
func (c *Catalog) Principals() []*auth.Principal {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.st.Principals.All()
}

// HadPrincipals says whether a token or user was ever created.
func (c *Catalog) HadPrincipals() bool {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return !c.st.Principals.IsZero()
}
