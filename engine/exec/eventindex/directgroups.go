package eventindex

import (
	"math"
	"slices"
	"sync"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// DirectGroups has counts, sums and extremes of the bundles of a chunk: of the events that have one contact and one key. Unlike an Index it
// keeps and sorts no event. It numbers the bundles as they come, by the low bits of their keys, and so suits keys that mostly belong to
// one contact (see keytable.go). It is of one goroutine.
type DirectGroups struct {
	// By the number of a bundle:
	Contacts  []uint16
	Keys      []int64
	FirstRefs []uint32 // of its first event in total order
	firstAt   []int64  // the time of that event
	totals    []directAggregate

	latest int64 // the time of any event

	slots              []uint32 // the number of a bundle plus 1, or 0
	numbers            []uint32 // of the events that were added last
	events, collisions int

	someWords    []int64 // scratch
	someContacts []uint16
	held, spare  []uint32
	begin        []uint64
	runs         eventRuns
}

// directAggregate is an aggregate of each bundle.
type directAggregate struct {
	*plan.Agg
	words  []int64  // the sum or the extreme
	counts []uint32 // of the values that are not null

	// isCounted is false while counts tell only which bundles have a value: none was null, and the aggregate needs no more.
	isCounted bool
}

// CanAggregateDirectly says whether a DirectGroups computes an aggregate of values of a type.
func CanAggregateDirectly(a *plan.Agg, of schema.Type) bool {
	switch a.Fn {
	case plan.AggCount:
		return true
	case plan.AggSum, plan.AggAvg:
		return formOf(a) >= asSum
	case plan.AggMin, plan.AggMax:
		return of.Kind != schema.KindText
	}
	return false
}

var directGroupsPool = sync.Pool{New: func() any { return new(DirectGroups) }}

// DirectGroupsBytes returns the memory of a DirectGroups of so many events and aggregates.
func DirectGroupsBytes(events, aggregates int) int64 {
	const bundle, total = 2 + 8 + 4 + 8, 8 + 4
	return int64(events)*int64(bundle+total*aggregates) + 4*int64(slotsFor(events))
}

// NewDirectGroups returns an empty DirectGroups for at most so many events.
func NewDirectGroups(events int, aggregates []*plan.Agg) *DirectGroups {
	t := directGroupsPool.Get().(*DirectGroups)
	t.events, t.collisions = 0, 0
	t.latest = math.MinInt64
	t.slots = sized(t.slots, slotsFor(events))
	clear(t.slots)
	t.Contacts = sized(t.Contacts, events)[:0]
	t.Keys = sized(t.Keys, events)[:0]
	t.FirstRefs = sized(t.FirstRefs, events)[:0]
	t.firstAt = sized(t.firstAt, events)[:0]
	t.totals = sized(t.totals, len(aggregates))
	for i, a := range aggregates {
		total := &t.totals[i]
		*total = directAggregate{a, sized(total.words, events)[:0], sized(total.counts, events)[:0], a.Fn == plan.AggCount || a.Fn == plan.AggAvg}
	}
	return t
}

// Close gives the memory back. The DirectGroups must not be used then.
func (t *DirectGroups) Close() {
	for i := range t.totals {
		t.totals[i].Agg = nil
	}
	if cap(t.Keys) <= keptEntries {
		directGroupsPool.Put(t)
	}
}

// Len returns the number of bundles.
func (t *DirectGroups) Len() int { return len(t.Keys) }

// Add adds events, whose Refs are above all earlier ones. Each aggregate must then get their values by AddValues. It returns false if
// the keys do not suit a DirectGroups, which is of no use then.
func (t *DirectGroups) Add(b *Batch) bool {
	t.events += len(b.Events)
	if !t.runs.find(b) {
		return t.number(b)
	}
	heads := *b
	heads.Events = t.runs.heads
	if !t.number(&heads) {
		return false
	}
	t.held = sized(t.held, len(b.Events))
	kernel.SpreadRuns(t.held, t.numbers, t.runs.starts)
	t.numbers, t.held = t.held, t.numbers
	return true
}

// number finds or begins the bundle of each event, and returns what Add does.
func (t *DirectGroups) number(b *Batch) bool {
	const headStart = 16 // collisions
	before := t.Len()
	keys, contacts := chosen(&t.someWords, b.Keys, b.Events), chosen(&t.someContacts, b.Contacts, b.Events)
	t.numbers = sized(t.numbers, len(keys))
	t.held = sized(t.held, len(keys))
	n := claimSlots(t.slots, t.numbers, t.held, keys, uint32(before))
	t.Keys, t.Contacts = t.Keys[:n], t.Contacts[:n]
	firsts := t.nameBundles(keys, contacts, uint32(before))
	if !t.allInTheirBundles(keys, contacts) && !t.renumber(keys, contacts, t.events/8+headStart) {
		return false
	}
	t.FirstRefs = t.FirstRefs[:t.Len()]
	times := chosen(&t.someWords, b.Times, b.Events)
	// Events mostly come in the order of time. The one that begins a bundle is then its first.
	if len(times) > 0 && times[0] >= t.latest && t.Len() == int(n) && slices.IsSorted(times) {
		t.latest = times[len(times)-1]
		t.firstAt = t.firstAt[:n]
		kernel.Take(t.firstAt[before:], times, firsts)
		for i, first := range firsts {
			t.FirstRefs[before+i] = b.FirstRef + b.Events[first]
		}
		return true
	}
	t.firstAt = extended(t.firstAt, t.Len(), math.MaxInt64)
	t.noteFirsts(times, b.Events, b.FirstRef)
	return true
}

// chosen returns the values at some ascending places. They lie in a buffer unless they are all.
func chosen[T kernel.Plain](buffer *[]T, values []T, places []uint32) []T {
	if len(places) == len(values) {
		return values
	}
	*buffer = sized(*buffer, len(places))
	kernel.Take(*buffer, values, places)
	return *buffer
}

// Which events begin a bundle cannot be predicted. So the loops over events have no branch on that, and each is so short that its
// variables stay in registers.

// claimSlots sets numbers to the bundles in the slots of some keys. A free slot gets the next number after n, which it returns.
// It sets held to what the slots had before.
//
//go:noinline
func claimSlots(slots, numbers, held []uint32, keys []int64, n uint32) uint32 {
	mask := int64(len(slots) - 1)
	held = held[:len(numbers)]
	for i, key := range keys[:len(numbers)] {
		slot := &slots[key&mask]
		before := *slot
		held[i] = before
		isFree := uint32((int64(before) - 1) >> 63)
		n -= isFree
		taken := before | n&isFree
		*slot = taken
		numbers[i] = taken - 1
	}
	return n
}

// nameBundles gives each bundle from a number on the key and the contact of the event that begins it, and returns the places of these.
func (t *DirectGroups) nameBundles(keys []int64, contacts []uint16, from uint32) []uint32 {
	t.begin = sized(t.begin, kernel.Words(len(keys)))
	kernel.Range32(t.begin, t.held, 0, 0)
	t.spare = kernel.AppendRowsFrom(t.spare[:0], t.begin, 0)
	kernel.Take(t.Keys[from:], keys, t.spare)
	kernel.Take(t.Contacts[from:], contacts, t.spare)
	return t.spare
}

func (t *DirectGroups) allInTheirBundles(keys []int64, contacts []uint16) bool {
	ofBundles, theirContacts := t.Keys, t.Contacts[:len(t.Keys)]
	keys, contacts = keys[:len(t.numbers)], contacts[:len(t.numbers)]
	for i, number := range t.numbers {
		if ofBundles[number] != keys[i] || theirContacts[number] != contacts[i] {
			return false
		}
	}
	return true
}

// renumber finds the bundles of the events whose slots another one has. It returns false once there have been more than a limit.
func (t *DirectGroups) renumber(keys []int64, contacts []uint16, limit int) bool {
	for i, number := range t.numbers {
		if t.Keys[number] == keys[i] && t.Contacts[number] == contacts[i] {
			continue
		}
		if t.collisions++; t.collisions > limit {
			return false
		}
		slot := t.otherSlot(keys[i], contacts[i])
		if *slot == 0 {
			t.Keys, t.Contacts = append(t.Keys, keys[i]), append(t.Contacts, contacts[i])
			*slot = uint32(t.Len())
		}
		t.numbers[i] = *slot - 1
	}
	return true
}

func (t *DirectGroups) noteFirsts(times []int64, events []uint32, firstRef uint32) {
	firstAt, firstRefs := t.firstAt, t.FirstRefs[:len(t.firstAt)]
	times, events = times[:len(t.numbers)], events[:len(t.numbers)]
	for i, number := range t.numbers {
		at, ref := firstAt[number], firstRefs[number]
		earlier := -uint32(kernel.Bit(times[i] < at))
		firstAt[number] = min(at, times[i])
		firstRefs[number] = ref ^ (ref^(firstRef+events[i]))&earlier
	}
	for _, time := range times {
		t.latest = max(t.latest, time)
	}
}

// extended lengthens a slice that has the capacity, and sets the new elements to a value.
func extended[T any](values []T, n int, value T) []T {
	before := len(values)
	values = values[:n]
	for i := before; i < n; i++ {
		values[i] = value
	}
	return values
}

// otherSlot returns the slot of a bundle whose first choice another one has, or the free slot that it gets.
func (t *DirectGroups) otherSlot(key int64, contact uint16) *uint32 {
	// Neighbouring keys fill long runs of slots, so the tries lie far apart. An odd distance reaches all slots, and half are free.
	hash := kernel.Mix(kernel.Mix(uint64(key)) + uint64(contact))
	for at, distance := hash, hash>>32|1; ; at += distance {
		slot := &t.slots[at&uint64(len(t.slots)-1)]
		if *slot == 0 || t.Keys[*slot-1] == key && t.Contacts[*slot-1] == contact {
			return slot
		}
	}
}

// AddValues adds the values of the events that were added last to aggregate k. words and valid are indexed by the elements of events;
// count(*) has no words. It returns false if 64 bits may not suffice for a sum.
func (t *DirectGroups) AddValues(k int, events []uint32, words []int64, valid []uint64) bool {
	total := &t.totals[k]
	numbers := t.numbers[:len(events)]
	if kernel.Count(valid) < len(events) {
		events, numbers = t.withValues(events, valid)
		total.isCounted = true
	}
	if total.isCounted {
		counts := extended(total.counts, t.Len(), 0)
		for _, number := range numbers {
			counts[number]++
		}
		total.counts = counts
	} else {
		total.counts = extended(total.counts, t.Len(), 1)
	}
	if total.Fn == plan.AggCount {
		return true
	}
	words = chosen(&t.someWords, words, events)[:len(numbers)]
	switch total.Fn {
	case plan.AggMin:
		total.words = extended(total.words, t.Len(), math.MaxInt64)
		for i, number := range numbers {
			total.words[number] = min(total.words[number], words[i])
		}
	case plan.AggMax:
		total.words = extended(total.words, t.Len(), math.MinInt64)
		for i, number := range numbers {
			total.words[number] = max(total.words[number], words[i])
		}
	default:
		total.words = extended(total.words, t.Len(), 0)
		return addSums(total.words, numbers, words)
	}
	return true
}

// addSums returns false if a sum has overflowed.
//
//go:noinline
func addSums(sums []int64, numbers []uint32, words []int64) bool {
	var overflows int64
	for i, word := range words[:len(numbers)] {
		before := sums[numbers[i]]
		sum := before + word
		overflows |= (before ^ sum) & (word ^ sum)
		sums[numbers[i]] = sum
	}
	return overflows >= 0
}

// withValues returns those of the events that were added last which are valid, and their bundles. They last until the next call.
func (t *DirectGroups) withValues(events []uint32, valid []uint64) (someEvents, numbers []uint32) {
	t.spare = sized(t.spare, 2*len(events))
	someEvents, numbers = t.spare[:len(events)], t.spare[len(events):]
	n := uint64(0)
	for k, event := range events {
		someEvents[n], numbers[n] = event, t.numbers[k]
		n += valid[event>>6] >> (event & 63) & 1
	}
	return someEvents[:n], numbers[:n]
}

// Results returns aggregate k of the bundles from one up to another.
func (t *DirectGroups) Results(s *vector.Scratch, k, from, to int) Results {
	total := &t.totals[k]
	out, counts := NewResults(s, total.Agg, to-from), total.counts[from:to]
	if out.form == asCount {
		widen(out.words, counts)
		kernel.Fill(out.valid, len(counts))
		return out
	}
	copy(out.words, total.words[from:to])
	kernel.Range32(out.valid, counts, 1, math.MaxUint32)
	if out.form == asMean {
		widen(out.counts, counts)
	}
	return out
}

func widen(words []int64, counts []uint32) {
	for i, count := range counts {
		words[i] = int64(count)
	}
}
