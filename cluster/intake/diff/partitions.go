package diff

import (
	"context"
	"slices"
	"strconv"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/storage/schema"
)

// A folder may name a source, as campaign=spring does, or an export, as dt=2026-01-05 does. Earlier releases stored events without
// partition columns, and these columns must not cause duplicates. So an undeclared folder is first compared as an export. If the outcome
// depends on that, guess_folders.go has it decided.

// Partition is a property that is filled from the paths of the files.
type Partition struct {
	Name   string
	Value  string   // empty unless all files have the same
	Values []string // of all files, also of those without rows
	// Chosen has the values of the files if the load may be of only some partitions, and is empty if it is of the whole table.
	Chosen  []string
	IsDated bool // each value contains a date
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

// partitionValue returns the text or whole number that a folder has for a column of some type, or null.
func partitionValue(text string, typ schema.Type) schema.Value {
	number, err := strconv.ParseInt(text, 10, 64)
	switch {
	case text == "":
	case typ.Kind == schema.KindText:
		return schema.Value{Kind: schema.KindText, S: text}
	case typ.Kind == schema.KindInt && err == nil:
		return schema.Value{Kind: schema.KindInt, I: number}
	}
	return schema.Value{}
}

// chosenValues returns the values of Partition.Chosen for a column.
func (e *events) chosenValues(column Column) (values []schema.Value) {
	for _, p := range e.Partitions {
		if p.Name != column.Name {
			continue
		}
		for _, text := range p.Chosen {
			if value := partitionValue(text, column.Type); !value.Null() {
				values = append(values, value)
			}
		}
	}
	return values
}

// scopePartitions makes a constant of each folder that names a source.
func (e *events) scopePartitions(ctx context.Context, event *schema.EventType) error {
	for _, p := range e.Partitions {
		prop, _ := event.Prop(p.Name)
		value := partitionValue(p.Value, prop.Type)
		if e.isSource(p.Name) && !value.Null() {
			e.Options.scope = e.Options.scope.with(p.Name, value)
			continue
		}
		if err := interpreterOf(e).scopeFolder(ctx, p.Name, value); err != nil {
			return err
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
