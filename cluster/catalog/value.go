package catalog

import (
	"slices"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// putValue stores a new named value, whose id is the next to be given, or another state of one that is there.
func putValue(s *schema.Schema, v *schema.Segment) error {
	old, exists := s.Definition(v.ID)
	switch {
	case s.Readable(v.Name) && (!exists || old.Name != v.Name):
		return diag.New(diag.Exists, diag.Span{}, "there is an attribute %q already", v.Name)
	case exists && !old.Value, !exists && v.ID != NextSegment(s):
		return diag.New(diag.Internal, diag.Span{}, "the named value %q has id %d; the next is %d", v.Name, v.ID, NextSegment(s))
	case !exists && len(s.Values) >= schema.MaxValues:
		return diag.New(diag.Limit, diag.Span{}, "a base has at most %d named values", schema.MaxValues)
	}
	if err := needs(s, v); err != nil {
		return err
	}
	s.PutDefinition(v)
	return nil
}

// keptDefinitions returns those named values or channels of a schema that still have a meaning in the next one, which has their ids of today.
func keptDefinitions(all []schema.Segment, now, next *schema.Schema, ids newIDs) []schema.Segment {
	return slices.DeleteFunc(slices.Clone(all), func(v schema.Segment) bool {
		old, _ := now.Definition(v.ID)
		return needs(next, &v) != nil || ids.keeps(now, next, old) != nil
	})
}
