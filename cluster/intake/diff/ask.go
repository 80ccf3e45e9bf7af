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

// Limits of one request to the shards. Larger requests make a shard reread its blocks less often when the file is not sorted by
// time, but take more server memory.
const (
	// MaxBlocks is how many blocks a question may have.
	MaxBlocks     = 64
	questionRows  = 1 << 17
	questionBytes = 8 << 20
	questionCells = 2 << 20
)

// candidateFetch fetches the candidates of the held rows in a two-stage pipeline. Each request has a goroutine that queries the
// shards and then spills the answer. Each stage runs one request at a time, so querying, spilling and reading the file overlap.
type candidateFetch struct {
	asked         int        // the number of held blocks requested so far
	firstQuestion *Question  // the first request, without its blocks; nil before it
	known         knownRows  // among the blocks requested so far
	answered      chan error // yields the error of the latest query stage or any earlier request; nil once received
	spillDone     chan error // likewise for the spill stage

	// The query stage owns these.
	hasDecimals bool  // see match.Answer
	outOfScope  int64 // rows whose candidates all have another value for a constant of the statement
	// meetsKnown says that a row has the id or the key of a known row's event. The two must be paired together.
	meetsKnown bool

	// The spill stage owns these.
	entries     *spill // rows and their candidates
	answers     uint32
	decoded     change.Memory
	cells       []uint64
	sourceCells []uint64
	valueCells  []uint64
	unfound     map[int][]uint64 // by held block, a bit for each row whose id or key no event has
}

// wait drains the pipeline.
func (a *candidateFetch) wait() error { return outcomeOf(&a.spillDone) }

// outcomeOf waits for a stage's result. It returns nil if that was already received.
func outcomeOf(step *chan error) error {
	if *step == nil {
		return nil
	}
	err := <-*step
	*step = nil
	return err
}

func (a *candidateFetch) close() {
	_ = a.wait() // the load has ended for another reason
	a.entries.close()
}

// question returns how rows are compared by what is known of the file so far.
func (e *events) question() *Question {
	q := &Question{
		Kind: match.AskEvents, Target: e.Stmt.Target.Name, Columns: slices.Clone(e.columns), Ignored: slices.Clone(e.ignored),
		ByID: e.findsByID(), CompareIDs: e.hasIDs || e.Options.Replaces(), Hashes: e.Options.Replaces(),
	}
	if key := e.Options.key; len(key) > 0 {
		q.Lookup = match.Lookup{ByKey: true, TimeInKey: slices.Contains(key, "time"), Within: match.Always}
	}
	return q
}

// questionChanged says whether columns, types or the use of ids have changed since the first request. Earlier answers then cannot
// be combined with new ones.
func (p *pass) questionChanged() bool {
	if p.firstQuestion == nil {
		return false
	}
	now := p.question()
	return !slices.Equal(now.Columns, p.firstQuestion.Columns) || now.ByID != p.firstQuestion.ByID || now.CompareIDs != p.firstQuestion.CompareIDs
}

// prefetch starts a request once enough rows are held to fill one. A replacing load waits until the end of the file, because the
// hashes of stored events change when their properties widen. So does one whose digests may spare it most requests.
func (p *pass) prefetch(ctx context.Context) error {
	if p.Options.Replaces() || p.digests != nil || p.questionChanged() {
		return nil
	}
	if end := p.endOfQuestion(); end < len(p.held.blocks) {
		return p.fetchUpTo(ctx, end)
	}
	return nil
}

// fetchRest fetches the remaining candidates and waits until all are spilled. It starts over if the prefetched ones are stale.
func (p *pass) fetchRest(ctx context.Context) (err error) {
	if err := p.wait(); err != nil {
		return err
	}
	if p == p.passes[0] && p.digests != nil {
		p.equalPeriods, err = p.compareDigests(ctx)
		if err != nil {
			return err
		}
	}
	if p.firstQuestion == nil || p.questionChanged() {
		p.entries.close()
		p.candidateFetch = candidateFetch{entries: newSpill(keyPartitions)}
	}
	for p.asked < len(p.held.blocks) {
		if err := p.fetchUpTo(ctx, p.endOfQuestion()); err != nil {
			return err
		}
	}
	if err := p.wait(); err != nil || !p.meetsKnown {
		return err
	}
	p.equalPeriods, p.firstQuestion = nil, nil
	return p.fetchRest(ctx)
}

// endOfQuestion returns the first held block for which the next question has no room.
func (p *pass) endOfQuestion() int {
	mostRows := min(questionRows, questionCells/max(1, len(p.columns)))
	blocks, rows, size := 0, 0, 0
	for i, block := range p.held.blocks[p.asked:] {
		if block.outside {
			continue
		}
		blocks++
		rows += block.rows
		size += block.change.Size
		if blocks > MaxBlocks || blocks > 1 && (rows > mostRows || size > questionBytes) {
			return p.asked + i
		}
	}
	return len(p.held.blocks)
}

