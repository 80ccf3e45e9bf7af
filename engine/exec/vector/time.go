package vector

import (
	"cmp"
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// maxInstant bounds the instants, in ms, whose calendar is computed here: some 15,000 years around 1970. kernel.Divide takes
// the distance between any two.
const maxInstant = 500_000_000_000_000

// maxOffsetChanges is the most changes of a zone's offset that are searched for each row. Beyond it the zone is asked.
const maxOffsetChanges = 512

// as sets the kind of newly computed integers, and gives them the nulls of another vector.
func as(kind schema.Kind, ints, nullsOf *Vector) *Vector {
	if ints != nil {
		ints.Kind, ints.Valid = kind, nullsOf.Valid
	}
	return ints
}

// local converts instants to a zone's local time, in ms since 1970.
func (b *batch) local(zone *calendar.Zone, t *Vector) *Vector {
	if !t.within(maxInstant) {
		return nil
	}
	if zone.NextOffset(t.Lo) > t.Hi {
		return b.Plus(t, zone.Offset(t.Lo))
	}
	out, instants := Buffer[int64](b.Scratch, b.n), b.Ints(t)[:b.n]
	starts, offsets := Buffer[int64](b.Scratch, maxOffsetChanges)[:0], Buffer[int64](b.Scratch, maxOffsetChanges)[:0]
	at := t.Lo
	for ; at <= t.Hi && len(starts) < maxOffsetChanges; at = zone.NextOffset(at) {
		starts, offsets = append(starts, at), append(offsets, zone.Offset(at))
	}
	for i, ms := range instants {
		if ms >= at && ms <= t.Hi {
			out[i] = zone.Local(ms)
			continue
		}
		k := 0
		for left := len(starts); left > 1; left -= left / 2 { // a search by halves without a branch on the data
			k += left / 2 & -int(kernel.Bit(starts[k+left/2] <= ms))
		}
		out[i] = ms + offsets[k]
	}
	const maxOffset = 26 * calendar.Hour
	return b.OfInts(schema.KindInt, out, nil, t.Lo-maxOffset, t.Hi+maxOffset)
}

// days returns the local day of each TIMESTAMP. A DATE is its own.
func (b *batch) days(zone *calendar.Zone, t *Vector) *Vector {
	if t.Kind == schema.KindDate {
		return t
	}
	return as(schema.KindDate, b.wholeDays(b.local(zone, t)), t)
}

// wholeDays returns ms / Day, rounded down.
func (b *batch) wholeDays(ms *Vector) *Vector { return b.floorDiv(ms, calendar.Day) }

// hours returns the local hour of each TIMESTAMP, and 0 of a DATE.
func (b *batch) hours(zone *calendar.Zone, t *Vector) *Vector {
	if t.Kind == schema.KindDate {
		return as(schema.KindInt, b.repeated(schema.KindInt, b.n, 0), t)
	}
	return as(schema.KindInt, b.floorMod(b.floorDiv(b.local(zone, t), calendar.Hour), 24), t)
}

// truncated returns the instants at which the local second, minute or hour of each instant begins; unit is its ms.
func (b *batch) truncated(zone *calendar.Zone, t *Vector, unit int64) *Vector {
	return as(schema.KindTimestamp, b.sub(t, b.floorMod(b.local(zone, t), unit)), t)
}

// sinceEpoch returns the instants that lie some seconds after 1970. It gives up where one may be outside the years 1 to 9999.
func (b *batch) sinceEpoch(seconds *Vector) *Vector {
	msOfUnit := [...]int64{1000, 100, 10, 1} // by the scale
	v := b.Round(seconds, len(msOfUnit)-1)
	if v == nil || v.Kind == schema.KindNull {
		return v
	}
	if v.Den != nil || int(v.Scale) >= len(msOfUnit) {
		return nil
	}
	unit := msOfUnit[v.Scale]
	if v.Lo < calendar.FirstInstant/unit || v.Hi > calendar.LastInstant/unit {
		return nil
	}
	out := Buffer[int64](b.Scratch, b.n)
	for i, n := range b.Ints(v)[:b.n] {
		out[i] = n * unit
	}
	return b.OfInts(schema.KindTimestamp, out, v.Valid, v.Lo*unit, v.Hi*unit)
}

// monthsLater returns the instants some months later on the local calendar.
func (b *batch) monthsLater(zone *calendar.Zone, t *Vector, months int) *Vector {
	return b.moved(t, func(ms int64) (int64, bool) { return zone.AddMonths(ms, months), true })
}

// dayFunction is a function of a day, such as its month. Days are few beside rows, so it keeps a table of those it has met.
type dayFunction struct {
	kind schema.Kind // of the result
	of   ofDays

	mu    sync.Mutex // held while a table is made, since the workers all want about the same one at once
	table atomic.Pointer[dayTable]
}

// ofDays sets values[i] to the value of a function for the day first + i.
type ofDays func(first int64, values []int64)

// dayByDay returns the ofDays of a function of one day.
func dayByDay(of func(day int64) int64) ofDays {
	return func(first int64, values []int64) {
		for i := range values {
			values[i] = of(first + int64(i))
		}
	}
}

// dayTable has the values of the days from first on. It never changes.
type dayTable struct {
	first  int64
	values []int64
	narrow *Vector // the same in as few bits as they need, which the CPU cache has room for
}

// has says whether a table, which may be nil, has the days from first to last.
func (t *dayTable) has(first, last int64) bool {
	return t != nil && t.first <= first && last < t.first+int64(len(t.values))
}

func (f *dayFunction) apply(b *batch, days *Vector) *Vector {
	if days == nil || !days.within(maxInstant/calendar.Day) {
		return nil
	}
	var out *Vector
	if days.constant() {
		value := Buffer[int64](b.Scratch, 1)
		f.of(days.base, value)
		out = b.repeated(schema.KindInt, b.n, value[0])
	} else if t := f.tableFor(b, days); t != nil {
		out = b.lookUp(t.narrow, t.first, days)
	} else {
		days = b.Restrict(days, b.wanted)
		out = f.each(b, days)
	}
	if f.kind == schema.KindBool {
		return b.OfBits(b.n, b.asBools(out).Bits(), days.Valid)
	}
	return as(f.kind, out, days)
}

// asBools returns a BOOL, or integers of which 1 stands for true, as a BOOL.
func (s *Scratch) asBools(v *Vector) *Vector {
	if v.Kind == schema.KindBool {
		return v
	}
	bits := Buffer[uint64](s, kernel.Words(v.n))
	between(bits, v, 1, 1)
	return s.OfBits(v.n, bits, nil)
}

// each computes the function for each row.
func (f *dayFunction) each(b *batch, days *Vector) *Vector {
	out, in := Buffer[int64](b.Scratch, b.n), b.Ints(days)
	lo, hi := int64(0), int64(0)
	for i := range scan.RowsOf(days.Valid) {
		f.of(in[i], out[i:i+1])
		lo, hi = min(lo, out[i]), max(hi, out[i])
	}
	return b.OfInts(schema.KindInt, out, nil, lo, hi)
}

// tableFor returns a table that covers days, or nil if their range is too wide for the number of wanted rows.
func (f *dayFunction) tableFor(b *batch, days *Vector) *dayTable {
	first, last := days.Lo, days.Hi
	if t := f.table.Load(); t.has(first, last) {
		return t
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	old := cmp.Or(f.table.Load(), &dayTable{first: first})
	if old.has(first, last) {
		return old
	}
	end := old.first + int64(len(old.values))
	// Blocks of events come in the order of time. A table that grows leaves room, so that it is made few times.
	slack := int64(min(len(old.values), 256))
	first = min(first, old.first)
	if first < old.first {
		first -= slack
	}
	last = max(last, end-1)
	if last >= end {
		last += slack
	}
	if size := last - first + 1; size > maxDomain || size-int64(len(old.values)) > 1024+4*int64(kernel.Count(b.all)) {
		return nil
	}
	t := &dayTable{first: first, values: make([]int64, last-first+1)}
	f.of(first, t.values[:old.first-first])
	copy(t.values[old.first-first:], old.values)
	f.of(end, t.values[end-first:])
	lo, hi := kernel.Bounds(t.values)
	values := b.OfInts(schema.KindInt, t.values, nil, lo, hi)
	if f.kind == schema.KindBool {
		values = b.asBools(values)
	}
	t.narrow = b.asTable(values)
	f.table.Store(t)
	return t
}
