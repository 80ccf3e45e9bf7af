package catalog

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/internal/drops"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// The catalog remembers the erasures that a repetition of their statement could not find again: dropped bases whose bytes are still on
// disk, and the contacts that a condition has selected and that may be deleted by now.

// OpNoteErasure notes that an erasure begins or is done.
const OpNoteErasure Op = "note_erasure"

// ErasureChange is for OpNoteErasure.
type ErasureChange struct {
	Begun  []string        `json:"begun,omitempty"` // contacts of the command's base
	Done   []string        `json:"done,omitempty"`
	Purged []schema.BaseID `json:"purged,omitempty"` // dropped bases
	// PurgedLeftovers are those of Catalog.Leftovers, as they were when their purge began.
	PurgedLeftovers map[schema.BaseID]drops.Leftovers `json:"purged_leftovers,omitempty"`
}

// DroppedBase is a base whose data may still be in logs and images.
type DroppedBase struct {
	Base   schema.BaseID `json:"base"`
	System schema.BaseID `json:"system,omitempty"` // its system base
	First  int           `json:"first"`            // see schema.BaseOptions
	Spread int           `json:"spread"`
	// IsCopy says that a restore has left it behind. Its contacts may live on in another base, whose erasures must wait for its purge.
	IsCopy bool `json:"is_copy,omitempty"`
}

// Unpurged returns the dropped bases whose data may still be on disk.
func (c *Catalog) Unpurged() []DroppedBase {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return slices.Clone(c.st.Unpurged)
}

// Erasing returns the contacts of a base whose erasure has begun and is not done, ascending. The slice is read only.
func (c *Catalog) Erasing(base schema.BaseID) []string {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.st.Erasing[base]
}

// ErasingBases returns the active bases of which Erasing has contacts.
func (c *Catalog) ErasingBases() (bases []*schema.Schema) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	for base := range c.st.Erasing {
		if sch := c.baseByID(base); IsActive(sch) {
			bases = append(bases, sch)
		}
	}
	return bases
}

// CreatedAt returns when a base was created, in ms, or 0 if that was before versionOfTenants. It tells the base from another that has got
// the same id after a restore.
func (c *Catalog) CreatedAt(base schema.BaseID) int64 {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.st.Created[base]
}

// noteDropped is called before a base is removed.
func (c *Catalog) noteDropped(sch *schema.Schema, isCopy bool) {
	if c.st.Cluster < versionOfTenants {
		return
	}
	dropped := DroppedBase{Base: sch.Base, First: sch.Options.First, Spread: sch.Options.Spread, IsCopy: isCopy}
	if system := c.st.Bases[annexName(sch.Base)]; system != nil {
		dropped.System = system.Base
	}
	c.st.Unpurged = append(c.st.Unpurged, dropped)
}

func (c *Catalog) noteErasure(in *Command) error {
	ch := in.Erasure
	if ch == nil {
		return diag.New(diag.Internal, diag.Span{}, "the operation %q needs an erasure", in.Op)
	}
	c.st.Unpurged = slices.DeleteFunc(c.st.Unpurged, func(d DroppedBase) bool { return slices.Contains(ch.Purged, d.Base) })
	c.forgetLeftovers(ch.PurgedLeftovers)
	if c.baseByID(in.Base) == nil {
		return nil
	}
	erasing := map[string]bool{}
	for _, id := range slices.Concat(c.st.Erasing[in.Base], ch.Begun) {
		erasing[id] = true
	}
	for _, id := range ch.Done {
		delete(erasing, id)
	}
	delete(c.st.Erasing, in.Base)
	if len(erasing) > 0 {
		setEntry(&c.st.Erasing, in.Base, slices.Sorted(maps.Keys(erasing)))
	}
	return nil
}
