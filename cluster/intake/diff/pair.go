package diff

import (
	"context"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
)

// pass is one comparison of all held rows with the stored events. Most loads need only the first.
type pass struct {
	*events
	lead  int64           // see match.Lookup
	aside match.ColumnSet // the columns that are not compared
	whole verdictTable    // with aside, the verdicts of the pass that compared all columns
	// search is nil unless the pass looks for batch labels. It then only counts its pairs.
	search *pairCounter
	// comparesFolders marks the pass that fills events.byFolder.
	comparesFolders bool
	// triedSource names a folder that only this pass takes for a source. It is empty in all others.
	triedSource string

	candidateFetch
	evidence

	// verdicts are provisional for the pairs of unequal, until they are settled.
	verdicts verdictTable
	// unequal has the pairs that differ in time or values, by held block: each is its row's entry with the event's time and class.
	unequal *spill
	claims  *spill // see listing; nil unless a range is replaced

	pairedSpan     match.Span // of the paired events
	otherEvents    int64      // pairs that were settled as two events
	keptUnlabelled int64      // pairs whose event lacks a value of the scope, and is not replaced

	overwritten []differences // by held block, once the pass is settled

	knowsMerges bool // the server has answered checkMerges

	conflictTimes []int64 // of the rows of one group that differ from their events
	ofGroup       []entry // scratch space for one group's stored events
}

// pairCounter receives the pairs of a pass that has some constants out of its scope.
type pairCounter struct {
	candidates match.ColumnSet // those constants
	add        func(row, event *entry)
}

func (e *events) newPass() *pass {
	p := &pass{events: e, evidence: evidence{patterns: map[pattern]*occurrences{}}}
	e.passes = append(e.passes, p)
	return p
}

func (p *pass) close() {
	p.candidateFetch.close()
	p.unequal.close()
	p.claims.close()
}

// run pairs all rows.
func (p *pass) run(ctx context.Context) (err error) {
	if err := p.fetchRest(ctx); err != nil {
		return err
	}
	defer p.entries.close()
	p.verdicts, err = newVerdictTable(&p.held, p.memory)
	if err != nil {
		return err
	}
	p.unequal = newSpill(len(p.held.blocks))
	if !p.Options.replaceRange.Empty() {
		p.claims = newSpill(keyPartitions)
	}
	return eachGroup(ctx, p.entries, p.memory, p.pairGroup)
}

// pairGroup pairs the rows of one contact and minute, or of one id, with their stored events.
func (p *pass) pairGroup(group []entry) error {
	pairsBefore := p.pairs
	var err error
	if slices.ContainsFunc(group, func(row entry) bool { return !row.flags.has(twin) || row.answer != group[0].answer }) {
		err = p.pairByRules(group)
	} else {
		err = p.pairTwins(group)
	}
	if p.pairs > pairsBefore {
		p.moments++
	}
	return err
}

// pairTwins is the fast path for a group in which each row has its own identical stored event.
func (p *pass) pairTwins(rows []entry) error {
	for i := range rows {
		if p.isEarlier(rows[i]) {
			continue
		}
		if err := p.pair(exactRule, &rows[i], &rows[i]); err != nil {
			return err
		}
	}
	return nil
}

func (p *pass) isEarlier(row entry) bool { return p.held.blocks[row.position.block()].earlier }

func (p *pass) pairByRules(group []entry) (err error) {
	stored, rows := p.storedAndRows(group)
	if rows[0].kind == rowByID {
		return p.pairIdentified(rows, stored)
	}
	// Rows of earlier COPYs claim their events first, so that this COPY's rows cannot be taken for duplicates of them.
	if slices.ContainsFunc(rows, p.isEarlier) {
		earlier := slices.DeleteFunc(slices.Clone(rows), func(row entry) bool { return !p.isEarlier(row) })
		_, stored, _ = exactRule.apply(earlier, stored, precedence{}, func(rule, *entry, *entry) error { return nil })
		rows = slices.DeleteFunc(rows, p.isEarlier)
	}
	if len(rows) == 0 {
		return nil
	}

	p.byFolder.pointToOwnEvents(rows)
	rules := rulesByMinute
	isAtOtherInstant := func(e entry) bool { return e.time != rows[0].time }
	oneInstant := !slices.ContainsFunc(rows, isAtOtherInstant) && !slices.ContainsFunc(stored, isAtOtherInstant)
	if oneInstant || p.Options.replaceRange.Has(rows[0].time) { // the range is to have the file's own times
		rules = rulesByInstant
	}
	p.conflictTimes = p.conflictTimes[:0]
	equalBefore := p.equal.count
	conflictsBefore := p.pairs - p.sameValues()
	// The rules run from strict to loose, so an approximate match never takes an event that has an exact one.
	for _, r := range rules {
		rows, stored, err = r.apply(rows, stored, precedence{p.whole, p.byFolder.verdicts}, p.pair)
		if err != nil {
			return err
		}
	}
	for _, row := range rows {
		if row.distance > 0 && p.pairs-p.sameValues() > conflictsBefore {
			p.rivalsAgree |= ^row.differing
		}
	}
	p.countRivals(rows, stored)
	// An event just before the file begins is not one that it lacks.
	if slices.ContainsFunc(stored, func(event entry) bool { return p.span.Has(event.time) && !event.flags.has(unlabelled) }) {
		p.crowded += p.equal.count - equalBefore
	}
	return nil
}

