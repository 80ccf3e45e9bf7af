package bycontact

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/testseed"
)

func TestStepsMakeAStableSort(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	const events, block = 3000, 500
	for _, spread := range []int{1, 100, kernel.Rows} {
		first := kernel.Rows - spread
		contacts, arrivals := make([]uint16, events), make([]uint32, events)
		for i := range contacts {
			contacts[i] = uint16(first + rng.IntN(spread))
			arrivals[i] = uint32(i)
		}

		var next [kernel.Rows]uint32
		kernel.Count32(&next, contacts)
		got, places := make([]uint32, ToStarts(next[:])), make([]uint32, block)
		for from := 0; from < events; from += block {
			Place(places, contacts[from:from+block], &next)
			Scatter(got, arrivals[:block], uint32(from), places)
		}
		slices.SortStableFunc(arrivals, func(a, b uint32) int { return cmp.Compare(contacts[a], contacts[b]) })
		if !slices.Equal(got, arrivals) {
			t.Errorf("%d contacts: the order differs from that of a stable sort", spread)
		}
	}
}
