package describe

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/query/views"
	"github.com/musterdb/muster/storage/schema"
)

func (x *Statement) showViews(sch *schema.Schema) error {
	var rows [][]any
	p := x.Policy(sch)
	for i := range sch.Views {
		v := p.View(&sch.Views[i])
		rows = append(rows, []any{v.Name, views.DialectOf(v).String(), orNil(v.Text), arrow.Timestamp(v.Created)})
	}
	return x.table([]column{{"view", textColumn}, {"dialect", textColumn}, {"query", textColumn}, {"created", timeColumn}}, rows...)
}

// describeView shows the definition of a view, its columns and its readers.
func (x *Statement) describeView(ctx context.Context, sch *schema.Schema, v *schema.View) error {
	shown := x.Policy(sch).View(v)
	rows := [][]any{fact("kind", "view"), fact("dialect", views.DialectOf(v).String())}
	if shown.Text != "" {
		rows = append(rows, fact("query", shown.Text))
	}
	columns, err := relational.ViewColumns(ctx, v.Name, sch, x.options(sch))
	if err != nil && shown.Text != "" { // the error may quote the text
		return err
	}
	for _, c := range columns {
		rows = append(rows, fact("column", phrase.Name(c.Name)+" "+c.X.Type().Type.String()))
	}
	for _, other := range sch.Views {
		if slices.Contains(other.Reads, v.Name) {
			rows = append(rows, fact("used by", "view "+phrase.Name(other.Name)))
		}
	}
	reads := func(d *schema.Segment) bool {
		return slices.ContainsFunc(d.Views, func(use schema.ViewUse) bool { return use.Name == v.Name })
	}
	for _, name := range segmentNames(sch, reads) {
		rows = append(rows, fact("used by", "segment "+phrase.Name(name)))
	}
	return x.facts(rows)
}

// withUpkeep adds to the liveColumns of a segment what these say of refreshes and views.
func withUpkeep(cells []any, sch *schema.Schema, seg *schema.Segment) []any {
	at := func(name string) *any {
		return &cells[slices.IndexFunc(liveColumns, func(c column) bool { return c.name == name })]
	}
	if seg.Refreshes() {
		*at("refresh") = calendar.FormatDuration(seg.Refresh)
	}
	if why := upkeepError(sch, seg); why != "" {
		*at("error") = why
	}
	return cells
}

// upkeepFacts is withUpkeep for DESCRIBE SEGMENT.
func upkeepFacts(sch *schema.Schema, seg *schema.Segment) (rows [][]any) {
	if seg.Refreshes() {
		rows = append(rows, fact("refresh", calendar.FormatDuration(seg.Refresh)), fact("refreshed", calendar.FormatTimestamp(seg.Refreshed)))
	}
	if why := upkeepError(sch, seg); why != "" {
		rows = append(rows, fact("error", why))
	}
	return rows
}

// upkeepError says why a segment does not follow its condition as it was written, or is empty.
func upkeepError(sch *schema.Schema, seg *schema.Segment) string {
	if seg.Failure != "" {
		return "the last refresh has failed, so the members are those of the one before: " + seg.Failure
	}
	if view := sch.MissingView(seg); view != "" {
		return "the view " + phrase.Name(view) + " has been dropped, so the segment keeps its last meaning"
	}
	return ""
}
