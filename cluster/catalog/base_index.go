package catalog

import (
	"cmp"

	"github.com/musterdb/muster/cluster/internal/drops"
	"github.com/musterdb/muster/storage/schema"
)

// BaseByID returns the schema of a base, nil if it was dropped.
func (c *Catalog) BaseByID(id schema.BaseID) *schema.Schema {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.baseByID(id)
}

func (c *Catalog) baseByID(id schema.BaseID) *schema.Schema {
	name, exists := c.names[id]
	if !exists {
		return nil
	}
	return c.st.Bases[name]
}

// addBase stores the schema of a base that is new, or has a new name.
func (c *Catalog) addBase(sch *schema.Schema) {
	c.st.Bases[sch.Name] = sch
	setEntry(&c.names, sch.Base, sch.Name)
}

// replaceSchema stores the next version of a base's schema, and returns what it has stored.
func (c *Catalog) replaceSchema(next *schema.Schema) *schema.Schema {
	old := c.st.Bases[next.Name]
	next = c.withResolvedKeys(next).InternedAfter(cmp.Or(old, &schema.Schema{}))
	if old != nil {
		c.noteLeftovers(next.Base, drops.Between(old, next))
	}
	c.st.Bases[next.Name] = next
	return next
}

func (c *Catalog) removeBase(name string) {
	if sch := c.st.Bases[name]; sch != nil {
		delete(c.names, sch.Base)
		delete(c.st.Bases, name)
	}
}

// indexNames is called when the state was read from an image.
func (c *Catalog) indexNames() {
	c.names = make(map[schema.BaseID]string, len(c.st.Bases))
	for name, sch := range c.st.Bases {
		c.names[sch.Base] = name
	}
}

// GroupShares returns how many bases each group holds, in sixteenths: each group of a base has its share of it.
func (c *Catalog) GroupShares() (shares [schema.Groups]int) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	for _, s := range c.st.Bases {
		for i := range s.Options.Spread {
			shares[s.Options.First+i] += schema.Groups / s.Options.Spread
		}
	}
	return shares
}
