package eventlist

import (
	"math"
	"slices"

	"github.com/musterdb/muster/storage/kernel"
)

// Link says which events of an earlier and a later list belong together. Both lists are in time order.
type Link struct {
	Earlier, Later *List
	ByPairs        bool // they have the same contact and key, and otherwise only the same contact
	Slots          int  // above all of these pairs or contacts
	IsStrict       bool // the later one is not at the same instant
}

// Merger has the memory of merges. A result is valid until the next call. The zero value is ready.
type Merger struct {
	state   []int64 // by contact or pair. Only the elements that a merge reads are set before it
	results []int64
}

func (m *Merger) prepare(slots, results int) {
	m.state = slices.Grow(m.state[:0], slots)[:slots]
	m.results = slices.Grow(m.results[:0], results)[:results]
}

// side is a list as a merge sees it.
type side[S uint16 | uint32] struct {
	slots []S
	*List
}

func byRows(l *List) side[uint16]  { return side[uint16]{l.Rows, l} }
func byPairs(l *List) side[uint32] { return side[uint32]{l.Pairs, l} }

// Greatest returns for each later event the greatest value of the earlier ones that it may follow, or the least int64.
func (m *Merger) Greatest(l Link, values []int64) []int64 {
	m.prepare(l.Slots, l.Later.Len())
	if gap := int64(kernel.Bit(l.IsStrict)); l.ByPairs {
		greatest(m.results, m.state, byPairs(l.Earlier), byPairs(l.Later), values, gap)
	} else {
		greatest(m.results, m.state, byRows(l.Earlier), byRows(l.Later), values, gap)
	}
	return m.results
}

func greatest[S uint16 | uint32](out, state []int64, earlier, later side[S], values []int64, gap int64) {
	for _, slot := range later.slots {
		state[slot] = math.MinInt64
	}
	times := earlier.Times
	slots, values := earlier.slots[:len(times)], values[:len(times)]
	i := 0
	for k, time := range later.Times[:len(out)] {
		for time -= gap; i < len(times) && times[i] <= time; i++ {
			held := &state[slots[i]]
			*held = max(*held, values[i])
		}
		out[k] = state[later.slots[k]]
	}
}

// Never is the time of an event that does not exist.
const Never = math.MaxInt64

// NextTimes returns for each earlier event the time of the first later one that may follow it, or Never.
func (m *Merger) NextTimes(l Link) []int64 {
	m.prepare(l.Slots, l.Earlier.Len())
	if gap := int64(kernel.Bit(l.IsStrict)); l.ByPairs {
		nextTimes(m.results, m.state, byPairs(l.Earlier), byPairs(l.Later), gap)
	} else {
		nextTimes(m.results, m.state, byRows(l.Earlier), byRows(l.Later), gap)
	}
	return m.results
}

func nextTimes[S uint16 | uint32](out, state []int64, earlier, later side[S], gap int64) {
	for _, slot := range earlier.slots {
		state[slot] = Never
	}
	times := later.Times
	slots := later.slots[:len(times)]
	k := len(times) - 1
	for i := len(out) - 1; i >= 0; i-- {
		for time := earlier.Times[i] + gap; k >= 0 && times[k] >= time; k-- {
			state[slots[k]] = times[k]
		}
		out[i] = state[earlier.slots[i]]
	}
}

// MarkTies adds the rows in which two different events would belong together if the link were not strict. The lists need Refs.
func (m *Merger) MarkTies(l Link, rows *RowSet) {
	m.prepare(l.Slots, 0)
	if l.ByPairs {
		markTies(rows, m.state, byPairs(l.Earlier), byPairs(l.Later))
	} else {
		markTies(rows, m.state, byRows(l.Earlier), byRows(l.Later))
	}
}

func markTies[S uint16 | uint32](rows *RowSet, state []int64, earlier, later side[S]) {
	times := earlier.Times
	i := 0
	for from, to := 0, 0; from < later.Len(); from = to {
		time := later.Times[from]
		for ; to < later.Len() && later.Times[to] == time; to++ {
			state[later.slots[to]] = NoRef
		}
		for i < len(times) && times[i] < time {
			i++
		}
		for ; i < len(times) && times[i] == time; i++ {
			AddRef(&state[earlier.slots[i]], earlier.Refs[i])
		}
		for k := from; k < to; k++ {
			if set := state[later.slots[k]]; set != NoRef && set != later.Refs[k] {
				rows.Add(later.Rows[k])
			}
		}
	}
}

// One word says enough of a set of events to tell whether it has another than a given one: NoRef, its only Ref, or ManyRefs.
const (
	NoRef    = -1
	ManyRefs = -2
)

// AddRef adds an event that is not in a set yet.
func AddRef(set *int64, ref int64) {
	if *set != NoRef {
		ref = ManyRefs
	}
	*set = ref
}
