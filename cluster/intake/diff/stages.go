package diff

import (
	"context"

	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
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
		mapped.Reject(batch, reasons)
		out.Suppressed = len(reasons)
	}
	out.Write = mapped.Part
	if s.Comparison != nil {
		heldBefore := s.Comparison.Held()
		out.Write, err = s.Comparison.Add(ctx, batch, mapped, plan)
		out.Held = s.Comparison.Held() - heldBefore
	}
	return out, err
}
