package eventindex

import (
	"math"
	"slices"
	"sync"

	"github.com/musterdb/muster/engine/exec/internal/pairtable"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// DirectGroups has counts, sums and extremes of the bundles of a chunk. It gets an entry for each event, or for each run of neighbours
// of one bundle, such as the lines of an order. Finish then folds the entries of a bundle into its first. It is of one goroutine.
type DirectGroups struct {
	// By entry, and after Finish by bundle:
	Contacts  []uint16
	Keys      []int64
	FirstRefs []uint32 // of its first event in total order
	firstAt   []int64  // the time of that event; empty if the batches have no times
	sizes     []uint32 // its events
	totals    []directAggregate

	events    int      // at most so many are added
	joinsRuns bool     // no aggregate needs the single values
	runs      []uint32 // where the runs of the last batch begin among its events, and then their number; empty if it has none

	pairs  pairtable.Table
	bitmap []uint64 // until Finish: where the runs begin
	sortScratch
}

// CanAggregateDirectly says whether a DirectGroups computes an aggregate of values of a type.
func CanAggregateDirectly(a *plan.Agg, of schema.Type) bool {
	switch a.Fn {
	case plan.AggCount, plan.AggDistinct:
		return true
	case plan.AggSum, plan.AggAvg:
		return formOf(a) >= asSum
	case plan.AggMin, plan.AggMax:
		return of.Kind != schema.KindText && !a.T.IsFraction()
	}
	return false
}

var directGroupsPool = sync.Pool{New: func() any { return new(DirectGroups) }}

// DirectGroupsBytes returns the most memory of a DirectGroups of so many events and aggregates.
func DirectGroupsBytes(events, aggregates int) int64 {
	const entry, total = 2 + 8 + 4 + 8 + 4, 8 + 4
	return int64(events)*int64(entry+sortBytes+total*aggregates) + pairtable.Bytes(events)
}

// NewDirectGroups returns an empty DirectGroups for at most so many events.
func NewDirectGroups(events int, aggregates []*plan.Agg) *DirectGroups {
	t := directGroupsPool.Get().(*DirectGroups)
	t.events = events
	t.Contacts = sized(t.Contacts, events)[:0]
	t.Keys = sized(t.Keys, events)[:0]
	t.FirstRefs = sized(t.FirstRefs, events)[:0]
	t.sizes = sized(t.sizes, events)[:0]
	t.firstAt = t.firstAt[:0]
	t.totals = sized(t.totals, len(aggregates))
	t.joinsRuns = true
	for i, a := range aggregates {
		total := &t.totals[i]
		*total = directAggregate{a, total.words[:0], total.nulls[:0]}
		t.joinsRuns = t.joinsRuns && a.Fn != plan.AggDistinct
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

// Len returns the number of entries, and after Finish that of bundles.
func (t *DirectGroups) Len() int { return len(t.Keys) }

// Add adds events, whose Refs are above all earlier ones. Batches without Times must follow each other in time. Each aggregate with an
// argument must then get their values by AddValues.
func (t *DirectGroups) Add(b *Batch) {
	entries, before := *b, t.Len()
	if t.findRuns(b) {
		t.places = sized(t.places, len(t.runs)-1)
		kernel.Take(t.places, b.Events, t.runs[:len(t.places)])
		entries.Events = t.places
		entries.IsWhole = false
	}
	t.Contacts = appendEvents(t.Contacts, b.Contacts, &entries)
	t.Keys = appendEvents(t.Keys, b.Keys, &entries)
	t.FirstRefs = appendRefs(t.FirstRefs, &entries)
	if b.Times != nil {
		t.firstAt = appendEvents(slices.Grow(t.firstAt, t.events-before), b.Times, &entries)
	}
	t.sizes = t.sizes[:t.Len()]
	sizes, runs := t.sizes[before:], t.runs
	if len(runs) == 0 {
		vector.Fill(sizes, 1)
		return
	}
	for i := range sizes {
		sizes[i] = runs[i+1] - runs[i]
	}
}

// findRuns sets t.runs. It leaves them empty and returns false if they are too short to pay.
func (t *DirectGroups) findRuns(b *Batch) bool {
	n := len(b.Events)
	t.runs = t.runs[:0]
	if !t.joinsRuns {
		return false
	}
	t.bitmap = sized(t.bitmap, kernel.Words(n))
	clear(t.bitmap)
	kernel.MarkChanges(t.bitmap, ofEvents(&t.spare16, b.Contacts, b))
	if kernel.Count(t.bitmap) >= n*3/4 {
		return false
	}
	kernel.MarkChanges(t.bitmap, ofEvents(&t.spare64, b.Keys, b))
	if kernel.Count(t.bitmap) >= n*3/4 {
		return false
	}
	t.runs = append(kernel.AppendRowsFrom(t.runs, t.bitmap, 0), uint32(n))
	return true
}

// Finish makes bundles of the entries, and drops those with fewer events than least. All contacts are below chunkLen.
func (t *DirectGroups) Finish(chunkLen, least int) {
	for i := range t.totals {
		if total := &t.totals[i]; total.Fn == plan.AggDistinct {
			t.markFirstValues(total, chunkLen)
		}
	}
	t.pairs.Build(chunkLen, t.Contacts, t.Keys)
	pairtable.AddUp(&t.pairs, t.sizes)
	if len(t.firstAt) > 0 {
		t.findFirstEvents()
	}
	t.bitmap = sized(t.bitmap, len(t.pairs.Heads()))
	kernel.Range32(t.bitmap, t.sizes, uint32(least), math.MaxUint32)
	kernel.And(t.bitmap, t.pairs.Heads())
	t.places = kernel.AppendRowsFrom(t.places[:0], t.bitmap, 0)
	for i := range t.totals {
		total := &t.totals[i]
		total.fold(&t.pairs)
		total.words = pairtable.Keep(total.words, t.places)
		total.nulls = pairtable.Keep(total.nulls, t.places)
	}
	t.Contacts = pairtable.Keep(t.Contacts, t.places)
	t.Keys = pairtable.Keep(t.Keys, t.places)
	t.FirstRefs = pairtable.Keep(t.FirstRefs, t.places)
	t.sizes = pairtable.Keep(t.sizes, t.places)
}

func (t *DirectGroups) findFirstEvents() {
	for repeats := range t.pairs.EachRepeats {
		for _, i := range repeats {
			if first := t.pairs.Firsts[i]; t.firstAt[i] < t.firstAt[first] {
				t.firstAt[first] = t.firstAt[i]
				t.FirstRefs[first] = t.FirstRefs[i]
			}
		}
	}
}

// SortByContact puts the bundles of each contact together, after Finish.
func (t *DirectGroups) SortByContact(chunkLen int) {
	t.placeByContact(t.Contacts, 0, chunkLen)
	moveTail(&t.Contacts, &t.spare16, t.places)
	moveTail(&t.Keys, &t.spare64, t.places)
	moveTail(&t.FirstRefs, &t.spare32, t.places)
	moveTail(&t.sizes, &t.spare32, t.places)
	for i := range t.totals {
		moveTail(&t.totals[i].words, &t.spare64, t.places)
		moveTail(&t.totals[i].nulls, &t.spare32, t.places)
	}
}
