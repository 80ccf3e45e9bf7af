package diff

import (
	"context"
	"regexp"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// An export or a WHERE may begin '2026-03-10' in one zone, while replace_since reads it in another. The rows then lack the hours between
// the two instants, and no later range would bring their events back.

// otherZone returns a zone by which the rows may have been chosen, and in which the range is not read. It is nil if there is none.
func otherZone(stmt *ast.CopyFrom, ofFile, ofBase *calendar.Zone) *calendar.Zone {
	switch {
	case ofFile == nil:
		return zoneOfTimeColumn(stmt)
	case stmt.Where != nil: // a DATE begins at the base's midnight
		return ofBase
	}
	return nil
}

// zoneOfTimeColumn returns the zone in a name such as created_utc, or nil.
func zoneOfTimeColumn(stmt *ast.CopyFrom) (zone *calendar.Zone) {
	for _, assign := range stmt.Map {
		if ast.Dotted(assign.Name.Parts) != "time" {
			continue
		}
		ast.Walk(assign.X, func(x ast.Expr) bool {
			if column, isColumn := x.(*ast.Name); isColumn && zone == nil {
				zone = tabular.ZoneInName(ast.Dotted(column.Parts))
			}
			return true
		})
	}
	return zone
}

// rangeIn reads the range to replace in a zone. It is empty if the zone is nil.
func (c constants) rangeIn(zone *calendar.Zone, stmt *ast.CopyFrom) match.Span {
	c.zone = zone
	if c.zone == nil {
		return match.Span{}
	}
	span := match.Always
	for i := range stmt.Options {
		var err error
		switch option := &stmt.Options[i]; option.Key.Name {
		case ast.OptionReplaceSince:
			span.From, err = c.instant(option)
		case ast.OptionReplaceBefore:
			span.To, err = c.instant(option)
		}
		if err != nil {
			return match.Span{}
		}
	}
	return span
}

// spareZoneEdges narrows the range to its other reading. It returns the spans that the range has lost.
func (e *events) spareZoneEdges() []match.Span {
	written := e.Options.replaceRange
	other := e.Options.inOtherZone
	if e.mayHaveUTCDays() {
		other = e.Options.inUTC
	}
	if other.Empty() || e.span.Empty() && e.Stmt.Where == nil {
		return nil
	}
	narrowed := e.narrowedTo(other)
	// An empty range would mean that there is none, and skip its checks.
	if narrowed.Empty() {
		return nil
	}
	e.Options.replaceRange = narrowed
	return []match.Span{{From: written.From, To: narrowed.From}, {From: narrowed.To, To: written.To}}
}

// narrowedTo returns the range with each bound moved inwards to another reading, unless the rows go on beyond that.
func (e *events) narrowedTo(other match.Span) match.Span {
	written := e.Options.replaceRange
	narrowed := written
	if e.span.Empty() || e.span.From >= other.From {
		narrowed.From = max(written.From, other.From)
	}
	if e.span.Empty() || e.span.To-1 <= other.To { // BETWEEN includes the bound itself
		narrowed.To = min(written.To, max(other.To, e.span.To))
	}
	return narrowed
}

// mayHaveUTCDays says whether the file may be an export of days in UTC. Exports of the base's days write their times in UTC too, so
// the rows cannot decide, and the events stay unless the statement does.
func (e *events) mayHaveUTCDays() bool {
	return e.hasUTCTimes && !e.SharesBounds && !e.Options.allowRemoval
}

// timeInUTC matches a time with the offset 0, and Unix time.
var timeInUTC = regexp.MustCompile(`(?i)(\dZ|UTC|GMT|\+00(:?00)?|^\d{10,}(\.\d+)?) *$`)

// isWrittenInUTC says whether a row's time comes from a cell in UTC, or from a typed instant.
func isWrittenInUTC(time plan.Expr, batch *tabular.Batch, row int) (found bool) {
	plan.Walk(time, func(x plan.Expr) {
		prop, isColumn := x.(*plan.Prop)
		if found || !isColumn || ingest.ColumnOf(prop) >= len(batch.Columns) {
			return
		}
		column := &batch.Columns[ingest.ColumnOf(prop)]
		cell := column.Value(row, calendar.UTC)
		found = cell.Kind == schema.KindTimestamp && !column.Local || cell.Kind == schema.KindText && timeInUTC.MatchString(cell.S)
	})
	return found
}

// checkZoneEdges asks about the events that were spared. It must follow the comparison, which takes batch labels out of the scope.
func (e *events) checkZoneEdges(ctx context.Context, edges []match.Span) error {
	var kept int64
	for _, edge := range edges {
		if !edge.Overlaps(e.stored) {
			continue
		}
		stored, err := e.count(ctx, e.Options.scope, edge)
		if err != nil {
			return err
		}
		kept += stored.Count
	}
	if kept == 0 {
		return nil
	}
	why, advice := "the file's days and the base's begin at different times", "for an exact bound, write it like '2026-01-31T00:00:00Z'"
	if e.mayHaveUTCDays() {
		why, advice = "the export may be of days in UTC", "if it is, add timezone = 'UTC', and otherwise timezone = "+phrase.Text(e.Options.zone.Name())
	}
	return e.keepEdge(ctx, counted(kept, "stored event at the edge of the range", "stored events at the edge of the range"), why, advice)
}

// edgeAnswer says whether the export is declared to cover the whole range, or less of it. It is empty if nobody has said.
func (e *events) edgeAnswer() tabular.Topic {
	return e.Options.Accepted.Answer(QuestionRangeEdge, "", tabular.TopicShortRange, tabular.TopicWholeRange)
}

// spareEdges narrows the range to what the export surely covers. It returns the spans for checkZoneEdges.
func (e *events) spareEdges(ctx context.Context) ([]match.Span, error) {
	isExact := e.Options.replaceRange.Empty() || e.edgeAnswer() == tabular.TopicWholeRange
	if isExact {
		return nil, nil
	}
	if err := e.spareLooseStart(ctx); err != nil {
		return nil, err
	}
	return e.spareZoneEdges(), nil
}

// keepEdge asks about some events that the file lacks, and may not have been asked for. They were cancelled, or are still right.
func (e *events) keepEdge(ctx context.Context, events, why, advice string) error {
	answer := e.edgeAnswer()
	if answer == tabular.TopicShortRange {
		e.tally.note("kept, as accept = 'short_range' says: " + events)
		return nil
	}
	return e.stop(ctx, doubt{
		code: QuestionRangeEdge, problem: "the file lacks " + events + ", but " + why, hint: advice,
		answers: []diag.Answer{
			tabular.TopicShortRange.Answer("keep", "the export does not cover these hours, so their events stay"),
			tabular.TopicWholeRange.Answer("remove", "the export covers the range as it is written, so these events are removed"),
		},
	})
}
