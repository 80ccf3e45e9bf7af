package diff

import (
	"cmp"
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

// asking finds the candidates of the held rows. Each question has a goroutine of its own, which takes two steps: it asks, and it
// spills the answer. One question at a time is in each step, so the shards work while an answer is spilled and the file is read on.
type asking struct {
	asked    int        // held blocks that questions have taken
	askedBy  *Question  // the first of those, without its blocks; nil before it
	answered chan error // gives the outcome of the last question's first step, and of all earlier ones; nil once that is known
	underWay chan error // the same for its second step

	// This belongs to the question that asks.
	outOfScope int64 // rows whose candidates all have another value for a constant of the statement

	// These belong to the question that spills.
	entries *spill // rows and their candidates
	answers uint32
	decoded change.Memory
}

// wait returns when no question is under way.
func (a *asking) wait() error { return outcomeOf(&a.underWay) }

// outcomeOf waits for a step, unless its outcome was taken before.
func outcomeOf(step *chan error) error {
	if *step == nil {
		return nil
	}
	err := <-*step
	*step = nil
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

// askUpTo begins the question of the next held blocks, when the one before is answered.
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
	if err := outcomeOf(&e.answered); err != nil {
		return err
	}
	if e.entries == nil {
		e.entries = newSpill(keyPartitions)
	}
	if e.askedBy == nil {
		e.askedBy = e.question()
	}
	earlier, answered, spilled := e.underWay, make(chan error, 1), make(chan error, 1)
	e.asked, e.answered, e.underWay = end, answered, spilled
	go func() {
		var found match.Candidates
		err := survive(func() (err error) {
			found, err = e.findCandidates(ctx, q, rows)
			return err
		})
		err = cmp.Or(outcomeOf(&earlier), err)
		answered <- err
		if err == nil {
			err = survive(func() error { return e.spillAnswer(q, first, &found) })
		}
		spilled <- err
	}()
	return nil
}

// survive returns a panic of step as an error. In a server, no upload may end the program.
func survive(step func() error) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("the comparison ended in a bug of Muster: %v", cause)
		}
	}()
	return step()
}

// findCandidates asks a question about so many rows.
func (e *events) findCandidates(ctx context.Context, q *Question, rows int) (match.Candidates, error) {
	if e.stored.Empty() {
		return match.NoCandidates(rows), nil
	}
	answer, err := e.Ask(ctx, q)
	if err != nil {
		return match.Candidates{}, err
	}
	if got := len(answer.Candidates.Group); got != rows {
		return match.Candidates{}, fmt.Errorf("%d rows were compared, and the answer is about %d", rows, got)
	}
	e.outOfScope += answer.Count
	return answer.Candidates, nil
}

// spillAnswer makes the entries of the answer to a question whose blocks are the held ones from first on.
func (e *events) spillAnswer(q *Question, first int, found *match.Candidates) error {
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
			if err := e.spillRow(&next, found, row, spilled); err != nil {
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
