package groupby

import (
	"context"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// groupedBy answers a grouped statement over one shard, row by row if slow.
func groupedBy(t testing.TB, q *plan.Query, v *storage.View, slow bool) []string {
	t.Helper()
	var out evaltest.Collector
	m := answer.NewGroupMerger(q, 1, out.Take)
	defer m.Close()
	p, err := Compile(q, v.Schema(), v, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	if slow {
		p.encoders = slices.DeleteFunc(p.encoders, func(k *encoder) bool { return k.sets == nil })
		for _, xs := range [][]rowExpr{p.terms, p.aggregates} {
			for i := range xs {
				if x := &xs[i]; x.Scalar != nil {
					*x = rowExpr{Expr: x.Expr}
					x.Stored, x.IsID = nil, false
				}
			}
		}
	}
	if err := p.Groups(context.Background(), func(rec arrow.Record) error { return m.Add(0, rec) }); err != nil {
		t.Fatal(err)
	}
	if err := m.Done(0); err != nil {
		t.Fatal(err)
	}
	return out.Rows
}

// TestDense holds groups counted by codes against the same row by row, at sizes round words and chunks.
func TestDense(t *testing.T) {
	sizes := []int{0, 1, 63, 64, 65, 1023, 1024, 1025}
	if !testing.Short() {
		sizes = append(sizes, 65537)
	}
	if os.Getenv("MUSTER_LONG") != "" {
		sizes = append(sizes, 65535, 65536)
	}
	for _, n := range sizes {
		t.Run(strconv.Itoa(n), func(t *testing.T) {
			rng := evaltest.Rand(t)
			_, s := evaltest.NewModel(t, rng, n)
			p := evaltest.Planner{Rand: rng}
			plans := 40
			if n > 10_000 {
				plans = 2
			}
			for i := range plans {
				q := groupedOver(p, []schema.EventID{0, evaltest.EventBuy}[i%2])
				fast, slow := groupedBy(t, q, &s.View, false), groupedBy(t, q, &s.View, true)
				if !slices.Equal(fast, slow) {
					t.Fatalf("groups differ of\n%s\ngot  %d %.1000q\nwant %d %.1000q", q, len(fast), fast, len(slow), slow)
				}
			}
		})
	}
}

// TestDenseIsTaken names statements that must not be grouped row by row.
func TestDenseIsTaken(t *testing.T) {
	_, s := evaltest.NewModel(t, rand.New(rand.NewPCG(testseed.Draw(t), 1)), 3000)
	month := func(x plan.Expr) plan.Expr {
		return &plan.Call{Fn: plan.FnDateTrunc, Args: []plan.Expr{evaltest.Const(evaltest.TextValue("month")), x}, T: x.Type()}
	}
	lower := &plan.Call{Fn: plan.FnLower, Args: []plan.Expr{evaltest.Attr(evaltest.AttrText)}, T: plan.Of(schema.KindText)}
	count := &plan.Agg{Fn: plan.AggCount, Sel: &plan.Selector{Events: []schema.EventID{evaltest.EventBuy}}, Window: evaltest.Within(9), T: plan.Of(schema.KindInt)}
	rows := plan.Total{Fn: plan.TotalRows, T: plan.Of(schema.KindInt)}
	for name, q := range map[string]*plan.Query{
		"nothing":        {Totals: []plan.Total{rows, {Fn: plan.TotalSum, X: evaltest.Attr(evaltest.AttrDec), T: evaltest.Attr(evaltest.AttrDec).T}}},
		"text":           {Group: []plan.Expr{evaltest.Attr(evaltest.AttrText)}, Totals: []plan.Total{rows}},
		"text and bool":  {Group: []plan.Expr{evaltest.Attr(evaltest.AttrText), evaltest.Attr(evaltest.AttrBool)}, Totals: []plan.Total{rows}},
		"small int":      {Group: []plan.Expr{evaltest.Attr(evaltest.AttrSmall)}, Totals: []plan.Total{{Fn: plan.TotalMax, X: evaltest.Attr(evaltest.AttrDate), T: evaltest.Attr(evaltest.AttrDate).T}}},
		"month of a day": {Group: []plan.Expr{month(evaltest.Attr(evaltest.AttrDate))}, Totals: []plan.Total{rows}},
		"lower(text)":    {Group: []plan.Expr{lower}, Totals: []plan.Total{{Fn: plan.TotalAvg, X: count, T: plan.Of(schema.KindDecimal)}}},
		"month":          {Group: []plan.Expr{month(evaltest.Attr(evaltest.AttrTime))}, Totals: []plan.Total{rows}},
		"month of event": {From: evaltest.EventBuy, Group: []plan.Expr{month(evaltest.Prop("time"))}, Totals: []plan.Total{{Fn: plan.TotalSum, X: evaltest.Prop("amount"), T: evaltest.Prop("amount").T}}},
		"texts":          {Totals: []plan.Total{{Fn: plan.TotalDistinct, X: evaltest.Attr(evaltest.AttrText), T: rows.T}, {Fn: plan.TotalMax, X: evaltest.Attr(evaltest.AttrText), T: evaltest.Attr(evaltest.AttrText).T}}},
		"days of texts":  {Group: []plan.Expr{evaltest.Attr(evaltest.AttrText)}, Totals: []plan.Total{{Fn: plan.TotalDistinct, X: evaltest.Attr(evaltest.AttrDate), T: rows.T}}},
		"texts of event": {From: evaltest.EventBuy, Totals: []plan.Total{{Fn: plan.TotalDistinct, X: evaltest.Attr(evaltest.AttrText), T: rows.T}, {Fn: plan.TotalMin, X: lower, T: lower.T}}},
		"median": {Group: []plan.Expr{evaltest.Attr(evaltest.AttrText)}, Totals: []plan.Total{
			{Fn: plan.TotalMedian, Percent: 50, X: evaltest.Attr(evaltest.AttrSmall), T: evaltest.Attr(evaltest.AttrSmall).T}, {Fn: plan.TotalMedian, Percent: 50, X: evaltest.Attr(evaltest.AttrDec), T: evaltest.Attr(evaltest.AttrDec).T}, {Fn: plan.TotalMedian, Percent: 50, X: count, T: count.T},
		}},
		"median of text":  {Totals: []plan.Total{{Fn: plan.TotalMedian, Percent: 50, X: evaltest.Attr(evaltest.AttrText), T: evaltest.Attr(evaltest.AttrText).T}, {Fn: plan.TotalMedian, Percent: 50, X: lower, T: lower.T}}},
		"median of event": {From: evaltest.EventBuy, Group: []plan.Expr{month(evaltest.Prop("time"))}, Totals: []plan.Total{{Fn: plan.TotalMedian, Percent: 50, X: evaltest.Prop("time"), T: evaltest.Prop("time").T}}},
		"contact's text":  {From: evaltest.EventBuy, Group: []plan.Expr{evaltest.Attr(evaltest.AttrText), evaltest.Prop("ok")}, Totals: []plan.Total{rows}},
	} {
		q.Clock, q.Grouped, q.Limit, q.Zone = evaltest.Clock, true, -1, "Europe/Warsaw"
		p, err := Compile(q, s.Schema(), &s.View, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		if p.MayTakeLong() {
			t.Errorf("%s is grouped row by row", name)
		}
	}
}

// TestPieces holds the pieces of every unit against the calendar, in zones that set clocks back over midnight,
// by half an hour, and by a whole day.
func TestPieces(t *testing.T) {
	units := []calendar.Unit{
		calendar.UnitMinute, calendar.UnitHour, calendar.UnitDay, calendar.UnitWeek, calendar.UnitMonth, calendar.UnitQuarter, calendar.UnitYear,
	}
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	for _, name := range []string{"UTC", "Europe/Warsaw", "America/St_Johns", "Australia/Lord_Howe", "Pacific/Apia", "-03:30"} {
		zone, err := calendar.Load(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, from := range []int64{1288396800000, 1325116800000, evaltest.Clock, -1e12} { // 2010-10-30, 2011-12-29
			for _, unit := range units {
				lo := from - rng.Int64N(1e7)
				hi := lo + 20*evaltest.Day*int64(1+unit*unit)
				s := &timeBuckets{}
				if !s.build(zone, unit, lo, hi, maxCodes) {
					t.Fatalf("%s: no pieces", name)
				}
				for range 2000 {
					at := lo + rng.Int64N(hi-lo+1)
					if k := rng.IntN(len(s.start)); rng.IntN(2) == 0 {
						at = max(lo, s.start[k]-rng.Int64N(2))
					}
					piece := s.start[s.bucketOf(at)]
					if zone.Trunc(unit, piece) != zone.Trunc(unit, at) || piece > at {
						t.Fatalf("%s: %s of %d is that of %d", name, unit, at, piece)
					}
				}
			}
		}
	}
}

// TestTimeOfEvents groups the events of blocks that span much and little by every unit and part of their time,
// with totals by contact and of properties.
func TestTimeOfEvents(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 2))
	_, s := evaltest.NewModel(t, rng, 1500)
	calls := []plan.Expr{}
	for _, unit := range calendar.UnitNames() {
		calls = append(calls, &plan.Call{
			Fn: plan.FnDateTrunc, Args: []plan.Expr{evaltest.Const(evaltest.TextValue(unit)), evaltest.Prop("time")}, T: plan.Of(schema.KindTimestamp),
		})
	}
	for _, fn := range []plan.Fn{plan.FnHour, plan.FnWeekday, plan.FnDay, plan.FnMonth, plan.FnYear} {
		calls = append(calls, &plan.Call{Fn: fn, Args: []plan.Expr{evaltest.Prop("time")}, T: plan.Of(schema.KindInt)})
	}
	totals := []plan.Total{
		{Fn: plan.TotalRows, T: plan.Of(schema.KindInt)},
		{Fn: plan.TotalSum, X: evaltest.Prop("amount"), T: evaltest.Prop("amount").T},
		{Fn: plan.TotalDistinct, X: evaltest.Prop("contact"), T: plan.Of(schema.KindInt)},
		{Fn: plan.TotalMin, X: evaltest.Prop("time"), T: evaltest.Prop("time").T},
		{Fn: plan.TotalAvg, X: evaltest.Prop("price"), T: evaltest.Prop("price").T},
	}
	for _, call := range calls {
		for _, where := range []plan.Expr{nil, evaltest.Attr(evaltest.AttrBool)} {
			q := &plan.Query{Clock: evaltest.Clock, Zone: "Europe/Warsaw", From: evaltest.EventBuy, Where: where, Grouped: true, Limit: -1, Group: []plan.Expr{call}, Totals: totals}
			for i := range totals {
				q.Items = append(q.Items, plan.Item{X: &plan.TotalRef{Index: i, T: totals[i].T}})
			}
			q.Visible = len(q.Items)
			if fast, slow := groupedBy(t, q, &s.View, false), groupedBy(t, q, &s.View, true); !slices.Equal(fast, slow) {
				t.Fatalf("groups differ of\n%s\ngot  %.1000q\nwant %.1000q", q, fast, slow)
			}
		}
	}
}

// TestSumsAreHandedOver: an accumulator whose sums may leave 64 bits hands them over and begins anew.
func TestSumsAreHandedOver(t *testing.T) {
	_, s := evaltest.NewModel(t, rand.New(rand.NewPCG(testseed.Draw(t), 2)), 1500)
	q := &plan.Query{
		Clock: evaltest.Clock, From: evaltest.EventBuy, Grouped: true, Limit: -1, Group: []plan.Expr{evaltest.Prop("cat")},
		Totals: []plan.Total{{Fn: plan.TotalSum, X: evaltest.Prop("amount"), T: evaltest.Prop("amount").T}},
	}
	q.Items, q.Visible = []plan.Item{{X: &plan.TotalRef{T: q.Totals[0].T}}}, 1
	var out evaltest.Collector
	m := answer.NewGroupMerger(q, 1, out.Take)
	defer m.Close()
	p, err := Compile(q, s.Schema(), &s.View, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	g := p.newGrouper(t.Context(), aggregate.New(q, p.Budget()))
	defer g.close()
	d := g.newDense()
	l := d.accumulators[0].(*sumAccumulator)
	err = g.w.EachSource(context.Background(), func(s *eval.Source, rows []uint64) (bool, error) {
		l.bound = math.MaxInt64 - 1
		return false, d.add(s, rows)
	})
	if err == nil {
		err = d.flush()
	}
	if err == nil {
		err = g.table.Send(func(rec arrow.Record) error { return m.Add(0, rec) })
	}
	if err == nil {
		err = m.Done(0)
	}
	if want := groupedBy(t, q, &s.View, true); err != nil || !slices.Equal(out.Rows, want) {
		t.Fatalf("got %q (%v), want %q", out.Rows, err, want)
	}
}

// TestSets: groups of a SET are those of its texts, however their codes lie.
func TestSets(t *testing.T) {
	for _, n := range []int{0, 1, 63, 64, 65, 1023, 1025} {
		rng := evaltest.Rand(t)
		m, s := evaltest.NewModel(t, rng, n)
		q := &plan.Query{
			Clock: evaltest.Clock, Grouped: true, Limit: -1, Zone: "UTC", Group: []plan.Expr{evaltest.Attr(evaltest.AttrSet)},
			Totals:  []plan.Total{{Fn: plan.TotalRows, T: plan.Of(schema.KindInt)}},
			Items:   []plan.Item{{X: &plan.GroupRef{T: evaltest.Attr(evaltest.AttrSet).T}}, {X: &plan.TotalRef{T: plan.Of(schema.KindInt)}}},
			Visible: 2,
		}
		if got, want := groupedBy(t, q, &s.View, false), groupsOf(t, q, []*evaltest.Model{m}); !slices.Equal(got, want) {
			t.Fatalf("%d rows: got %q, want %q", n, got, want)
		}
	}
}

// TestHistogram: chunks that count their codes themselves, with and without nulls, deleted contacts and a condition.
func TestHistogram(t *testing.T) {
	sizes := []int{16383, 16384, 16385}
	if !testing.Short() {
		sizes = append(sizes, 65537)
	}
	for _, n := range sizes {
		s := storage.New(slab.New(), evaltest.Schema())
		up := &change.Upsert{Stamp: evaltest.Clock}
		texts := make([]schema.Value, n)
		days := make([]schema.Value, n)
		for i := range n {
			up.IDs.AppendString(strconv.Itoa(i))
			if i%7 > 0 {
				texts[i] = evaltest.TextValue("t" + strconv.Itoa(i%5))
			}
			if i%3 > 0 {
				days[i] = evaltest.IntValue(schema.KindDate, int64(i%11))
			}
		}
		up.Cols = []change.Column{evaltest.NewColumn(uint32(evaltest.AttrText), evaltest.Type(schema.KindText), texts), evaltest.NewColumn(uint32(evaltest.AttrDate), evaltest.Type(schema.KindDate), days)}
		evaltest.Apply(t, s, up)
		rows := plan.Of(schema.KindInt)
		q := &plan.Query{
			Clock: evaltest.Clock, Grouped: true, Limit: -1, Zone: "UTC", Group: []plan.Expr{evaltest.Attr(evaltest.AttrText)},
			Totals: []plan.Total{{Fn: plan.TotalRows, T: rows}, {Fn: plan.TotalCount, X: evaltest.Attr(evaltest.AttrDate), T: rows}},
			Items:  []plan.Item{{X: &plan.GroupRef{T: evaltest.Attr(evaltest.AttrText).T}}, {X: &plan.TotalRef{T: rows}}, {X: &plan.TotalRef{Index: 1, T: rows}}}, Visible: 3,
		}
		if n > 16383 && s.View.Column(evaltest.AttrText, 0).Histogram() == nil {
			t.Errorf("%d rows are not counted by the chunk", n)
		}
		for range 2 {
			for _, where := range []plan.Expr{nil, &plan.IsNull{X: evaltest.Attr(evaltest.AttrDate)}} {
				q.Where = where
				if fast, slow := groupedBy(t, q, &s.View, false), groupedBy(t, q, &s.View, true); !slices.Equal(fast, slow) {
					t.Errorf("%d rows: got %q, want %q", n, fast, slow)
				}
			}
			countsAsBits(t, &s.View, &plan.Cmp{Op: plan.Eq, X: evaltest.Attr(evaltest.AttrText), Y: evaltest.Const(evaltest.TextValue("t1"))})
			countsAsBits(t, &s.View, &plan.Cmp{Op: plan.Ne, X: evaltest.Attr(evaltest.AttrText), Y: evaltest.Const(evaltest.TextValue("t1"))})
			countsAsBits(t, &s.View, &plan.Cmp{Op: plan.Eq, X: evaltest.Attr(evaltest.AttrText), Y: evaltest.Const(evaltest.TextValue("nowhere"))})
			gone := &change.Delete{}
			gone.IDs.AppendString("1")
			evaltest.Apply(t, s, gone)
		}
		s.Free()
	}
}

// countsAsBits compares the number of contacts that satisfy a condition with the bits of those that do.
func countsAsBits(t *testing.T, v *storage.View, where plan.Expr) {
	t.Helper()
	p, err := eval.Compile(&plan.Query{Clock: evaltest.Clock, Count: true, Limit: -1, Zone: "UTC", Where: where}, v.Schema(), v)
	if err != nil {
		t.Fatal(err)
	}
	got, err := p.Count(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	want := 0
	for chunk := range p.Chunks() {
		bits := make([]uint64, kernel.Words(v.ChunkLen(chunk)))
		if err := p.Bits(t.Context(), chunk, bits); err != nil {
			t.Fatal(err)
		}
		want += kernel.Count(bits)
	}
	if got != uint64(want) {
		t.Errorf("Count = %d, and %d contacts satisfy the condition", got, want)
	}
}
