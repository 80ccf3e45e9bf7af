package ingest

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/storage/change"
)

// Reject moves rows from r.Part to r.Rejected. reasons is keyed by the row's index in the part.
func (r *Result) Reject(b *tabular.Batch, reasons map[int]string) { r.rejectFor(nil, b, reasons) }

func (r *Result) rejectFor(cause *tabular.Cause, b *tabular.Batch, reasons map[int]string) {
	if len(reasons) == 0 {
		return
	}
	rejected := slices.Clone(r.Rejected)
	for inPart, i := range r.Kept(b) {
		if reason := reasons[inPart]; reason != "" {
			rejected = append(rejected, tabular.RowError{Row: b.Row[i], Line: b.Line[i], Reason: reason, Cause: cause})
			r.Refused++
		}
	}
	slices.SortFunc(rejected, func(a, b tabular.RowError) int { return cmp.Compare(a.Row, b.Row) })
	r.Rejected = rejected
	r.Part = change.Filter(r.Part, func(row int) bool { return reasons[row] == "" })
	r.Rows = change.PartRowCount(r.Part)
}

// Kept maps each row of the part to its index in the input batch.
func (r *Result) Kept(b *tabular.Batch) []int {
	kept := make([]int, 0, r.Rows)
	// All three lists are sorted by row number, so one merge pass suffices.
	rejected, filtered := r.Rejected, r.Filtered
	for i, number := range b.Row {
		for len(rejected) > 0 && rejected[0].Row < number {
			rejected = rejected[1:]
		}
		switch {
		case len(filtered) > 0 && filtered[0] == number:
			filtered = filtered[1:]
		case len(rejected) == 0 || rejected[0].Row != number:
			kept = append(kept, i)
		}
	}
	return kept
}

// Remnant is what is known of an event whose row was rejected.
type Remnant struct {
	Contact string // empty if the row names nobody, as the order of a guest does
	Time    int64  // ms; only without a contact
}

// remnants returns the remnants of the rejected events, in no particular order.
func (t *mappedBatch) remnants() (remnants []Remnant) {
	if event := t.m.plan.Event; event == nil || event.Object {
		return nil
	}
	for i, bad := range t.bad {
		switch {
		case bad.filtered, t.m.plan.By != "" && t.m.matches[i].Several:
		case t.ids.Op(i) == change.OpSet && len(t.ids.Text(i)) > 0:
			remnants = append(remnants, Remnant{Contact: string(t.ids.Text(i))})
		case t.times.Op(i) == change.OpSet:
			remnants = append(remnants, Remnant{Time: t.times.Ints[i]})
		}
	}
	return remnants
}
