package explaincontact

import (
	"context"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
)

// maxTransitions is how many of the contact's newest transitions are looked at.
const maxTransitions = 100_000

// liveSegment returns the live segment that x asks for by IN SEGMENT, ENTERED or LEFT, or nil.
func liveSegment(x ast.Expr, sch *schema.Schema) *schema.Segment {
	var name ast.SegmentName
	switch x := x.(type) {
	case *ast.Transition:
		name = x.Segment
	case *ast.InSegment:
		if x.Any || x.AsOf != nil {
			return nil
		}
		name = x.Names[0]
	}
	if seg, ok := sch.Segment(name.Name.Name); ok && seg.Live() {
		return seg
	}
	return nil
}

// transitions gives each part that asks for a live segment the contact's last transition as its value.
func (a *asker) transitions(ctx context.Context, root *node) (err error) {
	var parts []*node
	root.each(func(n *node) {
		if liveSegment(n.expr, a.sch) != nil {
			parts = append(parts, n)
		}
	})
	if parts == nil {
		return nil
	}
	a.history, err = a.from.ContactHistory(ctx, a.sch, a.id, maxTransitions)
	for _, n := range parts {
		n.value = a.lastTransition(n.expr)
	}
	return err
}

// lastTransition tells of the last transition up to the clock; for ENTERED and LEFT, of the last in that direction.
func (a *asker) lastTransition(x ast.Expr) string {
	seg := liveSegment(x, a.sch)
	asked, _ := x.(*ast.Transition)
	for _, t := range a.history.Newest {
		if t.Segment() == seg.ID && t.At <= a.clock && (asked == nil || asked.Left != t.Entered()) {
			return t.Verb() + " " + a.shown(t.At)
		}
	}
	switch since := max(seg.LiveSince, a.history.Since(seg.ID)); {
	case since > a.clock || a.history.More > 0:
		return ""
	case asked != nil:
		return "not since " + a.shown(since)
	default:
		return "unchanged since " + a.shown(since)
	}
}

// recordedBases returns the instants from which ENTERED, LEFT and FOR count.
func (a *asker) recordedBases(t *times) (out []base) {
	for _, seg := range t.segments {
		out = append(out, base{seg.LiveSince, seg.Name + " became live"})
		for _, move := range a.history.Newest {
			if move.Segment() == seg.ID {
				out = append(out, base{move.At, "the contact " + move.Verb() + " " + seg.Name + " at " + a.shown(move.At)})
			}
		}
	}
	return out
}

// recorded notes that a leaf asks for the history of a live segment. FOR also ends where the segment's condition does.
func (t *times) recorded(x ast.Expr, sch *schema.Schema) {
	seg := liveSegment(x, sch)
	if seg == nil || slices.Contains(t.segments, seg) {
		return
	}
	t.segments = append(t.segments, seg)
	if _, ok := x.(*ast.InSegment); !ok {
		return
	}
	if cond, err := parse.Condition(seg.Text); err == nil {
		t.collect(cond, sch)
	}
}
