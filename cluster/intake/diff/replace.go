package diff

import (
	"cmp"
	"context"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/storage/change"
)

// A time range is replaced by applying its difference from the file, rather than by deleting and reloading it. Unchanged events
// never disappear, so readers and live segments see only real changes, and a crash leaves no gap.

// listing holds the stored events in the scope and range being replaced. It is anti-joined with a pass's claims: an unclaimed
// event is one that the file lacks.
type listing struct {
	listed         held // as changes that would remove them
	listedVerdicts verdictTable
	beyondFile     int64 // unclaimed events before the file's first time or after its last
}

// claimKey is the same for the events of a contact that cannot be told apart.
func claimKey(ms int64, contentHash uint64) uint64 { return contentHash + uint64(ms) }

// claim marks a stored event as matched, so that the range replacement does not remove it as missing.
func (p *pass) claim(event *entry) error {
	if !p.Options.replaceRange.Has(event.time) {
		return nil
	}
	return p.claims.addByKey(&entry{contact: event.contact, at: claimKey(event.time, event.class), kind: rowByMinute})
}

// pairRange lists the range, and gives the events that rows have claimed their verdict.
func (p *pass) pairRange(ctx context.Context) (err error) {
	for _, source := range p.rowSources {
		if err := p.listRange(ctx, p.Options.scope.and(source)); err != nil {
			return err
		}
	}
	if err := p.claimLateEvents(ctx); err != nil {
		return err
	}
	p.listedVerdicts, err = newVerdictTable(&p.listed, p.memory)
	if err != nil {
		return err
	}
	return eachGroup(ctx, p.claims, p.memory, func(group []entry) error {
		listed, claims := splitGroup(group)
		// The events of a group are indistinguishable, so only the number of claims matters.
		for i, event := range listed {
			if i < len(claims) {
				p.listedVerdicts.set(event.position, alreadyIn)
				continue
			}
			p.rejected.noteRemoval(&event)
			if !p.span.Has(event.time) {
				p.beyondFile++
			}
		}
		return nil
	})
}

func (p *pass) listRange(ctx context.Context, of scope) error {
	q := of.question(match.AskList, p.Stmt.Target.Name, p.Options.replaceRange)
	for more := !p.stored.Empty(); more; {
		answer, err := p.Ask(ctx, q)
		if err != nil {
			return err
		}
		if err := p.holdPage(&answer.Page); err != nil {
			return err
		}
		q.Cursor = Cursor{answer.NextShard, answer.Next}
		more = answer.More
	}
	return nil
}

func (p *pass) holdPage(page *change.DeleteEvents) error {
	if page.Rows() == 0 {
		return nil
	}
	for _, piece := range change.Cut(&change.Change{Parts: []change.Part{page}}, page.Rows()/tabular.BatchRows+1) {
		for _, part := range piece.Parts {
			events := part.(*change.DeleteEvents)
			for i, ms := range events.Times {
				listed := entry{contact: xxh3.Hash(events.Contact(i)), at: claimKey(ms, events.Hashes[i]), time: ms, kind: storedEvent}
				listed.position = positionOf(len(p.listed.blocks), i)
				if err := p.claims.addByKey(&listed); err != nil {
					return err
				}
			}
			if err := p.listed.add(heldBlock{}, events, nil, p.memory); err != nil {
				return err
			}
		}
	}
	return nil
}

// replacement returns the parts by which some rows of a block replace their victims. Row i of both parts is about the same event.
// A change is split and cut by rows, in each part alike, so the two always end up in the same command.
func replacement(block *change.Track, victims []entry) []change.Part {
	if len(victims) == 0 {
		return nil
	}
	slices.SortFunc(victims, func(a, b entry) int { return cmp.Compare(a.position, b.position) })
	removal := &change.DeleteEvents{Event: block.Event}
	rows := make([]uint32, len(victims))
	for i, victim := range victims {
		rows[i] = uint32(victim.position.row())
		removal.IDs.Append(block.Contact(victim.position.row()))
		removal.Times = append(removal.Times, victim.time)
		removal.Hashes = append(removal.Hashes, victim.class)
	}
	return []change.Part{removal, change.Pick(block, rows)}
}

// writeRemovals emits deletions for the listed events that the file lacks. It runs last, so that an interrupted load loses
// nothing.
func (e *events) writeRemovals(ctx context.Context, write Write) error {
	for block := range e.listed.blocks {
		rows := e.listedVerdicts.rowsWith(block, unpaired)
		if len(rows) == 0 {
			continue
		}
		part, err := e.listed.part(block)
		err = cmp.Or(err, ctx.Err())
		if err != nil {
			return err
		}
		if err := write(&change.Change{Parts: []change.Part{change.Pick(part, rows)}}, 0); err != nil {
			return err
		}
	}
	return nil
}
