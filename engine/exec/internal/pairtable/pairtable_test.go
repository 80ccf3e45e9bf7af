package pairtable

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/testseed"
)

type pair struct {
	contact uint16
	key     int64
}

// TestTable compares a table with a map, for keys that reach each way of choosing slots.
func TestTable(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	var table Table
	for round := range 240 {
		chunkLen := []int{1, 7, 300, kernel.Rows}[rng.IntN(4)]
		base := []int64{0, -3, math.MaxInt64 - 5, int64(rng.Uint64())}[rng.IntN(4)]
		draw := func(i int) pair {
			p := pair{uint16(rng.IntN(chunkLen)), base}
			switch round % 4 {
			case 0:
				p.key += rng.Int64N(5)
			case 1:
				p.key += int64(i/3 + rng.IntN(9))
				if rng.IntN(20) > 0 {
					p.contact = uint16(uint64(p.key) % uint64(chunkLen))
				}
			case 2:
				p.key += rng.Int64N(3000)
			default:
				p.key += rng.Int64N(256) << 56
			}
			return p
		}
		n := []int{0, 1, 64, batchLen, batchLen + 1, 2500}[rng.IntN(6)]
		contacts, keys := make([]uint16, 2*n+3), make([]int64, 2*n+3)
		for i := range keys {
			p := draw(i)
			contacts[i], keys[i] = p.contact, p.key
		}
		table.Build(chunkLen, contacts[:n], keys[:n])
		checkTable(t, &table, contacts, keys, n)
	}
}

// checkTable checks a table of the first n of some events.
func checkTable(t *testing.T, table *Table, contacts []uint16, keys []int64, n int) {
	firsts, wantSizes := map[pair]uint32{}, make([]uint32, n)
	for i := n - 1; i >= 0; i-- {
		firsts[pair{contacts[i], keys[i]}] = uint32(i)
	}
	found := make([]uint32, len(keys))
	table.Find(found, contacts, keys)
	for i := range keys {
		want, ok := firsts[pair{contacts[i], keys[i]}]
		if !ok {
			want = Absent
		}
		if found[i] != want || i < n && table.Firsts[i] != want {
			t.Fatalf("event %d of %d is found at %d, want %d", i, n, found[i], want)
		}
		if i < n {
			wantSizes[want]++
		}
	}
	sizes := slices.Repeat([]uint32{1}, n)
	AddUp(table, sizes)
	if !slices.Equal(KeepHeads(table, sizes), slices.DeleteFunc(wantSizes, func(size uint32) bool { return size == 0 })) {
		t.Fatalf("the pairs of %d events have other sizes", n)
	}
}
