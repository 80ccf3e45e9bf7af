package storage

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// TestExistingInRowOrder holds the rows that are found by reading on to those of the index: across chunks and gaps, past deleted
// contacts, and of those that were deleted and have come back in another row.
func TestExistingInRowOrder(t *testing.T) {
	seed := testseed.Draw(t)
	rng := rand.New(rand.NewPCG(seed, 0))
	for _, form := range []string{"%d", "c%d"} {
		s := New(slab.New(), testSchema())
		var all, gone []string
		for i := range 67_000 {
			if all = append(all, fmt.Sprintf(form, i)); rng.IntN(300) == 0 {
				gone = append(gone, all[i])
			}
		}
		mustApply(t, s, &change.Upsert{IDs: idsOf(all...)})
		mustApply(t, s, &change.Delete{IDs: idsOf(gone...)})
		mustApply(t, s, &change.Upsert{IDs: idsOf(gone[:len(gone)/2]...)})
		for _, oneIn := range []int{1, 4, 15, 200} {
			var asked []string
			var want []uint32
			for _, id := range all {
				if rng.IntN(oneIn) > 0 {
					continue
				}
				if rng.IntN(1000) == 0 {
					id = []string{"0" + id, "x", all[rng.IntN(len(all))]}[rng.IntN(3)]
				}
				asked = append(asked, id)
				if row, ok := s.Lookup([]byte(id)); ok {
					want = append(want, row)
				}
			}
			var st upsertStep
			kept := (&Prepared{s: s}).existing(&st, &change.Upsert{Existing: true, IDs: idsOf(asked...)})
			if !slices.Equal(st.rows, want) || kept.IDs.Len() != len(want) || st.missing != len(asked)-len(want) {
				t.Errorf("%s, one in %d: %d rows and %d missing, want %d of %d", form, oneIn, len(st.rows), st.missing, len(want), len(asked))
			}
		}
	}
}
