package diff

import (
	"context"
	"fmt"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// fewEvents is the number of missing events that cancellations can plausibly explain.
const fewEvents = 5

// spareLooseStart keeps the events between the start of the range and the first row, as far as two clocks and zones can disagree. The
// source may never have been asked for them, and no later range would bring them back.
func (e *events) spareLooseStart(ctx context.Context) error {
	const mostSkew = 2 * calendar.Day
	replaced := &e.Options.replaceRange
	if !e.StartsLoosely || e.Options.allowRemoval || e.inRange == 0 || e.span.From <= replaced.From {
		return nil
	}
	spared := match.Span{From: replaced.From, To: min(e.span.From, replaced.From+mostSkew)}
	replaced.From = spared.To
	stored, err := e.count(ctx, e.Options.scope, spared)
	if err != nil || stored.Count == 0 {
		return err
	}
	return e.keepEdge(ctx, counted(stored.Count, "stored event before the first row", "stored events before the first row"),
		"the query may begin later than replace_since", "write $1 for its bound")
}

// checkRemovals counts the events that the file lacks, and refuses to remove them if it may lack them by accident.
func (p *pass) checkRemovals(ctx context.Context) error {
	counts, _ := p.listedVerdicts.count()
	removed := counts[unpaired]
	listed := counts[unpaired] + counts[alreadyIn]
	p.tally.Removed = removed
	const isWhole = "check that the file is whole, and that the range is that of the export"
	if removed+p.tally.Replaced == 0 || p.Options.allowRemoval {
		return nil
	}
	refuse := func(why, way string) error {
		return p.stop(ctx, doubt{
			code: QuestionRemoval, hint: way,
			problem: fmt.Sprintf("%s of %s in the range would be removed and %s replaced, but %s",
				phrase.Thousands(removed), counted(listed, "stored event", "stored events"), phrase.Thousands(p.tally.Replaced), why),
			// It is never stored, since it would switch the check off for the night on which the file is cut short.
			answers: []diag.Answer{{Name: ast.OptionAllowRemoval, Meaning: "the file is right, and these events are to go", Options: ast.OptionAllowRemoval}},
		})
	}
	switch {
	case p.part.overlaps(p.Options.replaceRange):
		return refuse("an earlier COPY of the transaction has rows there", "send all rows of a range in one COPY")
	case removed > 0 && p.rejected.mayStandForRemovals():
		return refuse(counted(p.rejected.count, "row was", "rows were")+" rejected, and may stand for them", "fix these rows, or leave them out with WHERE")
	case p.inRange == 0: // allow_empty has said so
		return nil
	}
	source, err := p.columnOfSource(ctx, listed)
	column := phrase.Name(source)
	switch {
	case err != nil:
		return err
	case source != "":
		return refuse("all rows have one value of "+column+", and the range also has others", "to replace one source, name it by a constant: (*, "+column+" = '…')")
	case 2*removed > listed && removed > 1, 5*removed > listed && removed > fewEvents:
		return refuse("the file may have been cut short", isWhole)
	case p.beyondFile > fewEvents:
		return refuse(phrase.Thousands(p.beyondFile)+" of them lie outside the time of the file, which may have been cut short", isWhole)
	}
	return nil
}

// columnOfSource looks for a text or a whole number that is the same in all rows, and another in events that would be lost.
func (p *pass) columnOfSource(ctx context.Context, listed int64) (string, error) {
	file, err := p.profile(ctx)
	if err != nil {
		return "", err
	}
	own, err := p.count(ctx, p.Options.scope, p.Options.replaceRange)
	if err != nil {
		return "", err
	}
	for c, column := range p.columns {
		kind := file.firstValues[c].Kind
		mayName := kind == schema.KindText || kind == schema.KindInt && p.heldRows > 1
		if column.Scope || p.labels.Has(c) || p.isDeclaredLabel(column.Name) || p.isPartition(column.Name) || file.varying.Has(c) || !mayName {
			continue
		}
		alike, err := p.count(ctx, p.Options.scope.with(column.Name, file.firstValues[c]), p.Options.replaceRange)
		if err != nil {
			return "", err
		}
		nulls := max(0, alike.Unlabelled-own.Unlabelled)
		// An event whose row only brings a new status is not lost.
		corrected := p.conflicts(func(how pattern) bool {
			rest := how.differing &^ match.SetOf(c)
			return how.differing.Has(c) && (rest&file.varying == 0 || file.singlesOut(rest))
		})
		kept := corrected.count + min(p.identified, p.tally.Replaced)
		lost := listed - alike.Count - nulls - kept
		if p.losesSource(lost, kept, listed) {
			return column.Name, nil
		}
	}
	return "", nil
}

// losesSource judges how many of the listed events with another value than the file's are lost and kept.
func (p *pass) losesSource(lost, kept, listed int64) bool {
	// A few may be cancelled orders with a rare value. A run that was cut off may have left only its removals to do.
	areMany := lost > fewEvents || lost > 1 && 2*lost >= listed && !p.afterCutOff
	namesRun := kept >= 4*lost
	return areMany && !namesRun
}
