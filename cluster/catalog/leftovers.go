package catalog

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/internal/drops"
	"github.com/musterdb/muster/storage/schema"
)

// What is dropped from a base stays in logs and images, as a dropped base does. The command that drops it also notes it here, so that
// the catalog's leader purges it even after a crash.

// Leftovers returns those of all bases that have some.
func (c *Catalog) Leftovers() map[schema.BaseID]drops.Leftovers {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return maps.Clone(c.st.Leftovers)
}

// droppingOps remove something that only the catalog may have.
var droppingOps = []Op{OpDropTrigger, OpDropParked, OpDropSource, OpDropVersions, OpDropSegment, OpChangeViews}

func (c *Command) dropsDefinition() bool {
	return slices.Contains(droppingOps, c.Op) || c.Campaign != nil && c.Campaign.Next == nil
}

// noteLeftovers is called while a command is applied. A depth of 0 notes nothing.
func (c *Catalog) noteLeftovers(base schema.BaseID, depth drops.Depth) {
	if depth != 0 && c.st.Cluster >= versionOfLeftovers {
		setEntry(&c.st.Leftovers, base, drops.Leftovers{Depth: max(depth, c.st.Leftovers[base].Depth), Index: c.applied})
	}
}

// forgetLeftovers keeps those of a base that has had another drop since its purge began.
func (c *Catalog) forgetLeftovers(purged map[schema.BaseID]drops.Leftovers) {
	maps.DeleteFunc(c.st.Leftovers, func(base schema.BaseID, left drops.Leftovers) bool { return purged[base] == left })
}
