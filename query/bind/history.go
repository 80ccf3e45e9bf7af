package bind

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// transition binds ENTERED and LEFT SEGMENT, which are asked of the event's contact where the row is an event.
func (b *binder) transition(x *ast.Transition) (plan.Expr, error) {
	if b.scope.Kind == names.OfFile || b.scope.Kind == names.OfConstant {
		return nil, diag.New(diag.Invalid, x.At, "a contact's segments cannot be asked for here")
	}
	of, err := b.segmentNamed(x.Segment)
	switch {
	case err != nil:
		return nil, err
	case x.Window == nil:
		return nil, diag.New(diag.Invalid, x.At, "ENTERED and LEFT need a window").WithHint("write WITHIN 7d")
	case !of.seg.Live():
		return nil, unrecorded(spanOf(x.Segment), of, twoInstants(x, of))
	case b.scope.group != nil:
		return nil, b.notGrouped(x, plan.Of(schema.KindBool))
	case x.Window.Kind == ast.WinWithinNext:
		return nil, diag.New(diag.Invalid, x.Window.At, "who entered and left is known of the past only").WithHint("write WITHIN %s", x.Window.D.Text)
	}
	w, err := b.eventWindow(x.Window, nil)
	if err != nil {
		return nil, err
	}
	if w.Own != nil {
		return nil, diag.New(diag.Invalid, x.Window.At, "the window of ENTERED and LEFT is the same for all contacts").
			WithHint("write WITHIN 7d, SINCE '2026-04-01' or DURING LAST MONTH")
	}
	out := &plan.History{Fn: plan.Entered, Segment: of.seg.ID, From: w.From, To: w.To}
	if x.Left {
		out.Fn = plan.Left
	}
	return b.history(x, out)
}

// stayed binds IN SEGMENT … FOR of a live segment. Under a clock in the past the history alone decides. Else the condition must
// hold too, so that FOR implies IN SEGMENT also where the history lags behind a boundary.
func (b *binder) stayed(x *ast.InSegment, of stored) (plan.Expr, error) {
	d, err := typing.Positive(x.For)
	if err != nil {
		return nil, err
	}
	since, _ := b.time().Ago(d)
	recorded, err := b.history(x, &plan.History{Fn: plan.Stayed, Segment: of.seg.ID, From: since + 1, To: b.clock})
	if err != nil || b.clock < b.now {
		return recorded, err
	}
	member, err := b.condOf(of, x.At, b.clock)
	return &plan.And{Terms: []plan.Expr{recorded, member}}, err
}

func (b *binder) history(x ast.Expr, h *plan.History) (plan.Expr, error) {
	if b.scope.Kind == names.OfEvent && !b.scope.Table {
		return nil, diag.New(diag.Invalid, x.Span(), "inside […] a condition is about one event, and this asks for the history of a segment").
			WithHint("put it outside the brackets and join it with AND")
	}
	b.selectors++
	e, err := b.relative(x, h, plan.Of(schema.KindBool))
	if err == nil && len(b.refs.path) == 0 {
		b.rels.list[e.(*plan.RelRef).Index].(*plan.History).Direct = true // a segment may have asked the same before
	}
	return e, err
}

// unrecorded is the error of asking for the history of what is no live segment. instead is what can be asked of it, or "".
func unrecorded(at diag.Span, of stored, instead string) error {
	way := "CREATE LIVE SEGMENT … AS IN SEGMENT " + of.name()
	if !of.seg.Static() && !of.seg.Waterfall() {
		way = "CREATE OR REPLACE LIVE SEGMENT " + of.name() + " AS …"
	}
	if instead != "" {
		instead = "; " + instead
	}
	return diag.New(diag.Invalid, at, "%s is not a live segment, so who enters and leaves it is not recorded", of.name()).
		WithHint("%s records it from now on%s", way, instead)
}

// twoInstants says what comes nearest to ENTERED and LEFT without a history.
func twoInstants(x *ast.Transition, of stored) string {
	w := x.Window
	switch {
	case w.Kind != ast.WinWithin || w.X != nil || w.D == nil || of.seg.Static() && x.Left:
		return ""
	case of.seg.Static():
		return "who was added lately is IN SEGMENT " + of.name() + " AND NOT IN SEGMENT " + of.name() + " FOR " + w.D.Text
	}
	now := "IN SEGMENT " + of.name()
	then := "(" + now + " AS OF now() - " + w.D.Text + ")"
	if x.Left {
		return "or compare two instants: NOT " + now + " AND " + then
	}
	return "or compare two instants: " + now + " AND NOT " + then
}

// ShowHistory returns the live segment of SHOW HISTORY.
func ShowHistory(s *ast.ShowHistory, sch *schema.Schema) (*schema.Segment, error) {
	b, err := newBinder(sch, Options{}, names.Scope{})
	if err != nil {
		return nil, err
	}
	seg, err := b.scope.Segment(s.Segment)
	switch {
	case err != nil || seg.Live():
		return seg, err
	case seg.Waterfall():
		return nil, unrecorded(s.Segment.At, stored{seg, 0}, "")
	}
	return nil, unrecorded(s.Segment.At, stored{seg, whole}, "")
}
