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

// entry is what an index holds of an event.
type entry struct {
	contact   uint16
	key, time int64
	ref       uint32
}

func entriesOf(x *Index) (entries []entry) {
	for i := range x.Len() {
		e := entry{contact: x.Contacts[i], time: x.Times[i], ref: x.Refs[i]}
		if x.keyed {
			e.key = x.Keys[i]
		}
		entries = append(entries, e)
	}
	return entries
}

// indexOf indexes events in random pieces. Each event has its Ref as its value, which is null where that is a multiple of 7.
func indexOf(rng *rand.Rand, all *Batch, contacts int, keyed bool, least int) *Index {
	x := New()
	x.Reset(len(all.Events), keyed, []*Coder{NewCoder(schema.Type{Kind: schema.KindInt})})
	for from := 0; from < contacts; {
		to := min(from+1+rng.IntN(2*contacts), contacts)
		b := *all
		b.Events = nil
		refs, valid := make([]int64, len(all.Times)), make([]uint64, kernel.Words(len(all.Times)))
		for _, i := range all.Events {
			if contact := int(all.Contacts[i]); from <= contact && contact < to {
				b.Events = append(b.Events, i)
				refs[i] = int64(b.FirstRef + i)
				valid[i>>6] |= kernel.Bit(refs[i]%7 != 0) << (i & 63)
			}
		}
		x.Add(&b)
		x.Columns[0].Add(b.Events, refs, valid)
		x.Sort(from, to, least)
		from = to
	}
	return x
}

func sortedEntries(b *Batch, keyed bool) (entries []entry) {
	for _, i := range b.Events {
		entries = append(entries, entry{b.Contacts[i], b.Keys[i] * int64(kernel.Bit(keyed)), b.Times[i], b.FirstRef + i})
	}
	slices.SortStableFunc(entries, func(a, b entry) int {
		return cmp.Or(cmp.Compare(a.contact, b.contact), cmp.Compare(a.key, b.key), cmp.Compare(a.time, b.time))
	})
	return entries
}

// TestSortAndFind compares an index with a sorted list of its events.
func TestSortAndFind(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	tables := 0
	for range 200 {
		contacts, keyed := 1+rng.IntN(40), rng.IntN(4) > 0
		b := randomEvents(rng, contacts)
		if rng.IntN(2) == 0 { // as events whose key is null do
			b.Events = slices.DeleteFunc(b.Events, func(uint32) bool { return rng.IntN(5) == 0 })
		}
		x, want := indexOf(rng, b, contacts, keyed, 0), sortedEntries(b, keyed)
		if !slices.Equal(entriesOf(x), want) {
			t.Fatalf("%d entries are not in order", len(want))
		}
		for place, e := range want {
			if word, null := x.Columns[0].At(uint32(place)); word != int64(e.ref) || null != (e.ref%7 == 0) {
				t.Fatalf("event %d has the value %d, null: %v", e.ref, word, null)
			}
		}
		checkFind(t, rng, x, want, contacts)
		if keyed && x.MakeKeyTable() {
			tables++
			checkFind(t, rng, x, want, contacts)
		}
		x.Close()
	}
	if tables == 0 {
		t.Error("no keys suited a table")
	}
}

func checkFind(t *testing.T, rng *rand.Rand, x *Index, entries []entry, contacts int) {
	var probes []Probe
	for range min(len(entries), 50) {
		near := entries[rng.IntN(len(entries))]
		p := Probe{Contact: near.contact, Key: near.key - rng.Int64N(5)/4, From: near.time - rng.Int64N(30), To: near.time + rng.Int64N(30) - 3}
		switch rng.IntN(8) {
		case 2:
			p.Key += 1 << 41
		case 0:
			p.Contact = uint16(rng.IntN(contacts))
		case 1:
			p.From, p.To = math.MinInt64, math.MaxInt64
		}
		probes = append(probes, p)
	}
	found := make([]Range, len(probes))
	x.Find(found, probes)
	for i, p := range probes {
		want := slices.DeleteFunc(slices.Clone(entries), func(e entry) bool {
			return e.contact != p.Contact || x.keyed && e.key != p.Key || e.time < p.From || e.time > p.To
		})
		if !slices.Equal(entries[found[i].Lo:found[i].Hi], want) {
			t.Fatalf("%+v: %d events, want %d", p, found[i].Len(), len(want))
		}
	}
}

// TestSortDropsOnlyRareKeys checks that the events of a contact and a key stay or go together, and stay if they are enough.
func TestSortDropsOnlyRareKeys(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	type bundle struct {
		contact uint16
		key     int64
	}
	dropped := 0
	for range 200 {
		contacts, least := 1+rng.IntN(1+rng.IntN(40)), []int{2, 3, 10, 255, 256, 300}[rng.IntN(6)]
		b := randomEvents(rng, contacts)
		x := indexOf(rng, b, contacts, true, least)
		got, all := entriesOf(x), sortedEntries(b, true)
		sizes, kept := map[bundle]int{}, map[bundle]bool{}
		for _, e := range all {
			sizes[bundle{e.contact, e.key}]++
		}
		for _, e := range got {
			kept[bundle{e.contact, e.key}] = true
		}
		dropped += len(all) - len(got)
		want := slices.DeleteFunc(all, func(e entry) bool {
			of := bundle{e.contact, e.key}
			return sizes[of] < least && !kept[of]
		})
		if !slices.Equal(got, want) {
			t.Fatalf("at least %d: %d entries, want %d", least, len(got), len(want))
		}
		x.Close()
	}
	if dropped == 0 {
		t.Error("no event was dropped")
	}
}
