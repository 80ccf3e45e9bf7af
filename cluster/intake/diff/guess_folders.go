package diff

import (
	"context"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// An undeclared folder outside the scope has been compared as a batch label. That does no harm while each row meets only events of its own
// folder, or events that were stored without the column. This file finds the other cases, and applies the rules of guess_meaning.go to them.

// decideFolders says whether a folder has become a source, so that the rows must be compared again. It may refuse the load.
func (p *pass) decideFolders(ctx context.Context) (hasNewSource bool, _ error) {
	if p.undetailed || p.stored.Empty() || p.pairedSpan.Empty() && p.Options.replaceRange.Empty() {
		return false, nil
	}
	undeclared, err := p.undeclaredFolders(ctx)
	if err != nil {
		return false, err
	}
	doubtful, err := p.withoutEvidentLabels(ctx, undeclared, p.pairedSpan)
	if err != nil {
		return false, err
	}
	var crossed []string
	for _, name := range doubtful {
		crosses, err := p.crossesFolder(ctx, name)
		if err != nil {
			return false, err
		}
		if crosses {
			crossed = append(crossed, name)
		}
	}
	// One source may explain why the rows have crossed the other folders too, so these are examined again after it.
	for _, name := range crossed {
		isSource, err := p.holdsCopies(ctx, []string{name})
		if err != nil {
			return false, err
		}
		if isSource {
			return true, p.makeSource(name)
		}
	}
	if len(crossed) > 0 {
		return false, p.askForMeaning(ctx, crossed)
	}
	return false, nil
}

// undeclaredFolders names the folders that have counted as labels only for lack of a declaration.
func (e *events) undeclaredFolders(ctx context.Context) (names []string, _ error) {
	if len(e.Partitions) == 0 {
		return nil, nil
	}
	scopesByRow, err := e.canDeclare(ctx)
	if err != nil {
		return nil, err
	}
	o := &e.Options
	for _, folder := range e.Partitions {
		name := folder.Name
		switch {
		case !slices.ContainsFunc(e.storedProps, func(prop schema.Property) bool { return prop.Name == name }):
		case o.scope.has(name), e.isSource(name), e.isDeclaredLabel(name), slices.Contains(o.key, name):
		case len(folder.Chosen) == 0 && (e.isIdentified() || !o.replaceRange.Empty()): // in a whole table it is a column like any other
		case folder.Value == "" && !scopesByRow:
		default:
			names = append(names, name)
		}
	}
	return names, nil
}

// crossesFolder says whether the load matches or removes an event that has another value of a folder.
func (p *pass) crossesFolder(ctx context.Context, name string) (bool, error) {
	inRange, err := p.rangeHasOtherFolders(ctx, name)
	if err != nil || inRange {
		return inRange, err
	}
	mayBeOfOtherFolder := func(final, byFolder verdict) bool { return final != unpaired && byFolder != alreadyIn }
	if p.pairedSpan.Empty() || p.byFolder.verdicts != nil && !p.verdicts.anyWith(p.byFolder.verdicts, mayBeOfOtherFolder) {
		return false, nil
	}

	asSource := p.newPass()
	asSource.lead = p.lead
	asSource.aside = p.aside
	asSource.whole = p.whole
	asSource.triedSource = name
	if err := asSource.run(ctx); err != nil {
		return false, err
	}
	losesItsEvent := func(final, tried verdict) bool {
		return final != unpaired && tried == unpaired || final == alreadyIn && tried != alreadyIn && !p.isIdentified()
	}
	if p.verdicts.anyWith(asSource.verdicts, losesItsEvent) {
		return true, nil
	}
	// A corrected row may have an event in its own folder, and yet be as similar to one in another.
	c := slices.IndexFunc(p.columns, func(column Column) bool { return column.Name == name })
	if c < 0 || c >= match.LastBit {
		return false, nil
	}
	changesFolder := func(how pattern) bool { return how.differing.Has(c) }
	return p.conflicts(changesFolder).count > asSource.conflicts(changesFolder).count, nil
}

// rangeHasOtherFolders says whether the range to replace has events of a folder that the load lacks.
func (e *events) rangeHasOtherFolders(ctx context.Context, name string) (bool, error) {
	o := &e.Options
	if o.replaceRange.Empty() {
		return false, nil
	}
	own, err := e.loadedFolders(name)
	if err != nil {
		return false, err
	}
	all, err := e.count(ctx, o.scope, o.replaceRange)
	if err != nil {
		return false, err
	}
	others := all.Count
	for _, value := range append(own, schema.Value{}) {
		stored, err := e.count(ctx, o.scope.with(name, value), o.replaceRange)
		if err != nil {
			return false, err
		}
		others -= stored.Count
	}
	return others > 0, nil
}

// loadedFolders returns the values of a folder, without null. The paths also have those of files without rows, but only the rows have
// values of every type.
func (e *events) loadedFolders(name string) (values []schema.Value, _ error) {
	for _, prop := range e.storedProps {
		if prop.Name == name {
			values = e.chosenValues(Column{Name: name, Type: prop.Type})
		}
	}
	if len(values) > 0 {
		return values, nil
	}
	distinct, err := e.distinctValues(name)
	for _, folder := range distinct {
		if !folder.values[0].Null() {
			values = append(values, folder.values[0])
		}
	}
	return values, err
}

// makeSource puts a folder into the scope after its rows were held.
func (e *events) makeSource(name string) error {
	e.sources = append(e.sources, name)
	e.ignored = slices.DeleteFunc(e.ignored, func(other string) bool { return other == name })
	e.profiled = nil
	for _, block := range e.held.blocks {
		for i, folder := range block.folders {
			if folder != NotCompared && e.folders[folder].Name == name {
				block.columns[i] = e.column(name, e.folders[folder].Type)
				block.folders[i] = NotCompared
			}
		}
	}
	for c := range e.columns {
		e.columns[c].Scope = e.columns[c].Scope || e.columns[c].Name == name
	}
	return e.collectSources()
}

// scopeFolder takes a folder for a source only if all stored events have its column.
func (g guesser) scopeFolder(ctx context.Context, name string, value schema.Value) error {
	if !g.namesSource(name, value) {
		return nil
	}
	scoped := g.Options.scope.with(name, value)
	stored, err := g.count(ctx, scoped, match.Always)
	if err == nil && stored.Unlabelled == 0 {
		g.Options.scope = scoped
	}
	return err
}

// namesSource says whether a folder that all files share may limit the load to its own events.
func (e *events) namesSource(partition string, value schema.Value) bool {
	o := &e.Options
	switch {
	case value.Null(), e.hasID, o.AllNew(), e.isDeclaredLabel(partition):
		return false
	case !o.replaceRange.Empty():
		return slices.Contains(o.key, partition)
	}
	return !o.HasKey() && !mayNumberExport(value)
}

// mayNumberExport says whether a folder's value has digits, which may be a date or the number of a run.
func mayNumberExport(value schema.Value) bool {
	return value.Kind != schema.KindText || strings.ContainsAny(value.S, digits)
}

// mayRepeatOtherFolder says whether the rows mirror the events of other folders, or share with any of them what identifies it.
func (s *labelSearch) mayRepeatOtherFolder(pairs crossPairs, others int64) bool {
	return nearlyAll(pairs.all, others) || s.sharesIdentity(pairs) || most(pairs.timeOfDay, pairs.all)
}

func (p *pass) noteIgnoredPartitions() {
	if p.isIdentified() || p.tally.AlreadyIn+p.tally.Differing+p.tally.Replaced == 0 {
		return
	}
	for _, partition := range p.Partitions {
		if !p.Options.scope.has(partition.Name) && !p.isSource(partition.Name) && !p.isDeclaredLabel(partition.Name) {
			p.tally.note("rows were matched with stored events whatever their " + phrase.Name(partition.Name) +
				", since a folder may name an export; " + p.adviceForSource(partition.Name))
		}
	}
}

// lostFolder is columnOfSource for the columns of the paths. A folder may name an export, so only removed events are lost.
func (guesser) lostFolder(ctx context.Context, p *pass, listed, unlabelled int64) (string, error) {
	for _, column := range slices.Concat(p.columns, p.folders) {
		values := p.chosenValues(column)
		if len(values) == 0 || p.Options.scope.has(column.Name) || p.isSource(column.Name) || p.isDeclaredLabel(column.Name) {
			continue
		}
		var alike, nulls int64
		for _, value := range values {
			stored, err := p.count(ctx, p.Options.scope.with(column.Name, value), p.Options.replaceRange)
			if err != nil {
				return "", err
			}
			alike += stored.Count
			nulls = max(nulls, stored.Unlabelled-unlabelled)
		}
		others := listed - alike - nulls
		lost := min(others, p.tally.Removed)
		// A new export has no events yet, and repeats some of the others. A reloaded partition has events, and a new one repeats none.
		repeatsNothing := p.tally.AlreadyIn+p.tally.Differing+p.tally.Replaced == 0
		isSource := alike > 0 || repeatsNothing && !slices.ContainsFunc(values, mayNumberExport)
		losesAllOthers := lost > 0 && lost == others && !p.afterCutOff
		if isSource && losesAllOthers || p.losesSource(lost, others-lost, listed) {
			return column.Name, nil
		}
		if repeatsNothing && losesAllOthers {
			name := phrase.Name(column.Name)
			p.tally.note(counted(lost, "removed event", "removed events") + " had another value of " + name + ", since a folder may name an export; " +
				p.adviceForSource(column.Name) + ", and load the folder above again")
		}
	}
	return "", nil
}
