package api

import (
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/api/internal/rowspool"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
)

// An INSERT without ON CONFLICT stores no event if one of them has the id of another with other values. This file finds that out before the
// first write, for a type without an ID. Only a concurrent write can still make a shard reject a row.

// checkedEvents returns the rows at hand as their shards would compare them, or nil if no id can fail the statement.
func (in *insertion) checkedEvents(ctx context.Context) (*change.Track, error) {
	check := in.bound.IDCheck()
	if check == nil || in.conflict != nil || !slices.ContainsFunc(in.rows, func(row keyedRow) bool { return !row.eventID.Null() }) {
		return nil, nil
	}
	isChecked, err := in.node.ChecksIDs(ctx, in.bound.Schema, in.bound.Event.ID)
	if err != nil || !isChecked {
		return nil, err
	}
	return trackOf(in.bound.Event, in.rows, check), nil
}

// checkEventIDs fails if one of the rows at hand conflicts with a stored event or an earlier one of them. unstored may be nil. It gets the
// ids that no stored event has, for checkEventIDsAgree.
func (in *insertion) checkEventIDs(ctx context.Context, unstored *rowspool.Keys) error {
	events, err := in.checkedEvents(ctx)
	if events == nil {
		return err
	}
	keyed := make([]keyedRow, len(in.rows))
	for i, row := range in.rows {
		keyed[i].key = rowKey{row.key[0], eventKey(row.eventID.I)}
	}
	// A read is cheaper than having the shards compare, and mostly finds no id.
	stored, err := in.storedKeys(ctx, in.bound.Target, keyed)
	if err != nil {
		return err
	}
	maps.DeleteFunc(stored, func(key rowKey, isStored bool) bool { return !isStored || key[1] == eventKey(0) })
	var conflicts []int
	if len(stored) == 0 {
		conflicts = events.ConflictsWithin()
	} else {
		conflicts, err = in.node.ForeseeIDConflicts(ctx, in.bound.Schema, in.bound.Event, events)
	}
	if len(conflicts) > 0 {
		return in.idConflictAt(in.rowSpan(conflicts[0]))
	}
	for i := 0; i < len(keyed) && unstored != nil && err == nil; i++ {
		if key := keyed[i].key; events.EventIDs[i] != 0 && !stored[key] {
			err = unstored.Add([]byte(key[0]+"\x00"+key[1]), rowspool.Sighting{Written: events.ComparedHash(i)})
		}
	}
	return err
}

// checkEventIDsAgree fails if rows of different pages conflict.
func (in *insertion) checkEventIDsAgree(unstored *rowspool.Keys) error {
	return unstored.EachRepeatedKey(func(all []rowspool.Sighting) error {
		if slices.ContainsFunc(all, func(s rowspool.Sighting) bool { return s.Written != all[0].Written }) {
			return in.idConflictAt(diag.Span{})
		}
		return nil
	})
}

func (in *insertion) idConflictAt(at diag.Span) error {
	conflict := write.IDConflict(in.bound.Event)
	conflict.Span = at
	conflict.Msg += "; nothing was stored"
	return conflict
}
