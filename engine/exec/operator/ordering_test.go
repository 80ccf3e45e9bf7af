package operator

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/testseed"
)

// Rows that rise, fall, come in a few runs or in none take different paths.
func TestOrderingIsAStableSortOfEachGroup(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	e, _ := newExecution(t.Context(), &relational.Plan{}, Config{Budget: ampleBudget}, newMemory(ampleBudget, nil))
	for range 200 {
		count := []int{1, 64, 300, 2*maxBatchRows + 1}[rng.IntN(4)]
		groups := &clusters{rows: countFrom(make([]uint32, count), 0), starts: []uint32{0}, isInOrder: true}
		for end, longest := 0, 1<<rng.IntN(13); end < count; {
			end = min(count, end+1+rng.IntN(longest))
			groups.starts = append(groups.starts, uint32(end))
		}
		store := e.newStore([]plan.Type{intType, intType})
		o := &ordering{e: e, held: e.newHolding(), peerKeys: 1, topRanks: 3 * rng.IntN(2)}
		for i := range store.columns {
			o.keys = append(o.keys, sortKey{column: i, desc: rng.IntN(2) == 0})
			period, ties, noise := 1+rng.IntN(2*count), 1+rng.IntN(4), 1+9*rng.IntN(2)
			for row := range count {
				store.columns[i].words = append(store.columns[i].words, int64(row%period/ties-rng.IntN(noise)))
			}
		}
		compare := func(key sortKey, a, b uint32) int {
			if key.desc {
				a, b = b, a
			}
			return cmp.Compare(store.columns[key.column].words[a], store.columns[key.column].words[b])
		}
		if err := o.sort(store, groups, count); err != nil {
			t.Fatal(err)
		}

		for group, start := range groups.starts[:len(groups.starts)-1] {
			got := groups.rowsOf(group)
			want := countFrom(make([]uint32, len(got)), int(start))
			if !slices.Equal(slices.Sorted(slices.Values(got)), want) {
				t.Fatalf("the group from %d has the rows %v", start, got)
			}
			slices.SortStableFunc(want, func(a, b uint32) int { return cmp.Or(compare(o.keys[0], a, b), compare(o.keys[1], a, b)) })
			for i := range min(len(want), cmp.Or(o.topRanks, count)) {
				isFirstPeer := i == 0 || compare(o.keys[0], want[i-1], want[i]) != 0
				if got[i] != want[i] || hasBit(o.peerStarts, start+uint32(i)) != isFirstPeer {
					t.Fatalf("by %v, position %d or its peers: got %v, want %v", o.keys, i, got, want)
				}
			}
		}
		o.held.release()
	}
}
