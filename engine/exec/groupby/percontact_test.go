package groupby

import (
	"slices"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/rows"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// TestPerContact holds the rows of the plan over contacts against the groups of the statement that it was made of.
func TestPerContact(t *testing.T) {
	rng := evaltest.Rand(t)
	_, s := evaltest.NewModel(t, rng, 300)
	p := evaltest.Planner{Rand: rng}
	rewritten := 0
	for rewritten < 150 {
		q := groupedOver(p, evaltest.EventBuy)
		q.Group = append(q.Group, evaltest.Prop("contact"))
		if at := rng.IntN(len(q.Group)); at < len(q.Group)-1 { // items name the terms by their places
			q.Group[at], q.Group[len(q.Group)-1] = q.Group[len(q.Group)-1], q.Group[at]
			q.Items[at].X = &plan.GroupRef{Index: at, T: plan.Of(schema.KindText)}
		}
		before := q.String()
		perContact := PerContact(q, s.Schema())
		if q.String() != before {
			t.Fatalf("the plan was changed from\n%s\nto\n%s", before, q)
		}
		if perContact == nil {
			continue
		}
		if len(q.Totals) > 0 {
			rewritten++
		}
		prog, err := rows.Compile(perContact, s.Schema(), &s.View, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		var got evaltest.Collector
		m := answer.NewMerger(perContact, 1, got.Take)
		if err := prog.Select(t.Context(), func(rec arrow.Record) error { return m.Add(0, rec) }); err != nil {
			t.Fatalf("%v\n%s", err, perContact)
		}
		if err := m.Done(0); err != nil {
			t.Fatal(err)
		}
		if want := groupedBy(t, q, &s.View, false); !slices.Equal(got.Rows, want) {
			t.Fatalf("rows differ of\n%s\nand\n%s\ngot  %d %.1000q\nwant %d %.1000q", q, perContact, len(got.Rows), got.Rows, len(want), want)
		}
	}
}
