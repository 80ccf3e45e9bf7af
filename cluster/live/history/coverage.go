package history

import (
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// needs returns the instant from which on a query needs all transitions. needed is false if the query matches nobody anyway.
func needs(x *plan.History, liveSince int64) (from int64, needed bool) {
	if x.Fn == plan.Stayed {
		return x.From, x.From > liveSince
	}
	from = max(x.From, liveSince)
	return from, from <= x.To
}

// Lacks says whether a live segment with the condition x, whose window moves with the clock, needs transitions from before keptSince.
func Lacks(x *plan.History, seg *schema.Segment, keptSince int64) bool {
	return max(x.From, seg.LiveSince) < keptSince
}

// Covers returns an error if a statement asks for more of a segment's history than there is. All transitions are kept from
// completeSince on.
func Covers(x *plan.History, seg *schema.Segment, completeSince, now int64) error {
	from, needed := needs(x, seg.LiveSince)
	tooYoung := !needed && x.Fn == plan.Stayed && x.Direct
	switch {
	case needed && from < completeSince, tooYoung && seg.LiveSince < completeSince:
		return Dropped(x, seg, completeSince, now)
	case !tooYoung:
		return nil
	}
	name := phrase.Name(seg.Name)
	return diag.New(diag.Invalid, diag.Span{}, "FOR asks who was in %s at %s, and the segment is live only since %s", name, instant(x.From-1), instant(seg.LiveSince)).
		WithHint("%swho fitted its condition at one instant is IN SEGMENT %s AS OF '%s'", longest("FOR", x.To-seg.LiveSince), name, instant(x.From-1))
}

// DroppedError says that a query needs transitions that are no longer kept. It wraps a *diag.Error.
type DroppedError struct{ error }

// Unwrap returns the *diag.Error.
func (e DroppedError) Unwrap() error { return e.error }

// Dropped returns the DroppedError of a query, with the window that would work.
func Dropped(x *plan.History, seg *schema.Segment, completeSince, now int64) error {
	if x.Fn == plan.Stayed && x.From > x.To { // it asks who was a member at one instant
		return DroppedError{diag.New(diag.Limit, diag.Span{}, "AS OF reaches back further than the history of %s is kept, which is since %s", phrase.Name(seg.Name), instant(completeSince)).
			WithHint("ask for a later time, or write the segment's condition out; a segment keeps as many transitions as its share of --transitions has room for")}
	}
	word := [...]string{plan.Entered: "ENTERED", plan.Left: "LEFT", plan.Stayed: "FOR"}[x.Fn]
	works := longest("WITHIN", now-completeSince)
	if x.Fn == plan.Stayed {
		works = longest("FOR", x.To-completeSince)
	}
	return DroppedError{diag.New(diag.Limit, diag.Span{}, "%s reaches back further than the history of %s is kept, which is since %s", word, phrase.Name(seg.Name), instant(completeSince)).
		WithHint("%sa segment keeps as many transitions as its share of --transitions has room for", works)}
}

// longest begins a hint with the longest duration in one whole unit that fits into some ms. It is empty below a second.
func longest(word string, ms int64) string {
	for _, unit := range []int64{calendar.Day, calendar.Hour, 60_000, 1000} {
		if ms >= unit {
			return "write " + word + " " + calendar.FormatDuration(ms-ms%unit) + " at most; "
		}
	}
	return ""
}

func instant(ms int64) []byte { return calendar.AppendTimestamp(nil, ms) }
