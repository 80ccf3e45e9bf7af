package diff

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// A folder may name a source, as campaign=spring does, or an export, as dt=2026-01-05 does. Earlier releases stored events without
// partition columns, and these columns must not cause duplicates. So an ambiguous folder counts as an export, and a note says so.

// Partition is a property that is filled from the paths of the files.
type Partition struct {
	Name  string
	Value string // empty unless all files have the same
}

func (e *events) isPartition(name string) bool {
	return slices.ContainsFunc(e.Partitions, func(p Partition) bool { return p.Name == name })
}

func (e *events) partitionColumns() (set match.ColumnSet) {
	for c, column := range e.columns {
		if e.isPartition(column.Name) {
			set |= match.SetOf(c)
		}
	}
	return set
}

// commonPartitionValue returns the text or whole number that the paths of all files have for a column, or null.
func (e *events) commonPartitionValue(column Column) schema.Value {
	for _, p := range e.Partitions {
		number, err := strconv.ParseInt(p.Value, 10, 64)
		switch {
		case p.Name != column.Name, p.Value == "":
		case column.Type.Kind == schema.KindText:
			return schema.Value{Kind: schema.KindText, S: p.Value}
		case column.Type.Kind == schema.KindInt && err == nil:
			return schema.Value{Kind: schema.KindInt, I: number}
		}
	}
	return schema.Value{}
}

// namesSource says whether a folder that all files share may limit the load to its own events.
func (e *events) namesSource(partition string, value schema.Value) bool {
	o := &e.Options
	switch {
	case value.Null(), e.hasID, o.AllNew():
		return false
	case !o.replaceRange.Empty():
		return slices.Contains(o.key, partition)
	}
	// Digits may be a date or the number of a run.
	return !o.HasKey() && value.Kind == schema.KindText && !strings.ContainsAny(value.S, digits)
}

// scopePartitions makes a constant of each folder that names a source, if all stored events have its column.
func (e *events) scopePartitions(ctx context.Context, event *schema.EventType) error {
	for _, p := range e.Partitions {
		prop, _ := event.Prop(p.Name)
		value := e.commonPartitionValue(Column{Name: p.Name, Type: prop.Type})
		if !e.namesSource(p.Name, value) {
			continue
		}
		scoped := e.Options.scope.with(p.Name, value)
		stored, err := e.count(ctx, scoped, match.Always)
		if err != nil {
			return err
		}
		if stored.Unlabelled == 0 {
			e.Options.scope = scoped
		}
	}
	return nil
}

// originOfPartition classifies a partition column. Outside the scope, it is compared only where a difference cannot duplicate an
// event.
func (e *events) originOfPartition(name string) origin {
	o := &e.Options
	switch {
	case o.scope.has(name):
		return fromConstant
	case slices.Contains(o.key, name), o.Replaces() && o.rows != ast.RowsOverlap:
		return fromFile
	}
	return fromLoad
}

// mayRepeatOtherFolder says whether the rows mirror the events of other folders, or share with any of them what identifies it.
func (s *labelSearch) mayRepeatOtherFolder(pairs crossPairs, others int64) bool {
	isIdentified := pairs.corrected > 0 || pairs.equal > 0 && s.file.singlesOut(s.scopeColumns())
	return nearlyAll(pairs.all, others) || isIdentified || most(pairs.timeOfDay, pairs.all)
}

func (p *pass) noteIgnoredPartitions() {
	if p.isIdentified() || p.tally.AlreadyIn+p.tally.Differing+p.tally.Replaced == 0 {
		return
	}
	for _, partition := range p.Partitions {
		if !p.Options.scope.has(partition.Name) {
			p.tally.note("rows were matched with stored events whatever their " + phrase.Name(partition.Name) +
				", since a folder may name an export; " + adviceForSource(partition.Name))
		}
	}
}
