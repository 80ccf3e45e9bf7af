package consent

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Reading stored events by SELECT statements.

// selectedRow is a row of an answer. It is valid while it is visited, and so are its texts.
type selectedRow struct {
	record arrow.Record
	row    int
}

// text returns a column's value as a text. That is empty for null, and if the answer has no such column.
func (s selectedRow) text(column string) string {
	for i, values := range s.record.Columns() {
		if s.record.ColumnName(i) == column && values.IsValid(s.row) {
			return values.ValueStr(s.row)
		}
	}
	return ""
}

// time returns the first column, in ms.
func (s selectedRow) time() int64 { return int64(s.record.Column(0).(*array.Timestamp).Value(s.row)) }

// eventID returns the hash in the column event_id. That is 0 for null, and if the answer has no such column.
func (s selectedRow) eventID() uint64 {
	for i, values := range s.record.Columns() {
		if ids, isKey := values.(*array.Uint64); isKey && s.record.ColumnName(i) == "event_id" && ids.IsValid(s.row) {
			return ids.Value(s.row)
		}
	}
	return 0
}

// selectRows visits the rows of a statement. No mask applies.
func (r Record) selectRows(ctx context.Context, statement string, visit func(selectedRow) error) error {
	stmt, err := parse.Statement(statement)
	if err != nil {
		return err
	}
	ctx = linearizable(ctx)
	for {
		sch := r.schema()
		q, err := bind.Query(stmt, sch, bind.Options{Clock: r.node.Clock(sch), Tables: r.node.Tables(sch), PastRetention: true})
		if err != nil {
			return err
		}
		begun := false
		err = r.node.Select(ctx, q, sch, func(record arrow.Record) error {
			begun = true
			for row := range int(record.NumRows()) {
				if err := visit(selectedRow{record, row}); err != nil {
					return err
				}
			}
			return nil
		})
		if begun || !node.IsOutdated(ctx, r.node, sch, err) || r.schema() == sch {
			return err
		}
	}
}

// selectEvents returns a statement that reads all that makes the events of a condition choices.
func (c *choiceEvents) selectEvents(condition string) string {
	meaning := &c.event.Meaning
	columns := []string{"time", "contact"}
	for _, name := range []string{meaning.RoleBy, meaning.IgnoreIf, c.campaignBy(), "trigger", "channel", providerKind, "reason", "permanent", "topic"} {
		if _, exists := c.event.Prop(name); exists && !slices.Contains(columns, phrase.WholeName(name)) {
			columns = append(columns, phrase.WholeName(name))
		}
	}
	if c.event.HasID {
		columns = append(columns, "event_id")
	}
	return "SELECT " + strings.Join(columns, ", ") + " FROM " + phrase.WholeName(c.event.Name) + " WHERE " + condition
}

// instant returns the literal of a time in ms.
func instant(ms int64) string { return "'" + time.UnixMilli(ms).UTC().Format(time.RFC3339Nano) + "'" }

// propertyAsText returns an expression with the value of a property as a text. That is empty for null, and if the type lacks the property.
func propertyAsText(ev *schema.EventType, name string) string {
	if _, exists := ev.Prop(name); !exists {
		return "''"
	}
	return "concat(" + phrase.WholeName(name) + ", '')"
}

// inTexts returns the condition that an expression is one of some texts.
func inTexts(expression string, texts []string) string {
	quoted := make([]string, len(texts))
	for i, text := range texts {
		quoted[i] = lex.Quote(text, '\'')
	}
	return expression + " IN (" + strings.Join(quoted, ", ") + ")"
}
