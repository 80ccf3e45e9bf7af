package aggregate

import (
	"cmp"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// addRandomRows adds the same rows to tables of two terms, and three totals of one value.
func addRandomRows(t *testing.T, rng *rand.Rand, rows int, tables ...*Table) {
	t.Helper()
	var x, y, values [ProbeBatch]int64
	var xs, ys, room [ProbeBatch]int32
	all := firstRows[:]
	for range rows / ProbeBatch {
		for row := range all {
			x[row] = rng.Int64N(9000)
			y[row] = x[row] + rng.Int64N(60)
			values[row] = math.MaxInt64 - rng.Int64N(1000)
		}
		for _, table := range tables {
			failed := cmp.Or(table.InternWords(0, xs[:], x[:], all), table.InternWords(1, ys[:], y[:], all))
			slots, err := table.Slots(room[:], [][]int32{xs[:], ys[:]}, all)
			for i := 0; i < 3 && err == nil; i++ {
				err = table.AddWords(i, slots, values[:], all[i:])
			}
			if err := cmp.Or(failed, err); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func TestDeferralChangesNoGroup(t *testing.T) {
	testseed.SkipIfQuick(t)
	checkDeferral(t, 160<<20, false)
	checkDeferral(t, 1<<30, true)
}

func checkDeferral(t *testing.T, budget int64, outlastsMerge bool) {
	rng := seeded(t)
	x := &plan.Attr{ID: schema.FirstAttrID, T: plan.Of(schema.KindInt)}
	q := &plan.Query{Grouped: true, Group: []plan.Expr{x, x}}
	for _, fn := range []plan.TotalFn{plan.TotalCount, plan.TotalSum, plan.TotalMin} {
		q.Totals = append(q.Totals, plan.Total{Fn: fn, X: x, T: x.T})
	}
	want, got, other := New(q, budget), New(q, budget), New(q, budget)
	for _, table := range []*Table{got, other} {
		table.AllowDeferral()
		addRandomRows(t, rng, 150_000, want, table)
		if !table.defers() {
			t.Fatal("the table does not defer")
		}
	}
	if err := got.MergeTable(other); err != nil || got.defers() != outlastsMerge {
		t.Fatalf("with %d of %d bytes the table defers: %t (%v)", got.used, budget, got.defers(), err)
	}
	if err := got.Complete(); err != nil {
		t.Fatal(err)
	}
	addRandomRows(t, rng, 100_000, want, got)
	if got.Len() != want.Len() {
		t.Fatalf("%d groups, want %d", got.Len(), want.Len())
	}
	for slot := range int32(want.Len()) {
		if groupAt(got, slot) != groupAt(want, slot) {
			t.Fatalf("slot %d has %v, want %v", slot, groupAt(got, slot), groupAt(want, slot))
		}
	}
}

func groupAt(t *Table, slot int32) [6]int64 {
	total := t.aggregators[1].(*sum).sum128(slot)
	least, _ := t.Result(2, slot)
	word, _ := least.Num.Unscaled(0)
	x, y := t.terms[0].word(t.ordinalAt(0, slot)), t.terms[1].word(t.ordinalAt(1, slot))
	return [6]int64{x, y, int64(t.Counts(0)[slot]), total.Hi, int64(total.Lo), word}
}

func TestDistinctContactsAreNotDeferred(t *testing.T) {
	contact := &plan.Attr{ID: schema.AttrIDOf, T: plan.Of(schema.KindText)}
	table := New(&plan.Query{Grouped: true, Totals: []plan.Total{{Fn: plan.TotalDistinct, X: contact}}}, 1<<30)
	table.AllowDeferral()
	if table.deferral.isAllowed {
		t.Error("a contact would count once for each slot of its group")
	}
}
