package diff

import (
	"cmp"
	"context"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
)

// ruling says which of the pairs by contact and time that are not exactly equal are one event.
type ruling struct {
	rounded     bool // those with a rounded time count as if it were the same
	corrections map[pattern]bool
}

// accepts says whether an unequal pair is one event.
func (r ruling) accepts(pair *entry) bool {
	how := patternOf(pair)
	switch {
	case pair.kind == rowByID:
		return true
	case how.flags.has(rounded) && !r.rounded:
		return false
	}
	return !how.isConflict() || r.corrections[how]
}

// finalPass returns a settled pass, given the first one, or the load's question.
//
// The meaning of constants comes first, because it decides which events a row meets, and so whether the other questions arise.
func (p *pass) finalPass(ctx context.Context) (*pass, error) {
	p, err := p.withBestRounding(ctx)
	if err != nil {
		return nil, err
	}
	lostSeconds, err := p.hasLostSeconds(ctx)
	if err != nil {
		return nil, err
	}
	lostSeconds = lostSeconds && !p.Options.Accepted.Settles(QuestionShiftedTimes, "seconds", tabular.TopicSimilarEvents)
	if err := p.settle(ruling{rounded: lostSeconds, corrections: p.corrections()}); err != nil {
		return nil, err
	}
	for _, check := range []func(context.Context) error{
		p.askAboutMeaning, p.checkEventsWithoutSource, p.askAboutRepeatedIDs, p.askAboutLostSeconds, p.askAboutChangedRows, p.askAboutTies,
		p.checkShiftedTimes,
	} {
		if err := check(ctx); err != nil {
			return nil, err
		}
	}
	return p, nil
}

// corrections says which conflicts are one event. Without a declaration they are, so that the load asks about them.
func (p *pass) corrections() map[pattern]bool {
	// A pair differs in a folder of the scope only if its event was stored without that column.
	addedFolders := p.scopeColumns() & p.partitionColumns()
	corrections := map[pattern]bool{}
	for how := range p.patterns {
		if p.Options.rows == ast.RowsOverlap {
			corrections[how] = !how.flags.has(loose) && how.differing&^p.labels&^addedFolders == 0
		} else {
			corrections[how] = !how.flags.has(unlabelled) || p.lacksOnlyConstants(how)
		}
	}
	return corrections
}

// lacksOnlyConstants says whether an event would equal its row if it had the constants of the statement.
func (e *events) lacksOnlyConstants(how pattern) bool {
	return how.flags.has(unlabelled) && !how.flags.has(loose) && how.differing&^e.labels&^e.scopeColumns() == 0
}

// withBestRounding retries with shifted minute boundaries if times seem rounded, because rounding up can move a time into the next
// minute. It returns the pass that matches best.
func (p *pass) withBestRounding(ctx context.Context) (*pass, error) {
	if p.equalRounded.count == 0 && !p.hasMostlyRoundedConflicts() {
		return p, nil
	}
	best := p
	for _, rounding := range roundings {
		if best.pairs+best.identified >= p.inExtent {
			break
		}
		next := p.newPass()
		next.lead = rounding.lead
		if err := next.run(ctx); err != nil {
			return nil, err
		}
		if cmp.Or(cmp.Compare(next.sameValues(), best.sameValues()), cmp.Compare(next.pairs, best.pairs)) > 0 {
			best = next
		}
	}
	return best, nil
}

// hasLostSeconds says whether rows equal stored events but for seconds that one side lacks. Lost seconds vary, so rows that all
// follow their events at one delay are further events, unless they have numbers of their own.
func (p *pass) hasLostSeconds(ctx context.Context) (bool, error) {
	switch {
	case p.equalRounded.count == 0: // the export may also have gained a column
		return p.hasMostlyRoundedConflicts() && nearlyAll(p.pairs, p.inExtent), nil
	case p.delays.From <= 0 || p.delays.To > p.delays.From+1:
		return true, nil
	}
	file, err := p.profile(ctx)
	return err == nil && file.unique != 0, err
}

func (p *pass) hasMostlyRoundedConflicts() bool {
	conflicts := p.conflicts(func(how pattern) bool { return how.flags.has(rounded) }).count
	return conflicts > 1 && 2*conflicts > p.pairs
}
