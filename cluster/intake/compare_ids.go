package intake

import (
	"context"

	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/cluster/intake/finder"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/change"
)

// This file makes a COPY's comparison account for merges and erasures.

// identities answers from the record of identities.
func (c *comparison) identities(ctx context.Context) (_ *diff.Answer, err error) {
	registry := identity.Of(c.node, c.sch)
	q := c.question
	switch {
	case q.Kind == diff.AskHorizon:
		return c.horizon(ctx, registry)
	case len(q.LastEvents) > tabular.BatchRows:
		return nil, badQuestion("it has more than %d ids", tabular.BatchRows)
	case q.Kind == diff.AskExtend:
		return &diff.Answer{}, registry.ExtendMerges(ctx, q.LastEvents)
	case len(q.Blocks) != 1:
		return nil, badQuestion("it has %d blocks, not one", len(q.Blocks))
	}
	part, err := c.decodePart(q.Blocks[0])
	if err != nil {
		return nil, err
	}
	if q.Kind == diff.AskConsent {
		optIns, err := consent.Of(c.node, c.sch).TellFormerRows(ctx, part)
		return &diff.Answer{Cells: optIns}, err
	}
	if q.Kind == diff.AskOptOuts {
		return c.optOuts(ctx, part)
	}
	list, ok := part.(*change.Delete)
	if !ok || list.IDs.Len() > tabular.BatchRows {
		return nil, badQuestion("its block is no list of at most %d ids", tabular.BatchRows)
	}
	if q.Kind == diff.AskContacts {
		return c.contacts(ctx, registry, identity.ListOf(&list.IDs))
	}
	answer := &diff.Answer{}
	if q.Kind == diff.AskHolders {
		attr, _ := c.sch.Attr(q.By)
		answer.FormerHolders, err = finder.PossibleOwners(ctx, c.node, c.sch, attr, identity.ListOf(&list.IDs))
		return answer, err
	}
	since := q.Horizon
	if q.Kind == diff.AskMerging {
		since, err = node.ReadHorizon(ctx, c.node, c.sch)
		if err != nil {
			return nil, err
		}
	}
	if q.Kind == diff.AskTargets || q.Kind == diff.AskMerging {
		answer.Targets, err = registry.InMergeSince(ctx, since, identity.ListOf(&list.IDs))
	} else {
		answer.Pasts, err = registry.Pasts(ctx, identity.ListOf(&list.IDs))
	}
	return answer, err
}

func (c *comparison) horizon(ctx context.Context, registry identity.Registry) (*diff.Answer, error) {
	horizon, err := node.ReadHorizon(ctx, c.node, c.sch)
	if err != nil {
		return nil, err
	}
	hasPasts, err := registry.HasPasts(ctx)
	return &diff.Answer{Horizon: horizon, Clock: c.node.Clock(c.sch), NoPasts: !hasPasts}, err
}

// followMerges asks again for the rows without a candidate whose contacts were merged during the COPY. They would seem new otherwise.
func (c *comparison) followMerges(ctx context.Context, all *diff.Answer) error {
	now, err := node.ReadHorizon(ctx, c.node, c.sch)
	if err != nil || now == c.question.Horizon {
		return err
	}
	var ids []string
	for _, part := range c.parts {
		ids = change.ContactIDs(part).AppendTo(ids)
	}
	merged, err := identity.Of(c.node, c.sch).MergedSince(ctx, c.question.Horizon, ids)
	if err != nil || len(merged) == 0 {
		return err
	}
	again := &comparison{node: c.node, sch: c.sch, question: new(*c.question), spec: c.spec}
	defer again.close()
	again.question.Horizon = now
	var rows []uint32
	first := 0
	for _, part := range c.parts {
		var picked []uint32
		for row, id := range change.Contacts(part) {
			if merged[string(id)].Merges != nil && all.Candidates.Group[first+row] == match.NoGroup {
				picked = append(picked, uint32(row))
				rows = append(rows, uint32(first+row))
			}
		}
		first += change.PartRowCount(part)
		if picked != nil {
			moved := change.Pick(part, picked)
			change.Reassign(moved, func(_ int, id []byte) []byte { return []byte(merged[string(id)].Merges[0].Into) })
			again.parts = append(again.parts, moved)
		}
	}
	again.rows = len(rows)
	found, err := again.candidates(ctx)
	if err != nil {
		return err
	}
	all.Candidates.Insert(&found.Candidates, rows)
	all.Details.Insert(&found.Details, rows, c.rows)
	return nil
}

// spareMerged drops from a listing the events of contacts that took part in a merge during the COPY, so that they are not removed.
func (c *comparison) spareMerged(ctx context.Context, page *change.DeleteEvents) error {
	merged, err := identity.Of(c.node, c.sch).InMergeSince(ctx, c.question.Horizon, identity.ListOf(&page.IDs))
	if err != nil || len(merged) == 0 {
		return err
	}
	var rows []uint32
	for row, id := range change.Contacts(page) {
		if !merged[string(id)] {
			rows = append(rows, uint32(row))
		}
	}
	*page = *change.Pick(page, rows).(*change.DeleteEvents)
	return nil
}

// optOuts answers diff.AskOptOuts.
func (c *comparison) optOuts(ctx context.Context, unstored change.Part) (*diff.Answer, error) {
	if rows, isContacts := unstored.(*change.Upsert); isContacts && rows.IntegerIDs != nil || change.PartRowCount(unstored) > tabular.BatchRows {
		return nil, badQuestion("its block is no batch of rows")
	}
	// The caller's roles were checked for the question's target. An event type that is only drafted has no opt-outs.
	if _, isContacts := unstored.(*change.Upsert); isContacts != (c.question.Target == bind.ContactsTable) || tableOf(c.sch, &change.Change{Parts: []change.Part{unstored}}) != c.question.Target {
		return &diff.Answer{}, nil
	}
	optOuts, err := consent.Of(c.node, c.sch).StoreOptOuts(ctx, unstored)
	return &diff.Answer{Cells: optOuts}, err
}
