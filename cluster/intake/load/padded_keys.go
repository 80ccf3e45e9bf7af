package load

import (
	"context"
	"fmt"
	"slices"

	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/storage/schema"
)

// notePaddedKeys warns if a new property cannot find some rows of a look-up. The rows are in, so a failure is only reported.
func (l *loader) notePaddedKeys(ctx context.Context) {
	rows := l.mapping.rows
	if l.comparedBy != nil { // that run has made the columns
		rows = l.comparedBy.mapping.rows
	}
	q := &diff.Question{Kind: diff.AskPaddedKeys, Target: l.Stmt.Target.Name}
	for _, made := range rows.Report().New {
		if slices.ContainsFunc(rows.Schema().Tables, func(t schema.Table) bool { return t.Key == made.Name }) {
			q.Columns = append(q.Columns, diff.Column{Name: made.Name, Type: made.Type})
		}
	}
	if len(q.Columns) == 0 {
		return
	}
	answer, err := l.ask(ctx, q)
	if err != nil {
		l.report.note(fmt.Sprintf("the new properties could not be compared with the keys of the look-ups: %v", err))
		return
	}
	l.report.notes = append(l.report.notes, tabular.NoticesOf(answer.Warnings...)...)
}
