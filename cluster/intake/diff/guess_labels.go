package diff

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/query/phrase"
)

// A constant of the statement names either a source, as store = 'Paris' does, or a batch, as file = 'monday.csv' does. The two are
// written alike, but only a batch repeats the events that are stored under another value. Such a constant is a batch label. It leaves
// the scope, and is compared as a column of the file is.
//
// This file finds the undeclared constants under which a file looks like another batch. That proves nothing, so guess_meaning.go decides
// about them. All other constants count as sources, and a note says so if the rows resemble stored events.

// labelSearch counts the pairs of a pass whose scope lacks some constants.
type labelSearch struct {
	*events
	file       *profile
	candidates match.ColumnSet // those constants
	key        match.ColumnSet // the columns of the file that are in the key
	numbers    match.ColumnSet // the numeric columns of the file
	timeInKey  bool
	continues  bool                           // a new value goes on after the stored events, so the type should remember a label
	pairs      map[match.ColumnSet]crossPairs // by the candidates in which they differ
}

// crossPairs counts the pairs of a row and an event with other constants.
type crossPairs struct {
	all          int64
	byMinute     int64      // they share no id or key
	span         match.Span // of their events
	example      entry      // an equal pair
	latest       int64      // the time of the last row, in ms
	sameInstant  int64      // only these are evidence: a refund has the key and the values of its sale
	timeOfDay    int64      // that instant is too exact to be shared by chance
	equal        int64      // they have the same instant and values
	otherNumbers int64      // they differ in an amount or a quantity
	corrected    int64      // they have the same instant, and the same key or identifying values
}

// withoutBatchLabels returns the first pass, or if the statement has labels a new one whose scope lacks them.
func (e *events) withoutBatchLabels(ctx context.Context, first *pass) (*pass, error) {
	if first.undetailed || e.undeclaredConstants() == 0 || !first.mayHaveLabels() {
		return first, nil
	}
	labels, err := e.findBatchLabels(ctx)
	if err != nil {
		return nil, err
	}
	if labels == 0 {
		e.notePossibleLabels()
		return first, nil
	}
	e.labels |= labels
	e.Options.scope = e.scopeWithout(labels)
	for c := range e.columns {
		if column := &e.columns[c]; e.isUndeclaredConstant(*column) && labels.Has(c) {
			column.Scope = false
			if e.isPartition(column.Name) {
				continue
			}
			e.tally.note("the rows repeat stored events with another value of " + phrase.Name(column.Name) +
				", so it counts as the label of a batch; " + e.adviceForSource(column.Name))
		}
	}
	next := e.newPass()
	return next, next.run(ctx)
}

func (e *events) notePossibleLabels() {
	for c, column := range e.columns {
		if column.Scope && e.possibleLabels.Has(c) && !e.isPartition(column.Name) {
			e.tally.note("the rows resemble stored events with another value of " + phrase.Name(column.Name) +
				", which counts as the name of a source, so both are kept; if it labels a batch, run " + e.labelStatement(column.Name) + "; " +
				e.adviceForSource(column.Name))
		}
	}
}

