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
			has, err := n.groupHasBatch(ctx, group, batch)
			if err != nil {
				return sum(results), err
			}
			hasBatch[group] = has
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
	return sum(results), n.noteBatch(ctx, sch, slices.Sorted(maps.Keys(hasBatch)), batch)
}

func (n *Node) groupHasBatch(ctx context.Context, group groupID, batch Batch) (bool, error) {
	first := batch.part(0)
	highest, err := claimCall.Call(ctx, n.router, group, command.Producer{ID: first.ID}) // without a Seq it claims nothing
	if err != nil {
		return false, refusal(err)
	}
	return highest >= first.Seq, nil
}

// CountGroupsWithBatch returns how many of a base's groups would take a batch for a repetition.
func CountGroupsWithBatch(ctx context.Context, n *Node, sch *schema.Schema, batch Batch) (count int, _ error) {
	for _, group := range groupsOfBase(sch) {
		has, err := n.groupHasBatch(ctx, group, batch)
		if err != nil {
			return 0, err
		}
		if has {
			count++
		}
	}
	return count, nil
}

// NoteBatchElsewhere follows the write of a batch whose rows may belong to other contacts when it is sent again. The groups that have
// got none of its rows take it for stored too, so they store no row a second time.
func NoteBatchElsewhere(ctx context.Context, n *Node, sch *schema.Schema, written change.Part, batch Batch) error {
	var hasRows [schema.Groups]bool
	for _, id := range change.Contacts(written) {
		hasRows[groupOfContact(id, sch)] = true
	}
	others := slices.DeleteFunc(slices.Clone(groupsOfBase(sch)), func(group groupID) bool { return hasRows[group] })
	return n.noteBatch(ctx, sch, others, batch)
}

// noteBatch gives some groups a batch without rows, after the others have got theirs.
func (n *Node) noteBatch(ctx context.Context, sch *schema.Schema, groups []groupID, batch Batch) error {
	batch.Content = 0 // the claim is written
	return forGroups(groups, func(_ int, group groupID) error {
		_, err := n.writeGroup(ctx, group, sch, &change.Change{}, batch)
		return err
	})
}
