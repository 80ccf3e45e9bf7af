package diff

import (
	"context"
	"slices"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
)

// Another write may come between a load's comparison and its changes. The changes therefore carry a check, by which the shard decides
// a row with a key itself (match.KeyFilters.Revise). This file has the rest:
//
//   - A range is listed after the comparison, so it may have another load's copy of a row. That copy is not removed.
//   - A replacement without a key whose event is gone is compared again.
//   - So is a row that gave way to an event which the load's own removals may have taken since, as after a merge.

// Overtaken counts the rows of a load that the shards have left out so far.
type Overtaken struct {
	New          uint64 // their keys were stored
	Replacements uint64 // their old events were gone
	Unknown      uint64 // they were sent twice, and the first answer is lost
}

// keyCheck returns the check of a load with a key, or nil. Each source has keys of its own, so the scope is a part of the key.
func (e *events) keyCheck() *change.EventCheck {
	if e.DryRun || !e.Options.HasKey() {
		return nil
	}
	replaced := e.Options.replaceRange
	if e.Options.correctsIdentified() {
		replaced = match.Always
	}
	check := &change.EventCheck{TimeInKey: slices.Contains(e.Options.key, "time"), ReplacesFrom: replaced.From, ReplacesBefore: replaced.To}
	for _, column := range e.columns {
		if column.Key || column.Scope {
			check.Key = append(check.Key, e.propIDs[column.Name])
		}
	}
	slices.Sort(check.Key)
	return check
}

// changeOf returns the change by which some rows of a block replace their victims, and others are added.
func (p *pass) changeOf(block int, victims []entry, added []uint32) (*change.Change, error) {
	track, err := p.held.track(block)
	if err != nil {
		return nil, err
	}
	track.Check = p.keyCheck()
	replacing := *track
	hasIDs := p.hasID && track.EventIDs != nil && !slices.Contains(track.EventIDs, 0) // a shard stores each ID once anyway
	if track.Check == nil && !p.DryRun && !hasIDs {
		replacing.Check = &change.EventCheck{}
	}
	ch := &change.Change{Parts: replacement(&replacing, victims)}
	track.Corrects = track.EventIDs != nil && p.mayMoveByID()
	switch len(added) {
	case 0:
	case track.Rows():
		ch.Parts = append(ch.Parts, track)
	default:
		ch.Parts = append(ch.Parts, change.Pick(track, added))
	}
	return ch, nil
}

// losingContacts returns the hashes of the contacts that have more listed events than claims.
func (p *pass) losingContacts(ctx context.Context) (map[uint64]bool, error) {
	contacts := map[uint64]bool{}
	return contacts, eachGroup(ctx, p.claims, p.memory, func(group []entry) error {
		listed, claims := splitGroup(group)
		if len(listed) <= len(claims) || contacts[group[0].contact] {
			return nil
		}
		contacts[group[0].contact] = true
		const bytesPerKey = 32
		return p.memory.Take(bytesPerKey)
	})
}

// claimLateEvents claims the listed events that rows have got as counterparts since their comparison.
func (p *pass) claimLateEvents(ctx context.Context) error {
	if p.tally.Replaced == 0 && (p.tally.New == 0 || !p.isIdentified()) {
		return nil
	}
	contacts, err := p.losingContacts(ctx)
	if err != nil || len(contacts) == 0 {
		return err
	}
	wanted := []verdict{replaces}
	if p.isIdentified() {
		wanted = append(wanted, unpaired)
	}
	q := p.question()
	q.Lead = p.lead
	asking := rowQuestions{ask: p.Ask, question: q}
	asking.use = func(rows askedRows, answer *Answer) error {
		found := &answer.Candidates
		if len(found.Group) != rows.total {
			return errOtherRows
		}
		for i, ms := range rows.track.Times {
			row := rows.first + i
			group := found.Group[row]
			if group == match.NoGroup {
				continue
			}
			isNew := p.verdicts.of(positionOf(rows.block, int(rows.numbers[i]))) == unpaired
			event := entry{contact: xxh3.Hash(rows.track.Contact(i)), time: ms, class: found.Class[row]}
			switch from, to := found.Events(group); {
			case found.Twin[row] && (found.ByID[group] || !isNew):
			case found.ByID[group] && to == from+1:
				event.time = found.Times[from]
			default:
				continue
			}
			if err := p.claim(&event); err != nil {
				return err
			}
		}
		return nil
	}
	for block := range p.held.blocks {
		rows := p.verdicts.rowsWith(block, wanted...)
		if len(rows) == 0 {
			continue
		}
		track, err := p.held.track(block)
		if err != nil {
			return err
		}
		rows = slices.DeleteFunc(rows, func(row uint32) bool { return !contacts[xxh3.Hash(track.Contact(int(row)))] })
		if err := asking.add(ctx, block, track, p.held.blocks[block].columns, rows); err != nil {
			return err
		}
	}
	return asking.flush(ctx)
}

