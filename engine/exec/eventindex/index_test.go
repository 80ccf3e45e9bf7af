package eventindex

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// randomEvents returns events of a few contacts, some of which have many. The shapes of keys and times reach each way of sorting.
func randomEvents(rng *rand.Rand, contacts int) *Batch {
	keys := []func(i int) int64{
		func(int) int64 { return 0 },
		func(int) int64 { return rng.Int64N(5) },
		func(i int) int64 { return int64(i/3) + rng.Int64N(9) },
		func(int) int64 { return rng.Int64N(400) - 200 },
		func(int) int64 { return []int64{math.MinInt64, -1, 7, math.MaxInt64}[rng.IntN(4)] },
	}
	key, disorder := keys[rng.IntN(len(keys))], []int64{1, 20, 3000}[rng.IntN(3)]
	b := &Batch{FirstRef: 100, FirstContact: 9}
	for i := range rng.IntN(2000) {
		b.Contacts = append(b.Contacts, b.FirstContact+uint16(rng.IntN(1+rng.IntN(contacts))))
		b.Keys = append(b.Keys, key(i))
		b.Times = append(b.Times, int64(i/4)+rng.Int64N(disorder))
		b.Events = append(b.Events, uint32(i))
	}
	return b
}

// TestSortAndFind compares an index with a sorted list of its events. Each event has its Ref as its value.
func TestSortAndFind(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	for range 200 {
		counts := make([]uint32, 1+rng.IntN(40))
		b := randomEvents(rng, len(counts))
		refs, valid := make([]int64, len(b.Events)), make([]uint64, kernel.Words(len(b.Events)))
		kernel.Fill(valid, len(refs))
		for i, contact := range b.Contacts {
			counts[contact-b.FirstContact]++
			refs[i] = int64(b.FirstRef) + int64(i)
		}
		if rng.IntN(2) == 0 { // as events whose key is null do
			b.Events = slices.DeleteFunc(b.Events, func(uint32) bool { return rng.IntN(5) == 0 })
		}
		x, places := New(), make([]uint32, len(b.Events))
		x.Reset(counts, []*Coder{NewCoder(schema.Type{Kind: schema.KindInt})})
		x.Add(b, places)
		x.Columns[0].Set(places, b.Events, refs, valid)
		x.Sort(counts)

		var want []Entry
		for _, i := range b.Events {
			want = append(want, Entry{b.Keys[i], b.Times[i], b.FirstRef + i, b.Contacts[i] - b.FirstContact})
		}
		slices.SortStableFunc(want, func(a, b Entry) int {
			return cmp.Or(cmp.Compare(a.Contact, b.Contact), cmp.Compare(a.Key, b.Key), cmp.Compare(a.Time, b.Time))
		})
		if !slices.Equal(x.Entries, want) {
			t.Fatalf("%d entries are not in order", len(want))
		}
		for place, e := range want {
			if word, _ := x.Columns[0].At(uint32(place)); word != int64(e.Ref) {
				t.Fatalf("event %d has the value of %d", e.Ref, word)
			}
		}
		checkFind(t, rng, x)
		x.Close()
	}
}

func checkFind(t *testing.T, rng *rand.Rand, x *Index) {
	for range min(len(x.Entries), 20) {
		near := x.Entries[rng.IntN(len(x.Entries))]
		key, from, to := near.Key-rng.Int64N(5)/4, near.Time-rng.Int64N(30), near.Time+rng.Int64N(30)-3
		want := slices.DeleteFunc(slices.Clone(x.Entries), func(e Entry) bool {
			return e.Contact != near.Contact || e.Key != key || e.Time < from || e.Time > to
		})
		found := x.Find(x.Run(int(near.Contact)), key, from, to)
		if !slices.Equal(x.Entries[found.Lo:found.Hi], want) {
			t.Fatalf("key %d from %d to %d: %d events, want %d", key, from, to, found.Len(), len(want))
		}
	}
}
