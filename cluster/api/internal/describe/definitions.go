package describe

import (
	"context"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api/internal/dump"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// definitionBytesAtOnce is about how much text one record of SHOW DEFINITIONS has.
const definitionBytesAtOnce = 1 << 20

// showDefinitions runs SHOW DEFINITIONS.
func (x *Statement) showDefinitions(ctx context.Context, sch *schema.Schema) error {
	definitions, exists := x.Node.Catalog().Definitions(sch.Base)
	if !exists {
		return catalog.NoBase(sch.Name, nil)
	}
	// A script without what is hidden would look whole, and make another base. The values of lists may be personal too.
	if x.Policy(definitions.Schema).Mask != nil {
		return diag.New(diag.Forbidden, diag.Span{}, "the base has PERSONAL attributes, so its definitions need the role personal").
			WithHint("ask an administrator for the role; SHOW SEGMENTS and SHOW TRIGGERS list what you may see")
	}
	choices, err := consent.Of(x.Node, definitions.Schema).Dump(ctx, definitions.Tables)
	if err != nil {
		return err
	}
	columns := schemaOf(definitionColumns)
	if err := x.To.Begin(columns); err != nil {
		return err
	}
	var rows [][]any
	size := 0
	opt := dump.Options{TriggerText: TriggerText, ChannelText: ChannelText, Choices: choices, Bind: x.Bind, Clock: x.Node.Clock(sch), Warn: x.Warn}
	for statement := range dump.Statements(definitions, opt) {
		if size > definitionBytesAtOnce {
			if err := x.record(columns, rows); err != nil {
				return err
			}
			rows = nil
			size = 0
		}
		rows = append(rows, []any{statement})
		size += len(statement)
	}
	return x.record(columns, rows)
}

// showVersions runs SHOW VERSIONS OF. The first row is the current version.
func (x *Statement) showVersions(stmt *ast.ShowVersions) error {
	sch, err := x.Schema()
	if err != nil {
		return err
	}
	current, err := write.SegmentOfKind(stmt.Name, stmt.Kind, "SHOW VERSIONS OF", sch)
	if err != nil {
		return err
	}
	earlier := x.Node.Catalog().EarlierVersions(sch.Base)[current.ID]
	// A replacement since the schema was read has made earlier versions of the current one and its successors.
	since := slices.IndexFunc(earlier, func(g schema.Segment) bool { return g.VersionID() == current.VersionID() })
	var rows [][]any
	for _, version := range append([]schema.Segment{*current}, earlier[since+1:]...) {
		var id, condition, refresh any
		visible := x.Policy(sch).MaySeeVersion(&version, sch)
		if visible {
			condition = orNil(dump.Condition(&version))
		}
		// Guesses of a hidden condition could be tested against its id. That of a static segment does not follow from the condition.
		if visible || version.Static() {
			id = version.VersionID()
		}
		if version.Live() {
			refresh = calendar.FormatDuration(version.Refresh)
		}
		rows = append(rows, []any{id, arrow.Timestamp(version.Created), orNil(version.Author), segmentKind(&version), condition, refresh})
	}
	return x.table([]column{
		{"version_id", textColumn}, {"created", timeColumn}, {"author", textColumn}, {"kind", textColumn}, {"condition", textColumn}, {"refresh", textColumn},
	}, rows...)
}

// descriptionFacts returns the description and the labels of a segment as rows of DESCRIBE.
func descriptionFacts(seg *schema.Segment) (rows [][]any) {
	if seg.Description != "" {
		rows = append(rows, fact("description", seg.Description))
	}
	for _, label := range seg.Labels {
		rows = append(rows, fact("label", label))
	}
	return rows
}

// namedTable is table with a last column display_name, which has a cell for each row. The column is left out if no row has a name.
func (x *Statement) namedTable(cols []column, rows [][]any, displayNames []string) error {
	if strings.Join(displayNames, "") == "" {
		return x.table(cols, rows...)
	}
	for i := range rows {
		rows[i] = append(rows[i], orNil(displayNames[i]))
	}
	return x.table(append(cols, column{"display_name", textColumn}), rows...)
}

// displayNameOf returns the display name of a property of an event type, or with the id 0 that of an attribute.
func displayNameOf(sch *schema.Schema, event schema.EventID, name string) string {
	ev, isEvent := sch.EventByID(event)
	if !isEvent {
		if v, computed := sch.Value(name); computed {
			return v.DisplayName
		}
		a, _ := sch.Attr(name)
		return a.DisplayName
	}
	p, _ := ev.Prop(name)
	return p.DisplayName
}
