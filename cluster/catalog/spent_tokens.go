package catalog

import (
	"encoding/hex"
	"slices"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/auth/serveradmin"
)

// A server that has no administrator creates one with the secret in --admin-token-file. That file outlives its token, and a restore can
// leave a server without administrators, since it repeats drops but not creations. So a token is spent once it no longer administers
// the server: the catalog and the stores of backups keep its hash, and the file cannot supply it again.

// unknownToken stands for the hash of a token that was dropped before versionOfSpentTokens. Any secret may be that one.
const unknownToken = "unknown"

// MayBeSpent says whether the token with a hash is spent, or cannot be told from one that is.
func (c *Catalog) MayBeSpent(hash []byte) bool {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.st.SpentTokens[unknownToken] || c.st.SpentTokens[hex.EncodeToString(hash)]
}

func (c *Catalog) spend(hash string) { setEntry(&c.st.SpentTokens, hash, true) }

// noteSpent is called after a principal was changed or dropped.
func (c *Catalog) noteSpent(stamp int64, old *auth.Principal) {
	wasAdminToken := len(old.TokenHash) > 0 && serveradmin.HasRole(old)
	if c.st.Cluster < versionOfSpentTokens || !wasAdminToken || serveradmin.HasRole(c.st.Principals.Named(old.Name)) {
		return
	}
	hash := hex.EncodeToString(old.TokenHash)
	c.spend(hash)
	// A backup from before the token's creation learns the hash only from the store.
	if c.logsAccess() {
		c.logForTenant(stamp, ServerTenant, Protection{Subject: Subject{Kind: spentTokenSubject, Name: hash, ID: subjectOfPrincipal(old).ID}})
	}
}

// SpentLater returns the tokens that a restored catalog must learn from the later protections of ServerTenant, for OpKeepProtection.
func (c *Catalog) SpentLater(later []Protection) (spent []Protection) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	hashIsKnown := map[uint64]bool{}
	for _, p := range c.st.Principals.All() {
		hashIsKnown[subjectOfPrincipal(p).ID] = true
	}
	for _, p := range later {
		if p.Kind == spentTokenSubject {
			hashIsKnown[p.ID] = true
			spent = append(spent, p)
		}
	}
	droppedWithoutHash := func(p Protection) bool {
		return p.Kind == PrincipalSubject && p.Name == serveradmin.FirstName && p.Dropped && !hashIsKnown[p.ID]
	}
	if slices.ContainsFunc(later, droppedWithoutHash) {
		spent = append(spent, Protection{Subject: Subject{Kind: spentTokenSubject, Name: unknownToken}})
	}
	return spent
}
