package catalog

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// OpSetStalls replaces the stalls of the base Base.
const OpSetStalls Op = "set_stalls"

// StallKind says which step of a live segment fails.
type StallKind string

// The kinds of stalls.
const (
	StalledDefinitions StallKind = "definitions" // they do not reach all groups
	StalledCondition   StallKind = "condition"   // it cannot be bound
	StalledRefresh     StallKind = "refresh"     // the boundaries are not renewed
)

// Stall says why the transitions of a live segment are not being recorded. It is in the catalog so that every node shows it, and a
// new leader knows since when.
type Stall struct {
	Kind      StallKind        `json:"kind"`
	Segment   schema.SegmentID `json:"segment,omitempty"`   // 0 for StalledDefinitions, which is of all
	Condition uint64           `json:"condition,omitempty"` // a hash of the segment's text: with another, it has begun anew
	Since     int64            `json:"since"`               // ms
	Error     string           `json:"error"`               // names no contact
}

// Stalls returns those of a base. The slice is read only.
func (c *Catalog) Stalls(base schema.BaseID) []Stall {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.st.Stalls[base]
}

// StalledBases returns the bases that have stalls, in no order.
func (c *Catalog) StalledBases() []schema.BaseID {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return slices.Collect(maps.Keys(c.st.Stalls))
}

func (c *Catalog) setStalls(in *Command) {
	if s := c.st.Bases[in.Name]; s == nil || s.Base != in.Base { // the leader tries again under the new name
		return
	}
	if c.st.Stalls == nil {
		c.st.Stalls = map[schema.BaseID][]Stall{}
	}
	if c.st.Stalls[in.Base] = in.Stalls; len(in.Stalls) == 0 {
		delete(c.st.Stalls, in.Base)
	}
}
