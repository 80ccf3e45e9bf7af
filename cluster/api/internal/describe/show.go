package describe

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/storage/schema"
)

// show runs SHOW.
func (x *Statement) show(ctx context.Context, stmt *ast.Show) error {
	// These are about the server, and need no base.
	switch stmt.Kind {
	case ast.ShowBases:
		return x.showBases(ctx)
	case ast.ShowUsage:
		return x.showUsage(ctx)
	case ast.ShowStorage:
		return x.showStorage(ctx)
	case ast.ShowQueries:
		return x.showQueries(ctx)
	case ast.ShowTokens:
		return x.showPrincipals(ast.Token)
	case ast.ShowUsers:
		return x.showPrincipals(ast.User)
	case ast.ShowGrants:
		return x.showGrants()
	case ast.ShowNodes:
		return x.showNodes(ctx)
	case ast.ShowGroups:
		return x.showGroups(ctx)
	}
	sch, err := x.Schema()
	if err != nil {
		return err
	}
	switch stmt.Kind {
	case ast.ShowAttributes:
		return x.showAttributes(sch)
	case ast.ShowSegments:
		return x.showSegments(ctx, sch)
	case ast.ShowWaterfalls:
		return x.showWaterfalls(sch)
	case ast.ShowViews:
		return x.showViews(sch)
	case ast.ShowLookups:
		return x.showLookups(sch)
	case ast.ShowTriggers:
		return x.showTriggers(ctx, sch)
	case ast.ShowSources:
		return x.showSources(ctx, sch)
	case ast.ShowDefinitions:
		return x.showDefinitions(ctx, sch)
	case ast.ShowLists:
		return x.showLists(sch)
	case ast.ShowObjects:
		return x.showEvents(ctx, sch, true)
	}
	return x.showEvents(ctx, sch, false)
}

func (x *Statement) showBases(ctx context.Context) error {
	var rows [][]any
	for _, s := range x.Bases(policy.AnyRole) {
		stats, err := x.Node.Stats(ctx, s)
		if err != nil {
			return err
		}
		rows = append(rows, []any{s.Name, s.ZoneName(), s.Options.Mode.String(), int64(s.Options.Spread), x.number(s, stats.Contacts)})
	}
	return x.table([]column{{"base", textColumn}, {"timezone", textColumn}, {"schema", textColumn}, {"spread", intColumn}, {"contacts", intColumn}}, rows...)
}

func (x *Statement) showAttributes(sch *schema.Schema) error {
	var rows [][]any
	var displayNames []string
	p := x.Policy(sch)
	hasHistories := sch.HasHistories()
	for _, a := range slices.Concat(schema.SystemAttributes(), sch.Attrs, bind.ValueAttributes(sch)) {
		var expression any
		if v, computed := sch.Value(a.Name); computed {
			expression = orNil(p.Segment(v).Text)
		}
		personal := "no"
		if a.Personal {
			personal = "yes"
		}
		row := []any{a.Name, a.Type.String(), personal, expression}
		if history, exists := sch.HistoryOf(a); exists {
			row = append(row, calendar.FormatDuration(history.Keep.Milliseconds()), arrow.Timestamp(history.History.Recorded))
		} else if hasHistories {
			row = append(row, nil, nil)
		}
		rows = append(rows, row)
		displayNames = append(displayNames, a.DisplayName)
	}
	columns := []column{{"attribute", textColumn}, {"type", textColumn}, {"personal", textColumn}, {"expression", textColumn}}
	if hasHistories {
		columns = append(columns, column{"history", textColumn}, column{"recorded_since", timeColumn})
	}
	return x.namedTable(columns, rows, displayNames)
}

// showEvents lists the event types or the types of objects.
func (x *Statement) showEvents(ctx context.Context, sch *schema.Schema, objects bool) error {
	stats, err := x.Node.Stats(ctx, sch)
	if err != nil {
		return err
	}
	var rows [][]any
	var displayNames []string
	for _, e := range sch.Events {
		if e.Object != objects {
			continue
		}
		number := x.number(sch, stats.Events[e.ID])
		// The minimum counts contacts, and one contact may have all these events.
		if number != nil && !x.enoughMatch(ctx, sch, "count("+lex.Quote(e.Name, '"')+") > 0") {
			number = nil
		}
		rows = append(rows, []any{e.Name, nil, nil, number})
		displayNames = append(displayNames, e.DisplayName)
		for _, p := range e.Props {
			rows = append(rows, []any{e.Name, p.Name, p.Type.String(), nil})
			displayNames = append(displayNames, p.DisplayName)
		}
	}
	what := "event"
	if objects {
		what = "object"
	}
	return x.namedTable([]column{{what, textColumn}, {"property", textColumn}, {"type", textColumn}, {what + "s", intColumn}}, rows, displayNames)
}

// showUsage lists what each base holds, for billing.
func (x *Statement) showUsage(ctx context.Context) error {
	var rows [][]any
	for _, s := range x.Node.Catalog().Bases() {
		if catalog.IsHidden(s.Name) {
			continue
		}
		used, err := x.Node.UsageOf(ctx, s)
		if err != nil && x.Node.Catalog().BaseByID(s.Base) == nil {
			continue // dropped meanwhile
		}
		if err != nil {
			return err
		}
		var quota any
		if s.Options.Quota != 0 {
			quota = s.Options.Quota
		}
		rows = append(rows, []any{s.Name, int64(used.Contacts), int64(used.Events), used.Bytes, quota, s.Options.Frozen})
	}
	numbers := columnsOf(intColumn, "contacts", "events", "bytes", "quota")
	return x.table(slices.Concat(columnsOf(textColumn, "base"), numbers, columnsOf(boolColumn, "frozen")), rows...)
}

