package node

import (
	"cmp"
	"context"
	"errors"
	"reflect"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/drops"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// The catalog commands for a changed schema, and the life of a static segment. A static segment is created in the state Building,
// which statements do not see, then filled, and then published under its name. So no reader sees it half filled.

// schemaCommand returns the catalog command that turns one schema into the next. Segments, views, look-ups and lists have commands of
// their own, so one edit changes either one of them, or anything else.
func schemaCommand(now, next *schema.Schema) (*catalogCommand, error) {
	if cmd, err := tableCommand(now, next); cmd != nil || err != nil {
		return cmd, err
	}
	changed, dropped := segmentDiff(now, next)
	if views := catalog.ChangeOfViews(now, next); views != nil {
		for _, reader := range changed {
			views.Readers = append(views.Readers, *reader)
		}
		return &catalogCommand{Op: catalog.OpChangeViews, Base: now.Base, Name: now.Name, Views: views}, nil
	}
	if len(changed)+len(dropped) == 0 {
		// Pure additions are sent as a difference, so that the command stays small however large the schema is.
		if more := catalog.Extension(now, next); more != nil && !drops.FromShards(now, next) {
			return &catalogCommand{Op: catalog.OpExtend, Base: now.Base, Schema: more}, nil
		}
		return &catalogCommand{Op: catalog.OpSetSchema, Base: now.Base, Schema: withoutDefinitions(next)}, nil
	}
	if len(changed)+len(dropped) > 1 {
		return nil, diag.New(diag.Internal, diag.Span{}, "an edit of a schema changes %d segments at once", len(changed)+len(dropped))
	}
	cmd := &catalogCommand{Base: now.Base, Name: now.Name, Change: &catalog.SegmentChange{Version: now.Version}}
	if len(dropped) == 1 {
		cmd.Op, cmd.Change.ID = catalog.OpDropSegment, dropped[0]
	} else {
		cmd.Op, cmd.Change.Segment = catalog.OpPutSegment, changed[0]
	}
	return cmd, nil
}

// withoutDefinitions returns a schema as a command has it. The catalog keeps its segments, look-ups and lists, so they are left out.
func withoutDefinitions(sch *schema.Schema) *schema.Schema {
	lean := *sch
	lean.Segments = nil
	lean.Values = nil
	lean.Channels = nil
	lean.Tables = nil
	lean.NextTable = 0
	lean.Views, lean.NextView = nil, 0
	return &lean
}

// segmentDiff returns the segments and named values of next that are new or differ, and the ids of those that it lacks.
func segmentDiff(now, next *schema.Schema) (changed []*schema.Segment, dropped []schema.SegmentID) {
	var before, after []*schema.Segment
	for _, lists := range [...][2][]schema.Segment{{now.Segments, next.Segments}, {now.Values, next.Values}, {now.Channels, next.Channels}} {
		for i := range max(len(lists[0]), len(lists[1])) {
			inBefore, inAfter := i < len(lists[0]), i < len(lists[1])
			if inBefore && inAfter && lists[0][i].IsCopyOf(&lists[1][i]) { // nearly all of thousands are
				continue
			}
			if inBefore {
				before = append(before, &lists[0][i])
			}
			if inAfter {
				after = append(after, &lists[1][i])
			}
		}
	}
	old := make(map[schema.SegmentID]*schema.Segment, len(before))
	for _, seg := range before {
		old[seg.ID] = seg
	}
	for _, seg := range after {
		if was := old[seg.ID]; was == nil || !was.IsCopyOf(seg) && !reflect.DeepEqual(was, seg) {
			changed = append(changed, seg)
		}
		delete(old, seg.ID)
	}
	for _, seg := range before {
		if old[seg.ID] != nil {
			dropped = append(dropped, seg.ID)
		}
	}
	return changed, dropped
}

// PublishSegment ends the building of a static segment. Without replace it fails if a segment of its name was
// made meanwhile. The members that the segment of its name had are dropped.
func (n *Node) PublishSegment(ctx context.Context, base schema.BaseID, id schema.SegmentID, replace bool) (*schema.Schema, error) {
	return n.PublishSegmentIf(ctx, base, id, replace, func(*schema.Schema) error { return nil })
}

// PublishSegmentIf is PublishSegment that fails with the error of check, which sees exactly the schema that is changed.
func (n *Node) PublishSegmentIf(ctx context.Context, base schema.BaseID, id schema.SegmentID, replace bool, check func(*schema.Schema) error) (*schema.Schema, error) {
	if replace {
		if err := n.beforeReplacement(ctx, base, id, check); err != nil {
			return nil, err
		}
	}
	next, err := n.publishSegment(ctx, base, id, replace, check)
	return next, cmp.Or(err, n.afterInputChange(ctx, next, func(d *schema.Segment) bool { return replace && d.Attr != 0 }))
}

func (n *Node) publishSegment(ctx context.Context, base schema.BaseID, id schema.SegmentID, replace bool, check func(*schema.Schema) error) (*schema.Schema, error) {
	n.schemas.editing.Lock(base)
	defer n.schemas.editing.Unlock(base)
	for {
		now, seg, err := n.buildingSegment(base, id)
		if err != nil {
			return nil, err
		}
		if err := check(now); err != nil {
			return nil, err
		}
		if _, taken := now.Segment(seg.Name); taken && !replace {
			return nil, diag.New(diag.Exists, diag.Span{}, "there is a segment %q by now", seg.Name).WithHint("write CREATE OR REPLACE to take its place")
		}
		next, err := n.schemas.changeBy(ctx, now, segmentCommandOf(now, catalog.OpPublishSegment, id))
		if !errors.Is(err, catalog.ErrStale) {
			return next, err
		}
	}
}

func segmentCommandOf(now *schema.Schema, op catalog.Op, id schema.SegmentID) *catalogCommand {
	return &catalogCommand{Op: op, Base: now.Base, Name: now.Name, Change: &catalog.SegmentChange{Version: now.Version, ID: id}}
}

// buildingSegment returns a segment that is being built and its base's newest schema.
func (n *Node) buildingSegment(base schema.BaseID, id schema.SegmentID) (*schema.Schema, *schema.Segment, error) {
	s := n.cat.BaseByID(base)
	if s == nil {
		return nil, nil, fsm.ErrBaseDropped
	}
	for i := range s.Segments {
		if s.Segments[i].ID == id && s.Segments[i].Building {
			return s, &s.Segments[i], nil
		}
	}
	return nil, nil, diag.New(diag.Conflict, diag.Span{}, "the segment was begun again by somebody else while it was built").
		WithHint("run the statement once more")
}

// DropBuilding drops a segment that is being built, with the members that it has so far. It is no error if it is gone already.
func (n *Node) DropBuilding(ctx context.Context, base schema.BaseID, id schema.SegmentID) error {
	n.schemas.editing.Lock(base)
	defer n.schemas.editing.Unlock(base)
	for {
		now, _, err := n.buildingSegment(base, id)
		if err != nil {
			return nil // gone, or with its base
		}
		_, err = n.schemas.changeBy(ctx, now, segmentCommandOf(now, catalog.OpDropSegment, id))
		if !errors.Is(err, catalog.ErrStale) {
			return err
		}
	}
}

// dropAbandoned drops the segments and lists that are still being built and were begun before an instant (ms). Their statements are
// taken to have died.
func (n *Node) dropAbandoned(ctx context.Context, before int64) error {
	for _, s := range n.cat.Bases() {
		for i := range s.Tables {
			if !s.Tables[i].Building || s.Tables[i].Created >= before {
				continue
			}
			if err := n.DropBuildingTable(ctx, s.Base, s.Tables[i].ID); err != nil {
				return err
			}
		}
		for i := range s.Segments {
			if !s.Segments[i].Building || s.Segments[i].Created >= before {
				continue
			}
			if err := n.DropBuilding(ctx, s.Base, s.Segments[i].ID); err != nil {
				return err
			}
		}
	}
	return nil
}
