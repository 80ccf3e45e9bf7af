package catalog

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// The earlier versions of segments are no part of a schema, which clients and groups get whole. The catalog derives them from the
// commands that replace a segment, so a replacement and its record are one step.

// OpDropVersions drops earlier versions of segments.
const OpDropVersions Op = "drop_versions"

// MaxEarlierVersions is how many earlier versions a segment keeps. Their conditions together take at most schema.MaxSegmentText.
const MaxEarlierVersions = 20

// segmentVersions are the earlier versions of a base's segments.
type segmentVersions struct {
	// Earlier has the newest version of each segment first. Its slices are never changed, only replaced.
	Earlier map[schema.SegmentID][]schema.Segment `json:"earlier,omitempty"`
	// Dropped says that OpDropVersions has been applied, so the log and older images may have texts that an erasure must purge.
	Dropped bool `json:"dropped,omitempty"`
}

// VersionsChange names the earlier versions that OpDropVersions drops, by their version ids. It has none of their texts.
type VersionsChange struct {
	Drop map[schema.SegmentID][]string `json:"drop"`
}

// EarlierVersions returns the versions that the segments of a base have replaced, the newest of each first. They are read only.
func (c *Catalog) EarlierVersions(base schema.BaseID) map[schema.SegmentID][]schema.Segment {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if versions := c.st.Versions[base]; versions != nil {
		return maps.Clone(versions.Earlier)
	}
	return nil
}

// recordVersions keeps the segment that a change has replaced, and forgets the versions of one that it has dropped. id is the segment
// that the command names.
func (c *Catalog) recordVersions(now, next *schema.Schema, id schema.SegmentID) {
	// The program that wrote an older log kept no versions.
	if c.st.Cluster < versionOfDescriptions {
		return
	}
	i := segmentAt(now, id)
	if i < 0 {
		return
	}
	old := &now.Segments[i]
	// A static segment is built under an id of its own, and then takes that of the segment with its name.
	if old.Building {
		var replaces bool
		old, replaces = now.Segment(old.Name)
		if !replaces {
			return
		}
	}
	k := segmentAt(next, old.ID)
	switch {
	case k < 0:
		c.forgetVersions(next)
	case next.Segments[k].VersionID() != old.VersionID():
		c.versionsOf(now.Base).add(*old)
	}
}

func (c *Catalog) versionsOf(base schema.BaseID) *segmentVersions {
	if c.st.Versions == nil {
		c.st.Versions = map[schema.BaseID]*segmentVersions{}
	}
	if c.st.Versions[base] == nil {
		c.st.Versions[base] = &segmentVersions{}
	}
	return c.st.Versions[base]
}

func (v *segmentVersions) add(replaced schema.Segment) {
	earlier := v.Earlier[replaced.ID]
	// A script that is run every day stores the same definitions again. Only the first of them is kept, or they would push out the others.
	if len(earlier) > 0 && sameCondition(&earlier[0], &replaced) {
		return
	}
	replaced.Description = ""
	replaced.Labels = nil
	kept := []schema.Segment{replaced}
	size := textSize(&replaced)
	for i := range earlier {
		size += textSize(&earlier[i])
		if len(kept) == MaxEarlierVersions || size > schema.MaxSegmentText {
			break
		}
		kept = append(kept, earlier[i])
	}
	if v.Earlier == nil {
		v.Earlier = map[schema.SegmentID][]schema.Segment{}
	}
	v.Earlier[replaced.ID] = kept
}

// sameCondition says whether two versions define the same. Two static ones never do, since their members may differ.
func sameCondition(a, b *schema.Segment) bool {
	sameKind := !a.Static() && !b.Static() && a.Live() == b.Live() && a.Refresh == b.Refresh
	return sameKind && a.Text == b.Text && slices.Equal(a.Parts, b.Parts) && a.LocalTimes == b.LocalTimes
}

// forgetVersions drops the versions of the segments that a schema lacks.
func (c *Catalog) forgetVersions(sch *schema.Schema) {
	if versions := c.st.Versions[sch.Base]; versions != nil {
		maps.DeleteFunc(versions.Earlier, func(id schema.SegmentID, _ []schema.Segment) bool { return segmentAt(sch, id) < 0 })
	}
}

func (c *Catalog) dropVersions(in *Command) error {
	if in.Versions == nil {
		return diag.New(diag.Internal, diag.Span{}, "the operation %q needs versions", in.Op)
	}
	versions := c.st.Versions[in.Base]
	if versions == nil {
		return nil
	}
	versions.Dropped = true
	for id, dropped := range in.Versions.Drop {
		kept := slices.DeleteFunc(slices.Clone(versions.Earlier[id]), func(g schema.Segment) bool {
			return slices.Contains(dropped, g.VersionID()) || c.dropsRewrittenVersion(&g, versions.Earlier[id], dropped)
		})
		if len(kept) == 0 {
			delete(versions.Earlier, id)
		} else {
			versions.Earlier[id] = kept
		}
	}
	return nil
}
