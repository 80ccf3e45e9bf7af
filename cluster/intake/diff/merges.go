package diff

import (
	"context"
	"slices"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
)

// A file may have an order under the contact into which the order's old owner is being merged. If the merge begins after the comparison,
// the load adds the row and removes the old event, and that removal follows the merge. If it begins earlier, the load may have looked
// at the target before the event came, and at the source after it went. It then refuses.

// checkMerges refuses new rows that a merge may be bringing to their contacts too. It must follow all other questions.
func (p *pass) checkMerges(ctx context.Context) error {
	spec := p.question().Spec()
	if !p.Options.Replaces() || !p.isIdentified() || spec.TimeInKey || p.stored.Empty() {
		return nil
	}
	ids, err := p.newIDsInMerges(ctx, &spec, AskTargets)
	if err != nil || len(ids) == 0 {
		return err
	}
	q := p.questionAboutOwners(ids)
	q.Hashes = true
	// The shards share no snapshot, so one request can miss an event that is moving between them.
	for range 2 {
		stored, err := p.Ask(ctx, q)
		if err != nil {
			return err
		}
		// An event is on two contacts at most. More show that contacts share identities.
		distinct := slices.Compact(slices.Sorted(slices.Values(stored.SampledIDs)))
		if len(stored.StoredIDs) > 0 && 2*len(distinct) >= len(stored.SampledIDs) {
			return diag.New(diag.Unavailable, diag.Span{}, "a new row has the id or the key of a stored event, and its contact took part in a merge during the load; nothing was changed").
				WithHint("run the COPY again when the merge has ended")
		}
	}
	return nil
}

// newIDsInMerges returns the identities of the new rows whose contacts are among the Targets of a kind of question.
func (p *pass) newIDsInMerges(ctx context.Context, spec *match.Spec, kind match.Kind) (ids []uint64, _ error) {
	for block := range p.held.blocks {
		rows := p.verdicts.rowsWith(block, unpaired)
		if len(rows) == 0 {
			continue
		}
		track, err := p.held.track(block)
		if err != nil {
			return nil, err
		}
		var contacts change.Strings
		for _, row := range rows {
			contacts.Append(track.Contact(int(row)))
		}
		answer, err := p.Ask(ctx, idsQuestion(kind, p.Stmt.Target.Name, contacts))
		if err != nil || answer.Withheld {
			return nil, err
		}
		p.knowsMerges = true
		if len(answer.Targets) == 0 {
			continue
		}
		identityOf := p.identitiesOf(spec, track, p.held.blocks[block].columns)
		for _, row := range rows {
			if answer.Targets[string(track.Contact(int(row)))] && len(ids) < maxSharedIDs {
				ids = append(ids, identityOf(int(row)))
			}
		}
	}
	return ids, nil
}

// mayMoveByID says whether a new row may have the id of an event that the load removes from another contact. A merge may bring that
// event first, and the row must then correct it, and not be dropped as its duplicate.
func (p *pass) mayMoveByID() bool {
	return p.knowsMerges && p.tally.Removed > 0 && p.hasID && !p.Options.HasKey()
}
