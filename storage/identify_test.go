package storage

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// orders returns an event for each number, without an id. Every tenth has no value of the property either.
func orders(typ schema.Type, from, to int) *change.Track {
	part := &change.Track{Stamp: notedClock, Event: 1}
	var rows change.Rows
	for n := from; n < to; n++ {
		part.IDs.AppendString(fmt.Sprint("c", n%7))
		part.Times = append(part.Times, notedClock-int64(n)*3_600_001)
		v := schema.Value{Kind: typ.Kind}
		switch text := strconv.Itoa(n); {
		case n%10 == 0:
			v = schema.Value{}
		case typ.Kind == schema.KindText:
			v.S = text
		case typ.Kind == schema.KindKey:
			v.I = int64(xxh3.HashString(text))
		default:
			v.I = int64(n)
		}
		rows.Begin()
		rows.Put(uint32(schema.FirstPropID), typ, change.OpSet, v)
	}
	part.Props = rows.Columns()
	return part
}

func TestAnAddedIDReachesStoredAndLateEvents(t *testing.T) {
	for _, kind := range []schema.Kind{schema.KindText, schema.KindInt, schema.KindKey} {
		typ := schema.Type{Kind: kind}
		was := petSchema()
		was.Events, was.NextEvent = []schema.EventType{{ID: 1, Name: "order", Props: []schema.Property{{ID: schema.FirstPropID, Name: "no", Type: typ}}}}, 2
		s := New(slab.New(), was)
		want := func(when string, part change.Part, events, duplicates uint64) {
			t.Helper()
			ch, err := change.Decode(change.Encode(nil, &change.Change{Parts: []change.Part{part}}))
			if err != nil {
				t.Fatal(err)
			}
			p, err := s.Prepare(ch)
			if err != nil {
				t.Fatal(err)
			}
			if r := p.Commit(); r.Events != events || r.Duplicates != duplicates {
				t.Errorf("%v, %s: %d events and %d duplicates, want %d and %d", typ, when, r.Events, r.Duplicates, events, duplicates)
			}
		}
		want("at first", orders(typ, 0, 3000), 3000, 0)
		want("without an ID", orders(typ, 0, 10), 10, 0)
		before, now := s.Commit(), was.Clone()
		now.Version++
		now.Events[0].HasID, now.Events[0].IDAdded, now.Events[0].IDProp = true, true, schema.FirstPropID
		want("the schema", &change.Schema{To: now}, 0, 0)
		if n := s.Events.Events(1); n != 3010 || s.Changed(0, nil, []schema.EventID{1}) <= before {
			t.Errorf("%v: %d events stay, or their change is not noted", typ, n)
		}
		want("made before the ID", orders(typ, 0, 3100), 310+90, 2700)
		s = throughImage(t, s)
		want("after an image", orders(typ, 2900, 3100), 20, 180)
		byID := &change.Track{Stamp: notedClock, Event: 1, IDs: stringsOf("c1"), Times: []int64{0}, EventIDs: []uint64{xxh3.HashString("1")}}
		want("by the text of the id", byID, 0, 1)

		// The shard sees at once that the ID was dropped and that another was added, of which no stored event has a value.
		next := now.Clone()
		next.Version++
		next.Events[0].Props = append(next.Events[0].Props, schema.Property{ID: next.NextProp, Name: "line", Type: typ})
		next.Events[0].IDProp = next.NextProp
		next.NextProp++
		want("another ID", &change.Schema{To: next}, 0, 0)
		want("by the text of an old id", byID, 1, 0)
		want("by it once more", byID, 0, 1)
		s.Free()
	}
}
