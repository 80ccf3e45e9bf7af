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

// liveSegment returns the live segment that x refers to by IN SEGMENT, ENTERED or LEFT, or nil.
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

// transitions gives each node that refers to a live segment the contact's last transition as its value.
func (a *prober) transitions(ctx context.Context, root *node) (err error) {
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

// lastTransition describes the last transition up to the clock. For ENTERED and LEFT it is the last one in that direction.
func (a *prober) lastTransition(x ast.Expr) string {
	seg := liveSegment(x, a.sch)
	directed, _ := x.(*ast.Transition)
	for _, t := range a.history.Newest {
		if t.Segment() == seg.ID && t.At <= a.clock && (directed == nil || directed.Left != t.Entered()) {
			return t.Verb() + " " + a.shown(t.At)
		}
	}
	switch since := max(seg.LiveSince, a.history.Since(seg.ID)); {
	// The history that was read is incomplete, so nothing can be said.
	case since > a.clock || a.history.More > 0:
		return ""
	case directed != nil:
		return "not since " + a.shown(since)
	default:
		return "unchanged since " + a.shown(since)
	}
}

// historyAnchors returns the instants from which ENTERED, LEFT and FOR count.
func (a *prober) historyAnchors(t *times) (out []anchor) {
	for _, seg := range t.segments {
		out = append(out, anchor{seg.LiveSince, seg.Name + " became live"})
		for _, move := range a.history.Newest {
			if move.Segment() == seg.ID {
				out = append(out, anchor{move.At, "the contact " + move.Verb() + " " + seg.Name + " at " + a.shown(move.At)})
			}
		}
	}
	return out
}

// recorded notes that a leaf reads the history of a live segment.
func (t *times) recorded(x ast.Expr, sch *schema.Schema) {
	seg := liveSegment(x, sch)
	if seg == nil || slices.Contains(t.segments, seg) {
		return
	}
	t.segments = append(t.segments, seg)
	if _, ok := x.(*ast.InSegment); !ok {
		return
	}
	// IN SEGMENT … FOR also ends when the segment's own condition does, so that condition's times count too.
	if cond, err := parse.Condition(seg.Text); err == nil {
		t.collect(cond, sch)
	}
}
