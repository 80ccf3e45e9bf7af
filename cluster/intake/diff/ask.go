package diff

import (
	"context"
	"fmt"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/storage/change"
)

// Limits of one question. The more rows it has, the fewer times a shard reads the same blocks for a file that is not in the
// order of time. The server's memory for it grows with all of them.
const (
	// MaxBlocks is how many blocks a question may have.
	MaxBlocks     = 64
	questionRows  = 1 << 17
	questionBytes = 8 << 20
	questionCells = 2 << 20
)

// asking finds the candidates of the held rows. One question at a time is under way on a goroutine of its own, while the file is
// read on.
type asking struct {
	asked    int        // held blocks that questions have taken
	askedBy  *Question  // the first of those, without its blocks; nil before it
	underWay chan error // gives the outcome of the last question; nil once that is known

	// These belong to the goroutine of the question under way.
	entries    *spill // rows and their candidates
	answers    uint32
	outOfScope int64 // rows whose candidates all have another value for a constant of the statement
	decoded    change.Memory
}

// wait returns when no question is under way.
func (a *asking) wait() error {
	if a.underWay == nil {
		return nil
	}
	err := <-a.underWay
	a.underWay = nil
	return err
}

func (a *asking) close() {
	_ = a.wait() // the load has ended for another reason
	a.entries.close()
}

// question returns how rows are compared by what is known of the file so far.
func (e *events) question() *Question {
	return &Question{
		Kind: match.AskEvents, Target: e.Stmt.Target.Name, Columns: slices.Clone(e.columns), Ignored: slices.Clone(e.ignored),
		ByID: e.hasID && e.hasIDs, CompareIDs: e.hasIDs || e.Options.Replaces(), Hashes: e.Options.Replaces(),
	}
}

// askedOtherwise says whether the file has brought another column or type since the first question. Answers to different
// questions do not fit together.
func (e *events) askedOtherwise() bool {
	if e.askedBy == nil {
		return false
	}
	now := e.question()
	return !slices.Equal(now.Columns, e.askedBy.Columns) || now.ByID != e.askedBy.ByID || now.CompareIDs != e.askedBy.CompareIDs
}

// askAhead begins a question if enough rows wait for one. A load that replaces asks only at its end, because the hashes of stored
// events change with the types of their properties.
func (e *events) askAhead(ctx context.Context) error {
	if e.Options.Replaces() || e.askedOtherwise() {
		return nil
	}
	if end := e.endOfQuestion(); end < len(e.held.blocks) {
		return e.askUpTo(ctx, end)
	}
	return nil
}

// askRest returns when all held rows and their candidates are in the spill of entries.
func (e *events) askRest(ctx context.Context) error {
	if err := e.wait(); err != nil {
		return err
	}
	if e.askedBy == nil || e.askedOtherwise() {
		e.entries.close()
		e.asking = asking{entries: newSpill(keyPartitions)}
	}
	for e.asked < len(e.held.blocks) {
		if err := e.askUpTo(ctx, e.endOfQuestion()); err != nil {
			return err
		}
	}
	return e.wait()
}

// endOfQuestion returns the first held block for which the next question has no room.
func (e *events) endOfQuestion() int {
	mostRows := min(questionRows, questionCells/max(1, len(e.columns)))
	rows, size := 0, 0
	for i, block := range e.held.blocks[e.asked:] {
		rows += len(block.verdicts)
		size += block.change.size
		if i == MaxBlocks || i > 0 && (rows > mostRows || size > questionBytes) {
			return e.asked + i
		}
	}
	return len(e.held.blocks)
}

// askUpTo begins the question of the next held blocks, when the one before has ended.
func (e *events) askUpTo(ctx context.Context, end int) error {
	q, first, rows := e.question(), e.asked, 0
	for _, block := range e.held.blocks[first:end] {
		encoded, err := e.held.spool.read(nil, block.change)
		if err != nil {
			return err
		}
		q.Blocks = append(q.Blocks, Block{Columns: block.columns, Change: encoded})
		rows += len(block.verdicts)
	}
	if err := e.wait(); err != nil {
		return err
	}
	if e.entries == nil {
		e.entries = newSpill(keyPartitions)
	}
	if e.askedBy == nil {
		e.askedBy = e.question()
	}
	outcome := make(chan error, 1)
	e.asked, e.underWay = end, outcome
	go func() {
		defer func() { // in a server, no upload may end the program
			if cause := recover(); cause != nil {
				outcome <- fmt.Errorf("the comparison ended in a bug of Muster: %v", cause)
			}
		}()
		outcome <- e.findCandidates(ctx, q, first, rows)
	}()
	return nil
}

// findCandidates asks a question whose blocks are the held ones from first on, and makes the entries of its answer.
func (e *events) findCandidates(ctx context.Context, q *Question, first, rows int) error {
	var found match.Candidates
	if e.stored.Empty() {
		found = match.NoCandidates(rows)
	} else {
		answer, err := e.Ask(ctx, q)
		if err != nil {
			return err
		}
		found = answer.Candidates
		e.outOfScope += answer.Count
	}
	if len(found.Group) != rows {
		return fmt.Errorf("%d rows were compared, and the answer is about %d", rows, len(found.Group))
	}
	e.answers++

	spilled := make([]bool, len(found.Ends)) // by group
	row := 0
	for number, block := range q.Blocks {
		part, err := decodePart(&e.decoded, block.Change)
		if err != nil {
			return err
		}
		track := part.(*change.Track)
		for i, ms := range track.Times {
			next := entry{contact: xxh3.Hash(track.Contact(i)), time: ms, place: placeOf(first+number, i), answer: e.answers, kind: rowByID}
			if q.ByID && track.EventIDs != nil {
				next.at = track.EventIDs[i]
			}
			if err := e.spillRow(&next, &found, row, spilled); err != nil {
				return err
			}
			row++
		}
	}
	return nil
}

// spillRow adds the entries of one row, and those of its group's stored events unless they are spilled. next has the row's id, or 0.
func (a *asking) spillRow(next *entry, found *match.Candidates, row int, spilled []bool) error {
	group := found.Group[row]
	if group == match.NoGroup || !found.ByID[group] {
		// A row whose id is not stored still meets the other rows with that id.
		if next.at != 0 {
			if err := a.entries.addByKey(next); err != nil {
				return err
			}
		}
		if group == match.NoGroup {
			return nil
		}
		next.kind, next.at = rowByMinute, uint64(next.time/match.Minute)
	}
	next.twin = found.Twin[row]
	next.class = found.Class[row]
	next.distance = found.Distance[row]
	next.column = found.Column[row]
	if err := a.entries.addByKey(next); err != nil || spilled[group] {
		return err
	}

	spilled[group] = true
	from, to := found.Events(group)
	for k := from; k < to; k++ {
		stored := entry{contact: next.contact, at: next.at, time: found.Times[k], class: found.Classes[k], answer: next.answer, kind: storedEvent}
		if err := a.entries.addByKey(&stored); err != nil {
			return err
		}
	}
	return nil
}
