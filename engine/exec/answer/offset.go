package answer

import (
	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/query/plan"
)

// Skipping returns a plan without its OFFSET, and what hands that plan's answer to emit without the rows that OFFSET leaves out.
func Skipping(q *plan.Query, emit func(arrow.Record) error) (*plan.Query, func(arrow.Record) error) {
	if q.Offset == 0 {
		return q, emit
	}
	all, left := *q, q.Offset
	all.Offset = 0
	return &all, func(rec arrow.Record) error {
		skipped := min(left, rec.NumRows())
		if left -= skipped; skipped == rec.NumRows() {
			return nil
		}
		rest := rec.NewSlice(skipped, rec.NumRows())
		defer rest.Release()
		return emit(rest)
	}
}
