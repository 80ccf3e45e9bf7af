package node

import (
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Every way in gives the events of its users a schema.IDCheck, which knows only what the rows say. This file fits it to the event type:
//
//   - A type that keeps every row gets no check.
//   - With a declared ID no time is compared: the id is known to name one event, however its retries are dated.
//
// Events that Muster makes itself have no check. Of those only a type with an ID drops any.

// ChecksIDs says whether the shards look up the ids of a type's new events.
func (n *Node) ChecksIDs(ctx context.Context, sch *schema.Schema, event schema.EventID) (bool, error) {
	ev, exists := n.newest(sch).EventByID(event)
	switch {
	case !exists, n.cat.ClusterVersion() < catalog.VersionOfSafeDefaults:
		return false, nil
	case !ev.HasID && ev.Repeats == schema.RepeatsUnexamined:
		rule, err := n.examineRepeats(ctx, sch, event)
		return rule == schema.RepeatsChecked, err
	}
	return ev.ChecksIDs(), nil
}

// withFittingIDChecks returns the change itself if all its checks fit.
func (n *Node) withFittingIDChecks(ctx context.Context, sch *schema.Schema, ch *change.Change) (*change.Change, error) {
	return fitIDChecks(sch, ch, func(event schema.EventID) (bool, error) { return n.ChecksIDs(ctx, sch, event) })
}

func fitIDChecks(sch *schema.Schema, ch *change.Change, checksIDs func(schema.EventID) (bool, error)) (*change.Change, error) {
	out := ch
	for i, part := range ch.Parts {
		track, isTrack := part.(*change.Track)
		if !isTrack || track.IDCheck == nil {
			continue
		}
		check, err := fittingIDCheck(sch, track, checksIDs)
		if err != nil {
			return nil, err
		}
		if check == track.IDCheck {
			continue
		}
		if out == ch {
			out = &change.Change{Header: ch.Header, Parts: slices.Clone(ch.Parts)}
		}
		fitted := *track
		fitted.IDCheck = check
		out.Parts[i] = &fitted
	}
	return out, nil
}

func fittingIDCheck(sch *schema.Schema, track *change.Track, checksIDs func(schema.EventID) (bool, error)) (*schema.IDCheck, error) {
	if !slices.ContainsFunc(track.EventIDs, func(id uint64) bool { return id != 0 }) {
		return nil, nil
	}
	isChecked, err := checksIDs(track.Event)
	if err != nil || !isChecked {
		return nil, err
	}
	if ev, exists := sch.EventByID(track.Event); exists && ev.HasID && track.IDCheck.ComparesTimes {
		return &schema.IDCheck{Ignored: track.IDCheck.Ignored}, nil
	}
	return track.IDCheck, nil
}

// findEarlierIDConflicts completes the result of a batch that was sent again. A group forgets which rows it has rejected, and the first
// answer may have been lost, so without this a sender would take those rows for stored.
func (n *Node) findEarlierIDConflicts(ctx context.Context, sch *schema.Schema, ch *change.Change, done *Written) error {
	probe := &change.Change{}
	for _, part := range ch.Parts {
		if t, isTrack := part.(*change.Track); isTrack && t.IDCheck != nil && !t.IDCheck.KeepsConflicts {
			probe.Parts = append(probe.Parts, probeOf(t))
		}
	}
	if len(probe.Parts) == 0 {
		return nil
	}
	found, err := writeAllGroups(ctx, n, sch, probe, Batch{})
	if err != nil {
		return err
	}
	known := len(done.Rejected)
	done.Rejected = slices.DeleteFunc(done.Rejected, change.Rejection.IsIDConflict)
	for _, r := range found.Rejected {
		if r.IsIDConflict() {
			done.Rejected = append(done.Rejected, r)
		}
	}
	done.Repeated -= min(done.Repeated, uint64(max(0, len(done.Rejected)-known)))
	return nil
}

// probeOf returns a part that stores nothing, and has the shards report the conflicts of some events.
func probeOf(t *change.Track) *change.Track {
	check := *t.IDCheck
	check.ReportsOnly = true
	return &change.Track{Event: t.Event, IDs: t.IDs, Codes: t.Codes, Times: t.Times, EventIDs: t.EventIDs, Props: t.Props, Existing: true, IDCheck: &check}
}

// ForeseeIDConflicts returns the rising rows that the IDCheck of some events would reject, and stores none. The check must fit the type.
// The type and its properties may be those of a dry run. Only the properties that sch has too are then compared with stored events.
func (n *Node) ForeseeIDConflicts(ctx context.Context, sch *schema.Schema, typ *schema.EventType, events *change.Track) ([]int, error) {
	within := events.ConflictsWithin()
	stored, exists := sch.EventByID(typ.ID)
	if !exists || sch.Options.Frozen {
		return within, nil
	}
	probe := probeOf(events)
	probe.Props = slices.DeleteFunc(slices.Clone(probe.Props), func(c change.Column) bool {
		p, exists := stored.PropByID(schema.PropID(c.ID))
		return !exists || p.Type != c.Type
	})
	for _, p := range stored.Props {
		if drafted, exists := typ.PropByID(p.ID); !exists || drafted.Type != p.Type {
			probe.IDCheck.Ignored = append(slices.Clip(probe.IDCheck.Ignored), p.ID)
		}
	}
	found, err := writeAllGroups(ctx, n, sch, &change.Change{Parts: []change.Part{probe}}, Batch{})
	if err != nil {
		return nil, err
	}
	reasons, _ := probe.IDConflicts(found.Rejected)
	rows := slices.Collect(maps.Keys(reasons))
	// A shard skips the rows of a contact that it lacks.
	contacts := make([]string, len(within))
	for i, row := range within {
		contacts[i] = string(events.Contact(row))
	}
	known, err := n.Known(ctx, sch, contacts)
	for i, isKnown := range known {
		if !isKnown {
			rows = append(rows, within[i])
		}
	}
	slices.Sort(rows)
	return slices.Compact(rows), err
}

// explainIDConflicts adds to the reasons of such rows what can be done.
func explainIDConflicts(sch *schema.Schema, rejected []change.Rejection) {
	reasons := map[schema.EventID]string{}
	for i, r := range rejected {
		if !r.IsIDConflict() {
			continue
		}
		if ev, exists := sch.EventByID(r.Event); exists && reasons[r.Event] == "" {
			conflict := write.IDConflict(ev)
			reasons[r.Event] = conflict.Msg + "; " + conflict.Hint
		}
		if reason := reasons[r.Event]; reason != "" {
			rejected[i].Reason = reason
		}
	}
}
