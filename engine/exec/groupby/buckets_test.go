package groupby

import (
	"slices"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

func partOf(fn plan.Fn, x plan.Expr) plan.Expr {
	return &plan.Call{Fn: fn, Args: []plan.Expr{x}, T: plan.Of(schema.KindInt)}
}

func truncated(unit string, x plan.Expr) plan.Expr {
	return &plan.Call{Fn: plan.FnDateTrunc, Args: []plan.Expr{plan.TextConst(unit), x}, T: x.Type()}
}

// everything returns a statement over purchases that answers its terms and totals.
func everything(zone string, where plan.Expr, terms []plan.Expr, totals ...plan.Total) *plan.Query {
	q := &plan.Query{Clock: evaltest.Clock, Zone: zone, From: evaltest.EventBuy, Where: where, Grouped: true, Limit: -1, Group: terms, Totals: totals}
	for i, x := range terms {
		q.Items = append(q.Items, plan.Item{X: &plan.GroupRef{Index: i, T: x.Type()}})
	}
	for i := range totals {
		q.Items = append(q.Items, plan.Item{X: &plan.TotalRef{Index: i, T: totals[i].T}})
	}
	q.Visible = len(q.Items)
	return q
}

// TestTermsOfOneTime groups events by several parts of their time, over a change of summer time and in a zone whose hours begin at
// half past. Each statement must be dense, with no more codes than its finest part needs.
func TestTermsOfOneTime(t *testing.T) {
	rng := evaltest.Rand(t)
	_, s := evaltest.NewModel(t, rng, 2500)
	at, count := evaltest.Prop("time"), plan.Of(schema.KindInt)
	const days = 55
	since := &plan.Cmp{Op: plan.Gt, X: at, Y: plan.IntConst(schema.KindTimestamp, evaltest.Clock-days*evaltest.Day-rng.Int64N(evaltest.Day))}
	for name, c := range map[string]struct {
		terms []plan.Expr
		codes int
	}{
		"weekday and hour": {[]plan.Expr{partOf(plan.FnWeekday, at), partOf(plan.FnHour, at)}, 24 * (days + 2)},
		"week":             {[]plan.Expr{truncated("week", at), evaltest.Prop("ok")}, 3 * (days/7 + 5)},
		"week and month":   {[]plan.Expr{truncated("week", at), evaltest.Prop("ok"), partOf(plan.FnMonth, at)}, 3 * (days + 5)},
		"hour, folded":     {[]plan.Expr{partOf(plan.FnHour, at), evaltest.Attr(evaltest.AttrBool), evaltest.Prop("ok")}, 25 * 3 * 3},
	} {
		for _, zone := range []string{"UTC", "Europe/Warsaw", "Australia/Lord_Howe"} {
			q := everything(zone, since, c.terms,
				plan.Total{Fn: plan.TotalRows, T: count},
				plan.Total{Fn: plan.TotalDistinct, X: evaltest.Prop("contact"), T: count},
				plan.Total{Fn: plan.TotalMedian, Percent: 90, X: evaltest.Prop("amount"), T: evaltest.Prop("amount").T})
			p, err := Compile(q, s.Schema(), &s.View, nil, nil)
			if err != nil {
				t.Fatal(err)
			}
			g := p.newGrouper(t.Context(), aggregate.New(q, p.Budget()))
			if d := g.newDense(); d == nil || d.codes > c.codes {
				t.Errorf("%s in %s is not dense with at most %d codes for %d rows", name, zone, c.codes, p.rows)
			}
			g.close()
			if fast, slow := groupedBy(t, q, &s.View, false), groupedBy(t, q, &s.View, true); !slices.Equal(fast, slow) {
				t.Fatalf("groups differ of\n%s\ngot  %.1000q\nwant %.1000q", q, fast, slow)
			}
		}
	}
}

// TestContactsOfManyGroups holds count(DISTINCT contact) against the model, for few codes, for many, and for groups that are hashed.
func TestContactsOfManyGroups(t *testing.T) {
	m, s := evaltest.NewModel(t, evaltest.Rand(t), 150)
	at := evaltest.Prop("time")
	for _, terms := range [][]plan.Expr{
		{partOf(plan.FnMonth, at)}, {evaltest.Prop("cat")}, {partOf(plan.FnWeekday, at), evaltest.Prop("ok")}, {evaltest.Prop("price")},
		{evaltest.Prop("ok"), evaltest.Prop("contact")},
	} {
		q := everything("Europe/Warsaw", nil, terms, plan.Total{Fn: plan.TotalDistinct, X: evaltest.Prop("contact"), T: plan.Of(schema.KindInt)})
		if got, want := groupedBy(t, q, &s.View, false), groupsOf(t, q, []*evaltest.Model{m}); !slices.Equal(got, want) {
			t.Fatalf("groups differ of\n%s\ngot  %.1000q\nwant %.1000q", q, got, want)
		}
	}
}
