package report

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/marketing/campaign"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

// Operators plans and runs a SELECT with joins, under the caller's access.
type Operators struct {
	Plan func(context.Context, *ast.Select, bind.Options) (relational.Statement, error)
	Run  func(context.Context, *relational.Plan, func(arrow.Record) error) error
}

// statement is a SELECT in the making. What differs between mailings is in its tables (table.go), which are joined to the events. So the shards
// compile the same few scans for any number of mailings.
//
// The shards must run all but the last merging, since only there does memory not grow with the contacts. So each join is by contact or to a
// table, and LEFT JOIN stands for NOT EXISTS, which over a UNION would run for each row on the node that was asked.
type statement struct {
	tables      []*table
	definitions []string         // of WITH, in the order in which they depend on each other
	channels    []schema.Segment // whose refusals it reads; see placeRefusalTimes
}

// define names a query for the later ones.
func (s *statement) define(name, format string, args ...any) {
	s.definitions = append(s.definitions, name+" AS ("+fmt.Sprintf(format, args...)+")")
}

// text returns the statement that ends with a query.
func (s *statement) text(query string) string {
	with := append(s.placeholders(), s.definitions...)
	return "WITH " + strings.Join(with, ", ") + " " + query
}

// run ends a statement with a query, and calls use with each row. The row and its texts are valid during the call.
func (r *reporter) run(ctx context.Context, s *statement, query string, use func([]schema.Value)) error {
	tree, err := r.plan(ctx, s, query)
	if err != nil {
		return campaign.Unplaced(err)
	}
	row := make([]schema.Value, len(tree.Answer))
	return r.operators.Run(ctx, tree, func(rec arrow.Record) (err error) {
		for at := range int(rec.NumRows()) {
			for i := range row {
				row[i], err = answer.ValueAt(rec.Column(i), at, tree.Answer[i].X.Type().Type)
				if err != nil {
					return err
				}
			}
			use(row)
		}
		return nil
	})
}

func (r *reporter) plan(ctx context.Context, s *statement, query string) (*relational.Plan, error) {
	parsed, err := parse.Statement(s.text(query))
	if err != nil {
		return nil, err
	}
	opt := r.WithoutParameters()
	opt.Rows = r.estimateRows
	planned, err := r.operators.Plan(ctx, parsed.(*ast.Select), opt)
	if err != nil {
		return nil, err
	}
	if planned.Tree == nil {
		return nil, errors.New("a statement of the report was planned without its joins")
	}
	if err := s.fillTables(planned.Tree); err != nil {
		return nil, err
	}
	planned.Tree.HasLargeBroadcasts = true
	return planned.Tree, r.placeRefusalTimes(planned.Tree, s.channels)
}

// fewestEstimatedRows makes any scan look larger than the placeholder of a table. Otherwise the planner would join the table to the events
// of a rare type, and not these to the table. The shards cannot run that join, nor any above it.
const fewestEstimatedRows = 10_000

func (r *reporter) estimateRows(table schema.EventID) (rows int64, isKnown bool) {
	rows, isKnown = r.Node.EstimateRows(r.Schema, table)
	return max(rows, fewestEstimatedRows), isKnown
}

// from names the schema, since a definition of the statement may be called like the event type.
func from(events campaign.Events) string {
	source := "FROM " + ast.PublicSchema + "." + campaign.Name(events.Type.Name) + " AS this_event"
	return source + where(events.Filter)
}

// where leaves out the conditions that are empty.
func where(conditions ...string) string {
	if all := campaign.AllOf(conditions...); all != "" {
		return " WHERE " + all
	}
	return ""
}

func unionOf(queries []string) string { return strings.Join(queries, " UNION ALL ") }

// span is the first and the last of some times, ms.
type span struct {
	first, last int64
	exists      bool
}

func spanOf(first, last schema.Value) span { return span{first.I, last.I, !first.Null()} }

func (s span) with(other span) span {
	switch {
	case !s.exists:
		return other
	case !other.exists:
		return s
	}
	return span{min(s.first, other.first), max(s.last, other.last), true}
}

func (s span) overlaps(other span) bool {
	return s.exists && other.exists && s.first <= other.last && other.first <= s.last
}

// holds returns the condition that a time is in the span.
func (s span) holds(time string) string {
	return notBefore(time, s.first) + " AND " + time + " <= " + campaign.Instant(s.last)
}

func notBefore(time string, ms int64) string { return time + " >= " + campaign.Instant(max(ms, 0)) }
