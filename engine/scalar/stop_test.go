package scalar

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// countingRow counts how often it is read, and its statement ends after so many readings.
type countingRow struct {
	NoRow
	value            schema.Value
	reads, endsAfter int
}

func (r *countingRow) Attr(schema.AttrID) schema.Value {
	r.reads++
	return r.value
}

func (r *countingRow) Stopped() error {
	if r.reads >= r.endsAfter {
		return context.Canceled
	}
	return nil
}

func (r *countingRow) Len() int    { return 100_000 }
func (r *countingRow) Row(int) Row { return r }

func evaluate(t *testing.T, x plan.Expr, r Row) (Value, error) {
	t.Helper()
	e, err := Compile(x, Env{})
	if err != nil {
		t.Fatal(err)
	}
	return e.Value(r)
}

func TestSubjectIsEvaluatedOnce(t *testing.T) {
	number := plan.Of(schema.KindInt)
	shapes := map[string]func(x func() plan.Expr) plan.Expr{
		"nullif": func(x func() plan.Expr) plan.Expr {
			return &plan.Case{Whens: []plan.When{{Cond: cmpOf(plan.Eq, x(), num("1")), Then: &plan.Const{}}}, Else: x(), T: number}
		},
		"CASE x WHEN": func(x func() plan.Expr) plan.Expr {
			return &plan.Case{Whens: []plan.When{{Cond: cmpOf(plan.Eq, x(), num("1")), Then: num("2")}, {Cond: cmpOf(plan.Eq, x(), num("7")), Then: num("7")}}, T: number}
		},
		"BETWEEN": func(x func() plan.Expr) plan.Expr {
			between := &plan.And{Terms: []plan.Expr{cmpOf(plan.Ge, x(), num("1")), cmpOf(plan.Le, x(), num("9"))}}
			return &plan.Case{Whens: []plan.When{{Cond: between, Then: num("7")}}, T: number}
		},
	}
	for name, shape := range shapes {
		// Each place has a copy of its own, as in a plan that another node has sent.
		var nested func(levels int) plan.Expr
		nested = func(levels int) plan.Expr {
			if levels == 0 {
				return &plan.Attr{ID: 1, T: number}
			}
			return shape(func() plan.Expr { return nested(levels - 1) })
		}
		r := &countingRow{value: schema.Value{Kind: schema.KindInt, I: 7}, endsAfter: 1 << 30}
		if v, err := evaluate(t, nested(8), r); err != nil || Compare(v, intValue(7)) != 0 || r.reads != 2 {
			t.Errorf("8 levels of %s are %v, %v after %d readings; want 7 after the 2 of the innermost", name, v, err, r.reads)
		}
	}
}

func TestOneRowIsStopped(t *testing.T) {
	attr := &plan.Attr{ID: 1, T: plan.Of(schema.KindText)}
	for name, c := range map[string]struct {
		term        plan.Expr
		terms, most int
		text        string
	}{
		"many terms": {&plan.IsNull{X: attr}, 10_000, 2 * nodesPerCheck, "x"},
		"long texts": {&plan.Match{X: attr, Op: plan.Like, Pattern: "%y%"}, 20, 1, strings.Repeat("x", longText)},
	} {
		or := &plan.Or{}
		for range c.terms {
			or.Terms = append(or.Terms, c.term)
		}
		r := &countingRow{value: schema.Value{Kind: schema.KindText, S: c.text}, endsAfter: 1}
		if _, err := evaluate(t, or, r); !errors.Is(err, context.Canceled) || r.reads > c.most {
			t.Errorf("%s: %v after %d readings; want the end after at most %d", name, err, r.reads, c.most)
		}
	}
}

func TestAggregateOfOneContactIsStopped(t *testing.T) {
	number := &plan.Attr{ID: 1, T: plan.Of(schema.KindInt)}
	summary, err := CompileSummary(number, plan.Summary{}, Env{})
	if err != nil {
		t.Fatal(err)
	}
	for name, aggregate := range map[string]func(*Aggregator, *countingRow) error{
		"median": func(g *Aggregator, r *countingRow) error {
			_, err := g.Of(&plan.Agg{Fn: plan.AggMedian}, r.Len(), func(int) schema.Value { return r.Attr(1) })
			return err
		},
		"by a key": func(g *Aggregator, r *countingRow) error {
			_, err := summary.Of(g, r)
			return err
		},
	} {
		for _, endsAfter := range []int{1000, 100_000} { // while the values are read, and while they are sorted
			r := &countingRow{value: schema.Value{Kind: schema.KindInt, I: 7}, endsAfter: endsAfter}
			if err := aggregate(&Aggregator{Statement: r}, r); !errors.Is(err, context.Canceled) || r.reads > endsAfter+stepsPerCheck {
				t.Errorf("%s: %v after %d readings; want the end soon after %d", name, err, r.reads, endsAfter)
			}
		}
	}
}
