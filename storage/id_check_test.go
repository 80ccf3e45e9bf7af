package storage

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// schemaOfAllKinds returns a schema whose first event type has no ID, and a property of each way to store values.
func schemaOfAllKinds() *schema.Schema {
	sch := testSchema()
	for _, kind := range []schema.Kind{schema.KindFloat, schema.KindText, schema.KindSet} {
		sch.Events[0].Props = append(sch.Events[0].Props, schema.Property{ID: sch.NextProp, Name: kind.String(), Type: schema.Type{Kind: kind}})
		sch.NextProp++
	}
	return sch
}

// randomRepeats returns rows of which many share an id, and some also their values. contents has a text for each row, which is equal for
// two rows if the check takes them for equal.
func randomRepeats(rng *rand.Rand, props []schema.Property, check *schema.IDCheck, n int) (_ *change.Track, contents []string) {
	track := &change.Track{Event: 1, IDCheck: check}
	var values change.Rows
	for range n {
		id := rng.Uint64N(400)
		variant := func() uint64 { return id + rng.Uint64N(12)/11 }
		time := int64(variant()) * 40_000_000
		track.IDs.AppendString(fmt.Sprint("c", rng.IntN(3)))
		track.EventIDs = append(track.EventIDs, id)
		track.Times = append(track.Times, time)
		content := ""
		if check.ComparesTimes {
			content = fmt.Sprint(time)
		}
		values.Begin()
		for _, p := range props {
			k := variant()
			v := schema.Value{Kind: p.Type.Kind}
			switch v.Kind {
			case schema.KindInt:
				v.I = int64(k)
			case schema.KindFloat:
				v.F = float64(k) / 4
			case schema.KindText:
				v.S = fmt.Sprint("t", k)
			default:
				v.Set = []string{fmt.Sprint("a", k%7), fmt.Sprint("b", k%3)}
			}
			if k%5 == 0 {
				continue
			}
			values.Put(uint32(p.ID), p.Type, change.OpSet, v)
			if !slices.Contains(check.Ignored, p.ID) {
				content += fmt.Sprint(p.ID, v)
			}
		}
		contents = append(contents, content)
	}
	track.Props = values.Columns()
	return track, contents
}

// TestIDCheckAgainstModel also mixes in parts without a check, as merges write them, and has blocks packed in between.
func TestIDCheckAgainstModel(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	for _, check := range []*schema.IDCheck{{}, {ComparesTimes: true}, {Ignored: []schema.PropID{schema.FirstPropID}}} {
		sch := schemaOfAllKinds()
		s := New(slab.New(), sch)
		stored := map[string][]string{} // contents, by contact and id
		var total change.Result
		for round := range 60 {
			track, contents := randomRepeats(rng, sch.Events[0].Props, check, 1+rng.IntN(150))
			if round%7 == 3 {
				track.IDCheck = nil
			}
			var events, duplicates uint64
			var conflicts []int
			for row, id := range track.EventIDs {
				key := fmt.Sprint(string(track.Contact(row)), "/", id)
				switch {
				case id == 0 || track.IDCheck == nil || stored[key] == nil:
					stored[key] = append(stored[key], contents[row])
					events++
				case slices.Contains(stored[key], contents[row]):
					duplicates++
				default:
					conflicts = append(conflicts, row)
				}
			}
			var halves [2][]uint32
			for row := range track.Rows() {
				half := 2 * row / track.Rows()
				halves[half] = append(halves[half], uint32(row))
			}
			parts := []change.Part{change.Pick(track, halves[0])}
			if halves[1] != nil {
				parts = append(parts, change.Pick(track, halves[1]))
			}
			decoded, err := change.Decode(change.Encode(nil, &change.Change{Parts: parts}))
			if err != nil {
				t.Fatal(err)
			}
			got := mustApply(t, s, decoded.Parts...)
			reasons, others := track.IDConflicts(got.Rejected)
			if rows := slices.Sorted(maps.Keys(reasons)); got.Events != events || got.Duplicates != duplicates || !slices.Equal(rows, conflicts) || len(others) > 0 {
				t.Fatalf("%+v, round %d: %d events, %d duplicates, rejected %v and %v; want %d, %d, %v", check, round, got.Events, got.Duplicates, rows, others, events, duplicates, conflicts)
			}
			total.Add(&got)
			mustApply(t, s, &change.Maintain{Settling: change.Settling{MergeBelow: 4096, MaxSpanLog2: 22, PackFrom: 8}})
		}
		if total.Duplicates == 0 || len(total.Rejected) == 0 {
			t.Errorf("%+v: the rows had %d duplicates and %d conflicts", check, total.Duplicates, len(total.Rejected))
		}
	}
}
