package describe

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/live/history"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// defaultDays is how many days SHOW HISTORY shows without LIMIT.
const defaultDays = 30

// showHistory runs SHOW HISTORY OF SEGMENT. It has a row for each day of the segment's life, with the members at the end of that day.
func (x *Statement) showHistory(ctx context.Context, stmt *ast.ShowHistory) error {
	sch, err := x.Schema()
	if err != nil {
		return err
	}
	seg, err := bind.ShowHistory(stmt, sch)
	if err != nil {
		return err
	}
	days, err := historyLimit(stmt.Limit, x.Options(sch).Params)
	if err != nil {
		return err
	}
	zone, err := bind.Zone(sch)
	if err != nil {
		return err
	}
	today := zone.DayOf(x.options(sch).Clock)
	first := max(today-days+1, min(today, zone.DayOf(seg.LiveSince)))
	counts, err := x.Node.CountLive(ctx, sch, []schema.SegmentID{seg.ID}, first)
	if err != nil {
		return err
	}
	rows := dayRows(counts[seg.ID], first, today)
	for i, row := range rows {
		// The transitions come first, since their check needs both counts before either is set to null.
		x.withholdTransitions(ctx, sch, seg, first+int64(i), row[2:])
		withhold(row, x.Policy(sch).MayKnow)
	}
	return x.table(historyColumns, rows...)
}

// dayRows lists the days from first to last. What is recorded for later days, by a clock that ran ahead, counts on the last.
func dayRows(c *node.LiveCounts, first, last int64) [][]any {
	if first > last {
		return nil
	}
	days := make([]feed.DayCount, last-first+1)
	for _, d := range c.Days {
		sum := &days[min(d.Day, last)-first]
		sum.Entered += d.Entered
		sum.Left += d.Left
	}
	// Only the current size is known. Earlier sizes follow by undoing each day's transitions, the newest first.
	rows, members := make([][]any, len(days)), c.Members
	for i, d := range slices.Backward(days) {
		rows[i] = []any{arrow.Date32(first + int64(i)), members, int64(d.Entered), int64(d.Left)}
		members -= d.Net()
	}
	return rows
}

func historyLimit(l *ast.Literal, params map[string]schema.Value) (int64, error) {
	l, err := bind.Limit(l, params)
	if err != nil {
		return 0, err
	}
	if l == nil {
		return defaultDays, nil
	}
	n, err := strconv.ParseUint(l.Text, 10, 63)
	if err != nil || n > feed.KeptDays {
		return 0, diag.New(diag.Limit, l.At, "the daily counts of a segment are kept for %d days", feed.KeptDays).WithHint("write LIMIT %d", feed.KeptDays)
	}
	return int64(n), nil
}

// liveState is the current state of the live segments of a base.
type liveState struct {
	counts map[schema.SegmentID]*node.LiveCounts
	today  int64
	now    int64         // ms
	lag    time.Duration // of all
	stalls map[schema.SegmentID]node.Stall
}

func (s liveState) lagOf(seg *schema.Segment) int64 {
	return max(s.lag, s.stalls[seg.ID].Lag(s.now)).Milliseconds()
}

// errorOf says why a segment is stalled. The reason may quote the condition, so a caller who may not see that gets a general text.
func (s liveState) errorOf(seg *schema.Segment) string {
	stall, stalled := s.stalls[seg.ID]
	if stalled && seg.Text == "" {
		return "it is stalled"
	}
	return stall.Error
}

// liveStateOf returns the state of those of some segments that are live.
func (x *Statement) liveStateOf(ctx context.Context, sch *schema.Schema, segments ...schema.Segment) (liveState, error) {
	var live []schema.SegmentID
	for i := range segments {
		if segments[i].Live() {
			live = append(live, segments[i].ID)
		}
	}
	zone, err := bind.Zone(sch)
	if err != nil {
		return liveState{}, err
	}
	s := liveState{now: x.Node.Clock(sch), stalls: x.Node.Stalls(sch)}
	s.today = zone.DayOf(s.now)
	if len(live) > 0 {
		// The lag is read before the counts, since counting makes the shards catch up.
		s.lag, err = x.Node.LiveLag(ctx, sch)
		if err != nil {
			return s, err
		}
	}
	s.counts, err = x.Node.CountLive(ctx, sch, live, s.today)
	return s, err
}

