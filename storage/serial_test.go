package storage

import (
	"bytes"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

func TestCorrectionsKeepSerials(t *testing.T) {
	const buy, year = 2, 365 * 24 * 3600 * 1000
	s := New(slab.New(), eventSchema())
	var seed uint64
	s.DrawSerials(func(schema.EventID) (uint64, bool) { return seed, true })
	apply := func(parts ...change.Part) change.Result {
		t.Helper()
		seed++
		ch, err := change.Decode(change.Encode(nil, &change.Change{Parts: parts}))
		if err != nil {
			t.Fatal(err)
		}
		p, err := s.Prepare(ch)
		if err != nil {
			t.Fatal(err)
		}
		return p.Commit()
	}
	track := func(corrects bool, ids []uint64, times ...int64) *change.Track {
		part := &change.Track{Event: buy, Corrects: corrects, Codes: make([]uint32, len(ids)), EventIDs: ids, Times: times}
		part.IDs.AppendString("a")
		return part
	}
	stored := func(s *Shard) (times []int64, serials []uint64) {
		for _, e := range s.Events.Timeline(nil, 0) {
			times = append(times, e.Time)
			serials = append(serials, e.Block.Serial(e.Index))
		}
		return times, serials
	}
	apply(track(false, []uint64{0, 7}, 1, 2))
	_, first := stored(s)

	done := apply(track(true, []uint64{7, 8, 7}, 3, 9*year, 5*year))
	if done.Events != 2 || done.Removed != 1 || done.Duplicates != 1 {
		t.Errorf("the correction by ids has done %+v", done)
	}
	replacement := track(false, []uint64{0}, 4)
	hashes := contentHashes(s.Events, s.Events.Timeline(nil, 0)[0].Block)
	apply(&change.DeleteEvents{Event: buy, IDs: replacement.IDs, Times: []int64{1}, Hashes: hashes[:1]}, replacement)

	var image bytes.Buffer
	if err := WriteImage(&s.View, &image); err != nil {
		t.Fatal(err)
	}
	restored, err := ReadImage(slab.New(), &image)
	if err != nil {
		t.Fatal(err)
	}
	times, serials := stored(restored)
	if !slices.Equal(times, []int64{4, 5 * year, 9 * year}) || !slices.Equal(serials[:2], first) {
		t.Fatalf("the events are at %v with the serials %x; want the first two to be %x", times, serials, first)
	}
	if slices.Contains(serials, 0) || first[0] == first[1] || slices.Contains(first, serials[2]) {
		t.Errorf("the serials are %x; want three different ones", serials)
	}
}

func TestUrgentEventsPassAChangeOfTypes(t *testing.T) {
	integer, decimal := schema.Type{Kind: schema.KindInt}, schema.Type{Kind: schema.KindDecimal, Scale: 1}
	s := New(slab.New(), eventSchema())
	s.CastWith(func(*schema.Schema, schema.Conversion) column.Cast {
		return func(v schema.Value) (schema.Value, bool) {
			return schema.Value{Kind: schema.KindDecimal, Scale: 1, I: 10 * v.I}, true
		}
	})
	converting := eventSchema()
	converting.Version++
	converting.Convert(schema.Conversion{Event: 1, From: 16, Type: decimal})
	track := &change.Track{Event: 1, Urgent: true, Times: []int64{1}, Props: []change.Column{{ID: 16, Type: integer, Ints: []int64{7}}}}
	track.IDs.AppendString("a")
	for _, part := range []change.Part{&change.Schema{To: converting}, track} {
		p, err := s.Prepare(&change.Change{Parts: []change.Part{part}})
		if err != nil {
			t.Fatal(err)
		}
		p.Commit()
	}
	block := s.Events.Timeline(nil, 0)[0].Block
	if was, is := block.Prop(16).Int(0), block.Prop(19).Int(0); was != 7 || is != 70 {
		t.Errorf("the event has %d in the old type and %d in the new one; want 7 and 70", was, is)
	}
}