// fetchUpTo starts a request for the held blocks before end, once the previous request is answered.
func (p *pass) fetchUpTo(ctx context.Context, end int) error {
	q, rows := p.question(), 0
	q.Lead = p.lead
	q.CompletesAnswers = !p.DryRun
	for c := range q.Columns {
		if column := &q.Columns[c]; slices.Contains(p.triedLabels, column.Name) {
			column.Scope = false
			column.Aside = true
		}
	}
	if p.comparesFolders {
		q.Columns = append(q.Columns, p.folders...)
	}
	var asked []askedBlock // by the question's blocks
	var span match.Span
	for number := p.asked; number < end; number++ {
		block := &p.held.blocks[number]
		if block.outside {
			continue
		}
		some, encoded, err := p.withoutKnown(number)
		if err != nil {
			return err
		}
		if some.count() == 0 {
			continue
		}
		q.Blocks = append(q.Blocks, Block{Columns: p.comparedColumns(block), Change: encoded})
		rows += some.count()
		asked = append(asked, some)
		span = span.Union(block.span)
	}
	if q.TimeInKey {
		q.Within = span
	}
	if err := outcomeOf(&p.answered); err != nil {
		return err
	}
	if p.entries == nil {
		p.entries = newSpill(keyPartitions)
	}
	if p.firstQuestion == nil {
		p.firstQuestion = p.question()
	}
	earlier := p.spillDone
	answered := make(chan error, 1)
	spilled := make(chan error, 1)
	p.asked = end
	p.answered = answered
	p.spillDone = spilled
	go func() {
		var found *match.Answer
		err := catchPanic(func() (err error) {
			found, err = p.findCandidates(ctx, q, rows)
			return err
		})
		// The previous request must leave the spill stage before this one enters it and frees the query stage.
		err = cmp.Or(outcomeOf(&earlier), err)
		answered <- err
		if err == nil {
			err = catchPanic(func() error { return p.spillAnswer(q, asked, found) })
		}
		spilled <- err
	}()
	return nil
}

// catchPanic converts a panic in step to an error, because an upload must not crash the server.
func catchPanic(step func() error) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("the comparison ended in a bug of Muster: %v", cause)
		}
	}()
	return step()
}

// findCandidates sends q and checks that the answer covers the given number of rows.
func (p *pass) findCandidates(ctx context.Context, q *Question, rows int) (*match.Answer, error) {
	if p.stored.Empty() || rows == 0 {
		return &match.Answer{Candidates: match.NoCandidates(rows)}, nil
	}
	answer, err := p.Ask(ctx, q)
	if err != nil {
		return nil, err
	}
	if got := len(answer.Candidates.Group); got != rows {
		return nil, fmt.Errorf("%d rows were compared, and the answer is about %d", rows, got)
	}
	p.outOfScope += answer.Count
	p.hasDecimals = p.hasDecimals || answer.HasDecimals
	p.meetsKnown = p.meetsKnown || p.equalPeriods != nil && slices.ContainsFunc(answer.Candidates.Times, p.equalPeriods.has)
	return &answer.Answer, nil
}

// spillAnswer spills an answer's entries. asked maps the request's blocks to held blocks.
func (p *pass) spillAnswer(q *Question, asked []askedBlock, found *match.Answer) error {
	p.answers++

	spec := q.Spec()
	spilled := make([]bool, len(found.Candidates.Ends)) // by group
	row := 0
	for b, block := range q.Blocks {
		part, err := decodePart(&p.decoded, block.Change)
		if err != nil {
			return err
		}
		track := part.(*change.Track)
		if spec.ByID || spec.ByKey {
			p.noteUnfound(&asked[b], &found.Candidates, row)
		}
		identityOf := p.identitiesOf(&spec, track, block.Columns)
		sourceOf := p.sourcesOf(&spec, track, block.Columns)
		contentOf := p.contentsOf(&spec, track, block.Columns)
		for i, ms := range track.Times {
			next := entry{contact: xxh3.Hash(track.Contact(i)), at: identityOf(i), time: ms, position: positionOf(asked[b].number, asked[b].row(i)), answer: p.answers, kind: rowByID}
			next.content = contentOf(i)
			if spec.ByKey { // each source has keys of its own, while IDs are common to all
				next.at += sourceOf(i)
			}
			if differing := found.Details.Differing; differing != nil && differing[row] != 0 {
				next.emptied = uint8((differing[row] & emptyCells(track, block.Columns, i)).Len())
				if hasOtherID(&spec, track, i, differing[row]&^found.Details.Added[row]) {
					next.flags = otherID
				}
			}
			if err := p.spillRow(&next, sourceOf(i), found, row, spilled); err != nil {
				return err
			}
			row++
		}
	}
	return nil
}

// spillRow adds the entries of one row, and those of its group's stored events unless they are spilled. next has the row's id, or 0.
func (p *pass) spillRow(next *entry, source uint64, answer *match.Answer, row int, spilled []bool) error {
	found, details := &answer.Candidates, &answer.Details
	group := found.Group[row]
	if group == match.NoGroup || !found.ByID[group] {
		// A row whose id is not stored still meets the other rows with that id.
		if next.at != 0 {
			if err := p.entries.addByKey(next); err != nil {
				return err
			}
		}
		if group == match.NoGroup {
			return nil
		}
		next.kind = rowByMinute
		next.at = match.Lookup{Lead: p.lead}.MinuteOf(next.time) + source
	}
	if found.Twin[row] {
		next.flags |= twin
	}
	next.class = found.Class[row]
	next.distance = found.Distance[row]
	next.column = found.Column[row]
	if next.distance > 0 {
		next.differing = details.Differing[row]
	}
	if err := p.entries.addByKey(next); err != nil || spilled[group] {
		return err
	}

	spilled[group] = true
	from, to := found.Events(group)
	for k := from; k < to; k++ {
		stored := entry{contact: next.contact, at: next.at, time: found.Times[k], class: found.Classes[k], answer: next.answer, kind: storedEvent}
		if details.Unlabelled != nil && details.Unlabelled[k] {
			stored.flags = unlabelled
		}
		if err := p.entries.addByKey(&stored); err != nil {
			return err
		}
	}
	return nil
}