// countRivals takes what the rules have left of a group.
func (p *pass) countRivals(rows, stored []entry) {
	slices.Sort(p.conflictTimes)
	for _, event := range stored {
		if _, isRival := slices.BinarySearch(p.conflictTimes, event.time); isRival && !p.Options.replaceRange.Has(event.time) {
			p.rivalEvents++
		}
	}
	for i := range rows {
		row := &rows[i]
		if _, isRival := slices.BinarySearch(p.conflictTimes, row.time); isRival && !p.wouldReplace(row, row) {
			p.rivalRows.add(1, row)
		}
	}
}

// pairIdentified pairs the rows that have one id or key. A contact has one such event: the stored one, or else that of the first
// row. Where corrections apply it is that of the last row, so that a log of changes can be loaded.
func (p *pass) pairIdentified(rows, stored []entry) (err error) {
	sharing := len(stored)
	if p.Options.correctsIdentified() && sharing <= 1 {
		last := len(rows) - 1
		p.verdicts.markRepeats(rows[:last])
		rows = rows[last:]
	}
	if sharing == 0 {
		p.verdicts.markRepeats(rows[1:])
		return nil
	}
	rows, stored, err = exactRule.apply(rows, stored, precedence{}, p.pair)
	if err != nil {
		return err
	}
	rows, _, err = anyTimeRule.apply(rows, stored, precedence{}, func(r rule, row, event *entry) error {
		if sharing > 1 && p.search == nil && p.wouldReplace(row, event) {
			return p.ambiguousID(row, sharing)
		}
		return p.pair(r, row, event)
	})
	p.verdicts.markRepeats(rows)
	return err
}

// storedAndRows splits a group. Each answer repeats the group's stored events, so it takes them from the first only, including
// twins.
func (p *pass) storedAndRows(group []entry) (stored, rows []entry) {
	_, rows = splitGroup(group)
	p.ofGroup = p.ofGroup[:0]
	for _, e := range group {
		if e.answer == rows[0].answer && (e.kind == storedEvent || e.flags.has(twin)) {
			p.ofGroup = append(p.ofGroup, e)
		}
	}
	return p.ofGroup, rows
}

// wouldReplace says whether a row that differs from its event takes its place.
func (p *pass) wouldReplace(row, event *entry) bool {
	o := &p.Options
	return o.rows == ast.RowsCorrected || row.kind == rowByID && o.replaceByID || o.replaceRange.Has(row.time) || o.replaceRange.Has(event.time)
}

// pair records that a rule has found a counterpart for a row.
func (p *pass) pair(r rule, row, event *entry) error {
	if p.search != nil {
		p.search.add(row, event)
		return nil
	}
	pair := *row
	pair.time = event.time
	pair.class = event.class
	pair.flags = r.flags() | event.flags&unlabelled
	if row.class != event.class {
		pair.flags |= loose
	}
	v := alreadyIn
	switch {
	case r.values != equalValues && p.wouldReplace(row, event):
		v = replaces
	case r.values != equalValues:
		v = differs
	case p.whole != nil && p.whole.of(row.position) != alreadyIn:
		v = differs
		pair.flags |= onlyAside
		pair.distance = 1
		pair.column = uint16(bits.TrailingZeros64(uint64(p.aside)))
	}
	p.verdicts.set(row.position, v)
	if row.kind == rowByMinute && (pair.flags.has(loose) || row.differing&^p.labels != 0) {
		p.conflictTimes = append(p.conflictTimes, row.time)
	}
	p.pairedSpan = p.pairedSpan.Union(match.Span{From: event.time, To: event.time + 1})
	if event.flags.has(unlabelled) && v != replaces {
		p.keptUnlabelled++
	}
	if p.comparesFolders {
		p.byFolder.record(&pair)
		return nil
	}
	if err := p.recordPair(&pair, row.time, p.memory); err != nil {
		return err
	}
	if v == alreadyIn && !pair.flags.has(rounded) {
		return p.claim(&pair)
	}
	return p.unequal.add(row.position.block(), &pair)
}

// ambiguousID refuses to replace one of several events with the same id or key, such as the lines of an order.
func (e *events) ambiguousID(row *entry, sharing int) error {
	where, err := e.where(row.position)
	if err != nil {
		return err
	}
	refusal := diag.New(diag.Conflict, diag.Span{}, "%s is to replace an event, but %d stored events of its contact have its id; nothing was changed", where, sharing)
	if len(e.Options.key) > 0 {
		return refusal.WithHint("the key does not tell the events apart: add a column to it, or write key = () and replace a range of time")
	}
	target := phrase.Name(e.Stmt.Target.Name)
	return refusal.WithHint("the ID of %s does not tell its events apart: take it away with ALTER EVENT %[1]s DROP ID %s, and replace a range of time", target, phrase.Name(e.idName))
}
