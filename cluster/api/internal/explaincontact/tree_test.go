package explaincontact

import (
	"testing"

	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
)

// The predicates of an expanded segment are evaluated as those of a query, where a time becomes a text in the base's zone.
func TestSegmentsThatWriteTimesInUTCStayLeaves(t *testing.T) {
	const asText = "TRY_CAST(created_at AS TEXT) STARTS WITH '2025-04'"
	sch := &schema.Schema{Segments: []schema.Segment{
		{ID: 1, Name: "older", Text: asText},
		{ID: 2, Name: "newer", Text: asText, LocalTimes: true},
		{ID: 3, Name: "unaffected", Text: "id = 'a'"},
	}}
	sch.Options.TimeZone = "Europe/Berlin"
	for name, want := range map[string]junction{"older": leaf, "newer": segment, "unaffected": segment} {
		cond, err := parse.Condition("IN SEGMENT " + name)
		if err != nil {
			t.Fatal(err)
		}
		if got := (&treeBuilder{sch: sch}).build(cond, 0).kind; got != want {
			t.Errorf("the segment %s is of the kind %d, want %d", name, got, want)
		}
	}
}
