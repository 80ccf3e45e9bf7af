package diff

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
)

// pass is one comparison of all held rows with the stored events. Most loads need only the first.
type pass struct {
	*events
	lead int64 // see match.Lookup
	// comparesFolders marks the pass that fills events.byFolder.
	comparesFolders bool
	// triedLabels names the undeclared constants and folders that only this pass takes for batch labels.
	triedLabels []string

	equalPeriods *equalPeriods // nil if no row is known
	candidateFetch
	evidence

	// verdicts are provisional for the pairs of unequal, until they are settled.
	verdicts verdictTable
	// unequal has the pairs that differ in time or values, by held block: each is its row's entry with the event's time and class.
	unequal *spill
	claims  *spill // see listing; nil unless a range is replaced

	pairedSpan     match.Span // of the paired events
	keptUnlabelled int64      // pairs whose event lacks a value of the scope, and is not replaced

	// These are known once the pass is settled.
	ruling      ruling
	overwritten []differences // by held block
	leftOut     changedRows
	roundedRows rowSample // those whose pairs count although one side has lost its seconds
	// leftOutByColumns has the rows that are left out although they differ only in columns of the scope, by these columns.
	leftOutByColumns map[match.ColumnSet]*rowSample

	knowsMerges bool // the server has answered checkMerges

	conflicting []entry // the rows of one group that differ from their events
	ofGroup     []entry // scratch space for one group's stored events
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
	p.pairKnown()
	p.unequal = newSpill(len(p.held.blocks))
	if !p.Options.replaceRange.Empty() {
		p.claims = newSpill(keyPartitions)
	}
	return eachGroup(ctx, p.entries, p.memory, p.pairGroup)
}

// pairGroup pairs the rows of one contact and minute, or of one id, with their stored events.
func (p *pass) pairGroup(group []entry) error {
	if slices.ContainsFunc(group, func(row entry) bool { return !row.flags.has(twin) || row.answer != group[0].answer }) {
		return p.pairByRules(group)
	}
	return p.pairTwins(group)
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
	p.conflicting = p.conflicting[:0]
	// The rules run from strict to loose, so an approximate match never takes an event that has an exact one.
	for _, r := range rules {
		rows, stored, err = r.apply(rows, stored, precedence{p.byFolder.verdicts}, p.pair)
		if err != nil {
			return err
		}
	}
	p.countRivals(rows, stored)
	return nil
}

// countRivals takes what the rules have left of a group.
func (p *pass) countRivals(rows, stored []entry) {
	if len(p.conflicting) == 0 {
		return
	}
	byTime := func(a, b entry) int { return cmp.Compare(a.time, b.time) }
	slices.SortFunc(p.conflicting, byTime)
	for i := range rows {
		row := &rows[i]
		if _, isRival := slices.BinarySearchFunc(p.conflicting, *row, byTime); isRival && !p.wouldReplace(row, row) && !row.flags.has(otherID) {
			p.rivalRows.add(row.position)
		}
	}
	slices.SortFunc(stored, byTime)
	for _, row := range p.conflicting {
		if _, hasRival := slices.BinarySearchFunc(stored, row, byTime); hasRival && !p.Options.replaceRange.Has(row.time) {
			p.rowsWithRivalEvents.add(row.position)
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
		p.leaveOutRepeats(rows[1:], func(content uint32) bool { return content == rows[0].content })
		return nil
	}
	var paired map[uint32]bool // the contents of the rows that have found their events
	if len(rows) > 1 {
		paired = map[uint32]bool{}
	}
	pair := func(r rule, row, event *entry) error {
		if r != exactRule && sharing > 1 && p.triedLabels == nil && p.wouldReplace(row, event) {
			return p.ambiguousID(row, sharing)
		}
		if paired != nil {
			paired[row.content] = true
		}
		return p.pair(r, row, event)
	}
	rows, stored, err = exactRule.apply(rows, stored, precedence{}, pair)
	if err != nil {
		return err
	}
	rows, _, err = anyTimeRule.apply(rows, stored, precedence{}, pair)
	p.leaveOutRepeats(rows, func(content uint32) bool { return paired[content] })
	return err
}

// leaveOutRepeats marks rows that give way to others with their id or key, and counts those that are no copy of one.
func (p *pass) leaveOutRepeats(rows []entry, isCopy func(content uint32) bool) {
	p.verdicts.markRepeats(rows)
	for _, row := range rows {
		if !isCopy(row.content) {
			p.contradicting.add(row.position)
		}
	}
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
	if row.kind == rowByMinute && row.flags.has(otherID) {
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
	case row.differing != 0 && row.differing&^p.labels == 0 && !pair.flags.has(loose) && row.time == event.time:
		pair.differing = 0 // labels are compared only so that a replaced event gets the new ones
	case r.values != equalValues:
		v = differs
	}
	p.verdicts.set(row.position, v)
	if row.kind == rowByMinute && (pair.flags.has(loose) || row.differing&^p.labels != 0) {
		p.conflicting = append(p.conflicting, *row)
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
