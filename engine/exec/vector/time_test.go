//go:build !quick

package vector_test

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// expression binds an expression over the attributes of evaltest.Schema.
func expression(t *testing.T, text string) plan.Expr {
	t.Helper()
	stmt, err := parse.Statement("SELECT " + text + " FROM contacts")
	if err != nil {
		t.Fatal(err)
	}
	q, err := bind.Query(stmt, evaltest.Schema(), bind.Options{Clock: evaltest.Clock})
	if err != nil {
		t.Fatal(err)
	}
	return q.Items[0].X
}

// evaluate returns the values of an expression of one input; nil if it gives up. It compares them with engine/scalar.
func evaluate(t *testing.T, text string, env scalar.Env, kind schema.Kind, values []int64) *vector.Vector {
	t.Helper()
	return evaluatePlan(t, expression(t, text), env, kind, values)
}

func evaluatePlan(t *testing.T, x plan.Expr, env scalar.Env, kind schema.Kind, values []int64) *vector.Vector {
	t.Helper()
	text, s := plan.String(x), new(vector.Scratch)
	e := vector.Compile(x, env)
	byRow, err := scalar.Compile(x, env)
	if e == nil || e.ByRow || err != nil {
		t.Fatalf("%s has no loops (%v)", text, err)
	}
	rows := make([]uint64, kernel.Words(len(values)))
	kernel.Fill(rows, len(values))
	input := s.OfInts(kind, values, nil, slices.Min(values), slices.Max(values))
	got := e.Eval(context.Background(), s, []*vector.Vector{input}, len(values), rows)
	for i := 0; got != nil && i < len(values); i++ {
		want, err := byRow.Value(eval.OneValue{Value: schema.Value{Kind: kind, I: values[i]}})
		if v := got.Value(i); err != nil || v.Null() != want.Null() || scalar.Compare(v, want) != 0 {
			t.Fatalf("%s of %d in %s: got %s, want %s (%v)", text, values[i], env.Zone.Name(), v.Append(nil), want.Append(nil), err)
		}
	}
	return got
}

// TestChangesOfTheClocks asks the parts of instants round each change of an offset. The zones change at midnight, by half an
// hour, and by a whole day.
func TestChangesOfTheClocks(t *testing.T) {
	at := fmt.Sprint("a", evaltest.AttrTime)
	for _, name := range []string{"Europe/Warsaw", "America/Sao_Paulo", "Australia/Lord_Howe", "Pacific/Apia", "Asia/Kathmandu"} {
		zone, err := calendar.Load(name)
		if err != nil {
			t.Fatal(err)
		}
		var instants []int64
		for change := int64(0); change < evaltest.Clock; change = zone.NextOffset(change) {
			for _, by := range []int64{-calendar.Day, -calendar.Hour, -1, 0, 1, 30 * calendar.Minute, calendar.Hour, 23 * calendar.Hour} {
				instants = append(instants, change+by)
			}
		}
		for _, text := range []string{
			"hour(%s)", "weekday(%s)", "day(%s)", "month(%s)", "year(%s)", "years_since(%s)", "date_trunc('minute', %s)", "date_trunc('hour', %s)",
			"date_trunc('day', %s)", "date_trunc('week', %s)", "date_trunc('quarter', %s)", "%s + 1mo", "TRY_CAST(TRY_CAST(%s AS DATE) AS TIMESTAMP)",
			"TRY_CAST(TRY_CAST(%s AS DATE) AS TEXT)", "substring(TRY_CAST(TRY_CAST(%s AS DATE) AS TEXT), 1, 7)",
		} {
			// All at once, with more changes than are searched, and each change alone, where the days get a table.
			sets := append(slices.Collect(slices.Chunk(instants, 8)), instants, append(instants[:16:16], 300*366*calendar.Day))
			for _, some := range sets[max(0, len(sets)-25):] {
				if evaluate(t, fmt.Sprintf(text, at), scalar.Env{Clock: evaltest.Clock, Zone: zone}, schema.KindTimestamp, some) == nil {
					t.Fatalf("%s gave up in %s", text, name)
				}
			}
		}
	}
}

// TestMovesOfTheClocks slides a few hours of instants over changes of the clocks, from where all move by the same time to where they do not.
func TestMovesOfTheClocks(t *testing.T) {
	at, instant := evaltest.Attr(evaltest.AttrTime), plan.Of(schema.KindTimestamp)
	number := func(n int64) plan.Expr { return plan.IntConst(schema.KindInt, n) }
	for _, name := range []string{"Europe/Warsaw", "Pacific/Apia"} {
		zone, err := calendar.Load(name)
		if err != nil {
			t.Fatal(err)
		}
		here, utc, inGaps := plan.TextConst(name), plan.TextConst("UTC"), plan.IntConst(schema.KindBool, 0)
		moves := []plan.Expr{
			plan.NamedStep.Call(instant, at, here, number(0), number(1)), plan.NamedStep.Call(instant, at, here, number(0), number(-4)),
			plan.NamedStep.Call(instant, at, here, number(1), number(0)),
			plan.NamedRezone.Call(instant, at, here, utc, inGaps), plan.NamedRezone.Call(instant, at, utc, here, inGaps),
		}
		change := calendar.DayOfDate(2011, 6, 1) * calendar.Day // Samoa skipped a day at the end of that year
		for range 3 {
			change = zone.NextOffset(change)
			for from := change - 8*calendar.Day; from < change+8*calendar.Day; from += 5 * calendar.Hour {
				instants := []int64{from, from + 30*calendar.Minute, from + 3*calendar.Hour, from + 7*calendar.Hour}
				for _, x := range moves {
					if evaluatePlan(t, x, scalar.Env{Clock: evaltest.Clock, Zone: zone}, schema.KindTimestamp, instants) == nil {
						t.Fatalf("%s gave up", plan.String(x))
					}
				}
			}
		}
	}
}
