package diff

import (
	"context"
	"slices"

	"github.com/musterdb/muster/engine/exec/match"
)

// An event's id counts within its contact, since many contacts may have an event of one campaign. So an order that has moved to another
// customer looks new. Only the user can tell the two cases apart, and is told of them.

// maxSharedIDs bounds the rows that are looked for, which takes one scan of the stored ids.
const maxSharedIDs = 1 << 16

// noteSharedIDs counts the new rows whose ids are stored under other contacts.
func (p *pass) noteSharedIDs(ctx context.Context) error {
	// A replaced range removes the old event by itself.
	if !p.hasID || !p.hasIDs || p.stored.Empty() || p.Options.HasKey() || !p.Options.replaceRange.Empty() {
		return nil
	}
	ids, places, err := p.idsOfNewRows()
	if err != nil || len(ids) == 0 {
		return err
	}
	answer, err := p.Ask(ctx, &Question{Kind: match.AskExtent, Target: p.Stmt.Target.Name, EventIDs: ids})
	if err != nil || len(answer.StoredIDs) == 0 {
		return err
	}
	slices.Sort(answer.StoredIDs)
	var shared []place
	for i, id := range ids {
		if _, found := slices.BinarySearch(answer.StoredIDs, id); found {
			shared = append(shared, places[i])
		}
	}
	if len(shared) == 0 {
		return nil
	}
	text := counted(int64(len(shared)), "new row has an id", "new rows have ids")
	if len(ids) == maxSharedIDs {
		text = "at least " + text
	}
	where, err := p.where(shared[0])
	p.tally.note(text + " that another contact has, first " + where +
		"; ids count within a contact, so if these events have changed their owner, remove the old ones by loading the file with replace_since")
	return err
}

// idsOfNewRows returns the ids of the first new rows that may be stored events. Unless rows are corrections, they have kept their times.
func (p *pass) idsOfNewRows() (ids []uint64, places []place, _ error) {
	mayBeStored := p.stored
	if p.Options.correctsIdentified() {
		mayBeStored = match.Always
	}
	for block := 0; block < len(p.held.blocks) && len(ids) < maxSharedIDs; block++ {
		if span := p.held.blocks[block].span; span.From >= mayBeStored.To || span.To <= mayBeStored.From {
			continue
		}
		rows := p.verdicts.rowsWith(block, unpaired)
		if len(rows) == 0 {
			continue
		}
		track, err := p.held.track(block)
		if err != nil {
			return nil, nil, err
		}
		for _, row := range rows {
			if track.EventIDs != nil && track.EventIDs[row] != 0 && mayBeStored.Has(track.Times[row]) && len(ids) < maxSharedIDs {
				ids = append(ids, track.EventIDs[row])
				places = append(places, placeOf(block, int(row)))
			}
		}
	}
	return ids, places, nil
}
