package node

import (
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// WriteRedirected is Write for a batch that may be sent again, and of which some rows have followed a merge. redirected has those by
// their former ids, and rest has the others.
//
// A merge between two attempts sends a row to another group, which does not know the batch. So the group of the former id decides,
// as it does for an overtaken command:
//
//  1. If that group has the batch, an earlier attempt has stored the rows, under either id.
//  2. Otherwise they go to their target, under a producer of their own.
//  3. Only then does that group get the batch, even if it has no rows left.
func WriteRedirected(ctx context.Context, n *Node, sch *schema.Schema, rest *change.Change, redirected map[string]*change.Change, batch Batch) (Written, error) {
	var results []Written
	first := batch.part(0)
	hasBatch := map[groupID]bool{}
	for _, id := range slices.Sorted(maps.Keys(redirected)) {
		group := groupsOfBase(sch)[change.GroupOf([]byte(id), sch.Options.Spread)]
		if _, asked := hasBatch[group]; !asked {
			highest, err := claimCall.Call(ctx, n.router, group, command.Producer{ID: first.ID}) // without a Seq it claims nothing
			if err != nil {
				return sum(results), refusal(err)
			}
			hasBatch[group] = highest >= first.Seq
		}
		if hasBatch[group] {
			results = append(results, Written{Repeated: uint64(change.RowCount(redirected[id]))})
			continue
		}
		done, err := n.Write(ctx, sch, redirected[id], redirectedBatch(first, id))
		results = append(results, done)
		if err != nil {
			return sum(results), err
		}
	}
	done, err := n.Write(ctx, sch, rest, batch)
	results = append(results, done)
	if err != nil {
		return sum(results), err
	}
	// The empty commands come last, or a group would take its part of rest for a repetition.
	maps.DeleteFunc(hasBatch, func(_ groupID, has bool) bool { return has })
	batch.Content = 0 // the claim is written
	err = forGroups(slices.Sorted(maps.Keys(hasBatch)), func(_ int, group groupID) error {
		_, err := n.writeGroup(ctx, group, sch, &change.Change{}, batch)
		return err
	})
	return sum(results), err
}