// showStorage lists where the memory is: by base and part, then the process as the system sees it.
func (x *Statement) showStorage(ctx context.Context) error {
	var rows [][]any
	for _, s := range x.Node.Catalog().Bases() {
		name := x.Node.Catalog().ShownName(s)
		// With a base in the request, list that base and the system base of its sources.
		if x.Base != "" && x.Base != s.Name && (!catalog.IsAnnex(s.Name) || name != x.Base+catalog.AnnexSuffix) {
			continue
		}
		stats, err := x.Node.Stats(ctx, s)
		if err != nil {
			return err
		}
		for _, u := range stats.Usage {
			rows = append(rows, []any{name, u.Part, u.Name, u.Bytes})
		}
	}
	for _, u := range x.Node.ProcessUsage() {
		rows = append(rows, []any{nil, u.Part, u.Name, u.Bytes})
	}
	return x.table([]column{{"base", textColumn}, {"part", textColumn}, {"name", textColumn}, {"bytes", intColumn}}, rows...)
}

// showSegments lists the segments. Only static and live ones have their number of members: a plain one would have to be evaluated, which
// COUNT and DESCRIBE SEGMENT do.
func (x *Statement) showSegments(ctx context.Context, sch *schema.Schema) error {
	live, err := x.liveStateOf(ctx, sch, sch.Segments...)
	if err != nil {
		return err
	}
	var rows [][]any
	p := x.Policy(sch)
	for i := range sch.Segments {
		// From here on seg lacks its condition if the caller may not see that.
		seg := p.Segment(&sch.Segments[i])
		about := []any{orNil(p.VersionID(&sch.Segments[i])), orNil(seg.Description), seg.Labels}
		if seg.Waterfall() {
			for _, part := range partRows(seg) {
				rows = append(rows, slices.Concat(part, withUpkeep(live.cells(seg), sch, seg), about))
			}
			continue
		}
		var members any
		if seg.Static() {
			n, err := x.Node.CountMembers(ctx, seg.Attr, sch)
			if err != nil {
				return err
			}
			members = int64(n)
		} else if seg.Live() {
			members = live.counts[seg.ID].Members
		}
		cells := withUpkeep(live.cells(seg), sch, seg)
		x.withholdTransitions(ctx, sch, seg, live.today, cells)
		row := slices.Concat([]any{seg.Name, segmentKind(seg), members, orNil(seg.Text), arrow.Timestamp(seg.Created)}, cells, about)
		// A number is null if it is below the minimum, or if the segment is hidden.
		rows = append(rows, withhold(row, func(n int64) bool { return p.MayKnow(n) && !p.Mask.Segment(seg.ID) }))
	}
	return x.table(slices.Concat([]column{
		{"segment", textColumn}, {"kind", textColumn}, {"members", intColumn}, {"condition", textColumn}, {"created", timeColumn},
	}, liveColumns, []column{{"version_id", textColumn}, {"description", textColumn}, {"labels", setColumn}}), rows...)
}

// partRows lists the parts of a waterfall, which conditions use like segments.
func partRows(seg *schema.Segment) [][]any {
	var rows [][]any
	for _, p := range seg.Parts {
		rows = append(rows, []any{partName(seg, p), segmentKind(seg), nil, orNil(p.Text), arrow.Timestamp(seg.Created)})
	}
	return rows
}

// partName is what a part of a waterfall is called in a condition, but for quotes.
func partName(seg *schema.Segment, p schema.Part) string { return seg.Name + "." + p.Name }

// segmentKind names the kind of a segment.
func segmentKind(seg *schema.Segment) string {
	switch {
	case seg.Waterfall():
		return "waterfall"
	case seg.Live():
		return "live"
	case seg.Building:
		return "static, being filled"
	case seg.Static():
		return strings.ToLower(ast.SegmentStatic.String())
	}
	return "condition"
}

// Running is a running statement, as SHOW QUERIES lists it.
type Running struct {
	Number                  uint64
	Base, Text, Client, Who string
	Node                    string // empty outside of a cluster
	Elapsed                 time.Duration
	Rows                    int64 // answered or changed so far
}

// showQueries has the column who only for a caller who has logged in.
func (x *Statement) showQueries(ctx context.Context) error {
	cols := []column{
		{"query", intColumn}, {"base", textColumn}, {"statement", textColumn}, {"seconds", floatColumn}, {"rows", intColumn}, {"client", textColumn},
	}
	if x.Who != nil {
		cols = append(cols, column{"who", textColumn})
	}
	var rows [][]any
	for _, q := range x.Running(ctx) {
		row := []any{int64(q.Number), orNil(q.Base), q.Text, q.Elapsed.Seconds(), q.Rows, orNil(q.Client), orNil(q.Who)}
		rows = append(rows, append(row[:len(cols)], q.Node))
	}
	return x.tableOfNodes(cols, rows...)
}

// tableOfNodes is table for rows that end in the name of a node. Only a cluster has that column.
func (x *Statement) tableOfNodes(cols []column, rows ...[]any) error {
	if x.Node.Name() != "" {
		cols = append(cols, column{"node", textColumn})
	}
	for i := range rows {
		rows[i] = rows[i][:len(cols)]
	}
	return x.table(cols, rows...)
}
