package eval

import (
	"fmt"
	"maps"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
)

// TestIndexInPieces asks a chunk whose events are too many for one index.
func TestIndexInPieces(t *testing.T) {
	rng := evaltest.Rand(t)
	m, s := evaltest.NewModel(t, rng, 300)
	m.Track(t, rng, s, evaltest.EventBuy, 900, nil) // a model may have none
	defer func(n int) { indexPartition = n }(indexPartition)
	whole := indexPartition
	for _, cond := range []string{"DID buy PER qty [count(*) > 1]", "count(buy PER qty) > 1", "mode(buy.qty, 2 BY max(time)) > 3"} {
		q, err := bound("COUNT " + cond)
		if err != nil {
			t.Fatal(err)
		}
		indexPartition = whole
		want := matchingIDs(t, &s.View, q.Where)
		for _, indexPartition = range []int{1, 50} {
			if got := matchingIDs(t, &s.View, q.Where); len(want) == 0 || !maps.Equal(got, want) {
				t.Errorf("%s in pieces of %d: %d contacts, want %d", cond, indexPartition, len(got), len(want))
			}
		}
	}
}

// TestLeastEvents holds conditions on counts, for which rare keys are left out of the index, against the same in a form that
// leastEvents does not know.
func TestLeastEvents(t *testing.T) {
	_, s := evaltest.NewModel(t, evaltest.Rand(t), 300)
	count := func(having string) map[string]bool {
		q, err := bound("COUNT DID buy PER qty [" + having + "]")
		if err != nil {
			t.Fatal(err)
		}
		return matchingIDs(t, &s.View, q.Where)
	}
	for _, total := range []string{"count(*)", "count(DISTINCT time)", "sum(qty)"} {
		for _, form := range []string{"%s > 1", "%s >= 2", "%s = 2", "%s < 3", "%s <> 2", "1.5 < %s", "3 >= %s", "%s > 1 OR count(*) = 1"} {
			having := fmt.Sprintf(form, total)
			if got, want := count(having), count(fmt.Sprintf(form, "coalesce("+total+", NULL) + 0")); !maps.Equal(got, want) {
				t.Errorf("%s: %d contacts, want %d", having, len(got), len(want))
			}
		}
	}
}
