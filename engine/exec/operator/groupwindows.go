package operator

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/query/relational"
)

// Windows is the answer.Windows of every grouped plan.
func Windows(ctx context.Context, groups answer.Groups, emit func(arrow.Record) error) error {
	return Run(ctx, relational.PlanWindows(groups.Query), Config{Budget: groups.Budget, Account: groups.Account, merged: groups}, emit)
}

func (e *execution) mergedGroups(op *relational.MergedGroups) (producer, layout) {
	results, has := e.termsAndResults(op.Groups)
	return func(next consumer) error {
		return e.inBatches(len(e.merged.Slots), maxBatchRows, func(from, rows int) error {
			results.slots = e.merged.Slots[from : from+rows]
			return results.produceSlots(e.merged.Table, batch{rows: rows}, next)
		})
	}, has
}
