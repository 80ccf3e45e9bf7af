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
		func(i int) int64 { return int64(i) },
		func(int) int64 { return rng.Int64N(5) },
		func(i int) int64 { return int64(i/3) + rng.Int64N(9) },
		func(int) int64 { return rng.Int64N(400) - 200 },
		func(int) int64 { return []int64{math.MinInt64, -1, 7, math.MaxInt64}[rng.IntN(4)] },
	}
	key, disorder := keys[rng.IntN(len(keys))], []int64{1, 20, 3000}[rng.IntN(3)]
	b := &Batch{FirstRef: 100}
	for i := range rng.IntN(2000) {
		b.Contacts = append(b.Contacts, uint16(rng.IntN(1+rng.IntN(contacts))))
		b.Keys = append(b.Keys, key(i))
		b.Times = append(b.Times, int64(i/4)+rng.Int64N(disorder))
		b.Events = append(b.Events, uint32(i))
	}
	if rng.IntN(3) == 0 {
		giveIDs(rng, b)
	}
	return b
}

// giveIDs makes the keys ids that rise with time and mostly belong to one contact. Some differ from others in their high bits only.
func giveIDs(rng *rand.Rand, b *Batch) {
	for i := range b.Keys {
		b.Keys[i] = int64(i) - 500
		if i == 0 || rng.IntN(3) == 0 {
			continue
		}
		earlier := i - 1 - rng.IntN(min(i, 40))
		b.Keys[i] = b.Keys[earlier] + int64(rng.IntN(80)/79)<<40
		if rng.IntN(80) > 0 {
			b.Contacts[i] = b.Contacts[earlier]
		}
	}
}

// entry names a bundle.
type entry struct {
	contact uint16
	key     int64
}

// eachBatch cuts events into random batches, each in time order, with a bit for those that are not null.
func eachBatch(rng *rand.Rand, all *Batch, isNull func(event uint32) bool, f func(b *Batch, valid []uint64)) {
	for rest := all.Events; len(rest) > 0; {
		b := *all
		b.Events = slices.Clone(rest[:min(len(rest), rng.IntN(300))])
		rest = rest[len(b.Events):]
		sortByTime(b.Events, all)
		valid := make([]uint64, kernel.Words(len(all.Times)))
		for _, i := range b.Events {
			valid[i>>6] |= kernel.Bit(!isNull(i)) << (i & 63)
		}
		f(&b, valid)
	}
}

func sortByTime(events []uint32, of *Batch) {
	slices.SortStableFunc(events, func(i, k uint32) int { return cmp.Compare(of.Times[i], of.Times[k]) })
}

// indexOf indexes events in random pieces. Each event has its time as its value, but every seventh has null.
func indexOf(rng *rand.Rand, all *Batch, contacts int, fields Fields) *Index {
	x := New()
	x.Reset(len(all.Events), fields, []*Coder{NewCoder(schema.Type{Kind: schema.KindInt})})
	for from := 0; from < contacts; {
		to := min(from+1+rng.IntN(2*contacts), contacts)
		piece := *all
		piece.Events = slices.DeleteFunc(slices.Clone(all.Events), func(i uint32) bool { return int(all.Contacts[i]) < from || int(all.Contacts[i]) >= to })
		eachBatch(rng, &piece, func(i uint32) bool { return i%7 == 0 }, func(b *Batch, valid []uint64) {
			x.Add(b)
			x.Columns[0].Add(b, b.Times, valid)
		})
		x.Sort(from, to)
		from = to
	}
	x.PrepareFind(contacts)
	return x
}

// TestSortAndFind compares the ranges of an index with a search of its events.
func TestSortAndFind(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	for range 200 {
		contacts := 1 + rng.IntN(40)
		fields := Fields{Keys: rng.IntN(4) > 0, Times: true, Refs: true, ByContact: rng.IntN(2) == 0}
		b := randomEvents(rng, contacts)
		if rng.IntN(2) == 0 { // as events whose key is null do
			b.Events = slices.DeleteFunc(b.Events, func(uint32) bool { return rng.IntN(5) == 0 })
		}
		x := indexOf(rng, b, contacts, fields)
		if x.Len() != len(b.Events) || fields.ByContact && !slices.IsSorted(x.Contacts) {
			t.Fatalf("%d entries of %d events, or contacts are mixed", x.Len(), len(b.Events))
		}
		for range min(len(b.Events), 30) {
			checkFind(t, rng, x, b, contacts)
		}
		x.Close()
	}
}

func checkFind(t *testing.T, rng *rand.Rand, x *Index, b *Batch, contacts int) {
	near := rng.IntN(len(b.Times))
	contact, key := b.Contacts[near], b.Keys[near]-rng.Int64N(5)/4
	from, to := b.Times[near]-rng.Int64N(30), b.Times[near]+rng.Int64N(30)-3
	switch rng.IntN(6) {
	case 0:
		contact = uint16(rng.IntN(contacts))
	case 1:
		from, to = math.MinInt64, math.MaxInt64
	case 2:
		key += 1 << 41
	}
	found := make([]Range, 1)
	x.Find(found, []uint16{contact}, []int64{key})
	x.Narrow(found, found, []int64{from}, []int64{to})
	want := slices.DeleteFunc(slices.Clone(b.Events), func(i uint32) bool {
		return b.Contacts[i] != contact || x.fields.Keys && b.Keys[i] != key || b.Times[i] < from || b.Times[i] > to
	})
	sortByTime(want, b)
	if found[0].Len() != len(want) {
		t.Fatalf("contact %d, key %d: %d events, want %d", contact, key, found[0].Len(), len(want))
	}
	for k, i := range want {
		place := found[0].Lo + uint32(k)
		if word, null := x.Columns[0].At(place); x.Refs[place] != b.FirstRef+i || word != b.Times[i] || null != (i%7 == 0) {
			t.Fatalf("entry %d is not event %d", place, i)
		}
	}
}
