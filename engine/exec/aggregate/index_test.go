package aggregate

import (
	"fmt"
	"testing"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// TestIndex holds the slots of one to four terms against those of their keys, also after the index has begun anew.
func TestIndex(t *testing.T) {
	rng := seeded(t)
	const n = 4000
	for terms := 1; terms <= 4; terms++ {
		t.Run(fmt.Sprint(terms), func(t *testing.T) {
			q := &plan.Query{Grouped: true}
			for range terms {
				q.Group = append(q.Group, &plan.Attr{T: plan.Of(schema.KindInt)})
			}
			table := New(q, 16<<20)
			x, renewed := table.Index(), false
			for round := range 30 {
				renewed = x.Renew() || renewed
				var rows []uint32
				for row := uint32(0); row < n; row += 1 + rng.Uint32N(2) {
					rows = append(rows, row)
				}
				keys, numbers := make([][]byte, n), make([][]int32, terms)
				for term := range numbers {
					words := make([]int64, n)
					for row := range words {
						words[row] = rng.Int64N([]int64{3, 1 << 40, 1 << 40, 1 << 40}[round%4])
						keys[row] = AppendWord(keys[row], words[row])
					}
					numbers[term] = make([]int32, n)
					if err := x.NumberWords(term, numbers[term], words, rows); err != nil {
						t.Fatal(err)
					}
				}
				slots, err := x.Slots(make([]int32, n), numbers, rows)
				if err != nil {
					t.Fatal(err)
				}
				for _, row := range rows {
					if got := table.keys.key(int(slots[row])); string(got) != string(keys[row]) {
						t.Fatalf("a row of %x is in the group of %x", keys[row], got)
					}
				}
			}
			if terms > 1 && !renewed {
				t.Errorf("an index of %d bytes was kept", x.bytes)
			}
		})
	}
}
