package catalog

import (
	"reflect"
	"slices"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// OpChangeViews changes views, together with the definitions that read them.
const OpChangeViews Op = "change_views"

// ViewChange is the difference between the views of two versions of a schema.
type ViewChange struct {
	Version uint64           `json:"version"` // of the schema that it was made from
	Drop    []schema.ViewID  `json:"drop,omitempty"`
	Put     []schema.View    `json:"put,omitempty"`     // new ones, and others as they are to be
	Readers []schema.Segment `json:"readers,omitempty"` // as they are to be; none is new
}

// ChangeOfViews returns the difference between the views of two schemas, without Readers. It is nil if there is none.
func ChangeOfViews(now, next *schema.Schema) *ViewChange {
	change := &ViewChange{Version: now.Version}
	for _, v := range now.Views {
		if viewAt(next, v.ID) < 0 {
			change.Drop = append(change.Drop, v.ID)
		}
	}
	for _, v := range next.Views {
		if i := viewAt(now, v.ID); i < 0 || !reflect.DeepEqual(now.Views[i], v) {
			change.Put = append(change.Put, v)
		}
	}
	if change.Drop == nil && change.Put == nil {
		return nil
	}
	return change
}

// viewAt returns the place of a view, or -1. Views are in the order of their ids.
func viewAt(s *schema.Schema, id schema.ViewID) int {
	i, found := slices.BinarySearchFunc(s.Views, id, func(v schema.View, id schema.ViewID) int { return int(v.ID) - int(id) })
	if !found {
		return -1
	}
	return i
}

func (c *Catalog) changeViews(in *Command) (Result, error) {
	if in.Views == nil {
		return Result{}, diag.New(diag.Internal, diag.Span{}, "the operation %q needs views", in.Op)
	}
	next, err := c.nextVersion(in, in.Views.Version)
	if err != nil {
		return Result{}, err
	}
	now := c.st.Bases[in.Name]
	in.Views.applyTo(next)
	for i := range in.Views.Readers {
		if err := putSegment(next, &in.Views.Readers[i]); err != nil {
			return Result{}, err
		}
	}
	if err := c.keepTriggers(now, next); err != nil {
		return Result{}, err
	}
	for _, reader := range in.Views.Readers {
		c.recordVersions(now, next, reader.ID)
	}
	return Result{Schema: c.replaceSchema(next)}, nil
}

// applyTo changes the views of a schema that is being edited.
func (change *ViewChange) applyTo(s *schema.Schema) {
	s.Views = slices.DeleteFunc(s.Views, func(v schema.View) bool { return slices.Contains(change.Drop, v.ID) })
	for _, v := range change.Put {
		if i := viewAt(s, v.ID); i >= 0 {
			s.Views[i] = v
			continue
		}
		s.Views = append(s.Views, v)
		s.NextView = v.ID + 1
	}
}
