package diff

import (
	"context"
	"reflect"
	"slices"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// One load may have rows of several sources, as a folder with store=1 and store=2 does. Each row then meets only the events of its own
// source, and a range is replaced only in the sources that have rows or a folder.

// collectSources reads from the held rows the sources that are no constants. If all rows agree, their values join the scope.
// Otherwise rowSources gets each combination. It has one empty scope if nothing is left to tell apart.
func (e *events) collectSources() (err error) {
	var names []string
	for _, name := range e.sources {
		isFilled := e.isPartition(name) || slices.ContainsFunc(e.columns, func(c Column) bool { return c.Name == name })
		// A whole table replaces all of its range, whatever folders it has today.
		isWhole := !e.isDeclaredSource(name) && slices.ContainsFunc(e.Partitions, func(p Partition) bool { return p.Name == name && p.IsWhole })
		if isFilled && !isWhole && !e.Options.scope.has(name) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	e.rowSources, err = e.distinctValues(names...)
	// A WHERE may have chosen among the folders, and then the others are not empty.
	if len(names) == 1 && !e.Options.replaceRange.Empty() && e.Stmt.Where == nil {
		e.addEmptyFolders(names[0])
	}
	if len(e.rowSources) == 1 {
		e.Options.scope = e.Options.scope.and(e.rowSources[0])
		e.rowSources = []scope{{}}
	}
	return err
}

// addEmptyFolders adds the sources whose files have no rows. A range is replaced there too.
func (e *events) addEmptyFolders(name string) {
	folder := slices.IndexFunc(e.Partitions, func(p Partition) bool { return p.Name == name })
	prop := slices.IndexFunc(e.storedProps, func(p schema.Property) bool { return p.Name == name })
	if folder < 0 || prop < 0 {
		return
	}
	for _, text := range e.Partitions[folder].Values {
		value := partitionValue(text, e.storedProps[prop].Type)
		mayHaveRows := func(source scope) bool {
			known := source.values[0]
			return !known.Null() && (known.Type() != value.Type() || reflect.DeepEqual(known, value))
		}
		if !value.Null() && !slices.ContainsFunc(e.rowSources, mayHaveRows) {
			e.rowSources = append(e.rowSources, scope{}.with(name, value))
		}
	}
}

// distinctValues returns each combination of values that the held rows have in some compared columns or folders.
func (e *events) distinctValues(names ...string) (distinct []scope, _ error) {
	spec := match.Spec{Columns: make([]match.Column, len(names))}
	for _, column := range slices.Concat(e.folders, e.columns) {
		if i := slices.Index(names, column.Name); i >= 0 {
			spec.Columns[i] = match.Column{Type: column.Type, Scope: true}
		}
	}
	seen := map[uint64]bool{}
	var cells []uint64
	for number, block := range e.held.blocks {
		if block.earlier {
			continue
		}
		track, err := e.held.track(number)
		if err != nil {
			return nil, err
		}
		track = comparedRows(track, e.indexesAmong(names, &block))
		cells = cellsOf(cells, &spec, track, e.Options.zone)
		for row := range track.Rows() {
			digest := spec.ScopeOf(cells[row*len(names):])
			if seen[digest] {
				continue
			}
			if err := e.memory.Take(4 * entryMemory * len(names)); err != nil {
				return nil, err
			}
			seen[digest] = true
			distinct = append(distinct, scopeOfRow(names, track, row))
		}
	}
	return distinct, nil
}

// indexesAmong returns for each property of a block its index among some names, or NotCompared.
func (e *events) indexesAmong(names []string, block *heldBlock) []int {
	indexes := slices.Repeat([]int{NotCompared}, len(block.columns))
	for i, c := range block.columns {
		switch {
		case c != NotCompared:
			indexes[i] = slices.Index(names, e.columns[c].Name)
		case block.folders != nil && block.folders[i] != NotCompared:
			indexes[i] = slices.Index(names, e.folders[block.folders[i]].Name)
		}
	}
	return indexes
}

// scopeOfRow returns the values of a row. The ID of each column is its index in names.
func scopeOfRow(names []string, track *change.Track, row int) (s scope) {
	values := make([]schema.Value, len(names))
	for _, column := range track.Props {
		if column.Op(row).Sets() {
			values[column.ID] = column.Value(row).Clone()
		}
	}
	for i, name := range names {
		s = s.with(name, values[i])
	}
	return s
}

// sourcesOf returns for each row a hash that keeps it out of the groups of other sources. columns is as in a Block.
func (p *pass) sourcesOf(spec *match.Spec, track *change.Track, columns []int) func(row int) uint64 {
	if len(p.sources) == 0 {
		return func(int) uint64 { return 0 }
	}
	scoped := comparedRows(track, columns)
	scoped.Props = slices.DeleteFunc(scoped.Props, func(c change.Column) bool { return !spec.Columns[c.ID].Scope })
	p.sourceCells = cellsOf(p.sourceCells, spec, scoped, p.Options.zone)
	return func(row int) uint64 { return spec.ScopeOf(p.sourceCells[row*spec.Width():]) }
}

// checkEventsWithoutSource refuses to leave rows of several sources out for events that have none. Such an event is a candidate in
// each source, so it could stand for several rows.
func (p *pass) checkEventsWithoutSource(context.Context) error {
	rows := p.keptUnlabelled
	if len(p.rowSources) < 2 || rows == 0 {
		return nil
	}
	return unclear{diag.New(diag.Invalid, diag.Span{}, "the rows are of several sources, and %s stored events that have no %s; nothing was changed",
		counted(rows, "row matches", "rows match"), phrase.List(p.sources)).
		Asking(&diag.Question{Code: QuestionChangedRows, RowCount: rows, Columns: p.sources, Answers: append([]diag.Answer{
			{Name: ast.RowsCorrected, Meaning: "they are these events, which get their source", Options: rowsOption(ast.RowsCorrected)},
		}, p.allNewAnswers()...)})}
}
