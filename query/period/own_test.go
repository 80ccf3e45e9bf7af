package period_test

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/period"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// TestOwnEnds holds that a window counted from a date of the contact means what it means when the date is written: for
// events, for an instant and for a day.
func TestOwnEnds(t *testing.T) {
	seed := testseed.Draw(t)
	rng := rand.New(rand.NewPCG(seed, 1))
	zone, err := calendar.Load("Europe/Warsaw")
	if err != nil {
		t.Fatal(err)
	}
	now := zone.Midnight(calendar.DayOfDate(2026, 7, 22))
	c := period.Clock{Zone: zone, MS: now}
	for range 20_000 {
		w := randomWindow(rng)
		values := map[string]*plan.Const{"x": randomMoment(rng, zone), "y": randomMoment(rng, zone)}
		written, err := c.Reach(w, func(c period.Clock, x ast.Expr, after string) (period.Moment, error) {
			return c.Of(x, values[x.(*ast.Name).Parts[0].Name], after)
		})
		if err != nil {
			continue // DURING an instant
		}
		own, err := c.Reach(w, func(_ period.Clock, x ast.Expr, after string) (period.Moment, error) {
			return period.Varying(x, &plan.Cast{X: values[x.(*ast.Name).Parts[0].Name], T: values[x.(*ast.Name).Parts[0].Name].T}, after)
		})
		if err != nil {
			t.Fatal(err)
		}
		checkEvents(t, zone, w, written, own)
		checkTests(t, rng, zone, w, written, own)
	}
}

func checkEvents(t *testing.T, zone *calendar.Zone, w *ast.Window, written, own period.Reach) {
	t.Helper()
	from, to := own.From, own.To
	if e := own.Ends(); e != nil && e.From != nil {
		from = evaluate(zone, e.From)
	}
	if e := own.Ends(); e != nil && e.To != nil {
		to = evaluate(zone, e.To)
	}
	if from != written.From || to != written.To {
		t.Fatalf("window %d: events from %d to %d, written %d to %d", w.Kind, from, to, written.From, written.To)
	}
}

// checkTests asks of values round the ends whether they lie in the window.
func checkTests(t *testing.T, rng *rand.Rand, zone *calendar.Zone, w *ast.Window, written, own period.Reach) {
	t.Helper()
	for range 8 {
		for _, v := range []struct {
			kind     schema.Kind
			from, to int64
		}{{schema.KindTimestamp, written.From, written.To}, {schema.KindDate, written.First, written.Last}} {
			x := v.from
			if rng.IntN(2) == 0 && v.to != math.MaxInt64 || x == plan.MinTime {
				x = v.to
			}
			x += rng.Int64N(5) - 2
			got := true
			for _, e := range own.Test(plan.IntConst(v.kind, x)) {
				cmp := e.(*plan.Cmp)
				got = got && holds(cmp.Op, evaluate(zone, cmp.X), evaluate(zone, cmp.Y))
			}
			if want := v.from <= x && x <= v.to; got != want {
				t.Fatalf("window %d: %s %d is in: %v, written %d to %d: %v", w.Kind, v.kind, x, got, v.from, v.to, want)
			}
		}
	}
}

func holds(op plan.CmpOp, x, y int64) bool {
	switch op {
	case plan.Lt:
		return x < y
	case plan.Le:
		return x <= y
	case plan.Gt:
		return x > y
	}
	return x >= y
}

// evaluate computes what windows are made of.
func evaluate(zone *calendar.Zone, x plan.Expr) int64 {
	switch x := x.(type) {
	case *plan.Const:
		return x.Value.I
	case *plan.Arith:
		by := evaluate(zone, x.Y)
		if x.T.Kind == schema.KindDate {
			by /= calendar.Day
		}
		if x.Op == plan.Sub {
			by = -by
		}
		return evaluate(zone, x.X) + by
	case *plan.AddCalendar:
		if x.T.Kind == schema.KindDate {
			return calendar.AddMonthsToDay(evaluate(zone, x.X), x.Months)
		}
		return zone.AddMonths(evaluate(zone, x.X), x.Months)
	}
	cast := x.(*plan.Cast)
	v := evaluate(zone, cast.X)
	switch cast.X.Type().Kind {
	case cast.T.Kind:
		return v
	case schema.KindDate:
		return zone.Midnight(v)
	}
	return zone.DayOf(v)
}

