package answer

import (
	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/gather"
)

// stacked returns the records of an answer that has plan.Query.Stacked rows for each of the slots.
func (f *finisher) stacked(slots []int32) (records []arrow.Record, err error) {
	b := gather.New(AnswerSchema(f.query), MaxBatchRows, MaxBatchBytes)
	height, width := f.query.Stacked, f.query.Visible
	for row, rows := 0, len(slots)*height; row < rows; {
		group, first := row/height, row%height*width
		kept, err := f.add(b, f.items[first:first+width], slots[group:group+1])
		if err != nil {
			return nil, err
		}
		if row += kept; kept == 0 || b.Room() == 0 || row == rows {
			f.held += int64(b.Bytes())
			if err := f.hold(0); err != nil {
				return nil, err
			}
			records = append(records, b.Take())
		}
	}
	return records, nil
}
