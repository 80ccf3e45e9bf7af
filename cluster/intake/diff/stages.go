package diff

import (
	"context"

	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Stages is the pipeline between mapping a batch and writing it. Files, queries, uploads, dry runs, requests and PostgreSQL's COPY
// all use it.
//
// The order matters. Old ids come first, so that the later stages see the contact that gets the row. Suppressed rows leave before the
// comparison, which would count them as new.
type Stages struct {
	OldIDs    *OldIDs    // may be nil
	Spellings *Spellings // may be nil
	// Suppressed returns the reason of each suppressed row, by its index in the part.
	Suppressed func(context.Context, change.Part) (map[int]string, error)
	Comparison *Load // may be nil
	// OptOuts records those of rejected rows. It is nil in a dry run.
	OptOuts Ask
	Target  string // of the rows; needed with OptOuts
	// Flush waits until the rows of earlier batches are stored. It is needed with OptOuts.
	Flush func(context.Context) error
}

// Staged is the pipeline's output for one batch.
type Staged struct {
	Resolved ingest.Result // the batch with its final ids
	Write    change.Part   // the rows that are to be written now; may be nil

	Suppressed int   // rows that were rejected as suppressed
	Held       int64 // rows that wait for Load.Finish
}

// Run passes a batch through the stages. Rows of erased and suppressed contacts move to mapped.Rejected.
func (s Stages) Run(ctx context.Context, batch *tabular.Batch, mapped *ingest.Result, plan *write.MappingPlan) (out Staged, err error) {
	_, err = s.OldIDs.Follow(ctx, batch, mapped)
	if err != nil {
		return out, err
	}
	if !s.Comparison.comparesEvents() { // that respells them when it has all rows
		if err := s.Spellings.run(ctx, batch, mapped, plan); err != nil {
			return out, err
		}
	}
	out.Resolved = *mapped
	if mapped.Part != nil {
		reasons, err := s.Suppressed(ctx, mapped.Part)
		if err != nil {
			return out, err
		}
		mapped.RejectKeepingOptOuts(batch, reasons)
		out.Suppressed = len(reasons)
	}
	if err := s.recordOptOuts(ctx, batch, mapped); err != nil {
		return out, err
	}
	out.Write = mapped.Part
	if s.Comparison != nil {
		heldBefore := s.Comparison.Held()
		out.Write, err = s.Comparison.Add(ctx, batch, mapped, plan)
		out.Held = s.Comparison.Held() - heldBefore
	}
	return out, err
}

// recordOptOuts follows the writes of earlier batches, and precedes that of the other rows of its own. Among those, the earlier ones of a
// contact that has opted out must not undo that.
func (s Stages) recordOptOuts(ctx context.Context, batch *tabular.Batch, mapped *ingest.Result) error {
	if s.OptOuts == nil || mapped.Unstored == nil {
		return nil
	}
	if _, isEvents := mapped.Unstored[0].Part.(*change.Track); !isEvents {
		if err := s.Flush(ctx); err != nil {
			return err
		}
	}
	type optOut struct {
		attr schema.AttrID
		row  int64
	}
	byRecord := map[uint64][]optOut{}
	for _, unstored := range mapped.Unstored {
		answer, err := s.OptOuts(ctx, &Question{Kind: AskOptOuts, Target: s.Target, Blocks: []Block{{Change: encode(nil, unstored.Part)}}})
		if err != nil {
			return err
		}
		for _, cell := range answer.Cells {
			if cell.Row < 0 || cell.Row >= len(unstored.Rows) {
				return errOtherRows
			}
			record := recordOf(unstored.Part, cell.Row)
			byRecord[record] = append(byRecord[record], optOut{cell.Attr, unstored.Rows[cell.Row]})
		}
	}
	if mapped.Part == nil || len(byRecord) == 0 || change.MessagesOf(mapped.Part).Times != nil { // with times, the shard decides
		return nil
	}
	var overruled []consent.Cell
	for row, i := range mapped.Kept(batch) {
		for _, o := range byRecord[recordOf(mapped.Part, row)] {
			if batch.Row[i] < o.row {
				overruled = append(overruled, consent.Cell{Row: row, Attr: o.attr})
			}
		}
	}
	consent.SkipCells(mapped.Part, overruled)
	return nil
}
