package catalog

import (
	"fmt"
	"slices"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// NextBase returns the id that the next base gets. Bases with lower ids that are not there were dropped; groups that hold
// one with this id or a higher one were written under a newer catalog.
func (c *Catalog) NextBase() schema.BaseID {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.st.NextBase
}

// adoptBase takes a base over as the groups know it, because they were written under a newer catalog than this one. The
// command holds the newest schema that a group has, or none: then it only keeps the id Base from being given again.
func (c *Catalog) adoptBase(in *Command) (Result, error) {
	if in.Base == 0 {
		return Result{}, diag.New(diag.Internal, diag.Span{}, "a base that is taken over needs its id")
	}
	c.st.NextBase = max(c.st.NextBase, in.Base+1)
	if in.Schema == nil {
		return Result{}, nil
	}
	now := c.baseByID(in.Base)
	next := c.withResolvedKeys(adopted(now, in.Schema))
	if now != nil && c.st.Cluster >= versionOfProtections {
		next.Options.Lineage = now.Options.Lineage // shards do not know it
	}
	if now != nil {
		c.removeBase(now.Name)
	}
	next.Name = freeName(next.Name, func(name string) bool { return c.st.Bases[name] != nil })
	c.addBase(next)
	c.forgetVersions(next)
	c.forgetLostChannels(next)
	if all := c.st.Triggers[in.Base]; len(all) > 0 {
		c.st.Triggers[in.Base] = slices.DeleteFunc(all, func(t *Trigger) bool { return !t.fits(next) })
		c.signalRevised(in.Base)
	}
	return Result{Schema: next}, nil
}

// adopted joins what the groups know of a base with what only the catalog does: the names of static segments, the plain
// ones that still have a meaning, look-ups and lists.
func adopted(now, seen *schema.Schema) *schema.Schema {
	next := seen.Clone()
	if now == nil {
		now = &schema.Schema{}
	}
	next.Version = max(seen.Version, now.Version) + 1
	next.NextAttr, next.NextEvent, next.NextProp = max(seen.NextAttr, now.NextAttr), max(seen.NextEvent, now.NextEvent), max(seen.NextProp, now.NextProp)
	next.Tables, next.NextTable, next.NextSegment = now.Tables, now.NextTable, now.NextSegment
	next.Segments = slices.Clone(now.Segments)
	next.Channels = slices.Clone(now.Channels)
	next.Originals = now.Originals
	next.Views, next.NextView = now.Views, now.NextView
	// An attribute that the groups have under the name of a named value was made after that was dropped.
	next.Values = slices.DeleteFunc(slices.Clone(now.Values), func(v schema.Segment) bool { return seen.Readable(v.Name) })
	for i := range next.Events {
		if known, ok := now.EventByID(next.Events[i].ID); ok {
			next.Events[i].Feed = known.Feed
		}
	}
	ids := newIDsOf(next)
	for g := range next.Definitions() {
		ids.rename(g)
	}
	for _, g := range seen.Segments { // the static ones, without their names
		next.NextSegment = max(next.NextSegment, g.ID+1)
		if slices.ContainsFunc(next.Originals, func(o schema.Original) bool { return o.Segment == g.ID }) {
			continue
		}
		if i := segmentAt(next, g.ID); i >= 0 {
			next.Segments[i].Attr = g.Attr // of a list that was made anew
			continue
		}
		g.Name = freeName(fmt.Sprintf("recovered_%d", g.ID), func(name string) bool { _, ok := next.Segment(name); return ok })
		next.Segments = append(next.Segments, g)
	}
	// One that goes may take others with it that use it.
	for before := -1; before != len(next.Segments)+len(next.Values)+len(next.Channels); {
		before = len(next.Segments) + len(next.Values) + len(next.Channels)
		next.Values = keptDefinitions(next.Values, now, next, ids)
		next.Channels = keptDefinitions(next.Channels, now, next, ids)
		next.Segments = slices.DeleteFunc(next.Segments, func(g schema.Segment) bool { return lost(now, seen, next, ids, &g) })
	}
	return next
}

// lost says of a segment that the catalog has whether it was dropped since, or something that it needs.
func lost(now, seen, next *schema.Schema, ids newIDs, g *schema.Segment) bool {
	if g.Static() {
		return segmentAt(seen, g.ID) < 0
	}
	if needs(next, g) != nil {
		return true
	}
	old := &now.Segments[segmentAt(now, g.ID)]
	return ids.keeps(now, next, old) != nil
}

// freeName returns name, or name with a number behind it that nobody has yet.
func freeName(name string, taken func(string) bool) string {
	if !taken(name) {
		return name
	}
	for i := 2; ; i++ {
		if other := fmt.Sprintf("%s_%d", name, i); !taken(other) {
			return other
		}
	}
}
