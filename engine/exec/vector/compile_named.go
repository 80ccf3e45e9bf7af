package vector

import (
	"math"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

var namedUnaries = map[plan.Named]func(*batch, *Vector) *Vector{
	plan.NamedFraction:    fractionTexts,
	plan.NamedRoundEven:   roundedToEven,
	plan.NamedSortKeyHigh: highSortKeys,
	plan.NamedSortKeyLow:  lowSortKeys,
	plan.NamedSortTail:    sortTails,
}

// namedCall compiles namedUnaries, and the functions that move an instant by constants, as BI tools do before they group by weeks or in a zone.
func (c *compiler) namedCall(x *plan.Call) operation {
	name, args := x.Named()
	if f, isUnary := namedUnaries[name]; isUnary {
		return &unary{c.compile(args[0]), f}
	}
	if name != plan.NamedStep && name != plan.NamedRezone || len(args) != 4 {
		return nil
	}
	var constants [4]schema.Value
	for i := 1; i < len(args); i++ {
		k, ok := plan.AsConst(args[i])
		if !ok || k.Value.Null() {
			return nil
		}
		constants[i] = k.Value
	}
	zone, err := calendar.OfBase(constants[1].S)
	if err != nil {
		return nil
	}
	m := clockMove{from: zone, to: zone, byMonths: constants[2].I != 0}
	m.move = func(ms int64) (int64, bool) { return zone.Step(ms, constants[2].I, constants[3].I) }
	if name == plan.NamedRezone {
		to, err := calendar.OfBase(constants[2].S)
		if err != nil {
			return nil
		}
		m = clockMove{from: zone, to: to}
		m.move = func(ms int64) (int64, bool) {
			out, _ := to.LaterInstant(zone.Local(ms))
			return out, true
		}
	}
	return &unary{c.compile(args[0]), m.apply}
}

// roundedToEven is plan.NamedRoundEven.
func roundedToEven(b *batch, x *Vector) *Vector {
	out, values := Buffer[float64](b.Scratch, b.n), b.Floats(x)
	for row := range scan.RowsOf(b.known(x)) {
		out[row] = math.RoundToEven(values[row])
	}
	return b.ofFloats(out, x.Valid)
}

// clockMove converts an instant to local time in one zone, may add months or days, and converts it back in another zone.
type clockMove struct {
	from, to *calendar.Zone
	byMonths bool
	move     func(ms int64) (int64, bool)
}

func (m clockMove) apply(b *batch, t *Vector) *Vector {
	if m.byMonths || !t.within(maxInstant) {
		return b.moved(t, m.move)
	}
	// Far from a change of UTC offset, all instants shift equally. The margin exceeds any such change.
	const margin = 2 * calendar.Day
	first, hasFirst := m.move(t.Lo)
	last, hasLast := m.move(t.Hi)
	if hasFirst && hasLast && m.from.NextOffset(t.Lo) > t.Hi && m.to.NextOffset(first-margin) > last+margin {
		return as(schema.KindTimestamp, b.add(t, b.repeated(schema.KindInt, b.n, first-t.Lo)), t)
	}
	return b.moved(t, m.move)
}

// moved applies move to each instant. It gives up if one has no result, so that the scalar evaluator reports the error.
func (b *batch) moved(t *Vector, move func(ms int64) (int64, bool)) *Vector {
	out, instants, rows := Buffer[int64](b.Scratch, b.n), b.Ints(t), b.known(t)
	lo, hi := int64(math.MaxInt64), int64(math.MinInt64)
	for i := range scan.RowsOf(rows) {
		ms, ok := move(instants[i])
		if !ok {
			return nil
		}
		out[i] = ms
		lo, hi = min(lo, ms), max(hi, ms)
	}
	if lo > hi {
		return b.Nulls(b.n)
	}
	return b.OfInts(schema.KindTimestamp, out, rows, lo, hi)
}
