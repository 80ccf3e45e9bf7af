package intake

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
)

// Only a shard finds out that a row's id belongs to an event with other values. This file gives such rows their numbers back.

// takeIDConflicts keeps those rejections of a write for later, and returns the others.
func (in *upload) takeIDConflicts(rejected []change.Rejection) (others []change.Rejection) {
	for _, r := range rejected {
		if r.IsIDConflict() {
			in.idConflicts = append(in.idConflicts, r)
		} else {
			others = append(others, r)
		}
	}
	return others
}

// place is where a row stands in its request.
type place struct{ row, line int64 }

// placesOfCheckedEvents returns the place of each row of a mapped part, or nil unless a shard may reject some for their ids.
func placesOfCheckedEvents(b *tabular.Batch, res *ingest.Result) []place {
	if events, isEvents := res.Part.(*change.Track); !isEvents || events.IDCheck == nil {
		return nil
	}
	places := make([]place, 0, res.Rows)
	for _, i := range res.Kept(b) {
		places = append(places, place{b.Row[i], b.Line[i]})
	}
	return places
}

// placeIDConflicts returns the rows of a part that are rejected for their ids, in their order, and the other rejections.
func placeIDConflicts(events *change.Track, places []place, rejected []change.Rejection) (rows []tabular.RowError, others []change.Rejection) {
	reasons, others := events.IDConflicts(rejected)
	for _, row := range slices.Sorted(maps.Keys(reasons)) {
		rows = append(rows, tabular.RowError{Row: places[row].row, Line: places[row].line, Reason: reasons[row]})
	}
	return rows, others
}

// rejectIDConflicts adds them to the rejected rows of the batch that has just been written.
func (in *upload) rejectIDConflicts(b *tabular.Batch, res *ingest.Result) {
	events, isEvents := res.Part.(*change.Track)
	if !isEvents || events.IDCheck == nil || len(in.idConflicts) == 0 {
		return
	}
	var rows []tabular.RowError
	rows, in.idConflicts = placeIDConflicts(events, placesOfCheckedEvents(b, res), in.idConflicts)
	in.askOfEventIDs(rows)
	res.Rejected = append(res.Rejected, rows...)
	slices.SortFunc(res.Rejected, func(a, b tabular.RowError) int { return cmp.Compare(a.Row, b.Row) })
	in.countUnplacedIDConflicts()
}

func (in *upload) askOfEventIDs(rows []tabular.RowError) {
	for _, r := range rows {
		in.askOfEventID(r.Row)
	}
}

// countUnplacedIDConflicts counts those whose row is not known, as after a comparison. The contact takes the place of the row's number.
func (in *upload) countUnplacedIDConflicts() {
	for i := range in.idConflicts {
		r := &in.idConflicts[i]
		r.Reason = "contact " + phrase.Text(r.Contact) + ": " + r.Reason
		in.askOfEventID(0)
	}
	in.wrote(change.Result{}, len(in.idConflicts))
	in.countRefused(in.idConflicts)
	in.idConflicts = nil
}

// askOfEventID adds a row to the answer's question. Its number is 0 if it is not known.
func (in *upload) askOfEventID(row int64) {
	at := slices.IndexFunc(in.total.Questions, func(q *diag.Question) bool { return q.Code == write.QuestionOfEventID })
	if at < 0 {
		at = len(in.total.Questions)
		in.total.Questions = append(in.total.Questions, write.IDConflict(in.rows.Plan().Event).Question)
	}
	question := in.total.Questions[at]
	question.RowCount++
	if row > 0 && len(question.Rows) < diag.MaxQuestionRows {
		question.Rows = append(question.Rows, row)
	}
}

// examineForElements settles the rule of a type from an earlier release before the mapping, which numbers the elements of an array by it.
func (in *upload) examineForElements(ctx context.Context, req *Request) error {
	if req.Options.Dialect.Each == "" || !req.Event || req.Effects.DryRun {
		return nil
	}
	sch, err := in.node.Schema(req.Base)
	if err != nil {
		return err
	}
	if ev, exists := sch.Event(req.Target); exists {
		_, err = in.node.ChecksIDs(ctx, sch, ev.ID)
	}
	return err
}
