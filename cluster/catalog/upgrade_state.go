package catalog

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/auth/serveradmin"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/schema"
)

// The migrations of the catalog's state up to the floor, in the order of their versions.

// withMigratedKeys returns the schema of a base with the types that its look-ups show under this catalog's version of the cluster.
func (c *Catalog) withMigratedKeys(s *schema.Schema) *schema.Schema {
	if c.st.Cluster >= versionOfKeyTypes {
		return s
	}
	return withKeyKinds(s, func(t *schema.Table) schema.Kind { return bind.KeyType(t, s, c.tablesOf(s)).Kind })
}

// MigrateKeyTypes stores the types that the look-ups of a backup's catalog show. A running catalog does that when its version rises.
func (c *Catalog) MigrateKeyTypes() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.migrateKeyTypes()
}

func (c *Catalog) migrateKeyTypes() {
	for name, s := range c.st.Bases {
		c.st.Bases[name] = c.withMigratedKeys(s)
	}
}

// migrateFrozenTriggers ends the pauses that freezes have written before versionOfHolds.
func (c *Catalog) migrateFrozenTriggers() {
	for base, all := range c.st.Triggers {
		for i, t := range all {
			if t.Reason != PausedByFreeze {
				continue
			}
			next := *t
			next.Paused = false
			next.Reason = ""
			next.Revision++
			all[i] = &next
			c.signalRevised(base)
		}
	}
}

// logAllProtections begins the log of a database whose backups are older than versionOfProtections.
func (c *Catalog) logAllProtections(stamp int64) {
	if !c.logsProtections() {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(c.st.Bases)) {
		sch := c.st.Bases[name]
		c.logProtections(stamp, sch, changesBetween(nil, c.protections(sch.Base))...)
		for _, t := range sch.Tables {
			if !t.Refusals {
				continue
			}
			for _, piece := range encodeRows(rowsByKey(c.rows[sch.Base][t.ID])) { // all replicas must log the same
				c.logProtections(stamp, sch, Protection{Subject: Subject{Kind: RefusalsSubject, Name: t.Name}, Rows: [][]byte{piece}})
			}
		}
	}
}

// logAllAccess covers what was revoked before versionOfRevocations.
func (c *Catalog) logAllAccess(stamp int64) {
	if !c.logsAccess() {
		return
	}
	for _, p := range c.st.Principals.All() {
		c.logAccess(stamp, p)
	}
	// This comes after them, since a store may get only the first of some protections.
	if !c.st.Principals.IsZero() {
		c.logForTenant(stamp, ServerTenant, Protection{Subject: Subject{Kind: AllPrincipalsSubject}})
	}
	for _, base := range slices.Sorted(maps.Keys(c.st.Sources)) {
		withKeys := slices.DeleteFunc(c.protections(base), func(p Protection) bool { return p.Keys == nil })
		c.logProtections(stamp, c.baseByID(base), withKeys...)
	}
}

// migrateSpentTokens is called before the cluster reaches versionOfSpentTokens.
func (c *Catalog) migrateSpentTokens() {
	if c.st.Cluster < versionOfSpentTokens && c.mayHaveDroppedFirstAdmin() {
		c.spend(unknownToken)
	}
}

// mayHaveDroppedFirstAdmin judges a catalog that has kept no hashes. The first administrator may have been dropped by a successor, or by
// a restore.
func (c *Catalog) mayHaveDroppedFirstAdmin() bool {
	all := &c.st.Principals
	if all.IsZero() || all.Named(serveradmin.FirstName) != nil {
		return false
	}
	return slices.ContainsFunc(all.All(), serveradmin.HasRole) || c.st.Backups.Salt != ""
}
