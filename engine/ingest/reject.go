package ingest

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/storage/change"
)

// Reject takes rows out of the part that was made of a batch, and lists them as rejected. reasons is by the index of a row in the part.
func (r *Result) Reject(b *tabular.Batch, reasons map[int]string) {
	if len(reasons) == 0 {
		return
	}
	rejected, ahead := slices.Clone(r.Rejected), r.Rejected
	inPart := 0
	for i, number := range b.Row {
		for len(ahead) > 0 && ahead[0].Row < number {
			ahead = ahead[1:]
		}
		if len(ahead) > 0 && ahead[0].Row == number {
			continue
		}
		if reason := reasons[inPart]; reason != "" {
			rejected = append(rejected, tabular.RowError{Row: number, Line: b.Line[i], Reason: reason})
		}
		inPart++
	}
	slices.SortFunc(rejected, func(a, b tabular.RowError) int { return cmp.Compare(a.Row, b.Row) })
	r.Rejected = rejected
	r.Part = change.Filter(r.Part, func(row int) bool { return reasons[row] == "" })
	r.Rows = change.PartRowCount(r.Part)
}
