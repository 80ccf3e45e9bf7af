package storage

import (
	"math"
	"testing"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// Each part goes through its bytes in the log, and the shard through its image.
func TestPositionsOrderAStream(t *testing.T) {
	const now, gone = 100, 0
	attr := attrOf(schema.KindInt).ID
	write := func(value, time, stamp int64, statement bool) *change.Upsert {
		values := map[schema.AttrID]schema.Value{attr: {Kind: schema.KindInt, I: value}}
		return upsertOf([]orderMessage{{contact: "c", time: time, values: values}}, stamp, statement)
	}
	record := func(stream uint64, offset, time int64) change.Part { // its value is its offset
		part := write(offset, time, now, false)
		part.Messages.Positions = []int64{change.Position(stream, offset)}
		return part
	}
	deletion := func(stream uint64, offset, time int64) change.Part {
		positions := []int64{change.Position(stream, offset)}
		return &change.Delete{IDs: idsOf("c"), Tombstone: change.ExpiringTombstone, Stamp: now, Times: []int64{time}, Positions: positions}
	}
	statement := func(kind change.Tombstone, stamp int64) change.Part {
		return &change.Delete{IDs: idsOf("c"), Tombstone: kind, Stamp: stamp}
	}
	type parts = []change.Part
	for name, c := range map[string]struct {
		parts parts
		want  int64
	}{
		"a later offset":                       {parts{record(1, 1, 20), record(1, 2, 5)}, 2},
		"a repetition":                         {parts{record(1, 1, 20), record(1, 2, 5), record(1, 1, 20)}, 2},
		"offsets that are used again":          {parts{record(1, 7, 20), record(1, 1, 21)}, 1},
		"another stream":                       {parts{record(1, 1, 20), record(2, 2, 5)}, 1},
		"a message in between":                 {parts{record(1, 1, 20), write(9, 20, now, false), record(1, 2, 5)}, 9},
		"an outdated message in between":       {parts{record(1, 1, 20), write(9, 19, now, false), record(1, 2, 5)}, 2},
		"a statement in between":               {parts{record(1, 1, 20), write(9, 0, 20, true), record(1, 2, 5)}, 9},
		"a time that lies ahead":               {parts{write(9, math.MaxInt64-1, 20, false), record(1, 2, 21)}, 2},
		"after its deletion":                   {parts{deletion(1, 1, 20), record(1, 2, 5)}, 2},
		"between its deletions":                {parts{deletion(1, 1, 20), deletion(1, 3, 10), record(1, 2, 5)}, gone},
		"after both its deletions":             {parts{deletion(1, 1, 20), deletion(1, 3, 10), record(1, 4, 5)}, 4},
		"after the deletion of another stream": {parts{deletion(1, 1, 20), record(2, 2, 5)}, gone},
		"after a DELETE of the same instant":   {parts{deletion(1, 1, 20), statement(change.ExpiringTombstone, 20), record(1, 2, 5)}, gone},
		"after an erasure":                     {parts{statement(change.LastingTombstone, 10), deletion(1, 1, 20), record(1, 2, 5)}, gone},
	} {
		s := New(slab.New(), testSchema())
		for _, part := range c.parts {
			ch, err := change.Decode(change.Encode(nil, &change.Change{Parts: parts{part}}))
			if err != nil {
				t.Fatal(err)
			}
			mustApply(t, s, ch.Parts...)
			s = restored(t, s)
		}
		var got int64
		if row, ok := s.Lookup([]byte("c")); ok {
			got, _ = intAt(s.AttrChunks(attr), row)
		}
		if got != c.want {
			t.Errorf("%s: the value is %d, want %d", name, got, c.want)
		}
		s.Free()
	}
}
