package diff

import (
	"context"
	"slices"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
)

// Tuesday's export after Monday's has the same rows as the paid orders after all orders. So no evidence in a file shows that a constant
// or a folder is a batch label, and a wrong guess loses events. Where a load would match rows across values, the first of these decides:
//
//  1. The key has the property, or the type declares it.
//  2. It is a label if the type remembers it as one, or if the old and the new values all contain a date.
//  3. It is a source if the type already holds a row under two of its values.
//  4. The load is refused.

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
		advice += "; " + ifMeaningsDiffer
	}
	const problem = "the rows would match or remove stored events with another value of %s, which may label a batch or name a source; nothing was changed"
	const choices = `%s:
    -- ` + meaningOfBatch + `
    %s;
    -- ` + meaningOfSource + `
    %s;`
	return unclear{diag.New(diag.Invalid, diag.Span{}, problem, phrase.List(names)).
		WithHint(choices, advice, e.labelStatement(names...), e.sourceStatement(names...))}
}

func (e *events) adviceForSource(name string) string {
	return "if it names a source, run " + e.sourceStatement(name)
}
