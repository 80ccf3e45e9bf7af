package diff

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/engine/exec/match"
)

// This file decides whether pairs by contact and time are duplicates. docs/how-to/load-every-night.md states the rule for users.
// Storing a paired row and dropping it both require evidence. A file with neither is refused as ambiguous.

func most(part, whole int64) bool      { return part > 0 && 2*part > whole }
func hardlyAny(part, whole int64) bool { return 10*part <= whole }

// manyPairs is the number of pairs from which coincidence is ruled out.
const manyPairs = 10

// judgement holds the state for deriving a ruling from a pass.
type judgement struct {
	*pass
	file             *profile
	storedInSpan     int64 // stored events in the file's scope and time range
	unlabelledInSpan int64 // stored events in that range that lack the scope's constants
	ruling           ruling
}

// judge returns the final pass and its ruling, or an *ambiguity.
func (e *events) judge(ctx context.Context, first *pass) (*pass, ruling, error) {
	p, err := first.withBestRounding(ctx)
	if err != nil {
		return nil, ruling{}, err
	}
	j := &judgement{pass: p}
	if err := j.decide(ctx); err != nil {
		return nil, ruling{}, err
	}
	return j.pass, j.ruling, j.checkShiftedTimes(ctx)
}

// withBestRounding retries with shifted minute boundaries if times seem rounded, because rounding up can move a time into the next
// minute. It returns the pass that matches best.
func (p *pass) withBestRounding(ctx context.Context) (*pass, error) {
	roundedConflicts := p.conflicts(func(how pattern) bool { return how.flags.has(rounded) })
	if p.equalRounded.count == 0 && 2*roundedConflicts.count <= p.pairs || p.undetailed {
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

func (j *judgement) decide(ctx context.Context) error {
	// A typical nightly export has only equal pairs. The early returns spare it the count and the profile.
	onlyEqual := j.pairs == j.equal.count
	j.ruling.equal = true
	if j.pairs == 0 || onlyEqual && (j.Options.isDeclared() || j.pairs == j.heldRows) {
		return nil
	}
	span := j.span
	if j.delays.From < 0 || j.delays.To > 1 { // rounded events lie just outside
		span = match.Span{From: span.From - max(0, j.delays.To-1), To: span.To - min(0, j.delays.From)}
	}
	counted, err := j.count(ctx, j.Options.scope, span)
	if err != nil {
		return err
	}
	j.storedInSpan = counted.Count
	j.unlabelledInSpan = counted.Unlabelled
	if onlyEqual && j.crowded == 0 && j.covers(j.pairs) {
		return nil
	}

	j.file, err = j.profile(ctx)
	if err != nil {
		return err
	}
	if j.Options.isDeclared() {
		return j.followDeclaration()
	}
	// An older node reports only the first differing column, which is too little to classify conflicts.
	if j.undetailed && len(j.patterns) > 0 {
		return j.ambiguityOf(j.conflicts(anyPattern))
	}
	if err := j.setExportColumnsAside(ctx); err != nil {
		return err
	}
	if err := j.judgeRoundedTimes(); err != nil {
		return err
	}
	if j.isAnotherPart() {
		j.ruling = ruling{equal: j.equal.count == 0} // which leaves pairs by id as they are
		return nil
	}
	return j.judgeRepeat()
}

// covers says whether pairs accounts for nearly all stored events in the file's time range, or nearly all rows in the extent.
func (j *judgement) covers(pairs int64) bool {
	pairs += j.identified
	return nearlyAll(pairs, j.storedInSpan) || nearlyAll(pairs, j.heldRows) || pairs >= manyPairs && nearlyAll(pairs, j.inExtent)
}

// coversStored is covers for the stored events only. It tolerates one missing event, which may have been cancelled.
func (j *judgement) coversStored(pairs int64) bool {
	pairs += j.identified
	return nearlyAll(pairs, j.storedInSpan) || pairs > 1 && pairs+1 >= j.storedInSpan
}

// timesMatch says whether the ruling treats a pair's times as equal.
func (j *judgement) timesMatch(how pattern) bool { return j.ruling.rounded || !how.flags.has(rounded) }

// equalPairs returns the pairs with equal values whose times the ruling accepts.
func (j *judgement) equalPairs() occurrences {
	pairs := j.equal
	if j.ruling.rounded {
		pairs.add(j.equalRounded.count, &j.equalRounded.first)
	}
	return pairs
}

// followDeclaration derives the ruling from the options of the statement or event type.
func (j *judgement) followDeclaration() error {
	roundedConflicts := j.conflicts(func(how pattern) bool { return how.flags.has(rounded) })
	j.ruling.rounded = !j.followAtOneDelay() && (j.equalRounded.count > 0 || j.covers(roundedConflicts.count))
	j.ruling.corrections = j.declaredCorrections()
	// A range alone does not say whether events without its constants are of its source.
	if relabelled := j.conflicts(j.lacksOnlyConstants); j.Options.rows == "" && relabelled.count > 0 {
		if !nearlyAll(relabelled.count, j.unlabelledInSpan) || j.file.varying == 0 {
			return j.ambiguityOf(relabelled)
		}
	}
	return nil
}

// followAtOneDelay says whether all seemingly rounded pairs have the same positive delay. That suggests cause and effect, since
// truncated seconds would vary.
func (j *judgement) followAtOneDelay() bool {
	return j.delays.From > 0 && j.delays.To == j.delays.From+1 && j.file.unique&^j.aside == 0
}

// judgeRoundedTimes decides whether the pairs whose times differ by lost seconds count.
func (j *judgement) judgeRoundedTimes() error {
	pairs := j.equalRounded.count
	hasOwnNumbers := j.file.unique&^j.aside != 0
	// Round stored times alone show nothing: mails are sent on the minute, and delivered within it.
	isTelling := j.file.agreeing(j.aside) != 0 || j.delays.From < 0
	switch {
	case pairs == 0, j.followAtOneDelay():
	case hasOwnNumbers, isTelling && j.moments > 1 && j.covers(j.pairs):
		j.ruling.rounded = true
	case !hardlyAny(j.sameValues(), min(j.inExtent, j.storedInSpan)):
		return j.ambiguityOf(j.equalRounded)
	}
	return nil
}

// isAnotherPart says whether the file clearly repeats nothing.
func (j *judgement) isAnotherPart() bool {
	// One row in sixty has a round time by chance. If many more have, the file may have lost its seconds.
	roundRows := j.conflicts(func(how pattern) bool { return how.flags.has(rowRounded) }).count
	mayBeRounded := !hardlyAny(roundRows, min(j.inExtent, j.storedInSpan))
	isKnown := func(how pattern) bool {
		return how.differing != 0 && (j.timesMatch(how) || mayBeRounded && how.flags.has(rowRounded))
	}
	equal := j.equalPairs().count
	conflicts := j.conflicts(isKnown).count
	if conflicts == 0 {
		return equal == 0
	}

	// Rows that keep what identifies them, and change the rest, may be corrections as well as events that refer to the stored ones.
	changing := j.scopeColumns()
	for c := range j.file.filled.All() {
		agree := j.conflicts(func(how pattern) bool { return isKnown(how) && !how.differing.Has(c) }).count
		if agree > 0 && j.file.unique.Has(c) {
			return false
		}
		if !nearlyAll(agree, conflicts) {
			changing |= match.SetOf(c)
		}
	}
	if j.file.singlesOut(changing) || j.mirrorsStored(equal+conflicts, changing) {
		return false
	}
	return equal == 0 || j.equalByChance(equal, conflicts, changing)
}

// mirrorsStored says whether the file has one row for each stored event of its time, as an export does in which a column has changed
// throughout. Its pairs differ in the changing columns.
func (j *judgement) mirrorsStored(pairs int64, changing match.ColumnSet) bool {
	agreeing := j.file.agreeing(changing)
	// Two stores may have the same customers on the same days, but then have other numbers and other values.
	if agreeing == 0 && j.file.unique != 0 && j.file.varying.Len() > 1 {
		return false
	}
	if j.moments < 2 || !j.spansTime() || !nearlyAll(pairs, j.storedInSpan) || j.storedInSpan == 0 {
		return false
	}
	return j.extendsBeyondStored() || j.file.identifiesOfContact(agreeing) && (agreeing != 0 || nearlyAll(pairs, j.inExtent))
}

// extendsBeyondStored says whether the file has more rows outside the extent than another part of the table would have by chance.
func (j *judgement) extendsBeyondStored() bool {
	beyond := j.heldRows - j.inExtent
	return beyond >= manyPairs || !hardlyAny(beyond, j.heldRows)
}

// equalByChance says whether a few equal pairs are what any part of this table would have. changing are the columns in which the
// conflicts differ.
func (j *judgement) equalByChance(equal, conflicts int64, changing match.ColumnSet) bool {
	// An interrupted load may have stored any few rows, and a test load the first few.
	if !hardlyAny(equal, conflicts) || j.afterCutOff || j.identified > 0 || j.beginsWithEqualRows() {
		return false
	}
	// Each row meets several lines of its order.
	const linesMet = 5
	expected := linesMet * float64(conflicts) * j.file.chanceOfEqual(changing)
	return j.file.hasEqualRows || 2*conflicts > j.heldRows && float64(equal) <= expected
}

func (j *judgement) beginsWithEqualRows() bool {
	const rows = 3
	first := j.verdicts[0]
	return len(first) >= rows && !slices.ContainsFunc(first[:rows], func(v verdict) bool { return v != alreadyIn })
}

// judgeRepeat succeeds if the file clearly repeats stored events, and each conflict clearly is a correction or another event.
func (j *judgement) judgeRepeat() error {
	equal := j.equalPairs()
	conflicts := j.conflicts(j.timesMatch)
	// A row that has lost its event to a more similar one, but has that event's number, would be stored as new.
	if j.rivalsAgree&j.file.unique&^j.aside != 0 {
		return j.ambiguityOf(j.conflicts(anyPattern))
	}
	// A page that begins in the middle of an order may begin with a line that the order has twice.
	if j.moments == 1 && j.identified == 0 && equal.count < manyPairs && j.crowded+conflicts.count > 0 {
		return j.ambiguityOf(cmp.Or(conflicts, equal))
	}

	candidates := j.conflicts(func(how pattern) bool { return j.timesMatch(how) && !j.isOtherEvent(how) })
	j.ruling.corrections = map[pattern]bool{}
	unclear := j.conflicts(func(how pattern) bool {
		if !j.timesMatch(how) || j.isOtherEvent(how) {
			return false
		}
		j.ruling.corrections[how] = true
		return !j.isCorrection(how, equal.count, candidates.count)
	})
	if unclear.count > 0 {
		return j.ambiguityOf(unclear)
	}
	if equal.count+j.identified+candidates.count == 0 {
		return j.ambiguityOf(j.conflicts(anyPattern))
	}
	if equal.count > 0 && !j.covers(equal.count+candidates.count) && !j.file.singlesOut(j.aside) {
		return j.ambiguityOf(equal)
	}
	return nil
}

// isOtherEvent says whether a conflict in a repeat clearly is two events: the stored one is of no source or has another number, and
// beyond that they share nothing that singles them out.
func (j *judgement) isOtherEvent(how pattern) bool {
	if j.file.singlesOut(how.differing|j.aside) && !j.hasOtherNumber(how) || how.differing.Len() < 2 {
		return false
	}
	return how.flags.has(unlabelled) || j.hasOtherNumber(how) && !j.file.identifies(0)
}

// hasOtherNumber says whether the file has unique columns, and a pair differs in all of them.
func (j *judgement) hasOtherNumber(how pattern) bool {
	unique := j.file.unique &^ j.aside
	return unique != 0 && unique&^how.differing == 0
}

// isCorrection says whether a conflict is clearly one event, given the file's numbers of equal pairs and possible corrections.
func (j *judgement) isCorrection(how pattern, equal, candidates int64) bool {
	if how.flags.has(unlabelled) && j.aside&j.scopeColumns() == 0 {
		return false
	}
	paired := equal + candidates
	certain := equal + j.identified
	const equalPerCorrection = 4
	areFew := certain >= equalPerCorrection*candidates
	// In a small file any column may be unique, so one that agrees does not outweigh two that differ.
	unique := j.file.unique &^ j.aside
	keepsNumbers := 2*(unique&how.differing).Len() <= unique.Len()
	if !how.flags.has(loose) && j.file.singlesOut(how.differing|j.aside) && keepsNumbers {
		// The lines of an order and its credit note share its number too. But a file of those lacks the events beside its own.
		if areFew && certain >= manyPairs && 2*j.crowded < certain {
			return true
		}
		// A status or an age may change in most rows. Unlike another part, such an export goes on where the stored events end.
		// But one new value in all rows may name other events.
		mostlyAgrees := how.differing&^j.file.varying == 0 && j.file.agreeing(how.differing).Len() >= how.differing.Len()
		return j.coversStored(paired) && (certain >= candidates || j.extendsBeyondStored() && (mostlyAgrees || !hardlyAny(certain, paired)))
	}
	// The pair alone proves nothing. The evidence is that the export has all other events of its time range, with this row in place of
	// that event.
	isComplete := paired+j.identified >= j.storedInSpan || j.coversStored(paired) && j.file.identifies(0)
	return isComplete && areFew
}
