package groupby

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
)

// sortForLending returns a merger with the groups of a shard, and the error of its Sort. The context of that has ended by then.
func sortForLending(t *testing.T, q *plan.Query, v *storage.View, emit func(arrow.Record) error) (*answer.GroupMerger, error) {
	t.Helper()
	p, err := Compile(q, v.Schema(), v, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	table := aggregate.New(q, p.Budget())
	if err := p.GroupInto(t.Context(), table); err != nil {
		t.Fatal(err)
	}
	m := answer.NewGroupMerger(q, 1, emit)
	m.Lend(t.Context())
	if err := m.Join(table); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	return m, m.Sort(ctx)
}

// TestLentAnswers: a long answer has the same rows if its records share their memory, and an error still comes before its first row.
func TestLentAnswers(t *testing.T) {
	_, s := evaltest.NewModel(t, evaltest.Rand(t), 12_000)

	q := bound(t, fmt.Sprintf("SELECT count(*), id, a%d, sum(a%d), avg(a%d) FROM contacts GROUP BY 2, 3 ORDER BY 4",
		evaltest.AttrText, evaltest.AttrDec, evaltest.AttrSmall))
	var got evaltest.Collector
	records, memories := 0, map[*byte]bool{}
	m, err := sortForLending(t, q, &s.View, func(rec arrow.Record) error {
		records++
		memories[&rec.Column(0).Data().Buffers()[1].Bytes()[0]] = true
		return got.Take(rec)
	})
	if err == nil {
		err = m.Done(0)
	}
	if want := groupedBy(t, q, &s.View, false); err != nil || !slices.Equal(got.Rows, want) {
		t.Errorf("%d rows were lent (%v), which are not the %d of the answer", len(got.Rows), err, len(want))
	}
	if records < 2 || records > 4 || len(memories) != 1 {
		t.Errorf("%d records lie at %d places", records, len(memories))
	}

	q = bound(t, fmt.Sprintf("SELECT id, sum(a%d) * 4 FROM contacts GROUP BY 1", evaltest.AttrWide))
	_, err = sortForLending(t, q, &s.View, got.Take)
	evaltest.WantCode(t, err, diag.Overflow)
}
