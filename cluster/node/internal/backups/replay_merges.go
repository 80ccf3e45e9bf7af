package backups

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/storage/schema"
)

// A restore reads the record of merges from the system base itself. cluster/marketing/identity writes that record, but lies above the
// node, and a restored folder must be complete before anything above the node runs.

// recordedMerge is a row of a system base that says where the data of an id has gone.
type recordedMerge struct {
	source, target string
	at             int64 // ms; 0 for a visitor or a lead, whose link has no time of its merge
}

// readMerges returns the merges among some rows, by the ids of the rows. It leaves out those of deleted contacts, whose rows are retired
// and have no detail. Nor have merges from before data format 14, when the record did not keep the earlier holders of an id apart.
func (rs *Restorer) readMerges(ctx context.Context, system *schema.Schema, ids []string) (map[string]recordedMerge, error) {
	rows, err := rs.host.Texts(ctx, system, ids, catalog.AnnexOwner, catalog.AnnexHeir, catalog.AnnexAlias, catalog.AnnexDetail)
	merges := map[string]recordedMerge{}
	for id, cells := range rows {
		owner, firstOwner, alias, detail := cells[0], cells[1], cells[2], cells[3]
		var merge struct {
			At int64 `json:"at"`
		}
		_ = json.Unmarshal([]byte(detail), &merge) // other rows have other details, or none
		switch {
		case firstOwner != "":
			merges[id] = recordedMerge{source: id, target: firstOwner}
		case owner != "" && merge.At != 0:
			merges[id] = recordedMerge{source: cmp.Or(alias, id), target: owner, at: merge.At}
		}
	}
	return merges, err
}

// longestChain bounds how many merges are followed from one id.
const longestChain = 256

// lastTargets returns the contacts that have the data of some merges. A row names an earlier target if the merge of that target was cut
// off before its last step.
func (rs *Restorer) lastTargets(ctx context.Context, sch, system *schema.Schema, merges []recordedMerge) (last []string, _ error) {
	for hops := 0; hops < longestChain && len(merges) > 0; hops++ {
		targets := make([]string, len(merges))
		for i, m := range merges {
			targets[i] = m.target
		}
		exists, err := rs.host.Known(ctx, sch, targets)
		if err != nil {
			return nil, err
		}
		ofTargets, err := rs.readMerges(ctx, system, targets)
		if err != nil {
			return nil, err
		}
		var further []recordedMerge
		for i, m := range merges {
			// A replay that is begun again has deleted the target already. An older merge of its id was somebody else's.
			if next, isMerged := ofTargets[m.target]; isMerged && !exists[i] && (next.at == 0 || next.at >= m.at) {
				further = append(further, next)
			} else {
				last = append(last, m.target)
			}
		}
		merges = further
	}
	return slices.Compact(slices.Sorted(slices.Values(last))), nil
}
