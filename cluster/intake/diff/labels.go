package diff

import (
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/query/phrase"
)

// A constant of the statement names either a source, as store = 'Paris' does, or a batch, as file = 'monday.csv' does. The two are
// written alike, but only a batch repeats the events that are stored under another value. Such a constant is a batch label. It leaves
// the scope, and is compared as a column of the file is.
//
// Only a load that declares a range, a key or its rows has labels, and a constant that is a part of the key is never one.

// labelSearch counts the pairs of a pass whose scope lacks some constants.
type labelSearch struct {
	*events
	file       *profile
	candidates match.ColumnSet // those constants
	key        match.ColumnSet // the columns of the file that are in the key
	timeInKey  bool
	pairs      map[match.ColumnSet]crossPairs // by the candidates in which they differ
}

// crossPairs counts the pairs of a row and an event with other constants.
type crossPairs struct {
	all       int64
	latest    int64 // the time of the last row, in ms
	equal     int64 // they have the same instant and values
	corrected int64 // they have the same instant, and the same key or identifying values
	confirmed int64 // they share more than the key, which two sources may each have given out
}

// withoutBatchLabels returns the first pass, or if the statement has labels a new one whose scope lacks them.
func (e *events) withoutBatchLabels(ctx context.Context, first *pass) (*pass, error) {
	if !e.Options.isDeclared() && !e.Options.HasKey() || first.undetailed || !first.metOtherConstants() {
		return first, nil
	}
	labels, err := e.findBatchLabels(ctx)
	if err != nil || labels == 0 {
		return first, err
	}
	e.labels = labels
	e.Options.scope = e.scopeWithout(labels)
	for c := range e.columns {
		if column := &e.columns[c]; column.Scope && labels.Has(c) {
			column.Scope = false
			e.tally.note("the rows repeat stored events with another value of " + phrase.Name(column.Name) +
				", so it counts as the label of a batch; if it names a source, add it to key = (…)")
		}
	}
	next := e.newPass()
	return next, next.run(ctx)
}

// metOtherConstants says whether a row has the minute, the key or the id of an event outside the scope.
func (p *pass) metOtherConstants() bool {
	for c := range p.scopeColumns().All() {
		if p.added[c] < 0 {
			return true
		}
	}
	return p.outOfScope > 0
}

// findBatchLabels tries each constant alone before all together, so that a source beside a label keeps the rows from meeting the events
// of other sources.
func (e *events) findBatchLabels(ctx context.Context) (match.ColumnSet, error) {
	constants := e.scopeColumns() &^ e.keyColumns()
	for c := range constants.All() {
		labels, err := e.labelsAmong(ctx, match.SetOf(c))
		if err != nil || labels != 0 {
			return labels, err
		}
	}
	if constants.Len() < 2 {
		return 0, nil
	}
	return e.labelsAmong(ctx, constants)
}

func (e *events) keyColumns() (set match.ColumnSet) {
	for c, column := range e.columns {
		if column.Key {
			set |= match.SetOf(c)
		}
	}
	return set
}

// labelsAmong compares the rows again with some constants out of the scope.
func (e *events) labelsAmong(ctx context.Context, candidates match.ColumnSet) (_ match.ColumnSet, err error) {
	s := &labelSearch{
		events: e, candidates: candidates, key: e.keyColumns() &^ e.scopeColumns(), timeInKey: slices.Contains(e.Options.key, "time"),
		pairs: map[match.ColumnSet]crossPairs{},
	}
	s.file, err = e.profile(ctx)
	if err != nil {
		return 0, err
	}
	unscoped := e.newPass()
	unscoped.search = s
	if err := unscoped.run(ctx); err != nil {
		return 0, err
	}
	labels := s.commonestDifference()
	for c := range labels.All() {
		if unscoped.added[c] > 0 { // the events have no value, so the job has only gained the constant
			labels &^= match.SetOf(c)
		}
	}
	if labels == 0 {
		return 0, nil
	}
	repeats, err := s.repeatsOtherBatch(ctx, labels)
	if !repeats {
		return 0, err
	}
	return labels, nil
}

func (s *labelSearch) add(row, event *entry) {
	constants := row.differing & s.candidates
	if constants == 0 {
		return
	}
	// A range declares nothing about the rows outside of it, so a few of those are no evidence.
	if o := &s.Options; o.rows == "" && !o.HasKey() && !o.replaceRange.Has(row.time) && s.heldRows < manyPairs {
		return
	}
	sameInstant := row.time == event.time
	sameValues := row.differing == constants
	pairs := s.pairs[constants]
	pairs.all++
	pairs.latest = max(pairs.latest, row.time)
	switch {
	case sameInstant && sameValues:
		pairs.equal++
	case sameInstant && (s.keyIdentifies() || s.file.singlesOut(row.differing|s.scopeColumns())):
		pairs.corrected++
	}
	hasTimeOfDay := row.time%zoneStep != 0
	hasOtherValues := s.file.agreeing(s.key|s.scopeColumns()) != 0
	if sameInstant && hasTimeOfDay || sameValues && !s.timeInKey && (sameInstant || hasOtherValues) {
		pairs.confirmed++
	}
	s.pairs[constants] = pairs
}

// keyIdentifies is false of a key such as (time, sku), which the daily totals of all sources share.
func (s *labelSearch) keyIdentifies() bool {
	return s.key != 0 && (!s.timeInKey || s.file.identifies(s.key))
}

// commonestDifference returns the constants in which the most pairs differ.
func (s *labelSearch) commonestDifference() (commonest match.ColumnSet) {
	for _, constants := range slices.Sorted(maps.Keys(s.pairs)) {
		if s.pairs[constants].all > s.pairs[commonest].all {
			commonest = constants
		}
	}
	return commonest
}

// repeatsOtherBatch says whether the file repeats most of what it overlaps under other values of some constants.
func (s *labelSearch) repeatsOtherBatch(ctx context.Context, constants match.ColumnSet) (bool, error) {
	pairs := s.pairs[constants]
	if s.keyIdentifies() && most(pairs.confirmed, pairs.all) {
		return true, nil
	}
	span := s.span.Union(s.Options.replaceRange)
	own, err := s.count(ctx, s.Options.scope, span)
	if err != nil {
		return false, err
	}
	all, err := s.count(ctx, s.scopeWithout(constants), span)
	if err != nil {
		return false, err
	}
	others := all.Count - own.Count - (own.Unlabelled - all.Unlabelled)

	// Two sources may number their events alike. Unlike the next batch, they then agree in nothing else, and end together.
	goesOn := pairs.corrected > 1 && pairs.latest < s.span.To-1
	repeated := pairs.equal
	if s.keyIdentifies() || !hardlyAny(pairs.equal, pairs.corrected) || goesOn {
		repeated += pairs.corrected
	}
	suffices := most
	if !s.keyIdentifies() && !s.file.singlesOut(s.scopeColumns()) {
		if !s.spansTime() { // two campaigns may have one audience
			return false, nil
		}
		if !s.file.identifies(0) { // such rows are often equal by chance
			suffices = nearlyAll
		}
	}
	isNoAccident := repeated >= manyPairs || s.keyIdentifies()
	return suffices(repeated, others) || isNoAccident && suffices(repeated, s.overlapping), nil
}
