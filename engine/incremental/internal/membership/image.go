package membership

import (
	"cmp"
	"maps"
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/rowset"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// Logs are those of a shard, by their segments.
type Logs map[schema.SegmentID]*Log

// Clone returns logs that later changes do not reach. It copies 56 bytes for every 256 rows of each.
func (all Logs) Clone() Logs {
	out := make(Logs, len(all))
	for id, l := range all {
		out[id] = &Log{l.Since, l.WholeSince, maps.Clone(l.Deleted), slices.Clone(l.pages)}
	}
	return out
}

// Encode writes what Decode reads.
func (all Logs) Encode(e *section.Encoder) {
	e.Uint(uint64(len(all)))
	for _, id := range slices.Sorted(maps.Keys(all)) {
		l := all[id]
		e.Uint(uint64(id))
		e.Int(l.Since)
		e.Int(l.WholeSince)
		if e.Bool(l.Deleted != nil); l.Deleted != nil {
			l.Deleted.Encode(e)
		}
		e.Uint(uint64(len(l.pages)))
		for _, p := range l.pages {
			for _, word := range p.members {
				e.Fixed64(word)
			}
			e.Uint(uint64(len(p.marks)))
			for _, m := range p.marks {
				e.Fixed64(uint64(m))
			}
		}
	}
}

// Decode reads logs.
func Decode(d *section.Decoder) Logs {
	all := Logs{}
	for range d.Count(d.Left()) {
		id, l := schema.SegmentID(d.Uint32()), &Log{Since: d.Int(), WholeSince: d.Int()}
		if all[id] = l; d.Bool() {
			l.Deleted = rowset.Decode(d)
		}
		l.pages = make([]page, d.Count(d.Left()/(8*pageWords)))
		for i := range l.pages {
			p := &l.pages[i]
			for k := range p.members {
				p.members[k] = d.Fixed64()
			}
			p.marks = make([]mark, d.Count(d.Left()/8))
			for k := range p.marks {
				p.marks[k] = mark(d.Fixed64())
			}
		}
	}
	return all
}

// Absorb adds the history of some contacts of another shard. Their new rows keep their order, and follow all that the logs have.
func (all Logs) Absorb(from Logs, rowOf rowset.Mapping) {
	for id, source := range from {
		l := cmp.Or(all[id], New(source.Since))
		all[id] = l
		l.Since = max(l.Since, source.Since)
		l.WholeSince = max(l.WholeSince, source.WholeSince)
		for old := range uint32(len(source.pages) * pageRows) {
			row, moves := rowOf(old)
			if !moves {
				continue
			}
			oldPage, newPage := source.page(old), l.page(row)
			l.SetMember(row, oldPage.members[old%pageRows/64]>>(old%64)&1 != 0)
			first, end := oldPage.span(old)
			for _, m := range oldPage.marks[first:end] {
				newPage.marks = append(newPage.marks, markOf(row, m.stamp(), m.entered()))
			}
		}
	}
}
