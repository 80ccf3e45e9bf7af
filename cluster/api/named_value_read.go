package api

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api/internal/lenient"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// answerLeniently is answerRows, in which a named value that only * has brought in is null where it cannot be computed.
func (x *execution) answerLeniently(ctx context.Context, q *plan.Query, sch *schema.Schema) error {
	// These plans fail before their first row leaves, so their values need not be tried beforehand.
	if engine.AsksForOne(q) || len(q.Order) > 0 {
		err := x.answerRows(ctx, q, sch)
		if _, failed := lenient.Failure(err); !failed || x.status.answered || len(x.unnamedValues(q, sch)) == 0 {
			return err
		}
	}
	q, err := x.lenientPlan(ctx, q, sch)
	if err != nil {
		return err
	}
	return x.answerRows(ctx, q, sch)
}

// lenientPlan returns a plan whose unnamedValues do not fail, and warns of those that would have. It computes them once to find out.
func (x *execution) lenientPlan(ctx context.Context, q *plan.Query, sch *schema.Schema) (*plan.Query, error) {
	columns := x.unnamedValues(q, sch)
	if len(columns) == 0 {
		return q, nil
	}
	reader := lenient.Reader{Warn: x.warnOf}
	return reader.Columns(q, columns, func(probe *plan.Query) error {
		return x.node.Select(ctx, probe, sch, func(arrow.Record) error { return nil })
	})
}

// unnamedValues returns the columns of a plan that are named values which the statement does not name.
func (x *execution) unnamedValues(q *plan.Query, sch *schema.Schema) (columns []int) {
	unnamed := lenient.Unnamed(x.tree.stmt, sch)
	if unnamed == nil || q.Grouped {
		return nil
	}
	for i, item := range q.Items[:q.Visible] {
		at := slices.IndexFunc(sch.Values, func(v schema.Segment) bool { return v.ID == item.Value })
		if at >= 0 && unnamed(sch.Values[at].Name) {
			columns = append(columns, i)
		}
	}
	return columns
}
