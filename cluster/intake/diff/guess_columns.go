package diff

import (
	"bytes"
	"context"
	"regexp"
	"slices"
	"time"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// Some columns describe the export rather than the event: a row number, the export date, or a newly added column. They make every
// row of a repeat differ. A campaign or store column looks much the same, so such columns are ignored only if the remaining values
// prove the repeat by themselves.

// setExportColumnsAside compares again without such columns, and adopts that pass if it clearly shows a repeat.
func (j *judgement) setExportColumnsAside(ctx context.Context) error {
	conflicts := j.conflicts(anyPattern)
	isRepeat, err := j.setLoaderColumnsAside(ctx, conflicts.count)
	if isRepeat || err != nil {
		return err
	}
	aside, labels := j.exportColumns(conflicts.count)
	if aside == 0 {
		return nil
	}
	without, err := j.without(ctx, aside)
	if err != nil {
		return err
	}
	gained := without.sameValues() - j.sameValues()
	if labels != 0 { // with another label and another instant, a row is another event
		gained = without.equal.count - j.equal.count
	}
	if 2*gained < conflicts.count {
		return nil
	}

	hasValues := j.file.agreeing(aside) != 0
	hasOwnInstants := j.file.identifies(0) && j.continuesAfterConflicts()
	spansTime := j.spansTime()
	isNoAccident := without.moments > 1 && (gained >= manyPairs || j.file.singlesOut(aside))
	isWhole := without.coversStored(without.pairs) || without.covers(without.sameValues()) && j.heldRows > j.inExtent
	// Rows that come just after round times and add a column may be follow-up events, as deliveries follow sends.
	follows := without.delays.From > 0 && 2*without.equalRounded.count > gained
	if labels == 0 && !follows && (hasValues || hasOwnInstants) && spansTime && isNoAccident && isWhole {
		*j = *without
		return nil
	}
	// A few such rows in a file that is otherwise equal are judged as conflicts are.
	if gained <= j.sameValues() && aside.Len() == 1 {
		return nil
	}
	if hasValues && spansTime || isWhole && without.moments > 1 && (hasValues || spansTime) {
		return j.ambiguityOf(conflicts)
	}
	return nil
}

// without returns the judgement of a pass that does not compare some columns.
func (j *judgement) without(ctx context.Context, aside match.ColumnSet) (*judgement, error) {
	without := *j
	without.pass = j.newPass()
	without.lead = j.lead
	without.aside = aside
	without.whole = j.verdicts
	if aside&j.scopeColumns() != 0 {
		without.storedInSpan += j.unlabelledInSpan
	}
	return &without, without.run(ctx)
}

// setLoaderColumnsAside ignores the random row ids and run stamps that extraction tools add. Invoices have similar numbers, so it
// does so only if the other values repeat the stored events.
func (j *judgement) setLoaderColumnsAside(ctx context.Context, conflicts int64) (isRepeat bool, _ error) {
	rowIDs, stamps := j.loaderColumns(conflicts)
	aside := rowIDs | stamps
	hasBoth := rowIDs != 0 && stamps != 0
	extends := aside&j.file.varying != 0 && j.extendsBeyondStored() && j.moments > 1
	if !hasBoth && !extends || !j.spansTime() || !j.covers(j.pairs) {
		return false, nil
	}
	isSerial, err := j.hasSerialNumbers(rowIDs)
	if err != nil {
		return false, err
	}
	// A serial number with a date of issue is that of a document.
	if isSerial && (!extends || !j.namesRun(stamps)) {
		return false, nil
	}
	without, err := j.without(ctx, aside)
	if err != nil {
		return false, err
	}
	gained := without.equal.count - j.equal.count
	hasOwnInstants := j.file.identifies(0) && j.lastConflict%zoneStep != 0
	agreeBeyondChance := gained >= manyPairs && 2*j.file.chanceOfEqual(j.file.agreeing(aside)) < 1
	keepNumbers := j.file.unique&^aside != 0 && most(gained, conflicts)
	isRepeat = keepNumbers || nearlyAll(gained, conflicts) && (j.file.singlesOut(aside) || hasBoth && (hasOwnInstants || agreeBeyondChance))
	if isRepeat {
		*j = *without
	}
	return isRepeat, nil
}

// loaderColumns returns the columns that differ in every conflict and look like row ids or run stamps.
func (j *judgement) loaderColumns(conflicts int64) (rowIDs, stamps match.ColumnSet) {
	for c := range min(len(j.columns), match.LastBit) {
		if conflicts == 0 || j.columns[c].Scope || j.conflicts(func(how pattern) bool { return how.differing.Has(c) }).count < conflicts {
			continue
		}
		value := j.file.firstValues[c]
		text := scalar.AppendText(nil, value)
		switch {
		case value.Kind == schema.KindTimestamp && value.I >= j.lastConflict, unixTime.Match(text) && !j.file.counters.Has(c):
			stamps |= match.SetOf(c)
		case value.Kind == schema.KindText && j.file.unique.Has(c):
			rowIDs |= match.SetOf(c)
		case !j.file.varying.Has(c) && value.Kind != schema.KindDecimal && bytes.ContainsAny(text, digits):
			stamps |= match.SetOf(c)
		}
	}
	return rowIDs, stamps
}

// namesRun says whether one of some stamps is neither a date nor a time.
func (j *judgement) namesRun(stamps match.ColumnSet) bool {
	for c := range stamps.All() {
		if kind := j.columns[c].Type.Kind; kind != schema.KindDate && kind != schema.KindTimestamp {
			return true
		}
	}
	return false
}

// hasSerialNumbers says whether any of columns has texts that mostly differ only in their digits, unlike random ids.
func (j *judgement) hasSerialNumbers(columns match.ColumnSet) (bool, error) {
	const sampled = 32
	series := map[uint32][]string{}
	for number, rows := 0, 0; number < len(j.held.blocks) && rows < sampled; number++ {
		track, err := j.held.track(number)
		if err != nil {
			return false, err
		}
		rows += track.Rows()
		for _, column := range comparedRows(track, j.held.blocks[number].columns).Props {
			for row := range min(track.Rows(), sampled) {
				if columns.Has(int(column.ID)) && column.Op(row).Sets() {
					series[column.ID] = append(series[column.ID], digitRuns.ReplaceAllString(column.Value(row).S, "0"))
				}
			}
		}
	}
	for _, texts := range series {
		slices.Sort(texts)
		if !most(int64(len(slices.Compact(texts))), int64(len(texts))) {
			return true, nil
		}
	}
	return false, nil
}

const digits = "0123456789"

var digitRuns = regexp.MustCompile(`\d+`)

// unixTime matches the seconds or milliseconds of a recent instant.
var unixTime = regexp.MustCompile(`^(1[5-9]|2\d)\d{8}(\d{3}|\.\d+)?$`)

// exportColumns returns the columns that differ in at least half the conflicts and may be export metadata. labels is the subset
// that could equally name a campaign, status or invoice.
func (j *judgement) exportColumns(conflicts int64) (aside, labels match.ColumnSet) {
	for c := range min(len(j.columns), match.LastBit) {
		differing := j.conflicts(func(how pattern) bool { return how.differing.Has(c) }).count
		isAdded := j.added[c] > 0
		isConstant := !j.file.varying.Has(c)
		if differing == 0 || 2*differing < conflicts || !isAdded && !isConstant && !j.file.counters.Has(c) {
			continue
		}
		aside |= match.SetOf(c)
		if !j.isExportMetadata(c, differing) {
			labels |= match.SetOf(c)
		}
	}
	return aside, labels
}

// isExportMetadata says whether a counter, constant or new column looks like export metadata. differing counts the conflicts in which
// it differs.
func (j *judgement) isExportMetadata(c int, differing int64) bool {
	isAdded, value := j.added[c] > 0, j.file.firstValues[c]
	switch {
	case j.file.counters.Has(c) && j.file.nearOne.Has(c):
		return true
	case isAdded && !j.columns[c].Scope && (differing >= manyPairs || j.file.varying.Has(c)):
		return true
	case j.continuesAfterConflicts(): // the number or the date of the run, in any spelling
		return isAdded || value.Kind != schema.KindDecimal && bytes.ContainsAny(scalar.AppendText(nil, value), digits)
	case value.Kind == schema.KindDate:
		return j.mayBeTimeOfExport(value.I * calendar.Day)
	}
	return value.Kind == schema.KindTimestamp && j.mayBeTimeOfExport(value.I)
}

// mayBeTimeOfExport says whether an instant is near the last row or the present.
func (j *judgement) mayBeTimeOfExport(ms int64) bool {
	near := match.Span{From: ms, To: ms + 1}.Widened(7 * calendar.Day)
	return near.Has(j.span.To) || near.Has(time.Now().UnixMilli())
}

// continuesAfterConflicts is true of the next export, and not of a file of events that refer to the stored ones.
func (j *judgement) continuesAfterConflicts() bool { return j.lastConflict < j.span.To-1 }