// mayHaveLabels says whether enough rows have the minute, the key or the id of an event outside the scope.
func (p *pass) mayHaveLabels() bool {
	if p.Options.saysNothing() && p.scopeColumns()&p.partitionColumns() == 0 {
		return !p.Options.Replaces() && !hardlyAny(p.outOfScope, p.overlapping)
	}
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
	constants := e.undeclaredConstants()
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

// undeclaredConstants returns the columns of the scope that neither the type nor the key makes a source.
func (e *events) undeclaredConstants() (set match.ColumnSet) {
	for c, column := range e.columns {
		if e.isUndeclaredConstant(column) {
			set |= match.SetOf(c)
		}
	}
	return set
}

// constantsIn names the undeclared constants of a set. In a wide file they share their bit with other columns.
func (e *events) constantsIn(set match.ColumnSet) (names []string) {
	for c, column := range e.columns {
		if set.Has(c) && e.isUndeclaredConstant(column) {
			names = append(names, column.Name)
		}
	}
	return names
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
	for c, column := range e.columns {
		if column.Type.Numeric() && !column.Scope {
			s.numbers |= match.SetOf(c)
		}
	}
	s.file, err = e.profile(ctx)
	if err != nil {
		return 0, err
	}
	unscoped := e.newPass()
	unscoped.search = &pairCounter{candidates: candidates, add: s.add}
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
	pairs := s.pairs[labels]
	others, err := s.countOthers(ctx, labels)
	if err != nil {
		return 0, err
	}
	later, err := e.countRowsAfter(pairs.latest)
	if err != nil {
		return 0, err
	}
	own, err := e.count(ctx, e.Options.scope, match.Always)
	if err != nil {
		return 0, err
	}
	isKnownSource := own.Count > 0 && !e.afterCutOff
	repeats := s.repeatsOtherBatch(pairs, others, later)
	// The fees of orders repeat their numbers and times too, but never their amounts.
	mayBeFurtherEvents := hardlyAny(pairs.equal, pairs.all) && (isKnownSource || pairs.all > 1 && nearlyAll(pairs.otherNumbers, pairs.all))
	isBatch := repeats && !mayBeFurtherEvents
	switch {
	case labels&^e.partitionColumns() == 0:
		isBatch = repeats || s.mayRepeatOtherFolder(pairs, others)
	case len(e.unknownLabels(labels)) == 0:
		// An earlier load has shown what the constant means, so a few corrections or a quiet night need not show it again.
		isBatch = repeats || s.keyIdentifies() || s.sharesIdentity(pairs)
	case isBatch:
		isBatch, err = s.isLaterExport(ctx, labels, later, own.Count)
	}
	if isBatch && err == nil {
		isBatch, err = s.confirmLabels(ctx, labels)
	}
	if isBatch || err != nil {
		return labels, err
	}
	if !s.matchesOnlyByID(pairs) && (repeats || 2*pairs.all >= min(others, e.overlapping)) {
		e.possibleLabels |= labels
	}
	return 0, nil
}

// confirmLabels says whether constants that look like batch labels are some, or refuses the load.
func (s *labelSearch) confirmLabels(ctx context.Context, labels match.ColumnSet) (bool, error) {
	pairs := s.pairs[labels]
	doubtful, err := s.withoutEvidentLabels(ctx, s.constantsIn(labels), pairs.span)
	if err != nil {
		return false, err
	}
	if len(doubtful) == 0 {
		if s.continues {
			s.tally.NewLabels = s.unknownLabels(labels)
		}
		return true, nil
	}
	if s.matchesOnlyByID(pairs) {
		return false, nil
	}
	return false, s.requireCopies(ctx, doubtful)
}

// matchesOnlyByID says whether both meanings store the same, because an ID finds its event under any value.
func (s *labelSearch) matchesOnlyByID(pairs crossPairs) bool {
	return s.hasID && pairs.byMinute == 0 && s.Options.replaceRange.Empty()
}

// isLaterExport tells a batch from a second state of the same things, such as 'paid' after 'ordered'. Both repeat the stored events.
// later counts the rows after the last pair, and own the events that have the statement's values.
func (s *labelSearch) isLaterExport(ctx context.Context, labels match.ColumnSet, later, own int64) (bool, error) {
	o, pairs := &s.Options, s.pairs[labels]
	hasIdentity := s.file.singlesOut(s.scopeColumns()) || most(pairs.timeOfDay, pairs.all)
	if o.saysNothing() && (!hasIdentity || hardlyAny(pairs.equal, pairs.all)) {
		return false, nil
	}
	fromLastPair, err := s.countRowsAfter(pairs.latest - 1)
	if err != nil {
		return false, err
	}
	// All orders go on after the paid ones too, but also lie between them.
	fillsGaps := !nearlyAll(pairs.all+own, s.heldRows-fromLastPair)
	hasKeyOrRange := o.HasKey() || !o.replaceRange.Empty()
	continues := later > 0 && (hasKeyOrRange || !fillsGaps)
	if continues {
		// Only the type can tell a later export without new rows from a second state. A value that has events is weaker evidence.
		s.continues = own == 0 || s.afterCutOff
		return true, nil
	}

	several, err := s.repeatsSeveralBatches(ctx, labels)
	switch {
	case several || err != nil:
		return several, err
	case !hasKeyOrRange, own > 0 && !s.afterCutOff:
		return false, nil
	case o.replaceRange.Empty() && pairs.equal == pairs.all && own == 0:
		return false, s.requireCopies(ctx, s.unknownLabels(labels))
	}
	return true, nil
}

// sharesIdentity says whether some row has the instant of its event, and the values that identify it.
func (s *labelSearch) sharesIdentity(pairs crossPairs) bool {
	return pairs.corrected > 0 || pairs.equal > 0 && s.file.singlesOut(s.scopeColumns())
}

// unknownLabels names the labels that the type does not remember.
func (e *events) unknownLabels(labels match.ColumnSet) (names []string) {
	for _, name := range e.constantsIn(labels) {
		if !slices.Contains(e.knownLabels, name) {
			names = append(names, name)
		}
	}
	return names
}

// repeatsSeveralBatches says whether the equal rows match events under more than one label value, as in an export with no new
// rows.
func (s *labelSearch) repeatsSeveralBatches(ctx context.Context, labels match.ColumnSet) (bool, error) {
	pairs := s.pairs[labels]
	if pairs.equal < 2 {
		return false, nil
	}
	stored, err := s.showEvent(ctx, &pairs.example, labels)
	if err != nil || len(stored.Shown) < len(s.columns) {
		return false, err
	}
	batch := s.scopeWithout(labels)
	for c := range labels.All() {
		batch = batch.with(s.columns[c].Name, stored.Shown[c])
	}
	ofBatch, err := s.count(ctx, batch, s.span)
	if err != nil {
		return false, err
	}
	others, err := s.countOthers(ctx, labels)
	// Where each event is stored in several states, many are left that no row has taken.
	return ofBatch.Count < pairs.equal && nearlyAll(pairs.all, others), err
}

func (s *labelSearch) add(row, event *entry) {
	constants := row.differing & s.candidates
	if constants == 0 {
		return
	}
	// A range declares nothing about the rows outside of it, so a few of those are no evidence.
	if o := &s.Options; o.rows == "" && !o.HasKey() && !o.replaceRange.Empty() && !o.replaceRange.Has(row.time) && s.heldRows < manyPairs {
		return
	}
	pairs := s.pairs[constants]
	pairs.all++
	pairs.span = pairs.span.Union(match.Span{From: event.time, To: event.time + 1})
	if row.kind == rowByMinute {
		pairs.byMinute++
	}
	differing := row.differing &^ s.labels
	if differing&s.numbers&^s.file.counters != 0 {
		pairs.otherNumbers++
	}
	pairs.latest = max(pairs.latest, row.time)
	if row.time == event.time {
		pairs.sameInstant++
		if row.time%zoneStep != 0 {
			pairs.timeOfDay++
		}
		switch {
		case differing == constants:
			pairs.equal++
			pairs.example = *row
		case s.keyIdentifies(), s.file.singlesOut(row.differing | s.scopeColumns()):
			pairs.corrected++
		}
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

// countOthers counts the events in the time of the file and its range that have other values of some constants.
func (s *labelSearch) countOthers(ctx context.Context, constants match.ColumnSet) (int64, error) {
	span := s.span.Union(s.Options.replaceRange)
	own, err := s.count(ctx, s.Options.scope, span)
	if err != nil {
		return 0, err
	}
	all, err := s.count(ctx, s.scopeWithout(constants), span)
	if err != nil {
		return 0, err
	}
	return all.Count - own.Count - (own.Unlabelled - all.Unlabelled), nil
}

func (e *events) countRowsAfter(ms int64) (rows int64, _ error) {
	for number, block := range e.held.blocks {
		if block.earlier || block.span.To <= ms+1 {
			continue
		}
		track, err := e.held.track(number)
		if err != nil {
			return 0, err
		}
		for _, at := range track.Times {
			if at > ms {
				rows++
			}
		}
	}
	return rows, nil
}

// repeatsOtherBatch says whether the file repeats most of what it overlaps. others is from countOthers, and later counts the rows after
// the last pair.
func (s *labelSearch) repeatsOtherBatch(pairs crossPairs, others, later int64) bool {
	byKey := s.keyIdentifies()
	hasIdentity := byKey || s.file.singlesOut(s.scopeColumns())
	// Two campaigns may have one audience, and a value that singles out a row may be its contact's address. One event is no audience.
	if !byKey && !s.spansTime() {
		return hasIdentity && pairs.equal == 1 && s.heldRows == 1 && others == 1
	}

	// The goods and the shipping of an order share its number and its time. Unlike two batches, they are never equal and end together.
	extends := !hardlyAny(later, s.heldRows) && (byKey || pairs.sameInstant > 1)
	if !extends && hardlyAny(pairs.equal, pairs.corrected) {
		return false
	}
	if byKey && most(pairs.timeOfDay, pairs.all) {
		return true
	}

	repeated := pairs.equal + pairs.corrected
	suffices := most
	if !hasIdentity && !s.file.identifies(0) { // such rows are often equal by chance
		suffices = nearlyAll
		if extends && s.agreeBeyondChance(pairs) {
			repeated = pairs.sameInstant
		}
	}
	isNoAccident := repeated >= manyPairs || byKey
	return suffices(repeated, others) || isNoAccident && suffices(repeated, s.overlapping)
}

// agreeBeyondChance says whether most of the pairs that would differ between two sources are equal.
func (s *labelSearch) agreeBeyondChance(pairs crossPairs) bool {
	byChance := int64(float64(pairs.sameInstant) * s.file.chanceOfEqual(s.file.varying))
	beyond := pairs.equal - byChance
	return beyond >= manyPairs && most(beyond, pairs.sameInstant-byChance)
}

// scopeWithout returns the scope of the statement without some of the compared columns.
func (e *events) scopeWithout(dropped match.ColumnSet) scope {
	names := e.constantsIn(dropped)
	return e.Options.scope.without(func(constant string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, constant) })
	})
}