func randomWindow(rng *rand.Rand) *ast.Window {
	x, y := &ast.Name{Parts: []ast.Ident{{Name: "x"}}}, &ast.Name{Parts: []ast.Ident{{Name: "y"}}}
	lengths := []string{"1ms", "1h", "36h", "1d", "7d", "1mo", "1q", "2y"}
	w := &ast.Window{X: x, D: &ast.Literal{Kind: ast.LitDuration, Text: lengths[rng.IntN(len(lengths))]}}
	switch rng.IntN(6) {
	case 0:
		w.Kind = ast.WinWithinAfter
	case 1:
		w.Kind = ast.WinWithinBefore
	case 2:
		w.Kind = ast.WinSince
	case 3:
		w.Kind = ast.WinBefore
	case 4:
		w.Kind, w.Period = ast.WinDuring, &ast.Period{Kind: ast.PeriodRange, X: x}
	default:
		w.Kind, w.Period = ast.WinDuring, &ast.Period{Kind: ast.PeriodRange, X: x, Y: y}
	}
	return w
}

// randomMoment is a DATE or a TIMESTAMP, often at a midnight, a month's end or a change of the clock.
func randomMoment(rng *rand.Rand, zone *calendar.Zone) *plan.Const {
	days := []int64{calendar.DayOfDate(2026, 3, 29), calendar.DayOfDate(2025, 10, 26), calendar.DayOfDate(2024, 2, 29), calendar.DayOfDate(2026, 1, 31), calendar.DayOfDate(2025, 12, 31)}
	day := days[rng.IntN(len(days))] + rng.Int64N(3) - 1
	if rng.IntN(2) == 0 {
		return plan.IntConst(schema.KindDate, day)
	}
	return plan.IntConst(schema.KindTimestamp, zone.Midnight(day)+[]int64{0, -1, 1, 90 * calendar.Minute, rng.Int64N(calendar.Day)}[rng.IntN(5)])
}

// TestEachOfTiles holds that periods follow each other without a gap, the last up to the clock and the calendar's up
// to the unit at hand, through changes of the clock and month's ends.
func TestEachOfTiles(t *testing.T) {
	zone, err := calendar.Load("America/Sao_Paulo")
	if err != nil {
		t.Fatal(err)
	}
	c := period.Clock{Zone: zone, MS: zone.Midnight(calendar.DayOfDate(2018, 12, 31)) + 5*calendar.Hour}
	for _, d := range []string{"1d", "36h", "1mo", "1q", ""} {
		for unit := ast.UnitDay; unit <= ast.UnitYear; unit++ {
			each := &ast.EachOf{N: 40, Unit: unit}
			end := zone.Trunc(calendar.UnitDay+calendar.Unit(unit), c.MS) - 1
			if d != "" {
				each.D, end = &ast.Literal{Kind: ast.LitDuration, Text: d}, c.MS
			}
			rs, err := c.EachOf(&ast.Window{Kind: ast.WinEachOf, Each: each})
			if err != nil || len(rs) != 40 {
				t.Fatal(len(rs), err)
			}
			for i, r := range rs {
				if r.To != end || r.From > r.To {
					t.Fatalf("%s %s %d: %d to %d, want to %d", d, unit, i, r.From, r.To, end)
				}
				end = r.From - 1
			}
			if length, _ := calendar.ParseDuration(d); length.MS > 0 && end != c.MS-40*length.MS {
				t.Fatalf("%s: the first begins after %d", d, end)
			}
		}
	}
}
