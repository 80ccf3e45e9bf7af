package eventref

import (
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/schema"
)

// TestWideEvents changes each property in turn, also those beyond maxListed.
func TestWideEvents(t *testing.T) {
	of := &schema.EventType{}
	event := Event{Time: 5, ID: 9, Unique: true}
	for i := range 2 * maxListed {
		of.Props = append(of.Props, schema.Property{ID: schema.PropID(i + 100)})
		event.Values = append(event.Values, schema.Value{Kind: schema.KindInt, I: 1})
	}
	ref := Ref(event.AppendHashed(nil, of.Props))
	if id, unique := ref.UniqueID(); ref.Time() != 5 || id != 9 || !unique || len(ref) > 100 {
		t.Errorf("%q has the time %d and the id %d, unique: %t", ref, ref.Time(), id, unique)
	}
	for i := range event.Values {
		other := event
		other.Values = slices.Clone(event.Values)
		other.Values[i].I = 2
		if ref.Likeness(&other, of) == Equal {
			t.Errorf("another value of property %d has the same reference", i)
		}
		narrower := &schema.EventType{Props: slices.Delete(slices.Clone(of.Props), i, i+1)}
		other.Values = slices.Delete(other.Values, i, i+1)
		if ref.Likeness(&other, narrower) < Similar {
			t.Errorf("the event is not found again after property %d was dropped", i)
		}
	}
	for end := range len(ref) { // an erased or damaged reference must not panic
		ref[:end].Likeness(&event, of)
	}
}
