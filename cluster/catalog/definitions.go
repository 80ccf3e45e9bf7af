package catalog

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// Definitions are all that is defined in a base at one moment. They are read only.
type Definitions struct {
	Schema    *schema.Schema
	Tables    Tables
	Triggers  []*Trigger // the oldest first
	Channels  map[string]*Channel
	Campaigns []*Campaign // the oldest first
	Sources   []*Source   // the oldest first
}

// Definitions returns those of a base; false if it was dropped. Its triggers and sources name only what its schema has.
func (c *Catalog) Definitions(base schema.BaseID) (Definitions, bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.definitions(base)
}

func (c *Catalog) definitions(base schema.BaseID) (Definitions, bool) {
	sch := c.baseByID(base)
	return Definitions{
		Schema:    sch,
		Tables:    TablesOf(sch, c.rows[base]),
		Triggers:  slices.Clone(c.st.Triggers[base]),
		Channels:  maps.Clone(c.st.Channels[base]),
		Campaigns: c.st.Campaigns[base],
		Sources:   slices.Clone(c.st.Sources[base]),
	}, sch != nil
}
