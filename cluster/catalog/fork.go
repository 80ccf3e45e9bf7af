package catalog

import (
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// Fork is a copy of one base's part of a catalog, which takes commands that no log has. The catalog does not notice them.
type Fork struct {
	*Catalog
	index uint64
}

// firstOfForks is above every index of a log, so that no state of a fork's tables has the version of a real one.
const firstOfForks = 1 << 62

// Fork returns the newest schema of a base with its rows and triggers. It copies none of them. It has no base if that was dropped.
func (c *Catalog) Fork(base schema.BaseID) *Fork {
	c.mu.RLock()
	defer c.mu.RUnlock()
	f := &Fork{NewKnowing(c.newest), firstOfForks}
	if sch := c.baseByID(base); sch != nil {
		f.addBase(sch)
	}
	f.st.Triggers[base], f.rows[base] = slices.Clone(c.st.Triggers[base]), c.rows[base]
	return f
}

// Do applies a command. One goroutine at a time may call it.
func (f *Fork) Do(in *Command) (Result, error) {
	f.index++
	return f.apply(f.index, in)
}