// maxRounds bounds how often a load compares again.
const maxRounds = 10

var errContended = diag.New(diag.Unavailable, diag.Span{}, "other loads or merges keep changing the events that this load replaces, so some of its rows may not be in").
	WithHint("run the COPY again when they have ended: it stores only what is not in yet")

// writeOvertaken ends a load: it stores the rows that the shards have left out, unless the base has them.
func (p *pass) writeOvertaken(ctx context.Context, write Write) error {
	hasKey := p.Options.HasKey()
	if p.DryRun || p.Flush == nil || !hasKey && p.tally.Replaced == 0 {
		return nil
	}
	var known Overtaken
	var resent uint64
	last := p
	for round := 0; ; round++ {
		all, err := p.Flush(ctx)
		if err != nil {
			return err
		}
		if all == known || hasKey && (p.tally.Removed == 0 || round > 0) {
			p.tally.overtaken(all, resent)
			return nil
		}
		if round == maxRounds {
			return errContended
		}
		known = all
		if err := p.awaitMerges(ctx); err != nil {
			return err
		}
		last, err = last.writeAgain(ctx, func(ch *change.Change, rows int) error {
			resent += uint64(rows)
			return write(ch, rows)
		})
		if err != nil {
			return err
		}
	}
}

// writeAgain compares all rows, and writes those that p has written in vain. The pass that it returns has only these to write.
func (p *pass) writeAgain(ctx context.Context, write Write) (_ *pass, err error) {
	next := p.newPass()
	next.lead = p.lead
	if err := next.run(ctx); err != nil {
		return nil, err
	}
	hasKey := p.Options.HasKey()
	var pairs []entry
	for block, verdicts := range next.verdicts {
		for row, was := range p.verdicts[block] {
			isDue := was == replaces
			if hasKey { // an event with the key is of a later write, and stays
				isDue = (was == replaces || was == unpaired) && verdicts[row] == unpaired
			}
			if !isDue {
				verdicts[row] = alreadyIn
			}
		}
		pairs, err = next.unequal.read(pairs[:0], block)
		if err != nil {
			return nil, err
		}
		if err := next.writeBlock(block, pairs, write); err != nil {
			return nil, err
		}
	}
	return next, nil
}

// awaitMerges waits until no contact of a new row is being merged. A merge takes back its copy of an event that the load has removed.
func (p *pass) awaitMerges(ctx context.Context) error {
	const firstPause = 20 * time.Millisecond
	spec := p.question().Spec()
	for round := range maxRounds {
		ids, err := p.newIDsInMerges(ctx, &spec, AskMerging)
		if err != nil || len(ids) == 0 {
			return err
		}
		select {
		case <-time.After(firstPause << round):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return errContended
}

// overtaken counts the rows that the shards have left out as already in, except for so many that were sent again.
func (t *Tally) overtaken(rows Overtaken, resent uint64) {
	total := max(0, int64(rows.New+rows.Replacements)-int64(resent))
	if total == 0 {
		return
	}
	replacements := min(total, int64(rows.Replacements), t.Replaced)
	t.Replaced -= replacements
	t.New -= total - replacements
	t.AlreadyIn += total
	t.Counted = true
	t.note("another write has stored the events of " + counted(total, "row", "rows") + " during the load; counted as already in")
}
