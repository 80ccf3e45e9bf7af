package population

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

func TestSame(t *testing.T) {
	attrs := []*plan.Attr{
		attr(aSmall), attr(aWide), attr(aDec), attr(aFloat), attr(aText), attr(aDate), attr(aOK), attr(aAccount), attr(aKey), attr(aAt),
		{ID: schema.AttrIDOf, T: plan.Of(schema.KindText)},
	}
	worlds(t, func(t *testing.T, rng *rand.Rand, w *world, l limits) {
		for _, a := range attrs {
			cond := plan.Expr(attr(aOK)) // unknown of some
			if rng.IntN(2) == 0 {
				cond = &plan.Did{Sel: agg(plan.AggCount, plan.Of(schema.KindInt)).Sel, Window: plan.Window{From: plan.MinTime, To: testClock}, Min: 1, Max: 2}
			}
			checkSame(t, w, l, a, cond)
		}
	})
}

// TestSameOfPlainTexts asks of addresses too many for a dictionary, of which some are too long to share a batch.
func TestSameOfPlainTexts(t *testing.T) {
	rng := evaltest.Rand(t)
	w := newWorld(t, rng, 7000, 1)
	for _, c := range w.contacts {
		if n := rng.IntN(20_000); n > 1000 {
			c.attrs[aAccount] = schema.Value{Kind: schema.KindText, S: fmt.Sprint(strings.Repeat("x", max(n-19_900, 0)*200), n, "@mail.org")}
		}
	}
	w.spread(t, rng, 1)
	if w.shards[0].Column(aAccount, 0).Enc() != column.Plain {
		t.Fatal("the addresses are not plain")
	}
	checkSame(t, w, usual, attr(aAccount), attr(aOK))
}

// TestSameOfRareKeys asks of keys of which most are single. One shard has so few contacts that its texts are codes.
func TestSameOfRareKeys(t *testing.T) {
	rng := evaltest.Rand(t)
	w := newWorld(t, rng, 7000, 1)
	for _, c := range w.contacts {
		n := rng.Int64N(60_000)
		c.attrs[aAccount] = schema.Value{Kind: schema.KindText, S: fmt.Sprint("+48", n)}
		c.attrs[aWide] = schema.Value{Kind: schema.KindInt, I: n << 20}
		c.attrs[aSmall] = schema.Value{Kind: schema.KindInt, I: n}
	}
	w.spread(t, rng, 1)
	small := newWorld(t, rng, 1, 1)
	small.contacts = nil
	for i, c := range w.contacts[:300] {
		twin := *c
		twin.id = fmt.Sprint("twin", i)
		small.contacts = append(small.contacts, &twin)
	}
	small.spread(t, rng, 1)
	w.contacts, w.shards = append(w.contacts, small.contacts...), append(w.shards, small.shards...)

	l := usual
	l.few = 1000
	w.oneShare = true
	notNull := &plan.Not{X: &plan.IsNull{X: attr(aOK)}} // true of most
	for _, id := range []schema.AttrID{aAccount, aWide, aSmall} {
		checkSame(t, w, l, attr(id), notNull)
	}
	// A count table of all values would take more than valueBytes for each.
	all := &plan.Same{Fn: plan.SameCount, Attr: attr(aAccount), Cond: plan.IntConst(schema.KindBool, 1)}
	if _, err := w.resolve(l, int64(len(w.contacts))*valueBytes*2/3, all); err != nil {
		t.Error(err)
	}
}

