package bind

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// transition binds ENTERED and LEFT SEGMENT. In a statement over events they apply to the event's contact.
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
		return nil, notLiveError(spanOf(x.Segment), of, historyAlternative(x, of))
	case b.scope.group != nil:
		return nil, b.notGroupedError(x, plan.Of(schema.KindBool))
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

// stayed binds IN SEGMENT … FOR on a live segment. For a past clock the history decides alone. Otherwise the condition
// must hold too, so that FOR implies IN SEGMENT even if the history lags.
func (b *binder) stayed(x *ast.InSegment, of definition) (plan.Expr, error) {
	d, err := typing.Positive(x.For)
	if err != nil {
		return nil, err
	}
	since, _ := b.time().Ago(d)
	recorded, err := b.history(x, &plan.History{Fn: plan.Stayed, Segment: of.seg.ID, From: since + 1, To: b.clock})
	if err != nil || b.clock < b.now {
		return recorded, err
	}
	member, err := b.inlineSegment(of, x.At, b.clock)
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
		b.rels.list[e.(*plan.RelRef).Index].(*plan.History).Direct = true // set afterwards, because a segment may have registered the same relative
	}
	return e, err
}

// notLiveError reports a history condition on a segment that is not live. instead suggests an alternative, or is empty.
func notLiveError(at diag.Span, of definition, instead string) error {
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

// historyAlternative suggests the closest equivalent of ENTERED or LEFT that needs no history.
func historyAlternative(x *ast.Transition, of definition) string {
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
		return nil, notLiveError(s.Segment.At, definition{seg, 0}, "")
	}
	return nil, notLiveError(s.Segment.At, definition{seg, wholeSegment}, "")
}