// liveColumns are the columns of SHOW SEGMENTS that only a live segment fills.
var liveColumns = []column{
	{"entered_today", intColumn}, {"left_today", intColumn}, {"lag_seconds", floatColumn}, {"refresh", textColumn}, {"undecided", intColumn}, {"error", textColumn},
	{"held_back", intColumn},
}

// cells returns the liveColumns of a segment.
func (s liveState) cells(seg *schema.Segment) []any {
	if !seg.Live() {
		return make([]any, len(liveColumns))
	}
	d := s.counts[seg.ID].Days[s.today]
	return []any{int64(d.Entered), int64(d.Left), float64(s.lagOf(seg)) / 1000, calendar.FormatDuration(seg.Refresh), s.counts[seg.ID].Undecided, orNil(s.errorOf(seg)), s.counts[seg.ID].HeldBack}
}

// liveFacts returns what DESCRIBE SEGMENT says only of a live segment.
func (x *Statement) liveFacts(ctx context.Context, sch *schema.Schema, seg *schema.Segment) ([][]any, error) {
	if !seg.Live() {
		return nil, nil
	}
	s, err := x.liveStateOf(ctx, sch, *seg)
	if err != nil {
		return nil, err
	}
	since, err := x.Node.SegmentHistorySince(ctx, sch, seg.ID)
	if err != nil {
		return nil, err
	}
	d := s.counts[seg.ID].Days[s.today]
	facts := [][]any{
		{"entered today", nil, int64(d.Entered), nil}, {"left today", nil, int64(d.Left), nil},
		fact("live since", string(calendar.AppendTimestamp(nil, seg.LiveSince))),
		fact("history since", string(calendar.AppendTimestamp(nil, max(seg.LiveSince, since)))),
		fact("lag", calendar.FormatDuration(s.lagOf(seg))), fact("refresh", calendar.FormatDuration(seg.Refresh)),
		{"undecided", nil, s.counts[seg.ID].Undecided, nil},
	}
	if why := s.errorOf(seg); why != "" {
		facts = append(facts, fact("error", why))
	}
	return facts, nil
}

// withTransitions puts a contact's transitions among the rows of its events, the newest first. A transition stands above an event of
// the same instant, which may have caused it.
func withTransitions(sch *schema.Schema, events [][]any, h *history.Contact) [][]any {
	names := map[schema.SegmentID]string{}
	for i := range sch.Segments {
		names[sch.Segments[i].ID] = sch.Segments[i].Name
	}
	var rows [][]any
	for _, t := range h.Newest {
		rows = append(rows, []any{arrow.Timestamp(t.At), t.Verb(), names[t.Segment()], orNil(causeOf(t))})
	}
	rows = append(rows, events...)
	slices.SortStableFunc(rows, func(a, b []any) int { return cmp.Compare(b[0].(arrow.Timestamp), a[0].(arrow.Timestamp)) })
	if h.More > 0 {
		rows = append(rows, []any{nil, "more", nil, fmt.Sprintf("%s; LIMIT %d shows all", phrase.Counted(uint64(h.More), "older transition"), h.More+len(h.Newest))})
	}
	return rows
}

// causeOf returns the cause of a transition as SHOW CONTACT prints it. It is empty for one that was recorded without a cause. The due
// instant is named only if it is a second or more earlier.
func causeOf(t history.Transition) string {
	text := t.Origin.Cause().String()
	if t.At-t.Due >= calendar.Second {
		text += ", due " + calendar.FormatTimestamp(t.Due)
	}
	if t.Origin.Silent() {
		text += ", silent"
	}
	return text
}
