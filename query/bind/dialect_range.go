package bind

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
)

// rangeFrame binds the RANGE frame of a window function, or returns nil if it has none.
func (b *binder) rangeFrame(x *ast.Over) (*plan.RangeFrame, error) {
	if x.Range == nil {
		return nil, nil
	}
	if b.relation == nil {
		return nil, diag.New(diag.NotYet, x.At, "a frame by RANGE is computed on one node, which only a SELECT can do").Because(diag.NotOnePlan)
	}
	if len(x.Order) != 1 || x.Rows != nil {
		return nil, diag.New(diag.Invalid, x.At, "this frame by RANGE needs an order of exactly one term").
			WithHint("write OVER (ORDER BY time RANGE BETWEEN INTERVAL '7 days' PRECEDING AND CURRENT ROW)")
	}
	key, err := b.expr(x.Order[0].X)
	if err != nil {
		return nil, err
	}
	frame := &plan.RangeFrame{Key: b.rangeValue(key, key)}
	frame.First, err = b.rangeEnd(x.Order[0], key, x.Range.First)
	if err != nil {
		return nil, err
	}
	frame.Last, err = b.rangeEnd(x.Order[0], key, x.Range.Last)
	return frame, err
}

// rangeEnd returns a frame bound: the sort key plus or minus an offset, bound as ordinary arithmetic.
func (b *binder) rangeEnd(order ast.OrderItem, key plan.Expr, end *ast.RangeEnd) (plan.Expr, error) {
	switch {
	case end == nil:
		return nil, nil
	case end.Offset == nil:
		return b.rangeValue(key, key), nil
	}
	offset := end.Offset
	at := end.Offset.Span()
	text, ok := ast.Bare(offset).(*ast.Literal)
	if ok && text.Kind == ast.LitText && !key.Type().Numeric() {
		offset = &ast.TryCast{Strict: true, X: text, Type: ast.TypeName{Name: ast.TypeInterval, At: at}, At: at}
	}
	op := ast.OpSub
	if end.Following != order.Desc {
		op = ast.OpAdd
	}
	bound, err := b.expr(&ast.Binary{Op: op, X: &ast.Paren{X: order.X, At: at}, Y: &ast.Paren{X: offset, At: at}, OpAt: at})
	if err != nil {
		return nil, err
	}
	if typing.IsTime(key) != typing.IsTime(bound) || key.Type().Numeric() != bound.Type().Numeric() {
		return nil, diag.New(diag.Type, at, "this is no distance between two values of the order").WithHint("write a number for numbers, and an INTERVAL for times")
	}
	return b.rangeValue(bound, key), nil
}

// rangeValue makes sort keys and frame bounds comparable. That is needed because a date minus an interval may be a timestamp.
func (b *binder) rangeValue(e, key plan.Expr) plan.Expr {
	if typing.IsTime(e) && b.isLocal(key) {
		return b.wallClock(e)
	}
	return e
}

// rangeText returns a text that identifies a frame, which may be nil.
func rangeText(frame *plan.RangeFrame) (text string) {
	if frame == nil {
		return ""
	}
	for _, end := range []plan.Expr{frame.First, frame.Last} {
		text += " range "
		if end != nil {
			text += plan.String(end)
		}
	}
	return text
}
