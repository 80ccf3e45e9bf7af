package member

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/storage/bitmap"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// TestMemory holds what segments of 0.1 to 10 % of the contacts take, as many to each doubling of the size, added at one
// instant: what a base with thousands of them needs follows from it.
func TestMemory(t *testing.T) {
	const lists, contacts, most = 200, 10_000_000, 470_000
	a := slab.NewArena(slab.New())
	r := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	for i := range lists {
		share := 0.001 * math.Pow(100, (float64(i)+0.5)/lists)
		rows := make([]uint64, bitmap.Words)
		for row := range kernel.Rows {
			if r.Float64() < share {
				rows[row>>6] |= 1 << (row & 63)
			}
		}
		Of(a, rows, func(int) int64 { return 1_700_000_000_000 })
	}
	used, _ := a.Used()
	each := used / lists * contacts / kernel.Rows
	t.Logf("%d bytes a segment of %d contacts", each, contacts)
	if each > most {
		t.Errorf("a segment takes %d bytes, more than %d", each, most)
	}
}
