package schema

import "slices"

// MaxViews bounds the views of a base.
const MaxViews = 1_000

// ViewID is the id of a view within its base; 0 is none.
type ViewID uint32

// View is a stored SELECT. It holds no data, and shards know nothing of it. Views need version 15 of the cluster.
type View struct {
	ID   ViewID
	Name string
	// Text is the SELECT as it was written, of at most MaxSegmentText bytes. It is bound again by each statement that reads the view.
	Text       string `json:",omitempty"`
	PostgreSQL bool   `json:",omitempty"` // Text has that dialect
	// Columns are new names for the first columns.
	Columns []string `json:",omitempty"`
	// Reads are the views that Text names, sorted.
	Reads   []string `json:",omitempty"`
	Created int64    // ms
}

// ViewUse is a view that a definition names. It may be missing, after DROP VIEW … CASCADE.
type ViewUse struct {
	Name string
	// Former is the name before the last rename, or empty. If the view is dropped, the definition reads the view that has this name by
	// then. That is how a tool replaces a view: it renames the old one, gives a new one its name, and drops the old one.
	Former string `json:",omitempty"`
}

// View returns the view with that name. The pointer is into the schema and is read only.
func (s *Schema) View(name string) (*View, bool) {
	i := slices.IndexFunc(s.Views, func(v View) bool { return v.Name == name })
	if i < 0 {
		return nil, false
	}
	return &s.Views[i], true
}

// Refreshes says whether the segment is a static one that is filled again from its Text at an interval.
func (s *Segment) Refreshes() bool { return s.Static() && s.Refresh != 0 }

// RefreshedBy returns the segments that refresh among a definition and those that it uses, to any depth. One that is being built
// counts in the place of the one that it will replace.
func (s *Schema) RefreshedBy(id SegmentID) (found []*Segment) {
	var all []*Segment
	for i := range s.Segments {
		if s.Segments[i].Refreshes() {
			all = append(all, &s.Segments[i])
		}
	}
	seen := map[SegmentID]bool{}
	for left := []SegmentID{id}; len(left) > 0 && all != nil; left = left[1:] {
		d, exists := s.Definition(left[0])
		if !exists || seen[d.ID] {
			continue
		}
		seen[d.ID] = true
		left = append(left, d.Uses...)
		if i := slices.IndexFunc(all, func(g *Segment) bool { return d.Static() && g.Name == d.Name }); i >= 0 {
			found = append(found, all[i])
		}
	}
	return found
}

// MissingView returns the name of a view that a definition reads and the schema lacks, or "".
func (s *Schema) MissingView(d *Segment) string {
	for _, use := range d.Views {
		if _, exists := s.View(use.Name); !exists {
			return use.Name
		}
	}
	return ""
}

// AsWritten returns a definition with its Written texts in the place of those that were derived from them. It is for showing.
func (s *Segment) AsWritten() *Segment {
	if s.Written == nil {
		return s
	}
	shown := *s
	shown.Written = nil
	shown.Parts = slices.Clone(s.Parts)
	for i := range shown.Parts {
		shown.Parts[i].Text = s.Written[i]
	}
	if !s.Waterfall() {
		shown.Text = s.Written[0]
	}
	return &shown
}
