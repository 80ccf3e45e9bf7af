package aggregate

import (
	"math"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// TestNumbers holds sets against a map, while what numbers lie below grows, and takes them out in pieces.
func TestNumbers(t *testing.T) {
	seed := testseed.Draw(t)
	for name, most := range map[string]func(i int) uint64{
		"words":   func(int) uint64 { return math.MaxUint64 },
		"few":     func(int) uint64 { return 300 },
		"growing": func(i int) uint64 { return uint64(i + 1) },
		"leaping": func(i int) uint64 { return uint64(1 + i/100*1_000_000) }, // bits become a table
	} {
		t.Run(name, func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 1))
			var s intSet
			want := map[uint64]bool{}
			for i := range 5000 {
				v := uint64(rng.Int64N(int64(min(most(i), math.MaxInt64))))
				if fresh, _ := s.add(v, most(i)); fresh == want[v] {
					t.Fatalf("number %d, %d, is new: %v", i, v, fresh)
				}
				if want[v] = true; s.n != len(want) {
					t.Fatalf("%d of %d", s.n, len(want))
				}
			}
			for s.n > 0 {
				before := s.n
				s.take(64, func(v uint64) {
					if !want[v] {
						t.Fatalf("%d was taken twice, or never added", v)
					}
					delete(want, v)
				})
				if before-s.n != min(64, before) {
					t.Fatalf("%d were taken", before-s.n)
				}
			}
			if len(want) > 0 {
				t.Fatalf("%d were not taken", len(want))
			}
		})
	}
}

// TestManyTexts: texts of several records and tables are counted once, whatever their numbers there.
func TestManyTexts(t *testing.T) {
	text := &plan.Attr{ID: schema.FirstAttrID, T: plan.Of(schema.KindText)}
	q := &plan.Query{Grouped: true, Group: []plan.Expr{text}, Totals: []plan.Total{{Fn: plan.TotalDistinct, X: text, T: plan.Of(schema.KindInt)}}}
	const groups, texts = 7, 250_000
	merged := New(q, 64<<20)
	for part := range 3 {
		one := New(q, 64<<20)
		for i := range texts {
			slot, err := one.Slot(AppendText(nil, strconv.Itoa(i%groups)))
			if err != nil {
				t.Fatal(err)
			}
			text := strconv.Itoa((i*(part+1) + 17*part) % texts) // each part in another order
			if err := one.AddText(0, slot, []byte(text)); err != nil {
				t.Fatal(err)
			}
		}
		records := 0
		err := one.Send(func(r arrow.Record) error {
			records++
			return merged.Merge(r)
		})
		if err != nil || records < 2 {
			t.Fatalf("%d records, %v", records, err)
		}
	}
	want := map[string]map[int]bool{}
	for part := range 3 {
		for i := range texts {
			g := strconv.Itoa(i % groups)
			if want[g] == nil {
				want[g] = map[int]bool{}
			}
			want[g][(i*(part+1)+17*part)%texts] = true
		}
	}
	for slot := range int32(merged.Len()) {
		name, _ := merged.ValueText(0, slot)
		n, err := merged.Result(0, slot)
		if got := string(n.Append(nil)); err != nil || got != strconv.Itoa(len(want[string(name)])) {
			t.Errorf("group %s has %s texts (%v), want %d", name, got, err, len(want[string(name)]))
		}
	}
}
