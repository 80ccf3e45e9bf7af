package tables

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/engine/exec/lookup"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

func TestSummariesFollowTheRefusals(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	const keys, steps = 300, 400
	var all []int64
	for key := range int64(keys) {
		all = append(all, 1+key, -1-key)
	}
	marks := func(set *lookup.KeySet) []uint64 {
		found := make([]uint64, (len(all)+63)/64)
		set.Mark(found, all)
		return found
	}
	states := []*Table{noRefusals()}
	derived := 0
	for range steps {
		table := states[len(states)-1]
		states = append(states, withChoices(t, table, randomChoice(r, Consent, keys), randomChoice(r, Consent, keys)))
		// Shards ask for states that the catalog has left behind.
		table = states[max(0, len(states)-1-r.IntN(3))]
		fresh := noRefusals().withRows(table.rows(), 0)
		for _, column := range []int{schema.RecipientRefusedColumn, schema.ContactRefusedColumn} {
			// Without a demand, there is a set only if it needs no pass over all rows.
			if table.KeysRefusedBy(column, lookup.Demand{}) != nil {
				derived++
			}
			if !slices.Equal(marks(table.KeysRefusedBy(column, lookup.Always)), marks(fresh.KeysRefusedBy(column, lookup.Always))) {
				t.Fatalf("version %d has other keys for the column %d than its rows", table.Version(), column)
			}
		}
		if got, want := table.CountRefused(), fresh.CountRefused(); got != want {
			t.Fatalf("version %d counts %d refusals, want %d", table.Version(), got, want)
		}
	}
	if derived < steps {
		t.Errorf("only %d of %d sets were derived from an earlier one", derived, 2*steps)
	}
}
