package diff

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// This file has what an event type declares of its constants and folders, and the statements that declare more.

// Every load asks what a constant or a folder means in these words, and offers the batch first. A date that is declared a source
// doubles each event that a later export corrects.
const (
	meaningOfBatch   = "a batch, such as a date, a file or a run: rows are the same events under any value"
	meaningOfSource  = "a source, such as a store or a step, but no date: each value has events of its own"
	ifMeaningsDiffer = "if the properties differ in meaning, run both, each with its own"
)

// applyDeclarations takes the declared labels out of the scope.
func (e *events) applyDeclarations(event *schema.EventType) {
	e.declared = event.Copy
	e.sources = slices.Clone(event.Copy.Sources)
	e.storedProps = event.Props
	e.Options.scope = e.Options.scope.without(e.isDeclaredLabel)
}

func (e *events) isDeclaredLabel(name string) bool {
	return slices.Contains(e.declared.BatchLabels, name) && !slices.Contains(e.Options.key, name)
}

func (e *events) isSource(name string) bool { return slices.Contains(e.sources, name) }

func (e *events) isUndeclaredConstant(column Column) bool {
	return column.Scope && !column.Key && !e.isSource(column.Name)
}

// ignoresLabel says whether a column is a label that is not compared at all, so that the rest of the file is judged as without it.
func (e *events) ignoresLabel(c int) bool {
	return e.labels.Has(c) && !e.Options.Replaces() && (e.Options.saysNothing() || e.isPartition(e.columns[c].Name))
}

// MayAskForMeaning says whether the statement has a constant that could make a load into the type ask for a declaration.
func (o *Options) MayAskForMeaning(event *schema.EventType) bool {
	decided := slices.Concat(o.key, event.Copy.BatchLabels, event.Copy.Sources)
	return !o.AllNew() && slices.ContainsFunc(o.scope.columns, func(constant Column) bool {
		prop, exists := event.Prop(constant.Name)
		return exists && !prop.Form.BatchLabel && !slices.Contains(decided, constant.Name)
	})
}

// canDeclare is false while some node may run a release before data format 17.
func (e *events) canDeclare(ctx context.Context) (bool, error) {
	answer, err := e.Ask(ctx, &Question{Kind: match.AskCount, Target: e.Stmt.Target.Name})
	return err == nil && answer.CanDeclare, err
}

// labelStatement returns the statement that adds to the type's batch labels.
func (e *events) labelStatement(names ...string) string {
	options := listOption(ast.OptionBatchLabels, slices.Concat(e.declared.BatchLabels, names))
	// The COPY may have overridden a key that has one of them.
	key := slices.DeleteFunc(slices.Clone(e.declared.Key), func(name string) bool { return slices.Contains(names, name) })
	if len(key) < len(e.declared.Key) {
		options += ", " + listOption(ast.OptionKey, key)
	}
	return e.alterStatement(options)
}

// sourceStatement returns the statement that adds to the type's sources.
func (e *events) sourceStatement(names ...string) string {
	return e.alterStatement(listOption(ast.OptionSources, slices.Concat(e.declared.Sources, names)))
}

func (e *events) alterStatement(options string) string {
	return fmt.Sprintf("ALTER EVENT %s WITH (%s)", quotedName(e.Stmt.Target.Name), options)
}

func listOption(option string, names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = quotedName(name)
	}
	return option + " = (" + strings.Join(quoted, ", ") + ")"
}

// quotedName has quotes only where a name needs them.
func quotedName(name string) string { return print.Name(ast.Ident{Name: name, Quoted: true}) }
