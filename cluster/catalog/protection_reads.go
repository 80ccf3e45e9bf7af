package catalog

import (
	"reflect"
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// Whom a channel reaches also depends on the segments, named values and channels behind its address and its consent.

// meaningOf leaves out of a definition all that does not affect its result.
func meaningOf(d *schema.Segment) schema.Segment {
	if d.Static() { // a replacement has another attribute
		return schema.Segment{Name: d.Name, Attr: d.Attr}
	}
	return schema.Segment{Name: d.Name, Text: d.Text, Value: d.Value, Address: d.Address, Parts: append([]schema.Part(nil), d.Parts...)}
}

func meaningsReadBy(channel *schema.Segment, sch *schema.Schema) (meanings []schema.Segment) {
	seen := map[schema.SegmentID]bool{}
	for queue := slices.Clone(channel.Uses); len(queue) > 0; queue = queue[1:] {
		d, exists := sch.Definition(queue[0])
		if !exists || seen[d.ID] {
			continue
		}
		seen[d.ID] = true
		meaning := meaningOf(d)
		if d.Rewrites > 0 { // a backup may have it in its earlier words
			meaning.ID, meaning.Created, meaning.Rewrites = d.ID, d.Created, d.Rewrites
		}
		meanings = append(meanings, meaning)
		if !d.Static() {
			queue = append(queue, d.Uses...)
		}
	}
	return meanings
}

// ReadsMissingFrom returns those of Reads that a schema lacks, or defines in another way.
func (p *Protection) ReadsMissingFrom(sch *schema.Schema) []schema.Segment {
	return slices.DeleteFunc(slices.Clone(p.Reads), func(read schema.Segment) bool {
		for d := range sch.Definitions() {
			if read.IsRewriteOf(d) || d.Name == read.Name && !d.Building && reflect.DeepEqual(meaningOf(d), meaningOf(&read)) {
				return true
			}
		}
		return false
	})
}
