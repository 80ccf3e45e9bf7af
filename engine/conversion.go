package engine

import (
	"slices"

	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// ConversionBytes estimates how much more memory a shard needs while it carries out the pending changes of types of a schema.
func ConversionBytes(stats storage.Stats, sch *schema.Schema) (bytes int64) {
	const (
		cellBytes = 8
		textBytes = 32 // of a printed number or time, with its place in a dictionary
	)
	for _, c := range sch.Conversions {
		if !c.Pending {
			continue
		}
		isText := c.Type.Kind == schema.KindText || c.Type.Kind == schema.KindSet
		// valuesOf takes the bytes of the old values. Those that take less than a cell repeat, and so share their texts.
		valuesOf := func(count int, old int64) int64 {
			if isText {
				return max(old, min(textBytes*int64(count), cellBytes*old))
			}
			return cellBytes * int64(count)
		}
		for _, a := range stats.Attributes {
			if c.Event == 0 && uint32(a.ID) == c.From {
				bytes += valuesOf(stats.Contacts, a.Values+a.Dict)
			}
		}
		at := slices.IndexFunc(stats.Events, func(e storage.EventStats) bool { return e.ID == c.Event })
		if event, exists := sch.EventByID(c.Event); exists && at >= 0 {
			// All blocks are written again before the old ones are freed. Their dictionaries stay.
			e, columns := stats.Events[at], int64(len(event.Props)+2) // with the time and the id
			bytes += min(e.Bytes, cellBytes*columns*int64(e.Events)) + valuesOf(e.Events, e.Bytes/columns)
		}
	}
	return bytes
}

// AwaitMemoryBy has the shard call await, which may be nil, before a change of types. It must be called before the first change.
func (s *Shard) AwaitMemoryBy(await func(bytes int64) (release func())) { s.awaitMemory = await }

// conversionOf returns the schema of a change that converts values, or nil.
func conversionOf(ch *change.Change) *schema.Schema {
	if len(ch.Parts) == 0 {
		return nil
	}
	if part, ok := ch.Parts[0].(*change.Schema); ok && part.To != nil && part.To.Converting() {
		return part.To
	}
	return nil
}
