package diff

import (
	"context"

	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/storage/change"
)

// withholdOptIns restricts the rows that have found their contacts by former addresses, and returns how many it rejected.
func (o *OldIDs) withholdOptIns(ctx context.Context, batch *tabular.Batch, mapped *ingest.Result) (rejected int, _ error) {
	if len(mapped.ByFormerAddress) == 0 || mapped.Part == nil {
		return 0, nil
	}
	mergedIDs := map[int]string{}
	for row, i := range mapped.Kept(batch) {
		if id, isFormer := mapped.ByFormerAddress[i]; isFormer {
			mergedIDs[row] = id
		}
	}
	o.byFormerAddress += int64(len(mergedIDs))
	reasons, err := consent.RestrictByFormerAddress(mapped.Part, mergedIDs, func(rows change.Part) ([]consent.Cell, error) {
		if o.dryRun {
			return nil, nil
		}
		answer, err := o.ask(ctx, &Question{Kind: AskConsent, Target: o.target, Blocks: []Block{{Change: encode(nil, rows)}}})
		if err != nil {
			return nil, err
		}
		return answer.Cells, nil
	})
	mapped.Reject(batch, reasons)
	return len(reasons), err
}
