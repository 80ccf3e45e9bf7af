package node

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Shards write the history of an attribute themselves. A caller can only fill in the time before it began, and says by this that the
// history is complete: AS OF is refused for that time until then.

// filledHistories returns the histories to which some parts add events, or an error if one of those is too late.
func filledHistories(sch *schema.Schema, parts []change.Part) (filled []*schema.EventType, _ error) {
	for _, part := range parts {
		events, isTrack := part.(*change.Track)
		if !isTrack || events.Rows() == 0 {
			continue
		}
		history, exists := sch.EventByID(events.Event)
		if !exists || !history.IsHistory() {
			continue
		}
		if began, latest := history.History.Recorded, slices.Max(events.Times); latest >= began {
			return nil, diag.New(diag.Invalid, diag.Span{}, "Muster writes %s itself since %s, and a row has the time %s",
				phrase.Name(history.Name), calendar.FormatTimestamp(began), calendar.FormatTimestamp(latest)).
				WithHint("fill in only the time before that; for a later change, write the attribute")
		}
		filled = append(filled, history)
	}
	return filled, nil
}

// noteFilledHistories comes before the write of some parts. Afterwards it could be cut off, and a repeated load would find nothing to write.
func (n *Node) noteFilledHistories(ctx context.Context, sch *schema.Schema, parts []change.Part) error {
	filled, err := filledHistories(sch, parts)
	if err != nil {
		return err
	}
	for _, history := range filled {
		isNoted := func(now *schema.Schema) bool {
			ev, exists := now.EventByID(history.ID)
			return !exists || ev.History.Known == 0
		}
		if isNoted(n.newest(sch)) {
			continue
		}
		_, err := n.ChangeSchema(ctx, sch.Name, func(now *schema.Schema) (*schema.Schema, error) {
			if now.Base != sch.Base {
				return nil, fsm.ErrBaseDropped
			}
			if isNoted(now) {
				return now, nil
			}
			next := now.Clone()
			next.Version++
			ev, _ := next.EventByID(history.ID)
			ev.History.Known = 0
			return next, nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
