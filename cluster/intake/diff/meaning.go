package diff

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// Tuesday's export after Monday's has the same rows as the paid orders after all orders. So no evidence in a file shows that a constant
// or a folder is a batch label, and a wrong guess loses events. Where a load would match rows across values, the first of these decides:
//
//  1. The key has the property, or the type declares it.
//  2. It is a label if the type remembers it as one, or if the old and the new values all contain a date.
//  3. It is a source if the type already holds a row under two of its values.
//  4. The load is refused.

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

// MayAskForMeaning says whether the statement has a constant that could make a load into the type ask for a declaration.
func (o *Options) MayAskForMeaning(event *schema.EventType) bool {
	decided := slices.Concat(o.key, event.Copy.BatchLabels, event.Copy.Sources)
	return !o.AllNew() && slices.ContainsFunc(o.scope.columns, func(constant Column) bool {
		prop, exists := event.Prop(constant.Name)
		return exists && !prop.Form.BatchLabel && !slices.Contains(decided, constant.Name)
	})
}

// withoutEvidentLabels returns those of some properties that are neither remembered nor dated. paired has the events that rows have met.
func (e *events) withoutEvidentLabels(ctx context.Context, names []string, paired match.Span) (doubtful []string, _ error) {
	others := e.Options.scope.without(func(name string) bool { return slices.Contains(names, name) })
	for _, name := range names {
		if slices.Contains(e.knownLabels, name) {
			continue
		}
		if !e.hasDatedValues(name) {
			doubtful = append(doubtful, name)
			continue
		}
		q := others.question(match.AskCount, e.Stmt.Target.Name, paired.Union(e.Options.replaceRange))
		undated, err := e.survey(ctx, q, match.SeekUndated, name)
		if err != nil {
			return nil, err
		}
		if undated.Found {
			doubtful = append(doubtful, name)
		}
	}
	return doubtful, nil
}

// hasDatedValues says whether each value that the load gives a constant or a folder contains a date.
func (e *events) hasDatedValues(name string) bool {
	for i, constant := range e.Options.scope.columns {
		if constant.Name == name {
			return match.ContainsDate(e.Options.scope.values[i])
		}
	}
	return slices.ContainsFunc(e.Partitions, func(p Partition) bool { return p.Name == name && p.IsDated })
}

// survey completes a question with some stored properties, and asks it.
func (e *events) survey(ctx context.Context, q *Question, kind match.Survey, names ...string) (*Answer, error) {
	q.Survey = kind
	for _, prop := range e.storedProps {
		if slices.Contains(names, prop.Name) {
			q.Columns = append(slices.Clip(q.Columns), Column{Name: prop.Name, Type: prop.Type, Surveyed: true})
		}
	}
	return e.Ask(ctx, q)
}

// requireCopies succeeds if the type holds a row under two values of some properties, which are sources then. Otherwise it returns
// the refusal.
func (e *events) requireCopies(ctx context.Context, names []string) error {
	found, err := e.holdsCopies(ctx, names)
	if err != nil || found {
		return err
	}
	return e.askForMeaning(ctx, names)
}

// holdsCopies says whether two stored events differ in some properties, and otherwise at most in labels and in what the file lacks.
func (e *events) holdsCopies(ctx context.Context, names []string) (bool, error) {
	q := &Question{Kind: match.AskCount, Target: e.Stmt.Target.Name, Span: match.Always, CompareIDs: e.hasIDs}
	for _, column := range slices.Concat(e.columns, e.folders) {
		name := column.Name
		isLabel := e.isDeclaredLabel(name) || !e.isSource(name) && (slices.Contains(e.knownLabels, name) || e.hasDatedValues(name))
		if !isLabel && !slices.Contains(names, name) {
			q.Columns = append(q.Columns, Column{Name: name, Type: column.Type})
		}
	}
	answer, err := e.survey(ctx, q, match.SeekCopies, names...)
	return err == nil && answer.Found, err
}

// canDeclare is false while some node may run a release before data format 17.
func (e *events) canDeclare(ctx context.Context) (bool, error) {
	answer, err := e.Ask(ctx, &Question{Kind: match.AskCount, Target: e.Stmt.Target.Name})
	return err == nil && answer.CanDeclare, err
}

// askForMeaning returns the error that has the statement for each meaning of some properties.
func (e *events) askForMeaning(ctx context.Context, names []string) error {
	canDeclare, err := e.canDeclare(ctx)
	if err != nil {
		return err
	}
	advice := "run one of these statements, and then the COPY again"
	if !canDeclare {
		advice = "once all servers are upgraded and the upgrade is final, " + advice
	}
	if len(names) > 1 {
		advice += "; if the properties differ in meaning, run both, each with its own"
	}
	const problem = "the rows would match or remove stored events with another value of %s, which may label a batch or name a source; nothing was changed"
	const choices = `%s:
    -- a batch, such as a file or a run: rows are the same events under any value
    %s;
    -- a source, such as a store or a step: each value has events of its own
    %s;`
	return unclear{diag.New(diag.Invalid, diag.Span{}, problem, phrase.List(names)).
		WithHint(choices, advice, e.labelStatement(names...), e.sourceStatement(names...))}
}

func (e *events) adviceForSource(name string) string {
	return "if it names a source, run " + e.sourceStatement(name)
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
