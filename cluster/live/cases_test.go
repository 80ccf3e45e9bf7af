package live_test

import (
	"math"
	"testing"

	"github.com/musterdb/muster/engine/oracle"
	"github.com/musterdb/muster/engine/oracle/random"
	"github.com/musterdb/muster/storage/schema"
)

// The oracle leaves these contacts undecided, so the walk cannot tell.
func TestATermThatOverflowsIsUnknown(t *testing.T) {
	for condition, want := range map[string][]string{
		"n * n * n > 0":                 {"small"},
		"NOT (n * n * n < 0)":           {"small"},
		"n * n * n > 0 OR n > 5":        {"small", "large"},
		"NOT (n * n * n < 0 AND n < 5)": {"small", "large"},
	} {
		b := newBase(t, 20_000*day, 1, 0)
		b.publish(numberedSchema(0))
		must(t, b.define("s", condition, minute))
		for id, n := range map[string]int64{"small": 2, "large": math.MaxInt64} {
			set := map[schema.AttrID]oracle.Op{b.schema.Attrs[0].ID: {Value: schema.Value{Kind: schema.KindInt, I: n}}}
			b.apply(random.Op{Kind: random.Upsert, NowMS: b.now, ID: id, Set: set})
		}
		b.rest(b.leader)
		b.compare(b.schema.Segments[0].ID, "the rule", setOf(want))
	}
}
