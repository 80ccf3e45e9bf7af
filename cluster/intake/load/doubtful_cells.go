package load

import (
	"fmt"
	"slices"

	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/phrase"
)

// The word NULL, "" and a decomposed accent are stored as they are written, which loses nothing in an ordinary column. But in a column
// that identifies a contact, an event or a recipient, another spelling is another row or address. A strict load stops there.

// doubtfulCells is what a strict load has seen in one column.
type doubtfulCells struct {
	decomposed   string // the first such word
	hasEmptyText bool   // and the statement does not say what "" means
}

func (l *loader) watchDoubtfulCells(batch *tabular.Batch) {
	if l.strict == nil {
		return
	}
	for i := range batch.Columns {
		if i == len(l.doubtful) {
			l.doubtful = append(l.doubtful, doubtfulCells{})
		}
		seen, column := &l.doubtful[i], &batch.Columns[i]
		if seen.decomposed == "" {
			seen.decomposed = column.Apart()
		}
		if !seen.hasEmptyText && l.mapping.options.Dialect.Empty == tabular.EmptyByFile {
			seen.hasEmptyText = hasEmptyText(column, batch.Rows)
		}
	}
}

// hasEmptyText says whether a column of a format without types has "" as a value.
func hasEmptyText(column *tabular.Column, rows int) bool {
	if !column.Untyped || column.Kinds != nil {
		return false
	}
	for row := range rows {
		if !column.Null(row) && len(column.Texts.At(row)) == 0 {
			return true
		}
	}
	return false
}

// noteDoubtfulIdentities adds the notices at which a strict load stops. They are silent, since the report mentions such cells anyway.
func (l *loader) noteDoubtfulIdentities() {
	for _, i := range l.identifyingColumns() {
		if i >= len(l.doubtful) {
			continue
		}
		seen, column := l.doubtful[i], l.report.fileColumns[i]
		note := func(topic tabular.Topic, cell string, remedies ...string) {
			text := fmt.Sprintf("%s has %s, and its values decide which row or recipient is meant", phrase.Name(column), cell)
			l.report.notes = append(l.report.notes, tabular.Notice{Topic: topic, Text: text, Remedies: remedies, Silent: true})
		}
		if word := l.mapping.rows.KeptNullWord(column); word != "" {
			note(tabular.TopicNulls, "the text "+phrase.Text(word), "WITH (null = "+phrase.Text(word)+")")
		}
		if seen.hasEmptyText {
			note(tabular.TopicNulls, `"" as an empty text`, "WITH (empty = 'null')", "WITH (empty = 'text')")
		}
		if seen.decomposed != "" {
			note(tabular.TopicFormats, phrase.Text(seen.decomposed)+" with a decomposed accent", "WITH (encoding = 'utf-8-mac')")
		}
	}
}

// identifyingColumns returns nothing for a load that is not strict. Of the properties that are only compared, it counts those that
// have made a row differ from a stored event, so that it would be stored beside it.
func (l *loader) identifyingColumns() []int {
	plan, sch := l.mapping.rows.Plan(), l.mapping.rows.Schema()
	if l.strict == nil || plan == nil {
		return nil
	}
	fields := slices.Concat(l.eventIdentifiers(sch), fieldsOfChannels(sch, l.Stmt.Target.Name))
	if l.report.tally != nil {
		fields = append(fields, l.report.tally.Distinguishing...)
	}
	if plan.Event == nil && plan.Table == nil {
		fields = append(fields, plan.By)
		if l.suppressions != nil {
			fields = append(fields, l.suppressions.Attributes...)
		}
	}
	return ingest.IdentifyingColumns(plan, fields)
}
