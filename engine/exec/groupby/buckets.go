package groupby

import (
	"math"
	"sync"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// timeBuckets divides a time range at calendar boundaries in the base's time zone, so that the statement's date functions
// are constant within a bucket. They are then evaluated once for each bucket instead of each row.
type timeBuckets struct {
	start []int64 // the first instant of each bucket, ascending
	end   int64   // the span's last instant
	shift uint    // first[(ms-start[0])>>shift] is the bucket at which the search for ms starts
	first []uint32

	// If the buckets are those of a Common:
	isShared bool
	unit     calendar.Unit
	foldings sync.Map // by the first term of an axis
}

// canEncode reports whether an expression of one column can have an encoder. A timestamp may be used only through date
// functions.
func canEncode(x, col plan.Expr) bool {
	if col.Type().Kind != schema.KindTimestamp {
		return true
	}
	_, ok := finestUnit([]plan.Expr{x}, col)
	return ok
}

// initTimeBuckets builds the buckets for expressions of a timestamp. It returns false if they use it outside date functions,
// or need more than limit buckets.
func (k *encoder) initTimeBuckets(xs []plan.Expr, col plan.Expr, c compiler, limit int) bool {
	unit, ok := finestUnit(xs, col)
	if !ok {
		return false
	}
	lo, hi, found, ok := k.timeSpan(c.Program)
	if !ok {
		return false
	}
	k.buckets = &timeBuckets{}
	common := c.prog.common
	if !k.time { // other columns have no common span, and may have instants at the ends of the calendar
		common = nil
	}
	if found {
		k.buckets = common.timeBuckets(c.Env().Zone, unit, lo, hi, min(limit, maxCodes-1))
	}
	return k.buckets != nil && k.setCardinality(len(k.buckets.start))
}

// finestUnit returns a unit within which expressions over an instant do not change.
func finestUnit(xs []plan.Expr, col plan.Expr) (unit calendar.Unit, ok bool) {
	unit = calendar.UnitYear
	ok = true
	coarsest := calendar.UnitSecond
	var walk func(plan.Expr)
	walk = func(x plan.Expr) {
		if call, is := x.(*plan.Call); is {
			if u, is := unitOf(call); is && plan.SameColumn(call.Args[len(call.Args)-1], col) {
				unit = min(unit, u)
				coarsest = max(coarsest, u)
				return
			}
		}
		if plan.SameColumn(x, col) {
			ok = false
			return
		}
		for _, y := range plan.Operands(x) {
			walk(y)
		}
	}
	for _, x := range xs {
		walk(x)
	}
	if unit == calendar.UnitWeek && coarsest > unit { // weeks and months do not nest
		unit = calendar.UnitDay
	}
	return unit, ok
}

// unitOf returns the unit within which a date function does not change.
func unitOf(x *plan.Call) (calendar.Unit, bool) {
	switch x.Fn {
	case plan.FnDateTrunc:
		name, ok := plan.AsConst(x.Args[0])
		if !ok {
			return 0, false
		}
		return calendar.ParseUnit(name.Value.S)
	case plan.FnHour:
		return calendar.UnitHour, true
	case plan.FnWeekday, plan.FnDay:
		return calendar.UnitDay, true
	case plan.FnMonth:
		return calendar.UnitMonth, true
	case plan.FnYear:
		return calendar.UnitYear, true
	}
	return 0, false
}

// timeSpan returns bounds of the instants that the program reads.
func (k *encoder) timeSpan(p *eval.Program) (lo, hi int64, found, ok bool) {
	lo, hi = math.MaxInt64, math.MinInt64
	if k.time {
		p.EachTile(func(blocks []tile.Block) bool {
			for _, b := range blocks {
				lo = min(lo, b.MinTime())
				hi = max(hi, b.MaxTime())
				found = true
			}
			return true
		})
		return max(lo, p.Window().From), min(hi, p.Window().To), found, true
	}
	ok = k.eachChunk(p, func(c *column.Chunk) bool {
		from, to, ok := c.MinMax()
		if !ok {
			return c.Enc() == column.AllNull
		}
		lo = min(lo, from)
		hi = max(hi, to)
		found = true
		return true
	})
	return lo, hi, found, ok
}

// shortUnits has the lengths of the small units, for rejecting a range with too many buckets before building them.
var shortUnits = map[calendar.Unit]int64{
	calendar.UnitSecond: calendar.Second, calendar.UnitMinute: calendar.Minute, calendar.UnitHour: calendar.Hour,
}

// build creates the buckets from lo to hi. It returns false if there are more than limit.
func (s *timeBuckets) build(zone *calendar.Zone, unit calendar.Unit, lo, hi int64, limit int) bool {
	if lo > hi {
		return true
	}
	length, fixed := shortUnits[unit]
	if fixed && uint64(hi-lo)/uint64(length) > uint64(limit) {
		return false
	}
	s.end = hi
	var offset int64   // from UTC
	offsetChange := lo // the next instant at which the offset may change
	for at := lo; ; {
		if at > math.MaxInt64/4 || at < math.MinInt64/4 {
			return false
		}
		if at == offsetChange {
			offset = zone.Offset(at)
			offsetChange = zone.NextOffset(at)
		}
		s.start = append(s.start, at)

		// A bucket also ends where the UTC offset changes, because local time can jump backwards there, even across
		// midnight.
		next := min(nextBoundary(unit, at+offset)-offset, offsetChange)
		if next > hi {
			break
		}
		if len(s.start) >= limit {
			return false
		}
		at = next
	}

	// Build a coarse lookup table with a few entries for each bucket.
	for s.shift = 10; uint64(hi-lo)>>s.shift > 4*uint64(len(s.start))+1024; s.shift++ {
	}
	s.first = make([]uint32, uint64(hi-lo)>>s.shift+1)
	bucket := 0
	for i := range s.first {
		for bucket+1 < len(s.start) && s.start[bucket+1] <= lo+int64(i)<<s.shift {
			bucket++
		}
		s.first[i] = uint32(bucket)
	}
	return true
}

// nextBoundary returns the local time at which the next unit starts.
func nextBoundary(unit calendar.Unit, local int64) int64 {
	switch unit {
	case calendar.UnitSecond:
		return (calendar.FloorDiv(local, calendar.Second) + 1) * calendar.Second
	case calendar.UnitMinute:
		return (calendar.FloorDiv(local, calendar.Minute) + 1) * calendar.Minute
	case calendar.UnitHour:
		return (calendar.FloorDiv(local, calendar.Hour) + 1) * calendar.Hour
	}
	return calendar.StepDay(unit, calendar.FloorDiv(local, calendar.Day), 1) * calendar.Day
}

// bucketOf returns the bucket of an instant within the span.
func (s *timeBuckets) bucketOf(ms int64) int {
	bucket := int(s.first[uint64(ms-s.start[0])>>s.shift])
	for bucket+1 < len(s.start) && s.start[bucket+1] <= ms {
		bucket++
	}
	return bucket
}

// codes sets codes to the buckets of instants. Those outside the span get the nearest.
func (s *timeBuckets) codes(codes []uint16, times []int64) {
	codes = codes[:len(times)]
	start := s.start
	first := s.first
	shift := s.shift & 63
	end := s.end
	for i, ms := range times {
		ms = min(max(ms, start[0]), end)
		bucket := int(first[uint64(ms-start[0])>>shift])
		for bucket+1 < len(start) && start[bucket+1] <= ms {
			bucket++
		}
		codes[i] = uint16(bucket)
	}
}

// maxMaskedBuckets is the number of buckets in a block up to which a bitmap for each bucket is faster than a code for each
// event.
const maxMaskedBuckets = 3

// encodeBlock appends the bucket codes of a block's events. Most blocks fall into a single bucket.
func (s *timeBuckets) encodeBlock(w *eval.Worker, block tile.Block, rows []uint64, b *codeBufs, out []codedRows) []codedRows {
	first := s.bucketOf(max(block.MinTime(), s.start[0]))
	last := s.bucketOf(min(block.MaxTime(), s.end))
	if first == last {
		return append(out, codedRows{mask: rows, offset: first})
	}
	if last-first >= maxMaskedBuckets {
		codes := scan.Sized(&b.codes, block.Len())
		if s.encodeByDivision(codes, block, first, last) {
			return append(out, codedRows{mask: rows, u16: codes, offset: first})
		}
		s.codes(codes, w.Ints(w.OfTimes(block)))
		return append(out, codedRows{mask: rows, u16: codes})
	}
	for bucket := first; bucket <= last; bucket++ {
		win := plan.Window{From: s.start[bucket], To: math.MaxInt64}
		if bucket < last {
			win.To = s.start[bucket+1] - 1
		}
		mask := w.Words(block.Len())
		eval.EventsWithin(w, mask, block, win)
		if rows != nil {
			kernel.And(mask, rows)
		}
		out = append(out, codedRows{mask: mask, offset: bucket})
	}
	return out
}

// encodeByDivision computes each event's bucket, relative to first, with one division. It returns false unless the buckets
// have equal lengths in whole time units of the block. There must be at least three. Events outside the range get arbitrary
// codes.
func (s *timeBuckets) encodeByDivision(codes []uint16, block tile.Block, first, last int) bool {
	start := s.start[first : last+1]
	unit := block.Unit()
	length := start[2] - start[1]
	for i := 3; i < len(start); i++ {
		if start[i]-start[i-1] != length {
			return false
		}
	}
	border := start[1] - block.Start()
	if length%unit != 0 || border%unit != 0 || start[1]-start[0] > length || min(block.MaxTime(), s.end)-start[len(start)-1] >= length {
		return false
	}
	kernel.DivideCodes(codes, block.T(), int32((length-border)/unit), int32(length/unit))
	return true
}
