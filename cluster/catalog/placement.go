package catalog

import (
	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/query/diag"
)

// OpSetPlacement replaces the table of nodes and replicas by its next revision. Without a table, the node is alone again.
const OpSetPlacement Op = "set_placement"

// ErrStalePlacement refuses a table that was not made from the newest one.
var ErrStalePlacement = diag.New(diag.Conflict, diag.Span{}, "the placement of the cluster was changed at the same time").WithHint("try again")

// Placement returns the nodes of the cluster and their replicas, nil on a node that is alone. It must not be changed.
func (c *Catalog) Placement() *placement.Table {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.st.Placement
}

func (c *Catalog) setPlacement(next *placement.Table) error {
	if now := c.st.Placement; now != nil && next != nil && next.Revision != now.Revision+1 {
		return ErrStalePlacement
	}
	c.st.Placement = next
	return nil
}

// BeginCluster makes the catalog that of another cluster. It is for a catalog that no group applies commands to. The version stays,
// because only a raise through the log migrates.
func (c *Catalog) BeginCluster(t *placement.Table) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.st.Placement = t
}
