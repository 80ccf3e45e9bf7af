package aggregate

import (
	"testing"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// TestPairTable compares with a map while the pairs change, so that each layout follows another.
func TestPairTable(t *testing.T) {
	rng := seeded(t)
	x := &plan.Attr{ID: schema.FirstAttrID, T: plan.Of(schema.KindInt)}
	table := New(&plan.Query{Grouped: true, Group: []plan.Expr{x, x}}, 1<<30)
	want := map[[2]int32]int32{}
	var earlier [][2]int32
	for _, phase := range []struct {
		firsts, seconds int32
		pairs           int
		layout          gridLayout
	}{
		{8, 16, 100, gridLayout{3, 4}},
		{9, 17, 150, gridLayout{4, 5}},
		{1 << 15, 256, 4000, gridLayout{15, 0}},
		{256, 1 << 19, 50_000, gridLayout{0, 19}},
		{1024, 1024, 170_000, gridLayout{}},
	} {
		for len(want) < phase.pairs {
			const n = ProbeBatch + 90
			numbers, run := [][]int32{make([]int32, n), make([]int32, n)}, 1+rng.IntN(6)
			var rows []uint32
			var pair [2]int32
			for row := range uint32(n) {
				switch draw := rng.IntN(12 * run); {
				case draw == 0:
					if len(earlier) > 0 {
						pair = earlier[rng.IntN(len(earlier))]
					}
				case draw == 1:
					pair[1] = rng.Int32N(phase.seconds) // the run of the other half goes on
				case draw < 12:
					pair = [2]int32{rng.Int32N(phase.firsts), rng.Int32N(phase.seconds)}
				}
				numbers[0][row], numbers[1][row] = pair[0], pair[1]
				if rng.IntN(9) > 0 {
					rows = append(rows, row)
				}
			}
			slots, err := table.Slots(make([]int32, n), numbers, rows)
			if err != nil {
				t.Fatal(err)
			}
			for _, row := range rows {
				pair := [2]int32{numbers[0][row], numbers[1][row]}
				if _, known := want[pair]; !known {
					want[pair] = slots[row]
					earlier = append(earlier, pair)
				}
				if slots[row] != want[pair] || table.pairs[0].words[slots[row]] != packPair(pair[0], pair[1]) {
					t.Fatalf("%+v: pair %v has the slot %d, want %d", phase, pair, slots[row], want[pair])
				}
			}
		}
		if got := table.pairs[0].layout; got != phase.layout || table.Len() != len(want) {
			t.Errorf("%+v: layout %v with %d of %d pairs", phase, got, table.Len(), len(want))
		}
	}
}

func TestWordsInRuns(t *testing.T) {
	rng := seeded(t)
	var table WordTable
	different := map[int64]bool{}
	for n := 1; n <= ProbeBatch; n++ {
		words, numbers := make([]int64, n), make([]int32, n)
		word := int64(0)
		for i := range words {
			if rng.IntN(5) == 0 {
				word = rng.Int64N(3000) << 40
			}
			words[i] = word
			different[word] = true
		}
		table.Intern(numbers, words, firstRows[:n])
		for i, word := range words {
			if table.Word(numbers[i]) != word || table.Len() != len(different) {
				t.Fatalf("row %d of %d has the number of %d, want %d", i, n, table.Word(numbers[i]), word)
			}
		}
	}
}
