package groupby

import (
	"math"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// pieces cuts a span of time so that no date function of a statement changes within a piece: at the borders
// of a calendar unit in the base's zone. The calendar is asked once for each piece, not for each row.
type pieces struct {
	start []int64 // of each piece, ascending; the first holds the span's first instant
	end   int64   // the span's last instant
	shift uint    // instants are looked up by (ms − start[0]) >> shift
	first []uint32
}

// cutsInto says whether an expression of one column can have a coder: of an instant, it may look only at its parts.
func cutsInto(x, col plan.Expr) bool {
	if col.Type().Kind != schema.KindTimestamp {
		return true
	}
	_, ok := finestUnit([]plan.Expr{x}, col)
	return ok
}

// cutTime makes the pieces of expressions over instants; false if they look at them otherwise than by date functions,
// or there are more than most.
func (k *coder) cutTime(xs []plan.Expr, col plan.Expr, p *eval.Program, most int) bool {
	unit, ok := finestUnit(xs, col)
	if !ok {
		return false
	}
	lo, hi, any, ok := k.timeSpan(p)
	if !ok {
		return false
	}
	k.pieces = &pieces{}
	if any {
		ok = k.pieces.cut(p.Env().Zone, unit, lo, hi, min(most, maxCodes-1))
	}
	return ok && k.of(len(k.pieces.start))
}

// finestUnit returns a unit within which expressions over an instant do not change.
func finestUnit(xs []plan.Expr, col plan.Expr) (unit calendar.Unit, ok bool) {
	unit, ok = calendar.UnitYear, true
	coarsest := calendar.UnitSecond
	var walk func(plan.Expr)
	walk = func(x plan.Expr) {
		if call, is := x.(*plan.Call); is {
			if u, is := unitOf(call); is && plan.SameColumn(call.Args[len(call.Args)-1], col) {
				unit, coarsest = min(unit, u), max(coarsest, u)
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
func (k *coder) timeSpan(p *eval.Program) (lo, hi int64, any, ok bool) {
	lo, hi = math.MaxInt64, math.MinInt64
	if k.time {
		p.EachTile(func(blocks []tile.Block) bool {
			for _, b := range blocks {
				lo, hi, any = min(lo, b.MinTime()), max(hi, b.MaxTime()), true
			}
			return true
		})
		return max(lo, p.Window().From), min(hi, p.Window().To), any, true
	}
	ok = k.eachChunk(p, func(c *column.Chunk) bool {
		from, to, ok := c.MinMax()
		if !ok {
			return c.Enc() == column.AllNull
		}
		lo, hi, any = min(lo, from), max(hi, to), true
		return true
	})
	return lo, hi, any, ok
}

// shortUnits are the lengths of the units that a span may have very many of.
var shortUnits = map[calendar.Unit]int64{
	calendar.UnitSecond: calendar.Second, calendar.UnitMinute: calendar.Minute, calendar.UnitHour: calendar.Hour,
}

// cut makes the pieces from lo to hi; false if there are more than most.
func (s *pieces) cut(zone *calendar.Zone, unit calendar.Unit, lo, hi int64, most int) bool {
	if lo > hi {
		return true
	}
	if length, fixed := shortUnits[unit]; fixed && uint64(hi-lo)/uint64(length) > uint64(most) {
		return false
	}
	s.end = hi
	var offset int64   // from UTC
	offsetChange := lo // the first instant that may have another
	for at := lo; ; {
		if at > math.MaxInt64/4 || at < math.MinInt64/4 {
			return false
		}
		if at == offsetChange {
			offset, offsetChange = zone.Offset(at), zone.NextOffset(at)
		}
		s.start = append(s.start, at)

		// A piece also ends where the offset changes. Within one, local days follow each other, which they need not where clocks are
		// set back over a midnight.
		next := min(nextBorder(unit, at+offset)-offset, offsetChange)
		if next > hi {
			break
		}
		if len(s.start) >= most {
			return false
		}
		at = next
	}
	for s.shift = 10; uint64(hi-lo)>>s.shift > 4*uint64(len(s.start))+1024; s.shift++ {
	}
	s.first = make([]uint32, uint64(hi-lo)>>s.shift+1)
	piece := 0
	for i := range s.first {
		for piece+1 < len(s.start) && s.start[piece+1] <= lo+int64(i)<<s.shift {
			piece++
		}
		s.first[i] = uint32(piece)
	}
	return true
}

// nextBorder returns the first local time after one that lies in another unit.
func nextBorder(unit calendar.Unit, local int64) int64 {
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

// of returns the piece of an instant within the span.
func (s *pieces) of(ms int64) int {
	piece := int(s.first[uint64(ms-s.start[0])>>s.shift])
	for piece+1 < len(s.start) && s.start[piece+1] <= ms {
		piece++
	}
	return piece
}

// codes sets codes to the pieces of instants. Those outside the span get the nearest.
func (s *pieces) codes(codes []uint16, times []int64) {
	codes = codes[:len(times)]
	start, first, shift, end := s.start, s.first, s.shift&63, s.end
	for i, ms := range times {
		ms = min(max(ms, start[0]), end)
		piece := int(first[uint64(ms-start[0])>>shift])
		for piece+1 < len(start) && start[piece+1] <= ms {
			piece++
		}
		codes[i] = uint16(piece)
	}
}

// fewPieces is the number of pieces in a block up to which comparing its events with each piece beats giving each event a code.
const fewPieces = 3

// blockStrips appends the pieces of the events of a block, which mostly is one.
func (s *pieces) blockStrips(w *eval.Worker, block tile.Block, rows []uint64, b *codeBufs, out []strip) []strip {
	first, last := s.of(max(block.MinTime(), s.start[0])), s.of(min(block.MaxTime(), s.end))
	if first == last {
		return append(out, strip{mask: rows, off: first})
	}
	if last-first >= fewPieces {
		codes := scan.Sized(&b.codes, block.Len())
		if s.divide(codes, block, first, last) {
			return append(out, strip{mask: rows, u16: codes, off: first})
		}
		s.codes(codes, w.Ints(w.OfTimes(block)))
		return append(out, strip{mask: rows, u16: codes})
	}
	for piece := first; piece <= last; piece++ {
		win := plan.Window{From: s.start[piece], To: math.MaxInt64}
		if piece < last {
			win.To = s.start[piece+1] - 1
		}
		mask := w.Words(block.Len())
		eval.EventsWithin(w, mask, block, win)
		if rows != nil {
			kernel.And(mask, rows)
		}
		out = append(out, strip{mask: mask, off: piece})
	}
	return out
}

// divide sets codes to the pieces of a block's events, counted from the first, by one division each. That needs pieces of
// one length, in whole units of the block; false if they are not. There are at least three. Events outside of the span get any code.
func (s *pieces) divide(codes []uint16, block tile.Block, first, last int) bool {
	start, unit := s.start[first:last+1], block.Unit()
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