func checkSame(t *testing.T, w *world, l limits, a *plan.Attr, cond plan.Expr) {
	t.Helper()
	total, fit := map[string]int{}, map[string]int{}
	key := func(c *contact) string {
		v := ask(t, a, c)
		if v.IsNumber() && v.Num.Sign() == 0 {
			return "0" // −0 = 0
		}
		return fmt.Sprintf("%v %q", v.Null(), v.Append(nil))
	}
	for _, c := range w.contacts {
		total[key(c)]++
		if ask(t, cond, c).Tri() == scalar.True {
			fit[key(c)]++
		}
	}
	for fn := plan.SameAny; fn <= plan.SameCount; fn++ {
		known, err := w.resolve(l, testBudget, &plan.Same{Fn: fn, Attr: a, Cond: cond})
		if err != nil {
			t.Fatal(err)
		}
		got := w.known(known, 0)
		for _, c := range w.contacts {
			want := wantSame(fn, ask(t, a, c).Null(), total[key(c)], fit[key(c)])
			if v := got[c.id]; string(v.Append(nil)) != want {
				t.Fatalf("%d of same %d: contact %s: got %q, want %q", fn, a.ID, c.id, v.Append(nil), want)
			}
		}
	}
}

// wantSame returns the answer as text, of a value that so many contacts have, some of which fit.
func wantSame(fn plan.SameFn, null bool, total, fit int) string {
	switch {
	case fn == plan.SameCount && null:
		return ""
	case fn == plan.SameCount:
		return fmt.Sprint(fit)
	case null:
		return "false"
	case fn == plan.SameAny:
		return fmt.Sprint(fit > 0)
	case fn == plan.SameNone:
		return fmt.Sprint(fit == 0)
	}
	return fmt.Sprint(fit == total)
}

// TestBudget says so where there is not enough memory, whatever is asked.
func TestBudget(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 5))
	w := newWorld(t, rng, 2000, 4)
	among := plan.Ranked{By: attr(aWide)}
	for name, x := range map[string]plan.Relative{
		"top":   &plan.Top{Ranked: among, N: value(schema.KindInt, 100)},
		"ntile": &plan.Ntile{Ranked: among, N: 10},
		"avg":   &plan.Overall{Ranked: among, Fn: plan.OverallAvg, T: quotient},
		"same":  &plan.Same{Fn: plan.SameCount, Attr: attr(aWide), Cond: plan.IntConst(schema.KindBool, 1)},
	} {
		if _, err := w.resolve(usual, testBudget, x); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		_, err := Resolve(t.Context(), Base{Schema: w.schema, Views: w.views(), Pool: crew{}, Budget: 100}, queryOf(x))
		if d := (*diag.Error)(nil); !errors.As(err, &d) || d.Code != diag.Limit {
			t.Errorf("%s in 100 bytes: %v", name, err)
		}
	}
}

// TestInOrder lets a relative refer to those before it, and gives each its own memory.
func TestInOrder(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 6))
	w := newWorld(t, rng, 1000, 4)
	top := &plan.Top{Ranked: plan.Ranked{By: attr(aDec)}, N: value(schema.KindInt, 100)}
	ref := &plan.RelRef{T: plan.Of(schema.KindBool)}
	among := &plan.Ntile{Ranked: plan.Ranked{Among: ref, By: attr(aWide)}, N: 4}
	known, err := w.resolve(usual, testBudget, top, among)
	if err != nil {
		t.Fatal(err)
	}
	in, part := w.known(known, 0), w.known(known, 1)
	parts := map[string]int{}
	for id, v := range part {
		if !v.Null() && in[id].Tri() != scalar.True {
			t.Fatalf("contact %s is in part %s of the first 100 and not among them", id, v.Append(nil))
		}
		parts[string(v.Append(nil))]++
	}
	delete(parts, "")
	n := 0
	for _, m := range w.ranked(t, &top.Ranked, true)[:100] {
		if !ask(t, attr(aWide), m.contact).Null() {
			n++
		}
	}
	sum := 0
	for p, size := range parts {
		if sum += size; size != n/4 && size != n/4+1 {
			t.Fatalf("part %s has %d of %d contacts", p, size, n)
		}
	}
	if sum != n {
		t.Fatalf("the parts have %d contacts, want %d", sum, n)
	}
}
