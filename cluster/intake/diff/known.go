package diff

import (
	"context"
	"fmt"
	"slices"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/change"
)

// Most rows of a nightly export are stored as they are. So the first pass compares digests of periods before it compares rows. The rows
// of a period that agrees are known: they are already in, and are neither sent nor paired.

const (
	// heldPeriods divide the extent of the stored events, of which the file may cover only a small part.
	heldPeriods = 1 << 16
	// rowsPerPeriod is the mean in a question. One row that differs has all of its period compared.
	rowsPerPeriod = 256
)

// heldDigests are those of the held rows that may have candidates.
type heldDigests struct {
	*match.Digests
	spec match.Spec // by which all rows were hashed
	rows match.RowDigester
}

// beginDigests precedes the first held row. A load that replaces needs the content hashes of its pairs, and a later part of a load
// meets the rows of earlier ones.
func (e *events) beginDigests() {
	if e.comparesDigests && !e.stored.Empty() && !e.Options.Replaces() && !e.part.isLater() {
		e.digests = &heldDigests{Digests: match.NewDigests(e.stored, heldPeriods), spec: e.question().Spec()}
	}
}

// digest adds some rows, or gives the digests up if the rows are no longer compared as the first ones were.
func (e *events) digest(track *change.Track, columns []int) {
	if e.digests == nil {
		return
	}
	if spec := e.question().Spec(); !slices.Equal(spec.Columns, e.digests.spec.Columns) || spec.CompareIDs != e.digests.spec.CompareIDs {
		e.digests = nil
		return
	}
	// The rows have the types of the columns, so no value is converted by a zone.
	e.digests.rows.Add(e.digests.Digests, &e.digests.spec, comparedRows(track, columns), calendar.UTC)
}

// equalPeriods says in which periods the file and the base have the same events.
type equalPeriods struct {
	periods *match.Digests
	isEqual []bool
	hashed  match.Span // the first and the last period may reach beyond it
}

func (p *equalPeriods) has(ms int64) bool {
	i := p.periods.Index(ms)
	return i >= 0 && i < len(p.isEqual) && p.isEqual[i] && p.hashed.Has(ms)
}

// cover says whether some and whether all periods of a span are equal. p may be nil.
func (p *equalPeriods) cover(span match.Span) (some, all bool) {
	if p == nil {
		return false, false
	}
	first, end := p.periods.Index(span.From), p.periods.Index(span.To-1)+1
	within := p.isEqual[min(max(first, 0), len(p.isEqual)):max(min(end, len(p.isEqual)), 0)]
	return slices.Contains(within, true), p.has(span.From) && p.has(span.To-1) && !slices.Contains(within, false)
}

// compareDigests uses them up. It returns nil if there are none, or if no period is equal.
func (e *events) compareDigests(ctx context.Context) (*equalPeriods, error) {
	if e.digests == nil {
		return nil, nil
	}
	q, held := e.question(), e.digests
	e.digests = nil
	q.Kind, q.CompletesAnswers = match.AskDigests, !e.DryRun
	q.Digests = held.Condensed(int(min(max(e.inExtent/rowsPerPeriod, rowsPerPeriod), match.MaxDigests)))
	if spec := q.Spec(); q.Digests == nil || !slices.Equal(spec.Columns, held.spec.Columns) || spec.CompareIDs != held.spec.CompareIDs {
		return nil, nil
	}
	answer, err := e.Ask(ctx, q)
	switch {
	case err != nil:
		return nil, err
	case len(answer.EqualPeriods) != len(q.Digests.Events):
		return nil, fmt.Errorf("%d periods were compared, and the answer is about %d", len(q.Digests.Events), len(answer.EqualPeriods))
	case !slices.Contains(answer.EqualPeriods, true):
		return nil, nil
	}
	return &equalPeriods{q.Digests, answer.EqualPeriods, held.Span()}, nil
}

// askedBlock is the rows of a held block that are not known.
type askedBlock struct {
	number, size int      // of the held block
	rows         []uint32 // nil if it has no known row
}

func (b *askedBlock) count() int {
	if b.rows == nil {
		return b.size
	}
	return len(b.rows)
}

// row returns the place in the held block of the i-th row that is asked about.
func (b *askedBlock) row(i int) int {
	if b.rows == nil {
		return i
	}
	return int(b.rows[i])
}

// knownRows are what the pairs of the known rows would have left.
type knownRows struct {
	blocks     []askedBlock // those with a known row
	identified int64
	byMinute   int64
	span       match.Span
}

// withoutKnown returns the other rows of a held block with their encoded change, and notes the known ones.
func (p *pass) withoutKnown(number int) (asked askedBlock, encoded []byte, err error) {
	block, known := &p.held.blocks[number], &p.known
	asked = askedBlock{number: number, size: block.rows}
	some, all := p.equalPeriods.cover(block.span)
	if !some {
		encoded, err = p.held.spool.Read(nil, block.change)
		return asked, encoded, err
	}
	asked.rows = []uint32{}
	if all && !p.isIdentified() {
		known.byMinute += int64(block.rows)
		known.span = known.span.Union(block.span)
		known.blocks = append(known.blocks, asked)
		return asked, nil, nil
	}
	track, err := p.held.track(number)
	if err != nil {
		return asked, nil, err
	}
	byKey, byID := len(p.Options.key) > 0, p.findsByID() && track.EventIDs != nil
	for row, ms := range track.Times {
		switch {
		case !p.equalPeriods.has(ms):
			asked.rows = append(asked.rows, uint32(row))
			continue
		case byKey, byID && track.EventIDs[row] != 0:
			known.identified++
		default:
			known.byMinute++
		}
		known.span = known.span.Union(match.Span{From: ms, To: ms + 1})
	}
	known.blocks = append(known.blocks, asked)
	if len(asked.rows) > 0 {
		encoded = encode(nil, change.Pick(track, asked.rows))
	}
	return asked, encoded, p.memory.Take(4 * len(asked.rows))
}

// pairKnown gives the known rows their verdicts. It precedes all other pairs.
func (p *pass) pairKnown() {
	for _, block := range p.known.blocks {
		verdicts := p.verdicts[block.number]
		for row := range verdicts {
			verdicts[row] = alreadyIn
		}
		for _, row := range block.rows {
			verdicts[row] = unpaired
		}
	}
	p.identified += p.known.identified
	p.pairs += p.known.byMinute
	p.equal += p.known.byMinute
	p.pairedSpan = p.pairedSpan.Union(p.known.span)
}
