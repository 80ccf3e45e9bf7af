package diff

import (
	"context"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/storage/schema"
)

// Some columns tell of the export and not of the event: a row number, the day of the export, a column that it has gained. They make
// all rows of a repeat differ. A campaign or a store looks much the same, so such columns are set aside only if the remaining values
// then show the repeat by themselves.

// setExportColumnsAside compares again without such columns, and goes on with that pass if it clearly shows a repeat.
func (j *judgement) setExportColumnsAside(ctx context.Context) error {
	conflicts := j.conflicts(anyPattern)
	aside, labels := j.exportColumns(conflicts.count)
	if aside == 0 {
		return nil
	}
	without := *j
	without.pass = j.newPass()
	without.lead, without.aside, without.whole = j.lead, aside, j.verdicts
	if err := without.run(ctx); err != nil {
		return err
	}
	if aside&j.scopeColumns() != 0 {
		without.storedInSpan += j.unlabelledInSpan
	}
	gained := without.sameValues() - j.sameValues()
	if labels != 0 { // with another label and another instant, a row is another event
		gained = without.equal.count - j.equal.count
	}
	if 2*gained < conflicts.count {
		return nil
	}

	hasValues := j.file.agreeing(aside) != 0
	spansTime := j.span.To > j.span.From+1
	isNoAccident := without.moments > 1 && (gained >= manyPairs || j.file.singlesOut(aside))
	isWhole := without.coversStored(without.pairs) || without.covers(without.sameValues()) && j.heldRows > j.inExtent
	// Rows that follow round times and bring another column are what deliveries are to sends.
	follows := without.delays.From > 0 && 2*without.equalRounded.count > gained
	if labels == 0 && !follows && hasValues && spansTime && isNoAccident && isWhole {
		*j = without
		return nil
	}
	// A few such rows in a file that is otherwise equal are judged as conflicts are.
	if gained <= j.sameValues() && aside.Len() == 1 {
		return nil
	}
	if hasValues && spansTime || isWhole && without.moments > 1 && (hasValues || spansTime) {
		return j.doubtAbout(conflicts)
	}
	return nil
}

// exportColumns returns the columns in which most conflicts differ, and that may tell of the export. labels are those of them that
// may as well name a campaign or a status.
func (j *judgement) exportColumns(conflicts int64) (aside, labels match.ColumnSet) {
	goesOn := j.lastConflict < j.span.To-1
	for c, column := range j.columns[:min(len(j.columns), match.LastBit)] {
		differing := j.conflicts(func(how pattern) bool { return how.differing.Has(c) }).count
		isAdded := j.added[c] > 0
		isConstant := !j.file.varying.Has(c)
		if differing == 0 || 2*differing < conflicts || !isAdded && !isConstant && !j.file.counters.Has(c) {
			continue
		}
		aside |= match.SetOf(c)
		switch kind := column.Type.Kind; {
		case !isConstant, kind == schema.KindDate, kind == schema.KindTimestamp:
		case isAdded && !column.Scope && differing >= manyPairs:
		case goesOn && (isAdded || kind == schema.KindInt): // such as the number of the run
		default:
			labels |= match.SetOf(c)
		}
	}
	return aside, labels
}
